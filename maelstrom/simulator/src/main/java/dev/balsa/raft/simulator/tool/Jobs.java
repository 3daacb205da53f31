// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import dev.balsa.raft.simulator.SeedResult;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;

/**
 * Runs seeds side by side, each in one thread, and hands out their results in order: what is
 * printed, and which failure is the first, does not depend on how many threads there are.
 */
final class Jobs implements AutoCloseable {
  /** How many seeds wait for each thread, so that one long seed leaves none of them idle. */
  private static final int AHEAD = 4;

  private final ArrayDeque<CompletableFuture<SeedResult>> begun = new ArrayDeque<>();
  private final LongFunction<SeedResult> run;
  private final ExecutorService threads;
  private final int count;
  private final long end;
  private long next;

  /** Runs the seeds from {@code first} up to, and without, {@code end}. */
  Jobs(int count, long first, long end, LongFunction<SeedResult> run) {
    this.run = run;
    this.threads = Executors.newFixedThreadPool(count, Jobs::daemon);
    this.count = count;
    this.next = first;
    this.end = end;
  }

  /** A seed cannot be interrupted, and nobody is to wait for one that is not wanted any more. */
  static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "simulate");
    thread.setDaemon(true);
    return thread;
  }

  boolean hasNext() {
    while (begun.size() < AHEAD * count && next < end) {
      long seed = next++;
      begun.add(CompletableFuture.supplyAsync(() -> run.apply(seed), threads));
    }
    return !begun.isEmpty();
  }

  /**
   * Waits for the result of the next seed.
   *
   * @throws CompletionException with what its run has thrown
   */
  SeedResult next() {
    return begun.remove().join();
  }

  /** Drops the seeds that have not begun. */
  @Override
  public void close() {
    begun.forEach(seed -> seed.cancel(false));
    threads.shutdown();
  }
}
