// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import org.jspecify.annotations.NullMarked;

/**
 * Decides where the session clock should stop, so that commands never wait long for a tick. A tick
 * expires all that is due, so few keys may share a time, and a tick may cover few such times. This
 * only guides the proposals of ticks; applying an entry does not depend on it.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class TickBudget {
  /** In a database, each of these keys changes several pages. */
  static final int KEYS = 256;

  /** Each caller needs one row for each time. With this many keys, that row adds about 2 %. */
  private static final int KEYS_PER_CALLER = 32;

  private static final int MAX_KEYS = 8192;

  /** Since the last tick. */
  private long newKeys;

  private long callers;
  private long rowsPerTick;

  void onNewKey() {
    newKeys++;
  }

  /** A caller has added its first key since the last tick. */
  void onNewCaller() {
    callers++;
  }

  void onTick() {
    // Expiry must outpace new keys, however slow a tick's round trip is. Each key is due twice.
    rowsPerTick = 4 * newKeys;
    newKeys = 0;
    callers = 0;
  }

  /** Whether so many keys have the current time that the clock should move on. */
  boolean wantsTick() {
    return newKeys >= Math.max(KEYS, Math.min(MAX_KEYS, callers * KEYS_PER_CALLER));
  }

  /**
   * How many rows of keys the next tick should expire at most.
   *
   * @param isBehind whether more keys are due than a tick takes. More keys then arrive during a
   *     longer tick, and with the full budget each would take longer than the one before
   */
  long rowsPerTick(boolean isBehind) {
    return Math.max(KEYS, isBehind ? rowsPerTick * 3 / 4 : rowsPerTick);
  }
}
