// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Paces the checkpoint downloads of all groups of a host, one range of bytes at a time.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class TransferRate {
  private static final long MIN_RANGE_BYTES = 1 << 10;
  private static final long MAX_RANGE_BYTES = 64 << 20;
  private static final int RANGES_PER_SECOND = 4;

  private final NanoClock clock;
  private final long bytesPerSecond;
  private final long tickNanos;
  private boolean isUsed;

  /** When the ranges reserved so far are paid for. */
  private long freeAtNanos;

  TransferRate(NanoClock clock, NodeOptions options) {
    this.clock = clock;
    this.bytesPerSecond = options.checkpointBytesPerSecond();
    this.tickNanos = options.tick().toNanos();
  }

  /** The most bytes to fetch at once. */
  public long rangeBytes() {
    return bytesPerSecond == 0
        ? MAX_RANGE_BYTES
        : Math.max(MIN_RANGE_BYTES, Math.min(MAX_RANGE_BYTES, bytesPerSecond / RANGES_PER_SECOND));
  }

  /** Returns how many ticks to wait before fetching these bytes, at most {@link #rangeBytes}. */
  public synchronized long reserve(long bytes) {
    if (bytesPerSecond == 0) {
      return 0;
    }
    long now = clock.nanoTime();
    // Waits are rounded up to ticks, so up to one tick of unused time is carried over.
    long wait = isUsed ? Math.max(-tickNanos, freeAtNanos - now) : 0;
    isUsed = true;
    freeAtNanos = now + wait + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    return wait <= 0 ? 0 : (wait + tickNanos - 1) / tickNanos;
  }
}
