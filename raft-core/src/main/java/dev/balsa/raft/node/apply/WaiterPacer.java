// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.node.context.HostContext;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the waiters of all groups of a host to a twentieth of one thread's time, for as long as
 * the host applies entries. A group runs a slice first and pays for it afterwards, with a pause
 * that begins where the pause of the last group ends.
 *
 * <p>A slice that overruns has met either a slow query or a stall, such as a GC pause. Charging a
 * stall would silence all waiters for twenty times its length. Only a slow query keeps overrunning,
 * so overruns are free until they have taken more than a twentieth of the time themselves.
 *
 * <p><b>Threads.</b> One group's apply tasks. Times are in nanoseconds of the host's clock.
 */
@NullMarked
final class WaiterPacer {
  private static final int SHARE_DIVISOR = 20;

  /** How much unused time is saved up, so that an occasional write wakes its waiters at once. */
  private static final long CREDIT = TimeUnit.SECONDS.toNanos(1);

  /** A host that has applied nothing for this long has no writes that waiters could delay. */
  private static final long MIN_QUIET = TimeUnit.MILLISECONDS.toNanos(20);

  /** What a slice takes beyond this is an overrun. */
  private static final long LONG_SLICE = TimeUnit.MILLISECONDS.toNanos(10);

  /** An overrun is free while the earlier ones exceed their share by less than this. */
  private static final long FREE_OVERRUNS = TimeUnit.SECONDS.toNanos(1);

  private static final long NOT_QUIET = -1;

  private final HostContext context;
  private long resumeAt = Long.MIN_VALUE;

  /** How long the host must apply nothing to end the current pause early. */
  private long quietNanos;

  private long pausedAt;
  private long entriesBeforePause;

  /** The host's count of applied entries when it was found quiet. */
  private long entriesWhenQuiet = NOT_QUIET;

  WaiterPacer(HostContext context) {
    this.context = context;
  }

  /** Pays for a slice that has ended now, and for the work that it causes on other threads. */
  void charge(long now, long elapsed, long elsewhere) {
    if (isQuietSince(entriesWhenQuiet)) {
      return;
    }
    long cost = withoutStall(now, elapsed) + elsewhere;
    long price = cost * SHARE_DIVISOR;
    resumeAt = context.waitersPaidUntil.updateAndGet(paid -> Math.max(paid, now - CREDIT) + price);
    // A slow query must not take the gap between two writes of one client for a quiet host.
    quietNanos = Math.max(Math.max(MIN_QUIET, cost), (resumeAt - now) / 8);
  }

  private long withoutStall(long now, long elapsed) {
    if (elapsed <= LONG_SLICE) {
      return elapsed;
    }
    long price = (elapsed - LONG_SLICE) * SHARE_DIVISOR;
    long paidUntil =
        context.waiterOverrunsPaidUntil.getAndUpdate(paid -> Math.max(paid, now) + price);
    return paidUntil < now + FREE_OVERRUNS * SHARE_DIVISOR ? LONG_SLICE : elapsed;
  }

  /** How long to wait before the next slice; 0 to run it now. Call {@link #onPaused} after that. */
  long beginPause(long now) {
    pausedAt = now;
    entriesBeforePause = entries();
    return resumeAt <= now ? 0 : Math.min(resumeAt - now, quietNanos);
  }

  void onPaused(long now) {
    if (now - pausedAt >= quietNanos && isQuietSince(entriesBeforePause)) {
      entriesWhenQuiet = entriesBeforePause;
      resumeAt = now;
      context.waitersPaidUntil.accumulateAndGet(now, Math::min);
    }
  }

  /** Commands that wait for a slow disk count as load too. */
  private boolean isQuietSince(long entriesBefore) {
    return entries() == entriesBefore && context.gate.bytes() == 0;
  }

  private long entries() {
    return context.metrics.entriesApplied.value();
  }
}
