// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.node.context.HostContext;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * A member's three measures of time at one moment. Either clock, in milliseconds, can jump. The
 * loop's ticks cannot, but they leave out the time in which the loop was stalled.
 */
@NullMarked
record ClockReading(long monotonic, long wall, long tick, Duration tickLength) {
  static ClockReading take(HostContext context, MemberPolls polls, long tick) {
    return new ClockReading(
        polls.monotonicMillis(), context.clock.epochMillis(), tick, context.options.tick());
  }

  /** Whether the clocks have advanced unequally: one has jumped, or the machine was suspended. */
  boolean hasJumpedSince(ClockReading earlier) {
    long difference = (monotonic - earlier.monotonic) - (wall - earlier.wall);
    return Math.abs(difference) > QuorumClock.TOLERANCE;
  }

  /** The time that has elapsed, without jumps. */
  long elapsedSince(ClockReading earlier) {
    // One tick is left out, because a jump of the monotonic clock causes one.
    long limit = tickLength.multipliedBy(Math.max(0, tick - earlier.tick - 1)).toMillis();
    // If the clocks disagree, both may have jumped. Even the smaller step could end leases early.
    if (!hasJumpedSince(earlier)) {
      limit = Math.max(limit, wall - earlier.wall);
    }
    return Math.min(monotonic - earlier.monotonic, limit);
  }
}
