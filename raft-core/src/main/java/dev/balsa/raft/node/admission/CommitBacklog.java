// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Admits commands by the time that they would wait. It tracks this member's commands from when they
 * are appended or forwarded until they are committed here, also after their callers have timed out.
 * The expected wait is their size divided by the rate of commits since the oldest was sent.
 *
 * <p>Overload begins late, so that a burst, a pause or a link's slow start is not refused. Once it
 * has begun, the backlog is kept short, but long enough to keep the links busy. All limits are
 * fractions of the budget, which is the request timeout less the shortest commit latency under this
 * leader and since the last idle time.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks, which omit this process's own pauses.
 */
@NullMarked
public final class CommitBacklog {
  /** A few lost or delayed commands are no overload. */
  private static final long MIN_BYTES = 4 << 10;

  /** The latency of a batch up to this size is mostly distance. */
  private static final long SMALL_BYTES = 32 << 10;

  /** Overload begins when the oldest command has waited so long. */
  private static final double MAX_AGE = 0.9;

  /** The same while the backlog grows although commands commit. */
  private static final double MAX_AGE_GROWING = 0.5;

  /** It begins earlier still if commits are steady, and a new command would wait so long. */
  private static final double MAX_WAIT = 0.7;

  /** The longest wait that is admitted during overload. */
  private static final double TARGET_WAIT = 0.2;

  /** The same by the last measured rate, while the waiting commands are too young to show one. */
  private static final double MAX_WAIT_AT_LAST_RATE = 0.5;

  /**
   * Overload does not begin while the oldest command is younger. A longer time without a commit is
   * a pause.
   */
  private static final double SHORT_WAIT = 0.1;

  /** {@code position} is the sequence number while forwarded, and then the last index. */
  private record Batch(long term, long position, long bytes, long sentAt, long committedBefore) {}

  private final LongSupplier ticks;
  private final long timeout;
  private final ArrayDeque<Batch> forwarded = new ArrayDeque<>(0);
  private final ArrayDeque<Batch> appended = new ArrayDeque<>(0);
  private long bytes;
  private long committedBytes;
  private long shortestLatency = Long.MAX_VALUE;
  private long lastCommitAt;
  private long lastPauseStart;
  private long lastPauseEnd;

  /** The rate of commits while the last committed batch waited. */
  private double lastBytesPerTick;

  /** The recent maximum of the backlog, and when it last rose. */
  private long peakBytes;

  private long grewAt;

  /** Outlasts an empty backlog: on a link that many groups share, each one empties often. */
  private long overloadedUntil;

  public CommitBacklog(LongSupplier ticks, long timeout) {
    this.ticks = ticks;
    this.timeout = timeout;
  }

  public long bytes() {
    return bytes;
  }

  public void onAppended(long term, long lastIndex, long size) {
    appended.add(new Batch(term, lastIndex, size, ticks.getAsLong(), committedBytes));
    add(size);
  }

  public void onForwarded(long sequence, long size) {
    forwarded.add(new Batch(0, sequence, size, ticks.getAsLong(), committedBytes));
    add(size);
  }

  private void add(long size) {
    long now = ticks.getAsLong();
    if (bytes == 0 && size <= SMALL_BYTES && isPaused(now) && now >= overloadedUntil) {
      // The route or the nearest quorum may have changed.
      shortestLatency = Long.MAX_VALUE;
    }
    peakBytes = Math.min(peakBytes, 2 * bytes);
    bytes += size;
    if (bytes > peakBytes + peakBytes / 50) {
      peakBytes = bytes;
      grewAt = now;
    }
  }

  /**
   * The leader appended a batch up to {@code lastIndex}; 0 if it did not. Earlier ones are lost.
   */
  public void onAnswered(long sequence, long term, long lastIndex) {
    while (!forwarded.isEmpty() && forwarded.element().position <= sequence) {
      Batch batch = forwarded.remove();
      if (batch.position == sequence && lastIndex > 0) {
        appended.add(new Batch(term, lastIndex, batch.bytes, batch.sentAt, batch.committedBefore));
      } else {
        bytes -= batch.bytes;
      }
    }
  }

  /** A leader that restarted and won again unnoticed may have lost batches of its earlier term. */
  public void onTermCommitted(long term) {
    while (!appended.isEmpty() && appended.element().term < term) {
      bytes -= appended.remove().bytes;
    }
  }

  public void onCommitted(long index) {
    long now = ticks.getAsLong();
    while (!appended.isEmpty() && appended.element().position <= index) {
      Batch batch = appended.remove();
      bytes -= batch.bytes;
      committedBytes += batch.bytes;
      shortestLatency = Math.min(shortestLatency, now - batch.sentAt);
      lastBytesPerTick =
          (double) (committedBytes - batch.committedBefore) / Math.max(1, now - batch.sentAt);
    }
    if (isPaused(now)) {
      lastPauseStart = lastCommitAt;
      lastPauseEnd = now;
    }
    lastCommitAt = now;
  }

  /** The next leader may never commit these commands, and has other links. */
  public void onLeaderChanged() {
    forwarded.clear();
    appended.clear();
    bytes = 0;
    overloadedUntil = 0;
    shortestLatency = Long.MAX_VALUE;
  }

  /** Whether a further command should be sent now. */
  public boolean admits() {
    long now = ticks.getAsLong();
    // While all are refused, no later answer could show that these are lost.
    while (!forwarded.isEmpty() && now - forwarded.element().sentAt >= timeout) {
      bytes -= forwarded.remove().bytes;
    }
    if (bytes < MIN_BYTES) {
      return true;
    }
    Batch oldest = oldest();
    long age = now - oldest.sentAt;
    double wait = (double) age * bytes / Math.max(1, committedBytes - oldest.committedBefore);
    if (age <= limit(SHORT_WAIT)) {
      // Otherwise each drained backlog would let in a new burst that cannot commit in time.
      return now >= overloadedUntil || bytes <= lastBytesPerTick * limit(MAX_WAIT_AT_LAST_RATE);
    }
    if (wait <= limit(TARGET_WAIT)) {
      return true;
    }
    // Clients that await their results slow down by themselves, and a stall may end in time.
    long stalled =
        Math.max(now - lastCommitAt, lastPauseEnd - Math.max(lastPauseStart, oldest.sentAt));
    boolean isOutrun = now - grewAt < age / 2 && stalled < age / 2;
    boolean isLate =
        age > limit(MAX_AGE_GROWING)
            || (age > limit(TARGET_WAIT) && wait > limit(MAX_WAIT) && isSteady());
    boolean isOverloaded =
        now < overloadedUntil
            || age > limit(MAX_AGE)
            || (isOutrun && isLate && !isAccelerating(oldest, now - age / 2));
    if (isOverloaded) {
      overloadedUntil = now + timeout;
    }
    return !isOverloaded;
  }

  /**
   * Whether over three times as much was committed since {@code midpoint} as before it, while the
   * oldest command waited. The rate so far is then that of a send window that is still opening.
   */
  private boolean isAccelerating(Batch oldest, long midpoint) {
    for (ArrayDeque<Batch> batches : List.of(appended, forwarded)) {
      for (Batch batch : batches) {
        if (batch.sentAt >= midpoint) {
          long before = batch.committedBefore - oldest.committedBefore;
          return committedBytes - batch.committedBefore > 3 * before;
        }
      }
    }
    return false;
  }

  /** Whether commits have not paused since the oldest command was sent. One must be waiting. */
  public boolean isSteady() {
    return !isPaused(ticks.getAsLong()) && lastPauseEnd <= oldest().sentAt;
  }

  private boolean isPaused(long now) {
    return now - lastCommitAt > limit(SHORT_WAIT);
  }

  private Batch oldest() {
    return appended.isEmpty() ? forwarded.element() : appended.element();
  }

  private double limit(double fraction) {
    // If even the first commit was slow, it waited for something else than the distance.
    long latency = shortestLatency > timeout / 2 ? 0 : shortestLatency;
    return Math.max(1, latency + fraction * (timeout - latency));
  }
}
