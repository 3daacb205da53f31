// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import dev.balsa.raft.harness.network.Network.Link;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The rate limit of each link, which all its connections share.
 *
 * <p><b>Threads.</b> {@link #limit} on any, the rest on the network's.
 */
@NullMarked
final class Bandwidth {
  /** A connection is not read while its bytes wait for longer, as with a router's full buffer. */
  static final long QUEUE_NANOS = 40_000_000;

  private final Map<Link, Long> idleAtNanos = new HashMap<>();
  private volatile long bytesPerSecond;

  void limit(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Queues bytes, and returns when the link will have transmitted them. */
  long transmit(Link link, int bytes, long nowNanos) {
    long rate = bytesPerSecond;
    if (rate == 0) {
      return nowNanos;
    }
    long end =
        Math.max(nowNanos, idleAtNanos.getOrDefault(link, nowNanos))
            + bytes * 1_000_000_000L / rate;
    idleAtNanos.put(link, end);
    return end;
  }
}
