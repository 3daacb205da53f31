// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Measurement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Proposes commands to a member within its own process, so many at a time: when one ends, the next
 * follows. For one run.
 */
final class ProposalLoad {
  private static final Duration DRAIN = Duration.ofSeconds(60);

  /**
   * Whether threads wait for the requests. Otherwise each request is made by a callback of the
   * last.
   */
  private static final boolean IS_BLOCKING = Boolean.getBoolean("bench.blocking");

  private final Function<byte[], CompletableFuture<?>> request;
  private final byte[] payload;

  /** Most is recorded by the member's apply worker, but what is refused ends where it was asked. */
  private final Histogram latencies = new ConcurrentHistogram(TimeUnit.MINUTES.toNanos(1), 3);

  private final AtomicLong errors = new AtomicLong();
  private CountDownLatch open;
  private volatile boolean isOver;

  ProposalLoad(Function<byte[], CompletableFuture<?>> request, int payloadBytes) {
    this.request = request;
    this.payload = new byte[payloadBytes];
  }

  /** Returns when all has ended; the servers' CPU time is not known here. */
  Measurement run(int outstanding, Duration time) throws InterruptedException {
    open = new CountDownLatch(outstanding);
    long begin = System.nanoTime();
    for (int i = 0; i < outstanding; i++) {
      if (IS_BLOCKING) {
        new Thread(this::callAndWait, "load").start();
      } else {
        next();
      }
    }
    Thread.sleep(time.toMillis());
    awaitFirstResult();
    isOver = true;
    double seconds = (System.nanoTime() - begin) / 1e9;
    if (!open.await(DRAIN.toSeconds(), TimeUnit.SECONDS)) {
      throw new BenchException(
          open.getCount() + " commands have not ended " + DRAIN.toSeconds() + " s after the load");
    }
    return Measurement.of(latencies, seconds, errors.get(), Double.NaN, Double.NaN);
  }

  /** Prolongs a run that a stall has left without any result: it would have no latency. */
  private void awaitFirstResult() throws InterruptedException {
    long deadline = System.nanoTime() + DRAIN.toNanos();
    while (latencies.getTotalCount() + errors.get() == 0 && System.nanoTime() - deadline < 0) {
      Thread.sleep(10);
    }
  }

  private void callAndWait() {
    try {
      while (!isOver) {
        long begin = System.nanoTime();
        request.apply(payload.clone()).join();
        latencies.recordValue(System.nanoTime() - begin);
      }
    } catch (CompletionException e) {
      errors.incrementAndGet();
    } finally {
      open.countDown();
    }
  }

  private void next() {
    long begin = System.nanoTime();
    // The log keeps the array.
    request.apply(payload.clone()).whenComplete((nothing, failure) -> end(begin, failure));
  }

  /** After a failure there is one less at a time: else a member that refuses would be asked on. */
  private void end(long begin, Throwable failure) {
    if (isOver || failure != null) {
      if (failure != null) {
        errors.incrementAndGet();
      }
      open.countDown();
      return;
    }
    latencies.recordValue(System.nanoTime() - begin);
    next();
  }
}
