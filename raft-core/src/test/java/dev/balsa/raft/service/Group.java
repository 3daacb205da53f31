// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.SentReports;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.Metric;
import dev.balsa.raft.node.MetricVisitor;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.RejectedException.Reason;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Three members in memory, turned by hand. */
final class Group {
  static final List<Long> IDS = List.of(1L, 2L, 3L);

  final MemoryNetwork network = MemoryNetwork.turnedByHand();
  final Map<Long, RaftNode<Applied<Long>>> nodes = new TreeMap<>();
  final Map<Long, Total> machines = new TreeMap<>();
  private final Map<Long, RaftHost> hosts = new TreeMap<>();
  private final Map<Long, MemoryLogEngine> disks = new TreeMap<>();
  private final Map<Long, MemoryTransport> transports = new TreeMap<>();
  private final NodeOptions options;
  private final NodeListener listener;
  private final Function<Long, Total> factory;
  private final Path directory;

  /** The feature level that members report from their next start on. */
  int level;

  private long nanos;

  /** By how much the members' wall clocks are wrong. */
  final Map<Long, Duration> wallOffsets = new TreeMap<>();

  /** The name of the agents that do not run. */
  String heldAgent = "";

  /** The only member whose agents are held; 0 for all. */
  long heldMember;

  /** Takes a directory for durable machines, or null. */
  Group(Path directory, Function<Long, Total> factory) {
    this(directory, factory, RaftHost.supportedFeatureLevel());
  }

  /** A group whose hosts support no higher feature level. */
  Group(Path directory, Function<Long, Total> factory, int level) {
    this(directory, factory, level, NodeOptions.builder().trailingEntries(0).build());
  }

  Group(Path directory, Function<Long, Total> factory, int level, NodeOptions options) {
    this(directory, factory, level, options, NodeListener.NONE);
  }

  Group(
      Path directory,
      Function<Long, Total> factory,
      int level,
      NodeOptions options,
      NodeListener listener) {
    this.listener = listener;
    this.options = options;
    this.level = level;
    this.directory = directory;
    this.factory = factory;
    for (long id : IDS) {
      disks.put(id, TestCluster.disk(id, id * 100));
      start(id);
    }
    leader();
    run(Duration.ofSeconds(1)); // a new group also logs its feature level
  }

  /** Starts a further member with an empty disk, and adds it as a learner. */
  void addLearner(long id) {
    disks.put(id, TestCluster.disk(id, id * 100));
    start(id);
    await(
        leaderNode().changeMembership(MembershipChange.none().addLearner(Member.of(id, "m" + id))));
  }

  void start(long id) {
    transports.put(id, network.transport("m" + id));
    RaftHost.Builder builder =
        RaftHost.manualBuilder(clockOf(id))
            .foundWithoutOrder(true)
            .maxFeatureLevel(level)
            .storage(disks.get(id))
            .transport(transports.get(id))
            .options(options)
            .listener(listener);
    if (directory != null) {
      builder.machineDirectory(directory.resolve("member" + id));
    }
    RaftHost host = builder.build();
    Members members = Members.none().and(1, "m1", "").and(2, "m2", "").and(3, "m3", "");
    machines.put(id, factory.apply(id));
    try {
      nodes.put(
          id,
          IDS.contains(id)
              ? host.group(1, machines.get(id), members)
              : host.join(1, machines.get(id), members));
      host.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    hosts.put(id, host);
  }

  private NanoClock clockOf(long id) {
    return new NanoClock() {
      @Override
      public long nanoTime() {
        return nanos;
      }

      @Override
      public long epochMillis() {
        return NanoClock.super.epochMillis()
            + wallOffsets.getOrDefault(id, Duration.ZERO).toMillis();
      }
    };
  }

  RaftHost host(long id) {
    return hosts.get(id);
  }

  void crash(long id) {
    transports.get(id).close();
    hosts.remove(id);
    nodes.remove(id);
    disks.put(id, disks.get(id).reopen());
  }

  MemoryTransport transport(long id) {
    return transports.get(id);
  }

  MemoryLogEngine disk(long id) {
    return disks.get(id);
  }

  void restartAll() {
    IDS.forEach(this::crash);
    IDS.forEach(this::start);
    leader();
  }

  void isolate(long id) {
    for (long other : IDS) {
      network.cut(id, other);
      network.cut(other, id);
    }
  }

  /** Waits for a leader, and returns the id of the newest. */
  long leader() {
    runUntil(() -> nodes.values().stream().anyMatch(node -> node.readyTerm() > 0));
    return Collections.max(
        nodes.keySet(), (a, b) -> Long.compare(nodes.get(a).readyTerm(), nodes.get(b).readyTerm()));
  }

  RaftNode<Applied<Long>> leaderNode() {
    return nodes.get(leader());
  }

  long follower() {
    return leader() % 3 + 1;
  }

  TypedClient<Long, Long> clientOf(long... ids) {
    return TypedClient.ofMembers(
        Codec.LONG,
        () -> Arrays.stream(ids).mapToObj(nodes::get).filter(Objects::nonNull).toList());
  }

  long gauge(long id, String name) {
    Map<String, LongSupplier> gauges = new HashMap<>();
    nodes
        .get(id)
        .metrics()
        .visit(
            new MetricVisitor() {
              @Override
              public void counter(Metric metric, LongSupplier value) {}

              @Override
              public void gauge(Metric metric, LongSupplier value) {
                gauges.put(metric.name(), value);
              }

              @Override
              public void histogram(Metric metric, HostMetrics.Histogram values) {}
            });
    return gauges.get(name).getAsLong();
  }

  long lastCommit() {
    return nodes.get(leader()).status().hardState().commit();
  }

  /** Runs every agent once, and delivers one message; returns whether anything happened. */
  boolean step() {
    int work = network.deliverOne() ? 1 : 0;
    for (RaftHost host : hosts.values()) {
      for (Agent agent : host.agents()) {
        boolean isHeld = heldMember == 0 || heldMember == host.self().id();
        work += isHeld && agent.name().equals(heldAgent) ? 0 : agent.doWork();
      }
    }
    return work > 0;
  }

  /** Moves the clock by one tick, and runs nothing. */
  void tickOnly() {
    nanos += options.tick().toNanos();
  }

  /** Moves every member's clock at once. */
  void jump(Duration time) {
    nanos += time.toNanos();
    for (int steps = 0; step(); steps++) {
      assertThat(steps).isLessThan(100_000);
    }
  }

  void run(Duration time) {
    for (long end = nanos + time.toNanos(); nanos < end; ) {
      jump(options.tick());
    }
  }

  void runUntil(BooleanSupplier done) {
    jump(Duration.ZERO);
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).isLessThan(2000);
      jump(options.tick());
    }
  }

  <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  Throwable failureOf(CompletableFuture<?> future) {
    runUntil(future::isDone);
    return future.handle((value, failure) -> failure).join();
  }

  void assertRejected(CompletableFuture<?> future, Reason reason, String... details) {
    assertThat(failureOf(future))
        .isInstanceOfSatisfying(
            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(reason))
        .hasMessageContainingAll(details);
  }

  void assertTotal(long total) {
    nodes.forEach(
        (id, node) -> assertThat(await(node.read(machines.get(id)::total))).isEqualTo(total));
  }

  /** Each member's report, as the admin tool receives it. */
  List<HostReport> reports() {
    return SentReports.of(nodes.values().stream().map(HostReport::of));
  }

  List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }
}
