// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.remote.RemoteClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/** Writes one row after another, with a pause between them, on a thread of its own. */
@NullMarked
final class SteadyWriter implements AutoCloseable {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final CompletableFuture<Long> slowestNanos;
  private volatile boolean isStopped;

  SteadyWriter(RemoteClient<Rows.Command, Long, String, Long> client, long shard) {
    slowestNanos =
        CompletableFuture.supplyAsync(
            () -> write(client, shard), task -> new Thread(task, "steady-writer").start());
  }

  private long write(RemoteClient<Rows.Command, Long, String, Long> client, long shard) {
    long slowest = 0;
    for (long key = 0; !isStopped; key++) {
      long start = System.nanoTime();
      var _ = client.execute(shard, new Rows.Write(key, 1)).join();
      slowest = Math.max(slowest, System.nanoTime() - start);
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    return slowest;
  }

  /** Stops, and returns how many milliseconds the slowest write took. */
  double finish() {
    close();
    try {
      return slowestNanos.join() / 1e6;
    } catch (CompletionException e) {
      throw new BenchException("a write has failed: " + e.getCause());
    }
  }

  @Override
  public void close() {
    isStopped = true;
  }
}
