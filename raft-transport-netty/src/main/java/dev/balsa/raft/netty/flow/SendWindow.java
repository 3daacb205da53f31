// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.flow;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the bytes on their way to a peer to what the link delivers in one round trip plus 150 ms.
 * TCP alone accepts megabytes into buffers in which nothing can overtake them.
 *
 * <p>The sender puts marks between its frames, and the receiver echoes them. The bytes that were in
 * flight ahead of a mark, divided by the time until its echo, are a sample of the delivery rate.
 *
 * <p><b>Threads.</b> The connection's event loop. Times are in nanoseconds.
 */
@NullMarked
public final class SendWindow {
  /** A mark is due after so many bytes. */
  static final int MARK_BYTES = 16 << 10;

  /** More than {@link #MARK_BYTES}, so that a full window always has an echo to wait for. */
  private static final int MIN_BYTES = 2 * MARK_BYTES;

  private static final int INITIAL_BYTES = 64 << 10;
  private static final long QUEUE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  /** A short burst can pass a rate limiter at a speed that a long one does not get. */
  private static final double MAX_GROWTH = 4;

  private record Mark(long sentAt, long position, long inFlight, long limit) {}

  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private long sent;
  private long marked;
  private long delivered;
  private long limit = INITIAL_BYTES;
  private long measuredAt;

  /** The round-trip time without a queue of this connection's making. */
  private long roundTrip;

  /** How many more bytes may be sent now; may be negative. */
  public long available(long now) {
    if (isIdle() && isOutdated(now)) {
      limit = Math.min(limit, INITIAL_BYTES);
    }
    return limit - (sent - delivered);
  }

  /** How much to send between two marks, for a sender that prefers long pieces. */
  public long pieceBytes() {
    return Math.max(MARK_BYTES, limit / 8);
  }

  public boolean isIdle() {
    return marks.isEmpty();
  }

  /** Counts sent bytes, and returns whether a mark is due. */
  public boolean onSent(int bytes) {
    sent += bytes;
    return sent - marked >= MARK_BYTES;
  }

  public void onMark(long now) {
    marked = sent;
    marks.add(new Mark(now, sent, sent - delivered, limit));
  }

  public void onEcho(long now) {
    Mark mark = marks.poll();
    if (mark == null) {
      return;
    }
    delivered = mark.position;
    long elapsed = Math.max(1, now - mark.sentAt);
    // A longer route looks like a queue, and shrinks the window until it is measured here.
    // In a large window, even the first echo can wait for later bytes. Counting that as distance
    // would enlarge the window again and again.
    boolean hadNoQueue = mark.inFlight <= MIN_BYTES + MARK_BYTES && mark.limit <= INITIAL_BYTES;
    roundTrip = hadNoQueue ? elapsed : Math.min(roundTrip, elapsed);

    double growth = Math.min(MAX_GROWTH, (double) (roundTrip + QUEUE_NANOS) / elapsed);
    long sample = Math.max(MIN_BYTES, (long) (mark.inFlight * growth));
    // A small sample that came back in time may only mean that there was little to send.
    if (sample >= limit || isOutdated(now)) {
      limit = growth < 1 ? sample : Math.max(sample, limit / 2);
      measuredAt = now;
    }
  }

  private boolean isOutdated(long now) {
    return now - measuredAt > roundTrip + QUEUE_NANOS;
  }
}
