// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.util.ExponentialBackoff;
import org.jspecify.annotations.NullMarked;

/**
 * When a leader whose {@code onLeaderReady} has thrown ends its term, so that the call is made
 * again. It does so at once the first time, because another member may not have the fault. Each
 * further failure in a row on this member doubles the wait.
 *
 * <p>Unlike in a {@link FaultStreak} the longest wait is short, because the fault can only be seen
 * to have ended by trying again.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class ReadyRetry {
  private static final int MAX_WAIT_TIMEOUTS = 32;

  /** Failures further apart are not in a row. Seven voters that all fail take less for a round. */
  private static final int RESET_TIMEOUTS = 8 * MAX_WAIT_TIMEOUTS;

  private final long electionTicks;
  private long failedTerm;
  private long failedAt;
  private long doublings;
  private long dueAt;
  private long lastTarget;

  ReadyRetry(long electionTicks) {
    this.electionTicks = electionTicks;
  }

  /** {@code isRepeated} is whether this member's previous call has thrown too. */
  void onFailure(long term, boolean isRepeated, long now) {
    if (isRepeated && now - failedAt <= RESET_TIMEOUTS * electionTicks) {
      doublings++;
      dueAt = now + delay();
    } else {
      doublings = 0;
      dueAt = now;
    }
    failedTerm = term;
    failedAt = now;
    lastTarget = 0;
  }

  /** A transfer to {@code target} has begun. If it fails, the next one waits longer. */
  void onTransfer(long target, long now) {
    lastTarget = target;
    dueAt = now + Math.max(2 * electionTicks, Math.min(now - failedAt, maxDelay()));
  }

  private long delay() {
    return ExponentialBackoff.delay(electionTicks, maxDelay(), doublings);
  }

  private long maxDelay() {
    return MAX_WAIT_TIMEOUTS * electionTicks;
  }

  /** The last term in which the call threw; 0 if there is none. */
  long failedTerm() {
    return failedTerm;
  }

  long dueAt() {
    return dueAt;
  }

  /** The target of the last transfer in that term; 0 if there was none. */
  long lastTarget() {
    return lastTarget;
  }
}
