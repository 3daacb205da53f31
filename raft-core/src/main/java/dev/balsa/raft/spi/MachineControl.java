// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;

/**
 * Connects the host to a typed state machine's replicated time and application version. The typed
 * machines implement it; a class that wraps one must pass on {@link StateMachine#machineControl}.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public interface MachineControl {
  /** The feature level that time and version entries need. */
  int FEATURE_LEVEL = 2;

  /** The deadline of a machine that has none. */
  long NO_DEADLINE = Long.MAX_VALUE;

  /** The highest application version that this code runs, from 1. */
  int supportedVersion();

  /** The application version in use, as of the last applied batch. */
  int version();

  /** The command that raises the application version to at least {@code version}. */
  byte[] versionEntry(int version);

  /** Whether the leader must append time entries. Constant. */
  boolean usesTime();

  /**
   * The command that advances the time by {@code elapsedMillis}, and to at least {@code
   * floorMillis} since 1970.
   */
  byte[] timeEntry(long elapsedMillis, long floorMillis);

  /** The replicated time as of the last applied batch, in milliseconds since 1970. */
  long nowMillis();

  /**
   * The machine's next deadline as of that batch, in milliseconds since 1970, or {@link
   * #NO_DEADLINE}.
   */
  long deadlineMillis();
}
