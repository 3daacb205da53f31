// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code bench orders}, at one size. The clusters take turns, since they share a disk.
 */
@NullMarked
public final class OrdersBenchmark implements AutoCloseable {
  /**
   * What to run.
   *
   * @param release the jars of another release, if it takes part
   * @param postgres the directory of PostgreSQL's programs, if it takes part
   * @param mixes further ones, which run with the last number of outstanding orders
   */
  public record Setup(
      @Nullable String release,
      @Nullable Path postgres,
      List<Integer> outstanding,
      List<OrderMix> mixes,
      int rounds,
      Duration warmUp,
      Duration period) {}

  private final Setup setup;
  private final int orders;
  private final Figures figures;
  private final PrintWriter progress;
  private final Map<String, OrderCluster> clusters = new LinkedHashMap<>();
  private final @Nullable Postgres postgres;

  public OrdersBenchmark(
      Setup setup, int orders, Path parent, Figures figures, PrintWriter progress)
      throws IOException {
    this.setup = setup;
    this.orders = orders;
    this.figures = figures;
    this.progress = progress;
    clusters.put("balsa", new OrderCluster(parent.resolve("balsa"), MemberJvm.classPath(null)));
    if (setup.release != null) {
      clusters.put(
          "release",
          new OrderCluster(parent.resolve("release"), MemberJvm.classPath(setup.release)));
    }
    postgres = setup.postgres == null ? null : new Postgres(setup.postgres, parent);
  }

  public void run() throws IOException, InterruptedException {
    if (postgres != null) {
      postgres.startFilled(orders);
      var _ = postgres.saturate(16, setup.period);
    }
    for (OrderCluster cluster : clusters.values()) {
      cluster.startFilled(orders);
    }
    for (OrderCluster cluster : clusters.values()) {
      for (int outstanding : List.of(256, 4)) {
        var _ = measure(cluster, OrderMix.READS, outstanding, setup.warmUp.dividedBy(2));
      }
    }
    for (int round = 0; round < setup.rounds; round++) {
      for (int outstanding : setup.outstanding) {
        measureAll(OrderMix.PLAIN, outstanding);
        if (postgres != null) {
          add(
              outstanding + " PLAIN, postgres",
              Map.of("orders/s", postgres.saturate(outstanding, setup.period)));
        }
      }
      for (OrderMix mix : setup.mixes) {
        measureAll(mix, setup.outstanding.get(setup.outstanding.size() - 1));
      }
    }
    for (int round = 0; round < setup.rounds; round++) {
      for (Map.Entry<String, OrderCluster> cluster : clusters.entrySet()) {
        add("restart, " + cluster.getKey(), Map.of("s", secondsToRestart(cluster.getValue())));
      }
    }
  }

  /** The follower is killed before it is idle, and so loses its open transaction. */
  private double secondsToRestart(OrderCluster cluster) throws IOException, InterruptedException {
    int last = OrderCluster.MEMBERS - 1;
    try (var client = cluster.newClient(Duration.ofSeconds(30));
        OrderLoad load = new OrderLoad(client, OrderMix.PLAIN)) {
      var _ = load.saturate(setup.outstanding.getLast(), setup.period);
      cluster.members[last].close();
    }
    long start = System.nanoTime();
    cluster.start(last);
    Questions.await("the member to serve", () -> cluster.members[last].ask("serves") == 1);
    return (System.nanoTime() - start) / 1e9;
  }

  private void measureAll(OrderMix mix, int outstanding) throws IOException, InterruptedException {
    for (Map.Entry<String, OrderCluster> cluster : clusters.entrySet()) {
      add(
          outstanding + " " + mix + ", " + cluster.getKey(),
          measure(cluster.getValue(), mix, outstanding, setup.period));
    }
  }

  private static Map<String, Double> measure(
      OrderCluster cluster, OrderMix mix, int outstanding, Duration time)
      throws IOException, InterruptedException {
    // Another leader would run code that its JVM has not compiled.
    for (MemberJvm member : cluster.members) {
      var _ = member.ask("lead", 1);
    }
    cluster.cacheDatabases();
    try (var client = cluster.newClient(Duration.ofSeconds(30));
        OrderLoad load = new OrderLoad(client, mix)) {
      var _ = load.takeSlowestMillis(); // connects
      double bytes = cluster.io("write_bytes");
      double calls = cluster.io("sysc");
      Map<String, Double> found = new LinkedHashMap<>();
      found.put("orders/s", load.saturate(outstanding, time));
      found.put("slowest, ms", load.takeSlowestMillis());
      Thread.sleep(500); // an idle database commits
      found.put("kB written", (cluster.io("write_bytes") - bytes) / 1e3 / load.sent.get());
      found.put("reads and writes", (cluster.io("sysc") - calls) / load.sent.get());
      found.put("failed", load.failedWrites.doubleValue() + load.failedReads.doubleValue());
      return found;
    }
  }

  private void add(String name, Map<String, Double> values) {
    progress.print(orders + " orders, " + name);
    values.forEach(
        (unit, value) -> {
          figures.add(name + ", " + unit, orders, value);
          progress.printf(Locale.ROOT, "; %s: %.1f", unit, value);
        });
    progress.println();
  }

  @Override
  public void close() throws IOException {
    try (postgres) {
      for (OrderCluster cluster : clusters.values()) {
        cluster.close();
      }
    }
  }
}
