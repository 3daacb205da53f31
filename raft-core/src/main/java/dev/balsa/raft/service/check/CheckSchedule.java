// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.check;

import dev.balsa.raft.node.machine.Findings;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * When a group's periodic check is due. The wall clock is cut into periods, which begin at another
 * offset for each group, and each period gets one check. The time of the last one is replicated, so
 * neither a restart nor a new leader postpones the next. Times are in milliseconds.
 */
@NullMarked
final class CheckSchedule {
  private static final long MINUTE = 60_000;

  private final long interval;
  private final long offset;

  /** Spreads the groups that are overdue at once, as after an outage, over 1 to 10 minutes. */
  private final long retry;

  CheckSchedule(Duration interval, long clusterId, long group) {
    long spread = mix(mix(clusterId) + group);
    this.interval = Math.max(1, interval.toMillis());
    this.offset = Math.floorMod(spread, this.interval);
    this.retry = MINUTE + Math.floorMod(spread, 9 * MINUTE);
  }

  /** Also if the last check is dated in a later period, by a clock that was wrong. */
  boolean isDue(Findings last, long now) {
    // Early checks leave the time as it is.
    return last.epochMillis() == 0 || periodOf(last.epochMillis()) != periodOf(now);
  }

  private long periodOf(long time) {
    return Math.floorDiv(time - offset, interval);
  }

  /** How long to wait before asking {@link #isDue} again. Limited, because clocks can be set. */
  long delay(Findings last, long now) {
    long untilNextPeriod = interval - Math.floorMod(now - offset, interval);
    return Math.min(untilNextPeriod, isDue(last, now) ? retry : 10 * MINUTE);
  }

  /** Maps neighboring numbers to unrelated ones. */
  static long mix(long value) {
    long mixed = (value + 1) * 0x9e3779b97f4a7c15L;
    mixed = (mixed ^ (mixed >>> 32)) * 0x9e3779b97f4a7c15L;
    return mixed ^ (mixed >>> 29);
  }
}
