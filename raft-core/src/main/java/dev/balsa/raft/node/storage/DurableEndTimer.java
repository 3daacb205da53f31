// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * When the log engine is to record its durable end: soon after writes pause, and at intervals while
 * they do not. An idle log sets no timer.
 *
 * <p><b>Threads.</b> The log worker's.
 */
@NullMarked
final class DurableEndTimer {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private boolean isPending;
  private long firstWriteNanos;
  private long dueNanos;

  void onWritten(long nowNanos) {
    if (!isPending) {
      isPending = true;
      firstWriteNanos = nowNanos;
    }
    dueNanos = nowNanos + Math.min(PAUSE_NANOS, firstWriteNanos + INTERVAL_NANOS - nowNanos);
  }

  boolean isPending() {
    return isPending;
  }

  /** Whether it is due; if so, it waits for the next write. */
  boolean expire(long nowNanos) {
    boolean isDue = isPending && nowNanos - dueNanos >= 0;
    isPending &= !isDue;
    return isDue;
  }

  /** The earlier of this timer and another, for which {@link Long#MAX_VALUE} means never. */
  long earlierOf(long otherNanos) {
    boolean isEarlier = otherNanos == Long.MAX_VALUE || dueNanos - otherNanos < 0;
    return isPending && isEarlier ? dueNanos : otherNanos;
  }
}
