// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.MajorityFounding;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Three members with real logs, which run on the test's thread and in virtual time. */
final class RewindCluster implements AutoCloseable {
  static final Members FOUNDERS = Members.of("1=m1", "2=m2", "3=m3");

  /** Member 1's state after each index at which it was observed. */
  final NavigableMap<Long, String> states = new TreeMap<>();

  final List<Path> backups = new ArrayList<>();
  final Map<Long, TypedMachine<String, Long>> machines = new TreeMap<>();
  int running = 3;
  boolean isFoundedByMajority;
  int trailingEntries = 10_000;
  int maxFeatureLevel = RaftHost.supportedFeatureLevel();

  private final Map<Long, RaftNode<Applied<Long>>> nodes = new TreeMap<>();
  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final Path directory;
  private long nanos = Duration.ofDays(1).toNanos();

  RewindCluster(Path directory) {
    this.directory = directory;
  }

  WalConfig log(long id) {
    return WalConfig.of(directory.resolve("wal" + id))
        .withSegmentBytes(1 << 20)
        .withSpareExecutor(Runnable::run);
  }

  Path databases(long id) {
    return directory.resolve("machines" + id);
  }

  /** Starts or restarts the members up to {@link #running}. */
  void start(Supplier<TypedMachine<String, Long>> code) throws IOException {
    close();
    for (long id = 1; id <= running; id++) {
      RaftHost host = host(id);
      if (isFoundedByMajority) {
        MajorityFounding.allow(host, 1);
      }
      machines.put(id, code.get());
      nodes.put(id, host.group(1, machines.get(id), FOUNDERS));
      host.start();
    }
    until(() -> node(1).status().leader() != 0);
    tick(30);
  }

  /** Adds member 4 as a learner. It replays the log from its start, unless that is compacted. */
  void join(TypedMachine<String, Long> machine) throws IOException {
    RaftHost host = host(4);
    machines.put(4L, machine);
    nodes.put(4L, host.join(1, machine, FOUNDERS));
    host.start();
    await(leader().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    tick(30);
  }

  private RaftHost host(long id) throws IOException {
    if (!Wal.isFormatted(log(id))) {
      Wal.format(log(id), 77, id, new Random(directory.getFileName().hashCode() * 4L + id));
    }
    return RaftHost.manualBuilder(() -> nanos)
        .foundWithoutOrder(true)
        .storage(Wal.open(log(id)))
        .machineDirectory(databases(id))
        .transport(network.transport("m" + id))
        .maxFeatureLevel(maxFeatureLevel)
        .options(
            options ->
                (isFoundedByMajority ? options.strict(false) : options.preset())
                    .automaticSkipsPerMinute(0)
                    .trailingEntries(trailingEntries))
        .build();
  }

  RaftNode<Applied<Long>> node(long id) {
    return nodes.get(id);
  }

  RaftNode<Applied<Long>> leader() {
    return node(node(1).status().leader());
  }

  TypedGroup<String, Long, TypedMachine<String, Long>> group(long id) {
    return TypedGroup.of(node(id), machines.get(id));
  }

  /** Returns the command's index. */
  long write(String name) {
    return await(group(1).proposeOnce(name, name)).index();
  }

  /** Returns the index at which all members have halted. */
  long halt() {
    var _ = group(1).propose(RewindMachines.POISON);
    until(() -> nodes.values().stream().allMatch(node -> node.haltedEntry().isPresent()));
    return node(1).haltedEntry().orElseThrow().index();
  }

  void skip(long index) {
    await(leader().skipEntry(index, Set.of()));
    tick(20);
  }

  /** Returns the backup's index. */
  long backUp(long id) throws IOException {
    Path file = directory.resolve("backup" + backups.size() + ".tar.gz");
    try (GroupImage image = await(RunningNode.of(node(id)).capture());
        BackupWriter writer = BackupWriter.to(file)) {
      writer.add(image);
      backups.add(file);
      return writer.finish().parts().get(0).index();
    }
  }

  void observe() throws IOException {
    states.put(node(1).status().appliedIndex(), RewindMachines.stateOf(machines.get(1L)));
  }

  <T> T await(CompletableFuture<T> future) {
    until(future::isDone);
    return future.join();
  }

  void until(BooleanSupplier isDone) {
    settle();
    for (int ticks = 0; !isDone.getAsBoolean(); ticks++) {
      assertThat(ticks).as("ticks of waiting").isLessThan(2_000);
      tick(1);
    }
  }

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += NodeOptions.DEFAULTS.tick().toNanos();
      settle();
    }
  }

  private void settle() {
    int work;
    do {
      work = network.deliverAll();
      for (RaftNode<?> node : nodes.values()) {
        work += node.host().agents().stream().mapToInt(Agent::doWork).sum();
      }
    } while (work > 0);
  }

  /** Drops a member that has ended by itself. */
  void forget(long id) {
    until(node(id).host().terminated()::isDone);
    nodes.remove(id);
  }

  void stop(long id) {
    node(id).host().shutdown();
    await(node(id).host().terminated());
    nodes.remove(id);
  }

  void stopAll() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }

  @Override
  public void close() {
    stopAll();
  }
}
