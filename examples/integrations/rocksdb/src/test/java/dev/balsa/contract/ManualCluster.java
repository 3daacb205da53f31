// SPDX-License-Identifier: Apache-2.0
package dev.balsa.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Members 1 to 3 on the test's thread and a manual clock, with their logs in memory. */
public final class ManualCluster<R> implements AutoCloseable {
  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final Map<Long, MemoryLogEngine> logs = new TreeMap<>();
  private final Map<Long, RaftHost> hosts = new TreeMap<>();
  private final Map<Long, RaftNode<Applied<R>>> nodes = new TreeMap<>();
  private final Path root;
  private final Consumer<NodeOptions.Builder> changes;
  private long nanos;
  private boolean repairs;

  /** Starts the members. */
  public ManualCluster(Path root, Supplier<? extends StateMachine<Applied<R>>> machines)
      throws IOException {
    this(root, machines, options -> {});
  }

  /** Starts the members with changed options. */
  public ManualCluster(
      Path root,
      Supplier<? extends StateMachine<Applied<R>>> machines,
      Consumer<NodeOptions.Builder> changes)
      throws IOException {
    this.root = root;
    this.changes = changes;
    for (long id = 1; id <= 3; id++) {
      logs.put(id, TestCluster.disk(id, id * 100));
      start(id, machines.get());
    }
    runUntil(() -> nodes.values().stream().allMatch(node -> node.status().leader() == 1));
  }

  /** Member 1 has the highest priority. */
  public void start(long id, StateMachine<Applied<R>> machine) throws IOException {
    MemoryTransport transport = network.transport("m" + id);
    RaftHost host =
        RaftHost.manualBuilder(() -> nanos)
            .foundWithoutOrder(true)
            .storage(logs.get(id))
            .transport(transport)
            .machineDirectory(root.resolve("member-" + id))
            .options(options -> changes.accept(options.trailingEntries(0).repair(repairs)))
            .build();
    Members members = Members.of(Map.of(1L, "m1", 2L, "m2", 3L, "m3")).withPriority(1, 1);
    nodes.put(id, host.group(1, machine, members));
    host.start();
    hosts.put(id, host);
  }

  public void stop(long id) {
    hosts.get(id).shutdown();
    await(hosts.get(id).terminated());
    hosts.remove(id);
    nodes.remove(id);
    logs.put(id, logs.get(id).reopen());
  }

  /** Lets a member start again after a start that has failed. */
  public void reopenLog(long id) {
    logs.put(id, logs.get(id).reopen());
  }

  /** Returns what stops all members and restores today's logs. They then start with repair on. */
  public Runnable backUpLogs() {
    Map<Long, MemoryLogEngine> backups = new TreeMap<>();
    logs.forEach((id, log) -> backups.put(id, log.copy()));
    return () -> {
      close();
      backups.forEach((id, log) -> logs.put(id, log.reopen()));
      repairs = true;
    };
  }

  public RaftHost host(long id) {
    return hosts.get(id);
  }

  public RaftNode<Applied<R>> node(long id) {
    return nodes.get(id);
  }

  /** The directory of a member's database. */
  public Path data(long id) {
    return root.resolve("member-" + id).resolve("group-1").resolve("data");
  }

  public <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  public void runUntil(BooleanSupplier done) {
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).isLessThan(2000);
      nanos += TimeUnit.MILLISECONDS.toNanos(100);
      for (int work = 1; work > 0; ) {
        work = network.deliverAll();
        for (RaftHost host : hosts.values()) {
          work += host.agents().stream().mapToInt(Agent::doWork).sum();
        }
      }
    }
  }

  @Override
  public void close() {
    List.copyOf(hosts.keySet()).forEach(this::stop);
  }
}
