// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.service.Timed;
import org.jspecify.annotations.NullMarked;

/**
 * The built-in ledgers with the replicated time in their logs. {@link Tally} also has deadlines.
 */
@NullMarked
public final class TimedLedgers {
  private TimedLedgers() {}

  /** In memory. */
  public static final class InMemory extends SessionLedger implements Timed {}

  /** With a database. */
  public static final class Durable extends DurableLedger implements Timed {}
}
