// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.balsa.remote.RemoteClient;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * A client's ticket for one lock: waits for its turn, renews it and releases it.
 *
 * <p>The service counts a lease from when it logs a renewal. The holder counts from when it sent
 * that renewal, which is earlier, and in fifths of the lease. It renews after one and gives up
 * after three. That leaves one for the program to stop, and one for delays and clock drift.
 *
 * <p><b>Threads.</b> For one thread, except {@link #grace} and {@link #release}.
 */
final class Lease {
  private static final int RELEASE_SECONDS = 5;
  private static final int MAX_GRACE_SECONDS = 10;

  private final RemoteClient<Locks.Command, Long, String, Long> client;
  private final Locks.Acquire request;
  private final long fifthNanos;

  /** When the last successful renewal was sent, by {@link System#nanoTime}. */
  private long renewedAt;

  Lease(RemoteClient<Locks.Command, Long, String, Long> client, String lock, int seconds) {
    this.client = client;
    this.request = new Locks.Acquire(UUID.randomUUID().toString(), lock, seconds);
    this.fifthNanos = SECONDS.toNanos(seconds) / 5;
  }

  /** Waits until this client holds the lock, and returns the fencing token. */
  long acquire() throws ExecutionException, InterruptedException, TimeoutException {
    long token = client.propose(request).get().result();
    try (var watch = client.watch(request.lock())) {
      CompletableFuture<Long> turn = watch.until(holder -> holder == token);
      while (!completesWithin(turn, fifthNanos)) {
        client.propose(new Locks.Renew(request.owner())).get();
      }
    }
    // The watch's answer may be old, so only a renewal shows how long the lock is safe.
    renewedAt = System.nanoTime();
    client.propose(new Locks.Renew(request.owner())).get(safeNanos(), NANOSECONDS);
    return token;
  }

  /**
   * Keeps the lock until the work is done or one renewal has succeeded.
   *
   * @return whether the work is done
   * @throws TimeoutException if the work must stop, because no renewal has succeeded in time
   * @throws ExecutionException if the work must stop, because a renewal has failed
   */
  boolean holdFor(CompletableFuture<?> work)
      throws ExecutionException, InterruptedException, TimeoutException {
    if (!completesWithin(work, renewedAt + fifthNanos - System.nanoTime())) {
      long sentAt = System.nanoTime();
      var renewal = client.propose(new Locks.Renew(request.owner()));
      CompletableFuture.anyOf(renewal, work).get(safeNanos(), NANOSECONDS);
      if (!work.isDone()) {
        renewedAt = sentAt;
        return false;
      }
    }
    // If this process was paused, the work may have ended after the lease.
    if (safeNanos() <= 0) {
      throw new TimeoutException();
    }
    return true;
  }

  /** How long the work may take to stop. */
  Duration grace() {
    return Duration.ofNanos(Math.min(fifthNanos, SECONDS.toNanos(MAX_GRACE_SECONDS)));
  }

  /** Gives up the lock or the place in its queue. If that fails, the lease ends by itself. */
  void release() {
    client
        .propose(new Locks.Release(request.owner()))
        .orTimeout(RELEASE_SECONDS, SECONDS)
        .handle((result, failure) -> failure == null)
        .join();
  }

  private long safeNanos() {
    return renewedAt + 3 * fifthNanos - System.nanoTime();
  }

  private static boolean completesWithin(CompletableFuture<?> future, long nanos)
      throws ExecutionException, InterruptedException {
    try {
      future.get(nanos, NANOSECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    }
  }
}
