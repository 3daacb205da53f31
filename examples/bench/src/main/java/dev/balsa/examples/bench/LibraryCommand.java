// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench;

import dev.balsa.examples.bench.library.LibraryCluster;
import dev.balsa.examples.bench.library.MemberSetup;
import dev.balsa.examples.bench.library.Mode;
import dev.balsa.examples.bench.library.Peer;
import dev.balsa.examples.bench.library.Variant;
import dev.balsa.examples.bench.measure.Measurement;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Measures the library: log, network and core together, alone or under a whole service. */
@Command(
    name = "library",
    description = {
      "Three members, each a process with its log on the disk and connections to the others; their"
          + " state machine does nothing. Commands are proposed within the leader's process, so many at"
          + " a time; each is measured until it is committed and applied there.",
      "Each figure is the median over the rounds; the CPU time is that of all processes.",
      "The modes heapN, sqliteN and rocksdbN measure a whole service: a remote client in the first"
          + " member's process sends upserts to N shards with typed state machines. Append +preset"
          + " for the preset, and then +scan for one 500 ms query a second on another shard. Their"
          + " baselines are heap1, sqlite-alone and rocksdb-alone (no Raft; transactions of 64), and"
          + " with +scan the same mode without it. That of groupsN is floorN, which does only the"
          + " I/O and the thread handoffs.",
      "The modes ordered and remote-ordered use ordered sessions, on the members of their baselines,"
          + " sessions and remote.",
      "The mode documents is a service that stores each payload under one of 16 keys, with a"
          + " remote client in the leader's process. Its baseline is leader.",
      "With --modes remote and --against jraft-rpc, a client in a fourth process proposes.",
      "With BALSA_JAVA_OPTS=-Dbench.keys=N, each database has N keys instead of 4096. SQLite starts with all of them.",
      "With BALSA_JAVA_OPTS=-Dbench.blocking=true, threads wait for the requests instead of callbacks."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Bench.Version.class)
final class LibraryCommand implements Callable<Integer> {
  @Option(
      names = "--outstanding",
      split = ",",
      defaultValue = "1,16,64,256,1000",
      paramLabel = "COMMANDS",
      description = "How many commands are under way at a time. Default: ${DEFAULT-VALUE}.")
  private List<Integer> outstanding;

  @Option(
      names = "--payload-bytes",
      defaultValue = "256",
      paramLabel = "BYTES",
      description = "Size of a command. Default: ${DEFAULT-VALUE}.")
  private int payloadBytes;

  @Mixin private Rounds rounds;

  @Option(
      names = "--modes",
      split = ",",
      defaultValue = "leader",
      paramLabel = "MODE",
      description =
          "Any of leader, follower, reads, lease-reads, sessions, ordered, remote,"
              + " remote-ordered, documents, fdatasync, groups[N],"
              + " floor[N], heap[N], sqlite[N], rocksdb[N], sqlite-alone and rocksdb-alone, in"
              + " interleaved rounds; service stands for all that the description names. Without"
              + " --against, each is compared with its baseline or, if the run has no such pair,"
              + " with the last. Default: ${DEFAULT-VALUE}.")
  private List<String> modes;

  @Option(
      names = "--groups",
      defaultValue = "48",
      paramLabel = "COUNT",
      description = "Groups of the modes groups and floor. Default: ${DEFAULT-VALUE}.")
  private int groups;

  @Option(
      names = "--sessions",
      defaultValue = "16",
      paramLabel = "COUNT",
      description = "Sessions of the modes sessions and ordered. Default: ${DEFAULT-VALUE}.")
  private int sessions;

  @Option(
      names = "--apply-on-loop",
      description = "Set applyOnLoop. Otherwise all options have their defaults.")
  private boolean applyOnLoop;

  @Option(
      names = "--against",
      split = ",",
      paramLabel = "LIBRARY",
      description =
          "Compare with ${COMPLETION-CANDIDATES} in interleaved rounds, and print ratios. Needs a"
              + " build with the Maven profile 'peers'.")
  private Set<Peer> peers = new LinkedHashSet<>();

  @Option(
      names = "--release",
      paramLabel = "CLASS_PATH",
      description =
          "Compare each mode with itself on these jars of another release, in interleaved rounds,"
              + " and print ratios with their range. The script .ci/speed builds and passes them.")
  private String release;

  @Option(
      names = "--together",
      description =
          "With --against or --release: load the clusters at once, so that they compete for the"
              + " machine. Otherwise they take turns.")
  private boolean isTogether;

  @Option(
      names = "--jit-warm-up",
      defaultValue = "30",
      paramLabel = "SECONDS",
      description =
          "With --against, --release or --modes: each one's unmeasured first load. Default: ${DEFAULT-VALUE}.")
  private int jitWarmUpSeconds;

  @Option(
      names = "--peers-dir",
      defaultValue = "${sys:balsa.peers:-examples/bench/peers/target}",
      hidden = true)
  private Path peersDirectory;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where the members write; what is made there is removed again. Default: the directory for"
              + " temporary files.")
  private Path directory;

  @Option(names = "--json", description = "A JSON object a line on stdout, and nothing else there.")
  private boolean json;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    check();
    PrintWriter out = spec.commandLine().getOut();
    List<Variant> variants = variants();
    // Modes can share a cluster, which takes only one load at a time.
    require(
        !isTogether || release != null || (!peers.isEmpty() && variants.size() == 1),
        "--together needs --release, or --against with a single mode");
    if (release != null) {
      return compareWithRelease(variants, out);
    }
    if (!peers.isEmpty() || !variants.equals(List.of(Variant.of(Mode.LEADER)))) {
      return compare(variants, out);
    }
    if (!json) {
      out.printf(
          "%11s %10s %10s %10s %7s %11s%n",
          "outstanding", "ops/s", "p50 us", "p99 us", "errors", "cpu s/100k");
      out.flush();
    }
    long errors = 0;
    try (Scratch scratch = Scratch.in(directory);
        LibraryCluster cluster = new LibraryCluster(scratch.path(), setup(variants.get(0)))) {
      for (int count : outstanding) {
        Measurement median = measure(cluster, count);
        print(out, count, median);
        errors += median.errors();
      }
    }
    return errors == 0 ? 0 : 1;
  }

  private List<Variant> variants() {
    try {
      return modes.stream().flatMap(mode -> Variant.parseAll(mode).stream()).distinct().toList();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--modes: " + e.getMessage(), e);
    }
  }

  private int compare(List<Variant> variants, PrintWriter out)
      throws IOException, InterruptedException {
    String classPath = peers.isEmpty() ? "" : Peer.classPath(peersDirectory);
    Duration warmUp = Duration.ofSeconds(jitWarmUpSeconds);
    try (Scratch scratch = Scratch.in(directory);
        PeerComparison libraries = new PeerComparison(payloadBytes, spec.commandLine().getErr())) {
      for (Variant variant : variants) {
        libraries.add(setup(variant), scratch.path());
        boolean isNative = variant.mode() == Mode.FDATASYNC;
        boolean isWarm = variant.hasScan() && variants.contains(variant.members());
        libraries.warmUp(outstanding, isNative || isWarm ? Duration.ZERO : warmUp);
      }
      for (Peer peer : peers) {
        libraries.add(peer, classPath, scratch.path());
        libraries.warmUp(outstanding, warmUp);
      }
      libraries.measure(outstanding, rounds, isTogether).print(out, json);
      return libraries.errors() == 0 ? 0 : 1;
    }
  }

  /** One mode after another, because idle clusters also use the processors. */
  private int compareWithRelease(List<Variant> variants, PrintWriter out)
      throws IOException, InterruptedException {
    require(peers.isEmpty(), "--release excludes --against; run them one after the other");
    require(
        !variants.contains(Variant.of(Mode.FDATASYNC)),
        "--release excludes the mode fdatasync, which runs none of Balsa's code");
    // With a mistyped path, this build would silently be compared with itself.
    for (String jar : release.split(File.pathSeparator, -1)) {
      require(
          !jar.isEmpty() && new File(jar).exists(),
          "--release: '" + jar + "' does not exist; name each jar, without wildcards");
    }
    Duration warmUp = Duration.ofSeconds(jitWarmUpSeconds);
    long errors = 0;
    for (Variant variant : variants) {
      try (Scratch scratch = Scratch.in(directory);
          PeerComparison builds = new PeerComparison(payloadBytes, spec.commandLine().getErr())) {
        builds.add(setup(variant), scratch.path());
        builds.warmUp(outstanding, warmUp);
        builds.addRelease(setup(variant), release, scratch.path());
        builds.warmUp(outstanding, warmUp);
        builds.measure(outstanding, rounds, isTogether).print(out, json);
        errors += builds.errors();
      }
    }
    return errors == 0 ? 0 : 1;
  }

  private MemberSetup setup(Variant variant) {
    return new MemberSetup(variant, groups, sessions, applyOnLoop);
  }

  private Measurement measure(LibraryCluster cluster, int count)
      throws IOException, InterruptedException {
    List<Measurement> runs = new ArrayList<>();
    for (int round = 0; round < rounds.count(); round++) {
      cluster.run(count, payloadBytes, rounds.warmUp());
      runs.add(cluster.run(count, payloadBytes, rounds.measured()));
    }
    return Measurement.median(runs);
  }

  private void print(PrintWriter out, int count, Measurement median) {
    out.printf(
        Locale.ROOT,
        json
            ? "{\"bench\":\"library\",\"outstanding\":%d,\"ops_s\":%s,\"p50_us\":%s,\"p99_us\":%s,"
                + "\"errors\":%d,\"cpu_s_per_100k\":%s}%n"
            : "%11d %10s %10s %10s %7d %11s%n",
        count,
        JsonReport.number(median.operationsPerSecond()),
        JsonReport.number(median.p50Micros()),
        JsonReport.number(median.p99Micros()),
        median.errors(),
        JsonReport.number(median.cpuSecondsPer100k()));
    out.flush();
  }

  private void check() {
    for (int count : outstanding) {
      require(count >= 1 && count <= 10_000, "--outstanding must each be 1 to 10000");
    }
    require(payloadBytes >= 0 && payloadBytes <= 1 << 20, "--payload-bytes must be 0 to 1048576");
    require(
        jitWarmUpSeconds >= 0 && jitWarmUpSeconds <= 3600,
        "--jit-warm-up must be 0 to 3600 seconds, but is " + jitWarmUpSeconds);
    require(groups >= 1 && groups <= 1000, "--groups must be 1 to 1000, but is " + groups);
    require(sessions >= 1 && sessions <= 1000, "--sessions must be 1 to 1000, but is " + sessions);
    rounds.check();
  }

  private void require(boolean holds, String message) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
