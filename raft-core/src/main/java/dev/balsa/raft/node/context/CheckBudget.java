// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Limits a host's early state checks to about 1 % of one thread. The groups that it leads queue up
 * here, each at most once, and only the first may run a check.
 *
 * <p>Every hash adds to the pause, also one for another leader. But the next start is fixed when
 * this host's own check ends, or the other leaders could postpone it forever.
 *
 * <p>After a hash, the host pauses for 100 times as long as that took. With the default interval,
 * its early checks are also at least 2 s apart.
 *
 * <p><b>Threads.</b> Any. Times are in nanoseconds.
 */
@NullMarked
public final class CheckBudget {
  private static final int PAUSE_FACTOR = 100;

  /** How many pauses add up. A series of checks by hand must not suspend early checks for hours. */
  private static final int MAX_ADDED_PAUSES = 3;

  // Guarded by this.
  private final Set<Runnable> queue = new LinkedHashSet<>();
  private long pausesEnd = Long.MIN_VALUE;
  private long nextStart = Long.MIN_VALUE;
  private boolean areKnownOff;

  /** True for the first caller, who logs that this host runs no early checks. */
  public synchronized boolean isFirstToFindThemOff() {
    boolean isFirst = !areKnownOff;
    areKnownOff = true;
    return isFirst;
  }

  /** Counts the time of one hash, on a host with this many groups. */
  public synchronized void onHashed(long now, long took, long groups) {
    long pause = PAUSE_FACTOR * took;
    long limit = now + Math.min(groups, MAX_ADDED_PAUSES) * pause;
    if (pausesEnd < limit) {
      pausesEnd = Math.min(Math.max(pausesEnd, now) + pause, limit);
    }
  }

  /** A check that this host ran has ended. No early one starts before {@code earliest}. */
  public synchronized void onCheckEnded(long earliest) {
    nextStart = Math.max(nextStart, Math.max(pausesEnd, earliest));
  }

  /** How long the first group still has to wait. */
  public synchronized long remaining(long now) {
    return Math.max(nextStart, now) - now;
  }

  /**
   * Queues a group, unless it is queued, and returns whether it is the first.
   *
   * @param onFirst identifies the group, and runs when it has moved to the front; must not block
   */
  public synchronized boolean enter(Runnable onFirst) {
    queue.add(onFirst);
    return isFirst(onFirst);
  }

  public synchronized void leave(Runnable onFirst) {
    boolean wasFirst = isFirst(onFirst);
    queue.remove(onFirst);
    if (wasFirst && !queue.isEmpty()) {
      queue.iterator().next().run();
    }
  }

  private boolean isFirst(Runnable onFirst) {
    return !queue.isEmpty() && queue.iterator().next().equals(onFirst);
  }
}
