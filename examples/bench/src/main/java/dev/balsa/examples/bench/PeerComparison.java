// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ServerProcesses;
import dev.balsa.examples.bench.library.LibraryCluster;
import dev.balsa.examples.bench.library.MemberSetup;
import dev.balsa.examples.bench.library.Mode;
import dev.balsa.examples.bench.library.Peer;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.bench.wal.RawWrites;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Balsa's modes beside each other, or beside other Raft libraries. All clusters stay up, so that
 * their code stays compiled, and take the load in turn. A run starts only when all of them are
 * idle.
 */
@NullMarked
final class PeerComparison implements AutoCloseable {
  private final List<String> names = new ArrayList<>();
  private final List<LibraryCluster> clusters = new ArrayList<>();
  private final List<Target> targets = new ArrayList<>();
  private final Map<Mode, LibraryCluster> own = new EnumMap<>(Mode.class);
  private @Nullable RawWrites disk;
  private final int payloadBytes;
  private final PrintWriter progress;
  private long errors;

  private interface Target {
    Measurement run(int outstanding, Duration time) throws IOException, InterruptedException;
  }

  PeerComparison(int payloadBytes, PrintWriter progress) {
    this.payloadBytes = payloadBytes;
    this.progress = progress;
  }

  /** Adds one of Balsa's modes, and starts its cluster unless another mode has. */
  void add(MemberSetup setup, Path directory) throws IOException {
    Mode mode = setup.mode();
    names.add(mode == Mode.LEADER ? "balsa" : mode.toString());
    Path path = directory.resolve(mode.toString());
    if (mode == Mode.FDATASYNC) {
      RawWrites file = new RawWrites(path, Math.max(1, payloadBytes));
      disk = file;
      targets.add((outstanding, time) -> file.run(time));
      return;
    }
    LibraryCluster running = own.get(mode.members());
    LibraryCluster cluster =
        running != null ? running : new LibraryCluster(Files.createDirectory(path), setup);
    if (running == null) {
      own.put(mode.members(), cluster);
      clusters.add(cluster);
    }
    targets.add((outstanding, time) -> cluster.run(mode, outstanding, payloadBytes, time));
  }

  void add(Peer peer, String classPath, Path directory) throws IOException {
    LibraryCluster cluster =
        new LibraryCluster(
            Files.createDirectory(directory.resolve(peer.toString())), peer, classPath);
    names.add(peer.toString());
    clusters.add(cluster);
    targets.add((outstanding, time) -> cluster.run(outstanding, payloadBytes, time));
  }

  /** Warms up the target that was added last. */
  void warmUp(List<Integer> loads, Duration time) throws IOException, InterruptedException {
    int last = targets.size() - 1;
    // Each load takes other branches, and would be recompiled in its first measured run.
    for (int outstanding : loads) {
      report(
          "warm-up",
          names.get(last),
          outstanding,
          targets.get(last).run(outstanding, time.dividedBy(loads.size())));
    }
  }

  /** Compares each target with the last {@code baselines} ones. */
  Comparison measure(List<Integer> loads, Rounds rounds, int baselines)
      throws IOException, InterruptedException {
    Comparison comparison = new Comparison("library", names, names.size() - baselines);
    for (int round = 0; round < rounds.count(); round++) {
      for (int outstanding : loads) {
        for (int target : comparison.order(round)) {
          ServerProcesses.awaitRest(clusters.stream().map(LibraryCluster::processes).toList());
          targets.get(target).run(outstanding, rounds.warmUp());
          Measurement run = targets.get(target).run(outstanding, rounds.measured());
          report("round " + (round + 1), names.get(target), outstanding, run);
          String load = ", " + outstanding + " outstanding";
          comparison.add("ops/s" + load, target, run.operationsPerSecond());
          comparison.add("p50 us" + load, target, run.p50Micros());
          comparison.add("p99 us" + load, target, run.p99Micros());
          comparison.add("cpu us/op" + load, target, 10 * run.cpuSecondsPer100k());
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
  public void close() throws IOException {
    clusters.forEach(LibraryCluster::close);
    if (disk != null) {
      disk.close();
    }
  }
}
