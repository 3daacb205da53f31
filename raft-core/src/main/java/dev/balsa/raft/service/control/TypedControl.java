// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.control;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.HostedMachine;
import dev.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A typed state machine's replicated time, application version, sessions and releases, as the
 * service layer, the servers and the simulator use them.
 *
 * <p><b>Threads.</b> Any, unless a method says otherwise.
 */
@NullMarked
public interface TypedControl extends HostedMachine {
  /** That of a typed machine or its wrapper; empty for any other machine. */
  static Optional<TypedControl> find(StateMachine<?> machine) {
    return machine.machineControl().map(TypedControl.class::cast);
  }

  /** That of the machine that this node runs; empty unless the machine is typed. */
  static Optional<TypedControl> find(RaftNode<?> node) {
    return Optional.ofNullable((TypedControl) RunningNode.of(node).loop().features().control);
  }

  @Override
  SkipControl skipper();

  /** The deadline of a machine that has none. */
  long NO_DEADLINE = Long.MAX_VALUE;

  /** The copies of earlier releases that the machine runs before a raise, the newest first. */
  List<Object> earlierReleases();

  /** Whether the first of {@link #earlierReleases} is of a kept jar, and no source copy. */
  boolean hasKeptRelease();

  /** A new machine of the kept jar, which can run by itself; null without a kept jar. */
  @Nullable Object newKeptMachine();

  /** The lowest application version at which the machine or one of its copies runs a command. */
  int oldestRunnableVersion();

  /** The same as of the entry that is being applied. Only for the thread that calls the machine. */
  int appliedVersion();

  /** The command that raises the application version to at least {@code version}. */
  byte[] versionEntry(int version);

  /** The machine's part in running migrations. */
  MigrationControl migrationControl();

  /** Whether the leader must append time entries. Constant. */
  boolean usesTime();

  /**
   * The command that advances the time by {@code elapsedMillis}, and to at least {@code
   * floorMillis} since 1970.
   */
  byte[] timeEntry(long elapsedMillis, long floorMillis);

  /**
   * As {@link #timeEntry}, and has the deadline checked before each command up to the next time
   * entry.
   */
  byte[] exactTimeEntry(long elapsedMillis, long floorMillis);

  /**
   * Whether the leader must append no time entry until the raise, because it lacks the code of the
   * group's version. A member that has that code could fire a deadline at any such entry.
   */
  boolean isTimeSuspended();

  /**
   * Whether this member would fire no deadline before the coming raise. The leader then uses {@link
   * #timeEntry}, because a member without the code of the group's version stops at an exact entry.
   */
  boolean hasNoTimerYet();

  /** The machine's half of the state check. */
  CheckControl checks();

  /** The replicated time as of the last applied batch, in milliseconds since 1970. */
  long nowMillis();

  /**
   * The machine's next deadline as of that batch, in milliseconds since 1970, or {@link
   * #NO_DEADLINE}.
   */
  long deadlineMillis();

  /**
   * A command's result as the machine stores it for retries, at the application version in use, so
   * that a test can compare the results of older and newer code. Empty for null. One call at a time
   * with those of the state machine.
   */
  byte[] encodeResult(@Nullable Object result);

  /**
   * Where sessions and their results have a bound of their own: the used part of it, or of the
   * fullest caller's share of it; from 1 it is full. Otherwise 0.
   */
  double sessionHeapRatio();

  /** Whether the idempotency keys are only in the machine's database, and take no heap. */
  boolean keepsKeysInDatabase();

  /**
   * The share with the highest {@link Share#usedRatio}; it reads each caller's counters. After a
   * restore, a caller that has only keys is left out until its next call.
   */
  Optional<Share> fullestSessionShare();

  /**
   * What one caller has in the session table, and its part of the limits.
   *
   * @param caller the id of the sessions' and keys' owner
   */
  record Share(
      long caller, int percent, long liveBytes, long maxBytes, int sessions, int maxSessions) {
    /** The used part of the bytes or of the sessions, whichever is higher; from 1 it is full. */
    public double usedRatio() {
      return Math.max((double) liveBytes / maxBytes, (double) sessions / maxSessions);
    }
  }

  /** A hash of the application's jars; 0 if that is unknown, as for a class folder. */
  long buildHash();

  /** The machine's part in recording the group's facts; empty for a machine on the heap. */
  Optional<MachineFacts> facts();

  /** The machine's part in recording the group's settings. */
  SettingsControl settingsControl();

  /** Whether the machine's codec reads this command, which has no envelope. For any thread. */
  boolean canDecode(byte[] command);
}
