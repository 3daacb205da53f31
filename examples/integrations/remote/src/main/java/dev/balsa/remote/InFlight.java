// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Bounds the commands and queries that a server works on. Safe for any thread. */
@NullMarked
final class InFlight {
  private static final long MAX_BYTES = 64 << 20;

  private final int maxRequests;
  private int requests;
  private long bytes;
  private boolean isClosed;

  InFlight(int maxRequests) {
    this.maxRequests = maxRequests;
  }

  synchronized void enter(int size) {
    if (isClosed) {
      throw new RemoteRefusedException("STOPPED", "the server is closing; use another host");
    }
    if (requests >= maxRequests || bytes + size > MAX_BYTES) {
      throw new RemoteRefusedException(
          "OVERLOADED",
          "the server has %s requests with %s bytes in flight (maxRequests=%s, at most %s bytes); back off"
              .formatted(requests, bytes, maxRequests, MAX_BYTES));
    }
    requests++;
    bytes += size;
  }

  synchronized void leave(int size) {
    bytes -= size;
    if (--requests == 0 && isClosed) {
      notifyAll();
    }
  }

  /** Refuses new requests, and waits for the others. */
  synchronized void drain(Duration timeout) throws InterruptedException {
    isClosed = true;
    long end = System.nanoTime() + timeout.toNanos();
    while (requests > 0 && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
