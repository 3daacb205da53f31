// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.repair;

import dev.balsa.raft.node.context.HostContext;
import org.jspecify.annotations.NullMarked;

/**
 * The timing of a repair that waits for peers: when to try again, and when to call it blocked.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class Patience {
  private static final int ROUNDS_PER_TIMEOUT = 4;
  private static final int BLOCKED_AFTER_TIMEOUTS = 5;

  /** Long enough for a machine that has lost power with the voters to start a little later. */
  private static final int LEARNER_TIMEOUTS = 30;

  private final int electionTicks;
  private long dueTick = Long.MAX_VALUE;
  private long waited;

  /** In how many rounds in a row a snapshot was being fetched. */
  private int fetching;

  Patience(HostContext context) {
    this.electionTicks = context.options.electionTicks();
  }

  long dueTick() {
    return dueTick;
  }

  /** Something was found or repaired: the next round is due at once, and the wait starts over. */
  void restart() {
    dueTick = 0;
    waited = 0;
  }

  void stop() {
    dueTick = Long.MAX_VALUE;
  }

  /** A round is over, and has not finished the repair. */
  void onRound(long now, boolean isFetching) {
    int interval = Math.max(1, electionTicks / ROUNDS_PER_TIMEOUT);
    dueTick = now + interval;
    waited += interval;
    fetching = isFetching ? Math.min(ROUNDS_PER_TIMEOUT, fetching + 1) : 0;
  }

  /** Whether peers have had an election timeout to answer. */
  boolean isOverdue() {
    return waited > electionTicks;
  }

  /** Whether a learner that does not answer still holds up the drop of a torn entry. */
  boolean awaitsLearners() {
    return waited <= (long) LEARNER_TIMEOUTS * electionTicks;
  }

  /** A transfer that lasts is progress; attempts that fail at once are not. */
  boolean isBlocked() {
    return waited > (long) BLOCKED_AFTER_TIMEOUTS * electionTicks && fetching < ROUNDS_PER_TIMEOUT;
  }
}
