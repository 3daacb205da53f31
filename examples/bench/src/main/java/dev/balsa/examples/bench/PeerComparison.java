// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.cluster.ServerProcesses;
import dev.balsa.examples.bench.library.LibraryCluster;
import dev.balsa.examples.bench.library.MemberSetup;
import dev.balsa.examples.bench.library.Mode;
import dev.balsa.examples.bench.library.Peer;
import dev.balsa.examples.bench.library.Variant;
import dev.balsa.examples.bench.measure.Measurement;
import dev.balsa.examples.bench.wal.RawWrites;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Balsa's modes beside each other, another release or other Raft libraries. All clusters stay up,
 * so that their code stays compiled, and take the load in turn or together. A run in turn starts
 * only when all of them are idle.
 */
@NullMarked
final class PeerComparison implements AutoCloseable {
  private final List<String> names = new ArrayList<>();
  private final List<LibraryCluster> clusters = new ArrayList<>();
  private final List<Target> targets = new ArrayList<>();
  private final Map<Variant, LibraryCluster> own = new HashMap<>();
  private final List<Variant> variants = new ArrayList<>();
  private final Set<LibraryCluster> loaded = ConcurrentHashMap.newKeySet();
  private @Nullable RawWrites disk;
  private final int payloadBytes;
  private final PrintWriter progress;
  private long errors;
  private boolean hasRelease;

  private interface Target {
    Measurement run(int outstanding, Duration time) throws IOException, InterruptedException;
  }

  PeerComparison(int payloadBytes, PrintWriter progress) {
    this.payloadBytes = payloadBytes;
    this.progress = progress;
  }

  /** Adds one of Balsa's modes, and starts its cluster unless another mode has. */
  void add(MemberSetup setup, Path directory) throws IOException {
    Variant variant = setup.variant();
    Mode mode = variant.mode();
    variants.add(variant);
    names.add(mode == Mode.LEADER ? "balsa" : variant.toString());
    Path path = directory.resolve(variant.toString());
    if (mode == Mode.FDATASYNC) {
      RawWrites file = new RawWrites(path, Math.max(1, payloadBytes));
      disk = file;
      targets.add((outstanding, time) -> file.run(time));
      return;
    }
    LibraryCluster running = own.get(variant.members());
    LibraryCluster cluster =
        running != null ? running : new LibraryCluster(Files.createDirectory(path), setup);
    if (running == null) {
      own.put(variant.members(), cluster);
      clusters.add(cluster);
    }
    targets.add((outstanding, time) -> run(cluster, variant, outstanding, time));
  }

  void add(Peer peer, String classPath, Path directory) throws IOException {
    LibraryCluster cluster =
        new LibraryCluster(
            Files.createDirectory(directory.resolve(peer.toString())), peer, classPath);
    names.add(peer.toString());
    clusters.add(cluster);
    targets.add((outstanding, time) -> run(cluster, Variant.of(Mode.LEADER), outstanding, time));
  }

  /** Adds a mode on the jars of another release. They come first, and so hide this build's. */
  void addRelease(MemberSetup setup, String jars, Path directory) throws IOException {
    String classPath = jars + File.pathSeparator + System.getProperty("java.class.path");
    LibraryCluster cluster =
        new LibraryCluster(Files.createDirectory(directory.resolve("release")), setup, classPath);
    hasRelease = true;
    names.add("release");
    clusters.add(cluster);
    targets.add((outstanding, time) -> run(cluster, setup.variant(), outstanding, time));
  }

  /** Warms up the target that was added last. */
  void warmUp(List<Integer> loads, Duration time) throws IOException, InterruptedException {
    int last = targets.size() - 1;
    if (!loaded.isEmpty()) {
      awaitRest();
    }
    // Each load takes other branches, and would be recompiled in its first measured run.
    for (int outstanding : loads) {
      report(
          "warm-up",
          names.get(last),
          outstanding,
          targets.get(last).run(outstanding, time.dividedBy(loads.size())));
    }
  }

  /**
   * Modes are compared with the release or the other libraries; without any, with their baselines;
   * and if none of those is measured, with the last mode.
   */
  private Comparison comparison() {
    if (names.size() > variants.size()) {
      Comparison withOthers = new Comparison("library", names, variants.size());
      return hasRelease ? withOthers.withRatioRanges() : withOthers;
    }
    List<Integer> baselines =
        variants.stream().map(each -> each.baseline().map(variants::indexOf).orElse(-1)).toList();
    return baselines.stream().allMatch(index -> index < 0)
        ? new Comparison("library", names, names.size() - 1)
        : new Comparison("library", names, (target, other) -> other.equals(baselines.get(target)));
  }

  Comparison measure(List<Integer> loads, Rounds rounds, boolean isTogether)
      throws IOException, InterruptedException {
    Comparison comparison = comparison();
    for (int round = 0; round < rounds.count(); round++) {
      for (int outstanding : loads) {
        List<Measurement> runs = isTogether ? runTogether(outstanding, rounds) : List.of();
        for (int target : comparison.order(round)) {
          if (!isTogether) {
            awaitRest();
          }
          Measurement run =
              isTogether ? runs.get(target) : runRound(targets.get(target), outstanding, rounds);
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

  private static Measurement runRound(Target target, int outstanding, Rounds rounds)
      throws IOException, InterruptedException {
    target.run(outstanding, rounds.warmUp());
    return target.run(outstanding, rounds.measured());
  }

  /** Loads all targets at once, so that they compete for the processors and the disk. */
  private List<Measurement> runTogether(int outstanding, Rounds rounds)
      throws IOException, InterruptedException {
    List<Callable<Measurement>> loads = new ArrayList<>();
    targets.forEach(target -> loads.add(() -> runRound(target, outstanding, rounds)));
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Measurement> runs = new ArrayList<>();
      for (Future<Measurement> run : threads.invokeAll(loads)) {
        runs.add(run.get());
      }
      return runs;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } finally {
      threads.shutdown();
    }
  }

  /** Waits only for the clusters that have run: many idle ones together are never at rest. */
  private void awaitRest() throws InterruptedException {
    ServerProcesses.awaitRest(loaded.stream().map(LibraryCluster::processes).toList());
    loaded.clear();
  }

  private Measurement run(LibraryCluster cluster, Variant variant, int outstanding, Duration time)
      throws IOException, InterruptedException {
    loaded.add(cluster);
    return cluster.run(variant, outstanding, payloadBytes, time);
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
