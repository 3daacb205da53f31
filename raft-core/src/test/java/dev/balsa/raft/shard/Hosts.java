// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.SentReports;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.spi.Transport.RefusedHandshake;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Four hosts in memory, run by hand. Hosts 1 to 3 found the cluster and hold shard 7. */
final class Hosts {
  static final long SHARD = 7;
  static final Set<Long> FIRST = Set.of(1L, 2L, 3L);
  private static final long START_MILLIS = 1_800_000_000_000L;

  final MemoryNetwork network = MemoryNetwork.turnedByHand();
  final Map<Long, RaftHost> running = new TreeMap<>();

  /** The errors of each host's clocks, in milliseconds. */
  final Map<Long, Long> wallErrors = new TreeMap<>();

  final Map<Long, Long> monotonicErrors = new TreeMap<>();

  final Map<Long, Integer> versions = new TreeMap<>();
  final Map<Long, String> zones = new TreeMap<>();
  final Map<Long, String> addresses = new TreeMap<>();
  final Map<Long, MemoryLogEngine> disks = new TreeMap<>();
  Consumer<NodeOptions.Builder> options = builder -> {};
  NodeListener listener = NodeListener.NONE;

  /** Gets the id of a host that is about to start a replica. */
  LongConsumer beforeStart = id -> {};

  /** By host: the replica that {@code onStart} was last called with. */
  final Map<Long, Shards.Replica<Long, Leases>> started = new TreeMap<>();

  /** The host whose state machines do not run; 0 for none. */
  long heldApplies;

  Members founders = Members.of("1=m1", "2=m2", "3=m3");
  IntFunction<Leases> machines = Leases::new;
  boolean requiresAllFounders;
  long convertedGroup;
  int featureLevel = RaftHost.supportedFeatureLevel();
  private final Map<Long, Shards<Leases.Command, Long, Leases>> shards = new TreeMap<>();
  private final Map<Long, MemoryTransport> transports = new TreeMap<>();
  private final Map<Long, MemoryLogEngine> backups = new TreeMap<>();
  private long millis;

  Hosts begin() {
    LongStream.rangeClosed(1, 4).forEach(this::start);
    await(on(1).addHost(4, "m4"));
    await(on(4).create(SHARD, FIRST));
    run(1_000);
    return this;
  }

  long trueTime() {
    return START_MILLIS + millis;
  }

  /** A host without groups that has not started. */
  RaftHost build(long id) {
    NanoClock clock =
        new NanoClock() {
          @Override
          public long nanoTime() {
            return (millis + monotonicErrors.getOrDefault(id, 0L)) * 1_000_000;
          }

          @Override
          public long epochMillis() {
            return trueTime() + wallErrors.getOrDefault(id, 0L);
          }
        };
    transports.put(id, network.transport(addresses.getOrDefault(id, "m" + id)));
    return RaftHost.manualBuilder(clock)
        .foundWithoutOrder(true)
        .maxFeatureLevel(featureLevel)
        .storage(disks.computeIfAbsent(id, any -> TestCluster.disk(id, 100 * id)))
        .transport(transports.get(id))
        .listener(listener)
        .requireAllFounders(requiresAllFounders)
        .options(builder -> builder.zone(zones.getOrDefault(id, "")))
        .options(builder -> options.accept(builder.trailingEntries(0).repair(true)))
        .build();
  }

  void start(long id) {
    RaftHost host = build(id);
    int version = versions.getOrDefault(id, 1);
    try {
      var builder =
          Shards.on(
                  host,
                  Leases.COMMANDS,
                  shard -> {
                    beforeStart.accept(id);
                    return machines.apply(version);
                  })
              .founders(founders)
              .onStart(replica -> started.put(id, replica))
              .supportedVersion(version)
              .clientAddress("http://h" + id);
      shards.put(id, (convertedGroup == 0 ? builder : builder.convert(convertedGroup)).start());
      host.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    running.put(id, host);
  }

  void crash(long id) {
    transports.get(id).close();
    running.remove(id);
    disks.put(id, disks.get(id).reopen());
  }

  MemoryTransport transport(long id) {
    return transports.get(id);
  }

  void reportRefusal(long id, long by) {
    transports.get(id).reportRefusal(by, RefusedHandshake.of(HandshakeRefusal.NOT_ALLOWED));
  }

  /** As a transport does that keeps a connection to each peer. */
  void connect(long from, long to) {
    transports.get(from).connectTo(to);
  }

  /** Each running host's report, as the admin tool receives it. */
  List<HostReport> reports() {
    return SentReports.of(running.keySet().stream().map(id -> HostReport.of(on(id))));
  }

  List<Problem> problems() {
    return Diagnosis.of(reports(), List.of()).problems();
  }

  /** The groups that the diagnosis says have too few replicas. */
  List<Long> tooSmall() {
    run(1_000);
    return problems().stream()
        .filter(problem -> problem.kind() == ProblemKind.TOO_FEW_REPLICAS)
        .flatMap(problem -> problem.groups().stream())
        .toList();
  }

  void restart(long id) {
    crash(id);
    start(id);
  }

  void backUp(long... ids) {
    run(1_000);
    LongStream.of(ids).forEach(id -> backups.put(id, disks.get(id).copy()));
  }

  /** Stops all hosts, and puts their backups in place. */
  void restore() {
    List.copyOf(running.keySet()).forEach(this::crash);
    backups.forEach((id, backup) -> disks.put(id, backup.reopen()));
  }

  void startAll() {
    List.copyOf(disks.keySet()).stream()
        .filter(id -> !running.containsKey(id))
        .forEach(this::start);
    run(10_000);
  }

  void replaceDisk(long id) {
    crash(id);
    disks.put(id, TestCluster.disk(id, 999 + id));
    startAll();
  }

  void admit(long id) {
    start(id);
    await(on(1).addHost(id, "m" + id));
    run(2_000);
  }

  void deploy(long id, int version) {
    versions.put(id, version);
    restart(id);
    run(3_000);
  }

  Shards<Leases.Command, Long, Leases> on(long id) {
    return shards.get(id);
  }

  RaftNode<Applied<Long>> node(long id) {
    return await(on(id).replica(SHARD)).node();
  }

  long leader() {
    Supplier<Optional<Long>> leader =
        () ->
            running.keySet().stream()
                .filter(
                    id ->
                        running
                            .get(id)
                            .find(SHARD)
                            .filter(node -> node.readyTerm() > 0)
                            .isPresent())
                .findFirst();
    runUntil(() -> leader.get().isPresent());
    return leader.get().orElseThrow();
  }

  long propose(long id, Leases.Command command) {
    return await(on(id).client(SHARD).propose(command)).value();
  }

  /** Delivers one message and runs every agent once; if nothing happens, 10 ms pass. */
  void step() {
    int work = network.deliverOne() ? 1 : 0;
    for (RaftHost host : running.values()) {
      for (Agent agent : host.agents()) {
        boolean isHeld = host.self().id() == heldApplies && agent.name().equals("apply");
        work += isHeld ? 0 : agent.doWork();
      }
    }
    millis += work == 0 ? 10 : 0;
  }

  void run(long forMillis) {
    long end = millis + forMillis;
    runUntil(() -> millis >= end);
  }

  /** Returns the number of steps. */
  int runUntil(BooleanSupplier done) {
    int steps = 0;
    for (; !done.getAsBoolean(); steps++) {
      if (steps == 100_000) {
        throw new AssertionError("no progress at " + millis + " ms");
      }
      step();
    }
    return steps;
  }

  <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  void assertRefused(CompletableFuture<?> call, ShardException.Reason reason, String detail) {
    assertThat(failureOf(call))
        .hasMessageContaining(detail)
        .isInstanceOfSatisfying(
            ShardException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  Throwable failureOf(CompletableFuture<?> future) {
    return await(future.handle((value, failure) -> failure));
  }

  /** Checks the catalog, the shard's configuration, its state, and that no other host stores it. */
  void assertPlaced(long total, List<Long> replicas) {
    run(8_000);
    assertThat(await(on(replicas.get(0)).info(SHARD)))
        .returns(ShardInfo.Phase.READY, ShardInfo::phase)
        .returns(replicas, ShardInfo::replicas);
    running.forEach(
        (id, host) -> {
          assertThat(host.storedGroups().contains(SHARD))
              .as("stored on host %s", id)
              .isEqualTo(replicas.contains(id));
          if (replicas.contains(id)) {
            assertThat(await(on(id).<Long>read(SHARD, leases -> leases.total))).isEqualTo(total);
            assertThat(node(id).status().membership().members())
                .map(Member::id)
                .isEqualTo(replicas);
            assertThat(node(id).status().membership().learners().isEmpty()).isTrue();
          }
        });
  }
}
