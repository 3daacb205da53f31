// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * How many rows of idempotency keys, live or expired, carry each time of the session clock.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class KeyTimes {
  /** The answer if no time has the property. */
  static final long NEVER = Long.MAX_VALUE;

  private final NavigableMap<Long, Count> byTime = new TreeMap<>();

  private static final class Count {
    long rows;
    long liveBytes;
  }

  /** Negative numbers take rows away. {@code liveBytes} is 0 for the rows of expired keys. */
  void add(long millis, int rows, long liveBytes) {
    Count count = byTime.computeIfAbsent(millis, time -> new Count());
    count.rows += rows;
    count.liveBytes += liveBytes;
    if (count.rows == 0) {
      byTime.remove(millis);
    }
  }

  /** The first time, apart from the oldest, up to which there are more rows than this. */
  long firstTimeBeyond(long rows) {
    long covered = 0;
    for (Map.Entry<Long, Count> time : byTime.entrySet()) {
      if (covered > 0 && covered + time.getValue().rows > rows) {
        return time.getKey();
      }
      covered += time.getValue().rows;
    }
    return NEVER;
  }

  /** The first time up to which the live keys take more bytes than this. */
  long firstTimeFreeing(long bytes) {
    long freed = 0;
    for (Map.Entry<Long, Count> time : byTime.entrySet()) {
      freed += time.getValue().liveBytes;
      if (freed > bytes) {
        return time.getKey();
      }
    }
    return NEVER;
  }
}
