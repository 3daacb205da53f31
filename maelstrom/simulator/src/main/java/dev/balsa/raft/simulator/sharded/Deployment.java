// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.netty.ProtobufMessageCodec;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.network.Surroundings;
import dev.balsa.raft.simulator.service.TemporaryDirectory;
import dev.balsa.raft.simulator.time.Scheduler;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.simulator.time.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The hosts, network, time and checkers of one seed. */
@NullMarked
final class Deployment<R> {
  static final int HOSTS = 5;
  static final int REPLICAS = 3;
  static final long MILLI = 1_000_000;

  /** Far from today, so that a machine that reads the real clock disagrees with its model. */
  private static final long START_MILLIS = 1_000_000_000_000L;

  final SeededRandom random;
  final Scheduler scheduler;
  final Trace trace;
  final Verdict verdict = new Verdict();
  final SimulatedNetwork network;
  final Surroundings surroundings;
  final NodeOptions options;
  final Members founders =
      Members.of(Map.of(1L, World.addressOf(1), 2L, World.addressOf(2), 3L, World.addressOf(3)));
  final TemporaryDirectory directory = new TemporaryDirectory();
  final List<Server<R>> servers = new ArrayList<>();
  final List<ClientCall> calls = new ArrayList<>();
  final PlacementChecker placements = new PlacementChecker(verdict);
  final SortedMap<String, Long> events = new TreeMap<>();
  final List<String> timeline = new ArrayList<>();

  /** A slow clock and an unreachable voter together leave no quorum that knows the time. */
  boolean mayTimeLag;

  /**
   * The first release's version if it has no replicated time, which its leaders then do not
   * advance; else 0.
   */
  final int untimedVersion;

  long leaders;
  long crashes;

  private final Specification<?, ?, R> specification;
  private final Map<Long, ShardChecker<?, ?, R>> checkers = new TreeMap<>();

  Deployment(SeededRandom random, Release<?, R, ?> release, Specification<?, ?, R> specification) {
    this.random = random;
    var probe = release.machines().apply(1);
    this.untimedVersion = probe instanceof Timed ? 0 : release.version();
    Release.close(probe);
    this.specification = specification;
    this.scheduler = new Scheduler(random);
    this.trace = new Trace(scheduler);
    this.network = new SimulatedNetwork(scheduler, random, trace);
    this.surroundings =
        new Surroundings(
            network, random.fork("transports"), trace, new ProtobufMessageCodec(), this::transport);
    SeededRandom settings = random.fork("settings");
    this.options =
        NodeOptions.builder()
            .tick(Duration.ofMillis(20))
            .electionTicks(10)
            .heartbeatTicks(3)
            .requestTimeout(Duration.ofSeconds(1))
            .maxCommandBytes(8 << 10)
            .snapshotEvery(settings.logUniform(16, 255))
            .trailingEntries(settings.logUniform(1, 100))
            .sleepAfterTicks(settings.oneIn(2) ? 0 : 30)
            .balanceLeaders(settings.oneIn(2))
            .scrubBytesPerSecond(0)
            .repair(true)
            .seed(settings.nextLong())
            .build();
    for (long id = 1; id <= HOSTS; id++) {
      servers.add(new Server<>(this, id, release));
      network.attach(id, server(id));
    }
  }

  private @Nullable SimulatedTransport transport(long id) {
    HostProcess<?, R, ?> process = server(id).process;
    return process == null ? null : process.transport;
  }

  Server<R> server(long id) {
    return servers.get((int) id - 1);
  }

  /** The hosts that have not been removed. */
  List<Server<R>> active() {
    return servers.stream().filter(server -> !server.isRetired).toList();
  }

  static <T> T pick(List<T> choices, SeededRandom random) {
    return choices.get(random.below(choices.size()));
  }

  ShardChecker<?, ?, R> checker(long shard) {
    return checkers.computeIfAbsent(shard, id -> new ShardChecker<>(this, id, specification));
  }

  long trueMillis() {
    return START_MILLIS + scheduler.now() / MILLI;
  }

  void after(long millis, Runnable action) {
    scheduler.after(millis * MILLI, action);
  }

  void note(String what, long host, String detail) {
    trace.note(what, host, detail);
    timeline.add(scheduler.now() / MILLI + " ms, host " + host + ": " + what + " " + detail);
  }

  /** Lists this kind in the report, also if it never takes effect. */
  void expect(Event event) {
    events.putIfAbsent(event.toString(), 0L);
  }

  void count(Event event, long host) {
    events.merge(event.toString(), 1L, Long::sum);
    note(event.toString(), host, "");
  }

  /** Lets time pass, unless a property is violated. */
  void pass(long millis) {
    long until = scheduler.now() + millis * MILLI;
    while (verdict.violation() == null && scheduler.runNext(until)) {
      // The events call the checkers.
    }
  }
}
