// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ServerProcesses;
import dev.balsa.examples.bench.library.LibraryCluster;
import dev.balsa.examples.bench.library.Peer;
import dev.balsa.examples.bench.measure.Measurement;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * Balsa beside other Raft libraries. All clusters stay up, so that their code stays compiled, and
 * take the load in turn. A run starts only when all of them are idle.
 */
@NullMarked
final class PeerComparison implements AutoCloseable {
  private final List<String> names = new ArrayList<>();
  private final List<LibraryCluster> clusters = new ArrayList<>();
  private final int payloadBytes;
  private final PrintWriter progress;
  private long errors;

  PeerComparison(int payloadBytes, PrintWriter progress) {
    this.payloadBytes = payloadBytes;
    this.progress = progress;
  }

  /** Starts and warms up Balsa's cluster, and then each peer's. */
  void start(
      List<Peer> peers, String classPath, Path directory, List<Integer> loads, Duration warmUp)
      throws IOException, InterruptedException {
    Path own = Files.createDirectory(directory.resolve("balsa"));
    add("balsa", new LibraryCluster(own), loads, warmUp);
    for (Peer peer : peers) {
      Path other = Files.createDirectory(directory.resolve(peer.toString()));
      add(peer.toString(), new LibraryCluster(other, peer, classPath), loads, warmUp);
    }
  }

  private void add(String name, LibraryCluster cluster, List<Integer> loads, Duration warmUp)
      throws IOException, InterruptedException {
    names.add(name);
    clusters.add(cluster);
    // Each load takes other branches, and would be recompiled in its first measured run.
    Duration share = warmUp.dividedBy(loads.size());
    for (int outstanding : loads) {
      report("warm-up", name, outstanding, cluster.run(outstanding, payloadBytes, share));
    }
  }

  Comparison measure(List<Integer> loads, Rounds rounds) throws IOException, InterruptedException {
    Comparison comparison = new Comparison("library", names, 1);
    for (int round = 0; round < rounds.count(); round++) {
      for (int outstanding : loads) {
        for (int target : comparison.order(round)) {
          ServerProcesses.awaitRest(clusters.stream().map(LibraryCluster::processes).toList());
          LibraryCluster cluster = clusters.get(target);
          cluster.run(outstanding, payloadBytes, rounds.warmUp());
          Measurement run = cluster.run(outstanding, payloadBytes, rounds.measured());
          report("round " + (round + 1), names.get(target), outstanding, run);
          String load = ", " + outstanding + " outstanding";
          comparison.add("ops/s" + load, target, run.operationsPerSecond());
          comparison.add("p50 us" + load, target, run.p50Micros());
          comparison.add("p99 us" + load, target, run.p99Micros());
          errors += run.errors();
        }
      }
    }
    return comparison;
  }

  /** The commands that failed in measured runs. */
  long errors() {
    return errors;
  }

  private void report(String phase, String name, int outstanding, Measurement run) {
    progress.printf(
        Locale.ROOT,
        "%s, %s, %d outstanding: %.0f ops/s, p50 %.0f us, p99 %.0f us, %.2f cpu s/100k, %d errors%n",
        phase,
        name,
        outstanding,
        run.operationsPerSecond(),
        run.p50Micros(),
        run.p99Micros(),
        run.cpuSecondsPer100k(),
        run.errors());
    progress.flush();
  }

  @Override
  public void close() {
    clusters.forEach(LibraryCluster::close);
  }
}
