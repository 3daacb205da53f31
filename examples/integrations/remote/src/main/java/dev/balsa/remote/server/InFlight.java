// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.load.Overload;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Bounds the number of commands and queries that a server works on. Safe for any thread. */
@NullMarked
final class InFlight {
  private final int maxRequests;
  private final AtomicInteger requests = new AtomicInteger();
  private volatile boolean isClosed;

  InFlight(int maxRequests) {
    this.maxRequests = maxRequests;
  }

  /** The request's connection has so many requests that wait. */
  void enter(int waiting) {
    // Counted before the check, so that a drain either waits for the request or refuses it.
    int free = maxRequests - requests.incrementAndGet();
    boolean isOver = free < 0 || Overload.isCrowding(waiting, free);
    if (isOver || isClosed) {
      leave();
      throw isOver
          ? new RequestRefusedException(
              "OVERLOADED", "the server has maxRequests=" + maxRequests + " in flight; back off")
          : RequestRefusedException.closing();
    }
  }

  void leave() {
    if (requests.decrementAndGet() == 0 && isClosed) {
      synchronized (this) {
        notifyAll();
      }
    }
  }

  int count() {
    return requests.get();
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Refuses new requests, and waits for the others. */
  synchronized void drain(Duration timeout) throws InterruptedException {
    isClosed = true;
    long end = System.nanoTime() + timeout.toNanos();
    while (requests.get() > 0 && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
