// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import org.jspecify.annotations.NullMarked;

/**
 * Bounds the parked calls of a server in number and bytes. They stay for minutes, so they count
 * here and not toward the limits of commands and queries. Safe for any thread.
 */
@NullMarked
final class WatchLimits {
  private final int maxWatches;
  private final long maxBytes;
  private int count;
  private long bytes;

  WatchLimits(int maxWatches, long maxBytes) {
    this.maxWatches = maxWatches;
    this.maxBytes = maxBytes;
  }

  synchronized void enter(long size) {
    if (size > maxBytes) {
      throw new RequestRefusedException(
          "TOO_LARGE",
          "the watch needs %s bytes, over the server's maxWatchBytes=%s; shrink its query or raise the limit"
              .formatted(size, maxBytes));
    }
    if (count >= maxWatches || size > maxBytes - bytes) {
      throw new RequestRefusedException(
          "OVERLOADED",
          "the server has %s watches with %s bytes, and this one needs %s; maxWatches=%s and maxWatchBytes=%s; close some, or raise the limits"
              .formatted(count, bytes, size, maxWatches, maxBytes));
    }
    count++;
    bytes += size;
  }

  synchronized void leave(long size) {
    count--;
    bytes -= size;
  }

  synchronized int count() {
    return count;
  }

  synchronized long bytes() {
    return bytes;
  }
}
