// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.kv.launcher.LocalCluster;
import dev.balsa.remote.RemoteClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Backs up, replicates, restores and divides one shard with the real tool, and compares each step
 * with hashing and copying the backup file.
 */
@NullMarked
public final class CopyBenchmark {
  /** The steps that can follow the backup. A division includes three copies. */
  public static final List<String> STEPS =
      List.of("replica", "restore", "copy", "divide", "restore-from");

  private static final String BASELINE = "baseline: sha256sum, cp and sync, s";
  private static final int HOSTS = 6;
  private static final int ROWS_PER_COMMAND = 2_000;
  private static final long SHARD = 1;

  /** A small shard on the same hosts, which takes the writes while the large one cannot. */
  private static final long NEIGHBOR = 9;

  /**
   * What is measured.
   *
   * @param store sqlite, rocksdb or heap
   * @param classPath that of the hosts
   * @param tool the launcher of balsa-admin
   * @param steps those of {@link #STEPS} that follow the backup
   * @param deletesInPause whether a division deletes rows and takes its backup before it ends
   */
  public record Setup(
      String store, String classPath, Path tool, List<String> steps, boolean deletesInPause) {}

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private final Setup setup;
  private final int megabytes;
  private final Path directory;
  private final Path backup;
  private final Figures figures;
  private final PrintWriter progress;
  private final Map<String, Double> seconds = new LinkedHashMap<>();

  /** Prepares one run, which writes below {@code parent}. */
  public CopyBenchmark(
      Setup setup, int megabytes, Path parent, Figures figures, PrintWriter progress) {
    this.setup = setup;
    this.megabytes = megabytes;
    this.directory = parent.resolve("size-" + megabytes);
    this.backup = directory.resolve("backup.tar");
    this.figures = figures;
    this.progress = progress;
  }

  /** Adds the figures of all steps, and removes its files. */
  public void run() throws IOException, InterruptedException {
    try (CopyCluster cluster = new CopyCluster(setup, megabytes, directory.resolve("first"))) {
      // The commands that compute the rows are few, and a new replica must not replay them.
      cluster.start(HOSTS, "--node.trailing-entries=10");
      cluster.create(SHARD);
      cluster.create(NEIGHBOR);
      try (var client = cluster.newClient()) {
        fill(client);
        // This is not timed, because in a checkout the first call builds the tool.
        cluster.admin("shards");
        measureRunning(cluster, client);
      }
      add("peak memory of a host, MB", cluster.hostPeakBytes() / 1e6);
      add("peak memory of the tool, MB", cluster.toolPeakBytes() / 1e6);
    }
    LocalCluster.deleteTree(directory.resolve("first"));
    if (setup.steps().contains("restore-from")) {
      measureRestoreFrom();
    }
    measureBaseline();
    double baseline = figures.median(BASELINE, megabytes);
    seconds.forEach((name, time) -> add(name + ", times the baseline", time / baseline));
    LocalCluster.deleteTree(directory);
  }

  private void fill(RemoteClient<Rows.Command, Long, String, Long> client) {
    long rows = megabytes * 1_000_000L / Rows.ROW_BYTES;
    for (long key = 0; key < rows; key += ROWS_PER_COMMAND) {
      int count = (int) Math.min(ROWS_PER_COMMAND, rows - key);
      var _ = client.execute(SHARD, new Rows.Write(key, count)).join();
    }
    var _ = client.execute(NEIGHBOR, new Rows.Write(0, 1)).join();
  }

  private void measureRunning(
      CopyCluster cluster, RemoteClient<Rows.Command, Long, String, Long> client)
      throws IOException, InterruptedException {
    try (SteadyWriter writer = new SteadyWriter(client, SHARD)) {
      measure("backup", cluster, () -> cluster.admin("backup", backup.toString()));
      add("backup, slowest write, ms", writer.finish());
    }
    measureBaseline();

    if (setup.steps().contains("replica")) {
      measureNewReplica(cluster, client);
    }
    if (setup.steps().contains("restore")) {
      measureShardRestore(cluster, client);
      measureBaseline();
    }
    if (setup.steps().contains("divide") && setup.store().equals("sqlite")) {
      divide(cluster, client);
    } else if (setup.steps().contains("copy")) {
      measureCopies(cluster, client, List.of("2"));
    }
  }

  private void measureNewReplica(
      CopyCluster cluster, RemoteClient<Rows.Command, Long, String, Long> client)
      throws IOException, InterruptedException {
    cluster.admin("snapshot", "--group", "1");
    try (SteadyWriter writer = new SteadyWriter(client, SHARD)) {
      measure("new replica", cluster, () -> resize(cluster, "1,2,3,4"));
      add("new replica, slowest write, ms", writer.finish());
    }
    resize(cluster, "1,2,3");
  }

  private void measureShardRestore(
      CopyCluster cluster, RemoteClient<Rows.Command, Long, String, Long> client)
      throws IOException, InterruptedException {
    Step restore =
        () -> {
          cluster.admin("restore", backup.toString(), "--shard", "1", "--replace", "--yes");
          // The tool returns when one replica serves.
          cluster.awaitReplicas(SHARD);
        };
    try (SteadyWriter writer = new SteadyWriter(client, NEIGHBOR)) {
      measure("restore --shard", cluster, restore);
      add("restore --shard, slowest write, ms", writer.finish());
    }
  }

  private void measureCopies(
      CopyCluster cluster, RemoteClient<Rows.Command, Long, String, Long> client, List<String> ids)
      throws IOException, InterruptedException {
    try (SteadyWriter writer = new SteadyWriter(client, NEIGHBOR)) {
      for (String id : ids) {
        Step create = () -> cluster.admin("create", id, "--from", "1", "--hosts", "4,5,6");
        measure("create --from", cluster, create);
      }
      add("create --from, slowest write, ms", writer.finish());
    }
  }

  private static void resize(CopyCluster cluster, String hosts)
      throws IOException, InterruptedException {
    cluster.admin("resize", "1", "--hosts", hosts, "--yes");
  }

  /** The steps of docs/4-operate/dividing.md, from the freeze until every part answers. */
  private void divide(CopyCluster cluster, RemoteClient<Rows.Command, Long, String, Long> client)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    cluster.admin("call", "--group", "1", "Freeze", "{\"id\": \"bench\"}");
    List<String> copies = List.of("2", "3", "4");
    measureCopies(cluster, client, copies);
    for (int part = 1; part < Rows.PARTS; part++) {
      keep(cluster, part);
    }
    if (setup.deletesInPause()) {
      cluster.admin("backup", directory.resolve("first/divided.tar").toString());
    } else {
      // The operator checks the parts before the source gives them up.
      for (String copy : copies) {
        cluster.admin("query", "--group", copy, "part");
      }
    }
    keep(cluster, 0);
    for (int part = 0; part < Rows.PARTS; part++) {
      var _ = client.execute(SHARD + part, new Rows.Write(part, 1)).join();
    }
    add("pause of a division into four, s", secondsSince(start));
  }

  private void keep(CopyCluster cluster, int part) throws IOException, InterruptedException {
    String json = "{\"part\": %s, \"deletes\": %s}".formatted(part, setup.deletesInPause());
    cluster.admin("call", "--group", Long.toString(SHARD + part), "Keep", json);
  }

  /** From the launch of one founder's JVM until the shard has acknowledged a write. */
  private void measureRestoreFrom() throws IOException, InterruptedException {
    try (CopyCluster cluster = new CopyCluster(setup, megabytes, directory.resolve("second"))) {
      Step restore =
          () -> {
            cluster.start(1, "--restore-from=" + backup, "--cluster-token=restore-1");
            try (var client = cluster.newClient()) {
              var _ = client.execute(SHARD, new Rows.Write(0, 1)).join();
            }
          };
      measure("restore-from", cluster, restore);
    }
  }

  private void measure(String name, CopyCluster cluster, Step step)
      throws IOException, InterruptedException {
    ProcessUsage before = cluster.usage();
    long start = System.nanoTime();
    step.run();
    add(name + ", s", secondsSince(start));
    seconds.put(name, figures.median(name + ", s", megabytes));
    ProcessUsage after = cluster.usage();
    double size = (double) Files.size(backup);
    add(name + ", CPU s", after.cpuSeconds() - before.cpuSeconds());
    add(name + ", times read", (after.readBytes() - before.readBytes()) / size);
    add(name + ", times written", (after.writtenBytes() - before.writtenBytes()) / size);
  }

  private void measureBaseline() throws IOException, InterruptedException {
    Path copy = directory.resolve("baseline.tar");
    long start = System.nanoTime();
    execute("sha256sum", backup.toString());
    execute("cp", "--reflink=never", backup.toString(), copy.toString());
    execute("sync", copy.toString());
    add(BASELINE, secondsSince(start));
    Files.delete(copy);
  }

  private static void execute(String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (process.waitFor() != 0) {
      throw new BenchException(String.join(" ", command) + " failed");
    }
  }

  private void add(String name, double value) {
    figures.add(name, megabytes, value);
    progress.printf(Locale.ROOT, "%s MB: %s: %.2f%n", megabytes, name, value);
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
