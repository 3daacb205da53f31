// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.node.NanoClock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * Measures where the time goes while a member's commands are in the log, and derives how much
 * overdue work the log may hold.
 *
 * <p>A <em>round</em> lasts until the commands that were in the log at its start have run. Its time
 * has three parts: this member's commands, the commands of its <em>rivals</em> (other members, and
 * other shards on the same threads), and <em>pauses</em> (queries, one long command, a slow commit
 * or a cost per batch). A caller that needs 80 % of the machine must have four times the last two
 * parts in the log.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class ApplyTime {
  /** Gives overdue commands up to five sixths of the machine. */
  private static final int OVERDUE_FACTOR = 5;

  /** Beyond this much work, earlier work loses half its weight in the stretch. */
  private static final long SHARE_PERIOD = TimeUnit.SECONDS.toNanos(2);

  /** Up to this stretch, a member counts as the only sender. */
  private static final double ALONE = 1.1;

  /** At 1.4, the machine idled for an eighth of the time beside a rival's long commands. */
  private static final double MAIN_SENDER = 1.7;

  /** A member that has sent little lately would otherwise predict any wait for its next burst. */
  private static final double MAX_STRETCH = 6;

  /** A member keeps a third of the limit, or a rival that came first would keep the machine. */
  private static final double MAX_DIVISOR = 3;

  /** Every member sees pauses of this length, so they count like the rivals' work. */
  private static final long SHORT_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

  private final NanoClock clock;
  private final AtomicLong hostWork;
  private final int threads;

  private long recentOwn;
  private long recentAll;
  private long hostWorkSeen;
  private int inLog;

  // The current round.
  private int remaining;
  private long start;
  private long ownWork;
  private long allWork;
  private long longest;

  // The last round.
  private long lastRound;
  private long lastPaused;
  private long pausedBefore;
  private long lastRivals;
  private long lastLongest;

  private long pauseLimit;
  private long updatedAt;

  /** {@code hostWork} sums the time in commands of all groups that share these threads. */
  ApplyTime(NanoClock clock, AtomicLong hostWork, int threads) {
    this.clock = clock;
    this.hostWork = hostWork;
    this.threads = threads;
    this.updatedAt = clock.nanoTime();
  }

  /** By how much the rivals slow this member's commands down. */
  double stretch() {
    return recentAll == 0 ? 1 : Math.min(MAX_STRETCH, (double) recentAll / Math.max(1, recentOwn));
  }

  boolean isAlone() {
    return recentAll <= ALONE * recentOwn;
  }

  /** Whether the rivals send too little to keep the machine busy while its commands commit. */
  boolean isMainSender() {
    return recentAll <= MAIN_SENDER * recentOwn;
  }

  /** Whether none of this member's commands is in the log. */
  boolean isIdle() {
    return inLog == 0;
  }

  long lastRound() {
    return lastRound;
  }

  /** The pauses of the last round, or of the current one without the batch that may be running. */
  long recentPause(long now) {
    long current = isIdle() ? 0 : now - start - allWork - hostShare() - LogWindow.WORK / 2;
    return Math.max(lastPaused, current);
  }

  private long hostShare() {
    return (hostWork.get() - hostWorkSeen) / threads;
  }

  /** The overdue work that fits into the log beside so much of this member's other work. */
  long overdueLimit(long otherWork) {
    return pauseLimit + OVERDUE_FACTOR * competingWork(otherWork);
  }

  /** What has held commands up in two rounds. After a single pause, a burst must not all enter. */
  long lastingDelay() {
    return Math.min(lastPaused, pausedBefore) + 2 * competingWork(0);
  }

  private long competingWork(long otherWork) {
    // The rivals count only with their fair lanes. If a flood is spread over all members, each
    // finds its own part overdue, and they would otherwise outbid each other until all is in the
    // log.
    long rivals = lastRivals + Math.min(lastPaused, SHORT_PAUSE);
    long fairLanes = Math.max(LogWindow.WORK * 2 / 3, 2 * lastLongest);
    // Each member takes only its share of the limit, so that the whole log keeps within it.
    return (long) ((otherWork + Math.min(rivals, fairLanes)) / Math.min(MAX_DIVISOR, stretch()));
  }

  /** {@code overdue} is the overdue work in the log. */
  void update(long overdue, long commitLatency, long now) {
    // What entered during a long pause takes a while to drain, and new commands must follow it.
    long pause = Math.max(0, recentPause(now) - SHORT_PAUSE);
    long kept = Math.min(pauseLimit - (now - updatedAt) / 10, 2 * overdue);
    pauseLimit = Math.max(kept, commitLatency + OVERDUE_FACTOR * pause);
    updatedAt = now;
  }

  void onEntered() {
    if (inLog++ == 0 && remaining == 0) {
      hostWorkSeen = hostWork.get();
      startRound(clock.nanoTime());
    }
  }

  void onLeft() {
    inLog--;
    remaining = Math.max(0, remaining - 1);
  }

  void onAllLeft() {
    inLog = remaining = 0;
  }

  private void startRound(long now) {
    remaining = inLog;
    start = now;
    ownWork = allWork = longest = 0;
  }

  /** A replay, or what rivals sent long ago, must not stretch the waits of a new queue. */
  void fadeEarlierWork() {
    long divisor = 1 + recentAll / (LogWindow.WORK / 8);
    recentOwn /= divisor;
    recentAll /= divisor;
  }

  /** A batch has run, whose slowest command took {@code slowest}. */
  void onBatch(long own, long other, long slowest, long now) {
    long seen = hostWork.addAndGet(own + other);
    long all = Math.max(own + other, (seen - hostWorkSeen) / threads);
    hostWorkSeen = seen;
    if (recentAll > SHARE_PERIOD) {
      recentOwn /= 2;
      recentAll /= 2;
    }
    recentOwn += own;
    recentAll += all;
    ownWork += own;
    allWork += all;
    longest = Math.max(longest, Math.min(slowest, other));
    if (remaining == 0 && own > 0) {
      lastRound = now - start;
      pausedBefore = lastPaused;
      lastPaused = Math.max(0, lastRound - allWork);
      lastRivals = allWork - ownWork;
      lastLongest = longest;
      startRound(now);
    }
  }
}
