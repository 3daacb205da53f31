// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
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

  /** The rows of keys, live and expired. */
  private final NavigableMap<Long, int[]> rowsByTime = new TreeMap<>();

  /** Since the last tick. */
  private long newKeys;

  private long callers;
  private long rowsPerTick;

  void count(long millis, int sign) {
    int[] rows = rowsByTime.computeIfAbsent(millis, time -> new int[1]);
    rows[0] += sign;
    if (rows[0] == 0) {
      rowsByTime.remove(millis);
    }
  }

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

  /** The time that the next tick should not pass, if rows are due at this age. */
  long nextStopMillis(long ageMillis) {
    long limit = Math.max(KEYS, rowsPerTick);
    long covered = 0;
    for (Map.Entry<Long, int[]> rows : rowsByTime.entrySet()) {
      if (covered > 0 && covered + rows.getValue()[0] > limit) {
        return rows.getKey() + ageMillis - 1;
      }
      covered += rows.getValue()[0];
    }
    return Long.MAX_VALUE;
  }
}
