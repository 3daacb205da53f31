// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.remote.RemoteClient;
import java.time.Duration;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Sends orders at a fixed rate, or as fast as they are answered. Safe for any thread. */
@NullMarked
final class OrderLoad implements AutoCloseable {
  private static final int ORDERS_PER_READ = 10;
  private static final int ORDERS_PER_REJECTION = 1000;

  final AtomicLong failedWrites = new AtomicLong();
  final AtomicLong failedReads = new AtomicLong();

  private final RemoteClient<Orders.Place, Long, Orders.Query, Long> client;
  private final OrderMix mix;
  final AtomicLong sent = new AtomicLong();
  private final AtomicLong slowestNanos = new AtomicLong();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  OrderLoad(RemoteClient<Orders.Place, Long, Orders.Query, Long> client, OrderMix mix) {
    this.mix = mix;
    this.client = client;
  }

  private CompletableFuture<?> send() {
    return mix == OrderMix.HALF_READS
        ? read(ThreadLocalRandom.current().nextInt(Orders.CUSTOMERS)).thenCompose(_ -> place())
        : place();
  }

  private CompletableFuture<?> read(int customer) {
    return client
        .query(new Orders.Balance(customer))
        .exceptionally(_ -> failedReads.incrementAndGet());
  }

  private CompletableFuture<?> place() {
    Random random = ThreadLocalRandom.current();
    int customer = random.nextInt(Orders.CUSTOMERS);
    long number = sent.incrementAndGet();
    if (mix == OrderMix.READS && number % ORDERS_PER_READ == 0) {
      var _ = read(customer);
    }
    long start = System.nanoTime();
    boolean isWrong = mix == OrderMix.REJECTIONS && number % ORDERS_PER_REJECTION == 0;
    var order =
        new Orders.Place(new UUID(random.nextLong(), random.nextLong()), isWrong ? -1 : customer);
    return (mix == OrderMix.KEYS
            ? client.proposeOnce(order.id().toString(), order)
            : client.execute(order))
        .handle(
            (result, failure) -> {
              failedWrites.addAndGet(failure == null || isWrong ? 0 : 1);
              return slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
            });
  }

  /** Sends as much as the cluster takes, and returns the orders per second. */
  double saturate(int outstanding, Duration time) throws InterruptedException {
    Semaphore places = new Semaphore(outstanding);
    long before = sent.get();
    long start = System.nanoTime();
    while (System.nanoTime() - start < time.toNanos()) {
      places.acquire();
      var _ = send().thenRun(places::release);
    }
    places.acquire(outstanding);
    return (sent.get() - before) * 1e9 / (System.nanoTime() - start);
  }

  void start(double perSecond) {
    Runnable one =
        () -> {
          var _ = send();
        };
    var _ = timer.scheduleAtFixedRate(one, 0, (long) (1e9 / perSecond), TimeUnit.NANOSECONDS);
  }

  /** The slowest write since the last call. It waits for the writes that are still open. */
  double takeSlowestMillis() {
    var _ = send().join();
    return slowestNanos.getAndSet(0) / 1e6;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
