// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** One run of {@code bench grown}, at one size. */
@NullMarked
public final class GrownBenchmark implements AutoCloseable {
  /** In their order. The check compares what the others have left, and a runaway may never end. */
  public static final List<String> STEPS =
      List.of("nothing", "report", "backup", "catch-up", "check", "runaway");

  private static final int MEMBERS = OrderCluster.MEMBERS;
  private static final int OUTSTANDING = 256;
  private static final Duration LONGEST_STEP = Duration.ofMinutes(30);

  /**
   * What to run.
   *
   * @param classPath of the members
   * @param period the length of "nothing", of a runaway report, and of the time after each step
   */
  public record Setup(String classPath, List<String> steps, Duration period) {}

  private final Setup setup;
  private final int orders;
  private final OrderCluster cluster;
  private final Figures figures;
  private final PrintWriter progress;
  private final MemberJvm[] members;

  public GrownBenchmark(Setup setup, int orders, Path parent, Figures figures, PrintWriter progress)
      throws IOException {
    this.setup = setup;
    this.orders = orders;
    this.cluster = new OrderCluster(parent.resolve("size-" + orders), setup.classPath);
    this.members = cluster.members;
    this.figures = figures;
    this.progress = progress;
  }

  public void run() throws IOException, InterruptedException {
    cluster.startFilled(orders);
    add("database, MB", Files.size(cluster.databaseOf(0)) / 1e6);
    try (var client = cluster.newClient(Duration.ofSeconds(30));
        OrderLoad load = new OrderLoad(client, OrderMix.READS)) {
      var unused =
          load.saturate(OUTSTANDING, setup.period.multipliedBy(2)); // warms up the JIT compiler
      double capacity = load.saturate(OUTSTANDING, setup.period);
      add("capacity, orders/s", capacity);
      load.start(capacity / 4);
      Thread.sleep(setup.period.toMillis() / 2);
      unused = load.takeSlowestMillis();
      long term = members[0].ask("term");
      for (String step : STEPS.stream().filter(setup.steps::contains).toList()) {
        long start = System.nanoTime();
        take(step);
        add(step + ", s", (System.nanoTime() - start) / 1e9);
        add(step + ", slowest write during, ms", load.takeSlowestMillis());
        Thread.sleep(setup.period.toMillis());
        add(step + ", slowest write after, ms", load.takeSlowestMillis());
      }
      add("failed writes", load.failedWrites.doubleValue());
      add("failed point reads", load.failedReads.doubleValue());
      add("elections", (double) (members[0].ask("term") - term));
    }
  }

  /** Reports and backups run on the leader, where they can delay writes most. */
  private void take(String step) throws IOException, InterruptedException {
    Questions.await("a leader", () -> members[0].ask("leader") > 0);
    int leader = (int) members[0].ask("leader") - 1;
    switch (step) {
      case "report", "runaway" -> report(leader, step.equals("runaway"));
      case "backup" -> require(members[leader].ask("backup") == 1, "the backup has failed");
      case "catch-up" -> catchUp((leader + 1) % MEMBERS);
      case "check" -> require(members[leader].ask("is-equal") == 1, "the state check is not EQUAL");
      default -> Thread.sleep(setup.period.toMillis());
    }
  }

  private void report(int member, boolean isRunaway) {
    try (var client = cluster.newClient(isRunaway ? setup.period : LONGEST_STEP, member)) {
      Throwable failure =
          client.query(new Orders.Analysis(isRunaway)).handle((sum, thrown) -> thrown).join();
      require(isRunaway || failure == null, "the report has failed: " + failure);
    }
  }

  private void catchUp(int follower) throws IOException, InterruptedException {
    members[follower].close();
    Thread.sleep(setup.period.toMillis() / 2);
    for (int i = 1; i < MEMBERS; i++) {
      var _ = members[(follower + i) % MEMBERS].ask("snapshot");
    }
    cluster.start(follower);
    long start = System.nanoTime();
    while (members[follower].ask("serves") == 0) {
      require(System.nanoTime() - start < LONGEST_STEP.toNanos(), "the member does not catch up");
      Thread.sleep(200);
    }
    add("catch-up, checkpoints installed", (double) members[follower].ask("installed"));
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new BenchException(otherwise);
    }
  }

  private void add(String name, double value) {
    figures.add(name, orders, value);
    progress.printf(Locale.ROOT, "%s orders: %s: %.0f%n", orders, name, value);
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
