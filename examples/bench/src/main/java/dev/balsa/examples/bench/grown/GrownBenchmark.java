// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import dev.balsa.examples.bench.measure.Questions;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.examples.kv.trial.Ports;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** One run of {@code bench grown}, at one size. */
@NullMarked
public final class GrownBenchmark implements AutoCloseable {
  /** In their order. The check compares what the others have left, and a runaway may never end. */
  public static final List<String> STEPS =
      List.of("nothing", "report", "backup", "catch-up", "check", "runaway");

  private static final int MEMBERS = 3;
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
  private final Path directory;
  private final Figures figures;
  private final PrintWriter progress;
  private final String founders = String.join(",", MemberJvm.reserveAddresses(MEMBERS));
  private final List<String> addresses =
      Stream.generate(() -> "127.0.0.1:" + Ports.reserve(1)).limit(MEMBERS).toList();
  private final MemberJvm[] members = new MemberJvm[MEMBERS];

  public GrownBenchmark(Setup setup, int orders, Path parent, Figures figures, PrintWriter progress)
      throws IOException {
    this.setup = setup;
    this.orders = orders;
    this.directory = Files.createDirectories(parent.resolve("size-" + orders));
    this.figures = figures;
    this.progress = progress;
  }

  public void run() throws IOException, InterruptedException {
    startFilled();
    try (var client = newClient(Duration.ofSeconds(30));
        OrderLoad load = new OrderLoad(client)) {
      var unused = load.saturate(setup.period.multipliedBy(2)); // warms up the JIT compiler
      double capacity = load.saturate(setup.period);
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

  /** Commands would take hours, so the members get copies of one file while they are stopped. */
  private void startFilled() throws IOException, InterruptedException {
    startAll();
    stopAll();
    try {
      Orders.fill(databaseOf(0), orders);
    } catch (SQLException e) {
      throw new IOException("cannot fill the database: " + e.getMessage(), e);
    }
    for (int member = 0; member < MEMBERS; member++) {
      Path file = databaseOf(member);
      Files.deleteIfExists(Path.of(file + "-wal"));
      Files.copy(databaseOf(0), file, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel written = FileChannel.open(file, StandardOpenOption.WRITE)) {
        written.force(true);
      }
    }
    add("database, MB", Files.size(databaseOf(0)) / 1e6);
    startAll();
  }

  private Path databaseOf(int member) {
    return MemberJvm.directory(directory, member + 1).resolve("machines/group-1/data/state.sqlite");
  }

  private void startAll() throws IOException, InterruptedException {
    for (int member = 0; member < MEMBERS; member++) {
      start(member);
    }
    try (var client = newClient(LONGEST_STEP)) {
      // After a command, the founding adds no entry that only some members could have.
      var unused = client.execute(new Orders.Place(UUID.randomUUID(), 0)).get(5, TimeUnit.MINUTES);
    } catch (ExecutionException | TimeoutException e) {
      throw new BenchException("the members do not serve: " + e);
    }
    for (MemberJvm member : members) {
      Questions.await("the members to serve", () -> member.ask("serves") == 1);
    }
  }

  private void start(int member) throws IOException {
    // With a short log, a member that was away needs a checkpoint. Checks run only as a step.
    List<String> settings =
        List.of(
            "--members=" + founders,
            "--remote.bind=" + addresses.get(member),
            "--node.trailing-entries=100",
            "--node.state-check-interval=0s");
    members[member] =
        new MemberJvm(
            GrownMember.class.getName(),
            setup.classPath,
            member + 1,
            directory,
            List.of("-Xmx256m"),
            settings);
  }

  private RemoteClient<Orders.Place, Long, Orders.Query, Long> newClient(
      Duration timeout, int first) {
    return RemoteClient.builder(addresses.get(first)).timeout(timeout).build(Orders.PROTOCOL);
  }

  private RemoteClient<Orders.Place, Long, Orders.Query, Long> newClient(Duration timeout) {
    return newClient(timeout, 0);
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
    try (var client = newClient(isRunaway ? setup.period : LONGEST_STEP, member)) {
      Throwable failure =
          client.query(new Orders.Analysis(isRunaway)).handle((sum, thrown) -> thrown).join();
      require(isRunaway || failure == null, "the report has failed: " + failure);
    }
  }

  private void catchUp(int follower) throws IOException, InterruptedException {
    members[follower].close();
    Thread.sleep(setup.period.toMillis() / 2);
    for (int i = 1; i < MEMBERS; i++) {
      var unused = members[(follower + i) % MEMBERS].ask("snapshot");
    }
    start(follower);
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

  private void stopAll() {
    Stream.of(members).filter(Objects::nonNull).forEach(MemberJvm::close);
  }

  @Override
  public void close() throws IOException {
    stopAll();
    LocalCluster.deleteTree(directory);
  }
}
