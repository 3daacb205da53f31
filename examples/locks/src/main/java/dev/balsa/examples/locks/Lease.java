// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.node.RaftException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Keeps a lock that has been granted.
 *
 * <p>The service counts a lease from when it logs a renewal. The holder counts from when it sent
 * that renewal, which is earlier. It renews after 10 % of the lease and gives up after 60 %, so it
 * outlasts an outage of half the lease. That leaves 20 % for the program to stop, and 20 % for
 * delays and clock drift.
 *
 * <p><b>Threads.</b> For one thread, except {@link #grace} and {@link #release}.
 */
final class Lease {
  private static final int MAX_GRACE_SECONDS = 10;

  private final LockRequest request;

  /** When the last successful renewal was sent, by {@link System#nanoTime}. */
  private long renewedAt;

  Lease(LockRequest request) {
    this.request = request;
  }

  /** Waits until this client holds the lock, and returns the fencing token. */
  long acquire(Consumer<RaftException> onRetry)
      throws ExecutionException, InterruptedException, TimeoutException {
    renewedAt = request.awaitLock(onRetry);
    return request.token();
  }

  /**
   * Keeps the lock until the work is done.
   *
   * @throws TimeoutException if the work must stop, because no renewal has succeeded in time
   * @throws ExecutionException if the work must stop, because the service has refused a renewal
   */
  void holdFor(CompletableFuture<?> work)
      throws ExecutionException, InterruptedException, TimeoutException {
    while (!LockRequest.completesWithin(work, nanosUntilRenewal())) {
      tryToRenew(work);
      requireSafe();
    }
    // If this process was paused, the work may have ended after the lease.
    requireSafe();
  }

  /** How long the work may take to stop. */
  Duration grace() {
    return Duration.ofNanos(
        Math.min(request.leaseNanos() / 5, TimeUnit.SECONDS.toNanos(MAX_GRACE_SECONDS)));
  }

  void release() {
    request.release();
  }

  private void tryToRenew(CompletableFuture<?> work)
      throws ExecutionException, InterruptedException {
    long sentAt = System.nanoTime();
    var renewedOrDone = CompletableFuture.anyOf(request.renew(), work);
    try {
      if (LockRequest.completesWithin(renewedOrDone, safeNanos()) && !work.isDone()) {
        renewedAt = sentAt;
      }
    } catch (ExecutionException e) {
      // A long lease outlasts the timeout of a call.
      if (!LockRequest.isOutage(RaftException.from(e))) {
        throw e;
      }
      TimeUnit.NANOSECONDS.sleep(Math.min(LockRequest.RETRY_NANOS, safeNanos()));
    }
  }

  private void requireSafe() throws TimeoutException {
    if (safeNanos() <= 0) {
      throw new TimeoutException(
          "no renewal succeeded in time; check the service, or raise --lease");
    }
  }

  private long nanosUntilRenewal() {
    return renewedAt + request.renewalIntervalNanos() - System.nanoTime();
  }

  private long safeNanos() {
    return renewedAt + request.leaseNanos() * 3 / 5 - System.nanoTime();
  }
}
