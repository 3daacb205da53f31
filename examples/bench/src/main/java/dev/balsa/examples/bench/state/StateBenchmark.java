// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.examples.bench.measure.BenchException;
import dev.balsa.examples.bench.measure.Figures;
import dev.balsa.examples.bench.measure.MemberJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Measures members with durable states of different sizes, which are restarted in turn. */
@NullMarked
public final class StateBenchmark {
  private final List<Integer> sizes;
  private final int runs;
  private final int logMebibytes;
  private final boolean isBackupOnly;

  public StateBenchmark(List<Integer> sizes, int runs, int logMebibytes, boolean isBackupOnly) {
    this.isBackupOnly = isBackupOnly;
    this.sizes = sizes;
    this.runs = runs;
    this.logMebibytes = logMebibytes;
  }

  /** Runs the benchmark, once. */
  public void run(Path directory, Figures figures) throws IOException {
    List<StateCluster> clusters = new ArrayList<>();
    try {
      for (int size : sizes) {
        StateCluster cluster =
            new StateCluster(size, logMebibytes, directory.resolve("state-" + size));
        clusters.add(cluster);
        cluster.load();
        figures.add("disk of the database, MB", size, cluster.diskBytes("machine") / 1e6);
        figures.add("disk of the log, MB", size, cluster.diskBytes("wal") / 1e6);
        if (!isBackupOnly && cluster.follower().ask("installed") != 0) {
          throw new BenchException(
              "the follower fell behind during the load and was sent the leader's files; use a less busy machine");
        }
      }
      if (!isBackupOnly) {
        measureFollowers(clusters, figures);
      }
      for (StateCluster cluster : clusters) {
        measureBackup(cluster, figures);
      }
    } finally {
      clusters.forEach(StateCluster::close);
    }
  }

  private void measureFollowers(List<StateCluster> clusters, Figures figures) throws IOException {
    for (int run = 0; run < runs; run++) {
      for (StateCluster cluster : clusters) {
        measureRestart(cluster, figures);
      }
    }
    for (StateCluster cluster : clusters) {
      // The first transfer leaves the follower with the leader's files.
      measureCatchUp(cluster, "independent replica", figures);
      measureCatchUp(cluster, "earlier checkpoint", figures);
    }
  }

  /** On the leader, where a pause delays every write. */
  private static void measureBackup(StateCluster cluster, Figures figures) throws IOException {
    int size = cluster.megabytes;
    MemberJvm leader = cluster.leader();
    leader.ask("idle", cluster.keys()); // warm-up
    leader.ask("idle", cluster.keys());
    figures.add("longest write before the backup, ms", size, leader.ask("longestWrite") / 1e6);
    for (String step : List.of("backup", "copy", "restore")) {
      String name = step.equals("copy") ? "plain copy" : step;
      figures.add(name + ", s", size, leader.ask(step, cluster.keys()) / 1e9);
      figures.add(name + ": longest write, ms", size, leader.ask("longestWrite") / 1e6);
    }
    figures.add(
        "start of the restored member, s", size, leader.ask("startRestored", cluster.keys()) / 1e9);
  }

  private static void measureRestart(StateCluster cluster, Figures figures) throws IOException {
    int size = cluster.megabytes;
    cluster.follower().close();
    long begin = System.nanoTime();
    long sinceStart = cluster.restartFollower();
    figures.add("restart, ms", size, (System.nanoTime() - begin) / 1e6);
    figures.add("restart without JVM start, ms", size, sinceStart / 1e6);
    long total = cluster.follower().ask("bytesRead");
    if (total >= 0) {
      long read = total - cluster.follower().ask("bytesReadBeforeStart");
      figures.add("read by JVM start, MB", size, (total - read) / 1e6);
      figures.add("read by restart without JVM start, MB", size, read / 1e6);
      figures.add(
          "read by restart without JVM start, % of state",
          size, 100.0 * read / cluster.stateBytes());
    }
  }

  private static void measureCatchUp(StateCluster cluster, String name, Figures figures)
      throws IOException {
    cluster.follower().close();
    cluster.writeOnePercent();
    cluster.leader().ask("compact");
    long nanos = cluster.restartFollower();
    long received = cluster.follower().ask("received");
    if (received == 0) {
      throw new BenchException("the follower caught up from the log, so no transfer was measured");
    }
    figures.add(
        name + ": received, % of state",
        cluster.megabytes,
        100.0 * received / cluster.stateBytes());
    figures.add(name + ": catch-up, s", cluster.megabytes, nanos / 1e9);
  }
}
