// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.Spread;
import dev.balsa.remote.RemoteClient;
import dev.balsa.remote.Watch;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Measures writes, idle CPU and delivery with remote watchers, each against a run without them. */
@NullMarked
public final class WatchBenchmark {
  private static final int LONG_PERIODS = 4;
  private static final long QUIET_MILLIS = 10;
  private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(60);

  private final int inFlight;
  private final int rounds;
  private final Duration period;

  private record Writes(double perSecond, double cpuNanosEach, double answersPerSecond) {}

  public WatchBenchmark(int inFlight, int rounds, Duration period) {
    this.inFlight = inFlight;
    this.rounds = rounds;
    this.period = period;
  }

  /** Adds the figures of one machine, {@code heap} or {@code sqlite}, with so many watchers. */
  public void run(String machine, int watchers, Path directory, Figures figures)
      throws IOException, InterruptedException {
    try (WatchedCluster cluster = new WatchedCluster()) {
      cluster.start(machine, directory);
      try (var writer = cluster.newClient();
          var reader = cluster.newClient()) {
        Run run = new Run(machine, watchers, writer, reader, figures);
        run.compareWrites();
        run.measureDelivery();
        run.compareIdle();
      }
    }
  }

  /**
   * Of the Java threads. The JIT compiler's work after a load would pass for the cost of idling.
   */
  private static long cpuNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return LongStream.of(threads.getAllThreadIds())
        .map(id -> Math.max(0, threads.getThreadCpuTime(id)))
        .sum();
  }

  private final class Run {
    private final String machine;
    private final int keys;
    private final RemoteClient<Long, Long, Long, Long> writer;
    private final RemoteClient<Long, Long, Long, Long> reader;
    private final Figures figures;
    private final List<Watch<Long>> watches = new ArrayList<>();
    private final AtomicLongArray written;
    private final AtomicLongArray seen;
    private final LongAdder answers = new LongAdder();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    Run(
        String machine,
        int keys,
        RemoteClient<Long, Long, Long, Long> writer,
        RemoteClient<Long, Long, Long, Long> reader,
        Figures figures) {
      this.machine = machine;
      this.keys = keys;
      this.writer = writer;
      this.reader = reader;
      this.figures = figures;
      this.written = new AtomicLongArray(keys);
      this.seen = new AtomicLongArray(keys);
    }

    private void add(String name, double value) {
      figures.add(machine + ": " + name, keys, value);
    }

    void compareWrites() throws InterruptedException {
      writeWatched(period.multipliedBy(LONG_PERIODS));
      for (int round = 0; round < rounds; round++) {
        // In turns, so that a trend favors neither.
        Writes first = round % 2 == 0 ? write(period) : writeWatched(period);
        Writes second = round % 2 == 0 ? writeWatched(period) : write(period);
        Writes without = round % 2 == 0 ? first : second;
        Writes with = round % 2 == 0 ? second : first;
        add("writes/s without watchers", without.perSecond);
        add("writes/s with watchers", with.perSecond);
        add("writes with / without", with.perSecond / without.perSecond);
        add("CPU per write without / with", without.cpuNanosEach / with.cpuNanosEach);
        add("answers/s to the watchers", with.answersPerSecond);
      }
    }

    private Writes writeWatched(Duration time) throws InterruptedException {
      startWatches();
      Writes writes = write(time);
      awaitWatchers();
      stopWatches();
      return writes;
    }

    private void startWatches() throws InterruptedException {
      for (int key = 0; key < keys; key++) {
        int own = key;
        seen.set(key, -1);
        Watch<Long> watch = reader.watch((long) key);
        watches.add(watch);
        var _ =
            watch.forEach(
                Runnable::run,
                value -> {
                  seen.set(own, value);
                  answers.increment();
                },
                failure::set);
      }
      awaitWatchers();
    }

    /** Until every watcher has its key's last value. */
    private void awaitWatchers() throws InterruptedException {
      long end = System.nanoTime() + CATCH_UP_LIMIT.toNanos();
      for (int key = 0; key < keys; key++) {
        while (seen.get(key) != written.get(key)) {
          if (System.nanoTime() - end > 0) {
            throw new BenchException("the watcher of key " + key + " has missed the last write");
          }
          Thread.sleep(1);
        }
      }
    }

    private void stopWatches() {
      watches.forEach(Watch::close);
      watches.clear();
      reader.query(0L).join(); // behind the cancellations
    }

    private Writes write(Duration time) {
      Semaphore idle = new Semaphore(inFlight);
      long count = 0;
      long cpuBefore = cpuNanos();
      long answersBefore = answers.sum();
      long begin = System.nanoTime();
      do {
        idle.acquireUninterruptibly();
        var _ =
            put(ThreadLocalRandom.current().nextInt(keys))
                .whenComplete(
                    (index, cause) -> {
                      failure.compareAndSet(null, cause);
                      idle.release();
                    });
        count++;
      } while (System.nanoTime() - begin < time.toNanos() && failure.get() == null);
      idle.acquireUninterruptibly(inFlight);
      double seconds = (System.nanoTime() - begin) / 1e9;
      if (failure.get() != null) {
        throw new BenchException("a write or a watch failed: " + failure.get());
      }
      return new Writes(
          count / seconds,
          (double) (cpuNanos() - cpuBefore) / count,
          (answers.sum() - answersBefore) / seconds);
    }

    private CompletableFuture<Long> put(int key) {
      return writer
          .propose((long) key)
          .thenApply(applied -> written.accumulateAndGet(key, applied.result(), Math::max));
    }

    /** Both times count from the call of the write. */
    void measureDelivery() throws InterruptedException {
      List<Double> writeMillis = new ArrayList<>();
      List<Double> watchMillis = new ArrayList<>();
      try (Watch<Long> watch = reader.watch(0L)) {
        watch.next().join();
        for (long i = 0; i <= 2 * period.toMillis() / QUIET_MILLIS; i++) {
          var delivered = watch.next().thenApply(value -> System.nanoTime());
          Thread.sleep(QUIET_MILLIS);
          long begin = System.nanoTime();
          writeMillis.add((put(0).thenApply(index -> System.nanoTime()).join() - begin) / 1e6);
          watchMillis.add((delivered.orTimeout(1, TimeUnit.MINUTES).join() - begin) / 1e6);
        }
      }
      double write = Spread.of(writeMillis).median();
      double delivery = Spread.of(watchMillis).median();
      add("one write, ms", write);
      add("until one watcher has it, ms", delivery);
      add("watcher / write", delivery / write);
    }

    void compareIdle() throws InterruptedException {
      startWatches();
      add("idle with watchers, % of a core", idlePercent());
      stopWatches();
      add("idle without, % of a core", idlePercent());
    }

    /** Of the three members and both clients together. */
    private double idlePercent() throws InterruptedException {
      Thread.sleep(period.toMillis()); // for the last writes to settle
      long cpuBefore = cpuNanos();
      long begin = System.nanoTime();
      Thread.sleep(LONG_PERIODS * period.toMillis());
      return 100.0 * (cpuNanos() - cpuBefore) / (System.nanoTime() - begin);
    }
  }
}
