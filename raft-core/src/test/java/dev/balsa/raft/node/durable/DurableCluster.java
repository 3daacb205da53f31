// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.MajorityFounding;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.SleepingCluster;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Members with logs in memory and machine directories on disk, turned by hand. */
final class DurableCluster {
  final MemoryNetwork network = MemoryNetwork.turnedByHand();
  final List<String> expected = new ArrayList<>();
  Consumer<NodeOptions.Builder> options = builder -> {};
  long nanos;
  boolean foundsByMajority;

  int maxFeatureLevel = RaftHost.supportedFeatureLevel();

  private final Path root;
  private final TreeMap<Long, Peer> peers = new TreeMap<>();
  private Members first = Members.none();

  interface Adding {
    RaftNode<Integer> add(RaftHost host) throws IOException;
  }

  final class Peer {
    final long id;
    final Set<String> held = new HashSet<>();
    NodeListener listener = NodeListener.NONE;
    MemoryLogEngine disk;
    UnaryOperator<LogEngine> wrapDisk = UnaryOperator.identity();
    RaftHost host;
    RaftNode<Integer> node;
    FileTally machine;
    MemoryTransport transport;

    Peer(long id) {
      this.id = id;
      this.disk = TestCluster.disk(id, id * 100);
    }

    Path directory() {
      return root.resolve("m" + id).resolve("group-1");
    }

    void start() throws IOException {
      start(new FileTally());
    }

    void start(StateMachine<Integer> state) throws IOException {
      start(
          state,
          built ->
              first.addresses().containsKey(id)
                  ? built.group(1, state, first)
                  : built.join(1, state, first));
    }

    void start(StateMachine<Integer> state, Adding adding) throws IOException {
      machine = state instanceof FileTally durable ? durable : null;
      transport = network.transport("m" + id);
      RaftHost built =
          RaftHost.manualBuilder(() -> nanos)
              .foundWithoutOrder(true)
              .maxFeatureLevel(maxFeatureLevel)
              .storage(wrapDisk.apply(disk))
              .transport(transport)
              .listener(listener)
              .machineDirectory(directory().getParent())
              .options(builder -> builder.snapshotEvery(0).trailingEntries(0))
              .options(options)
              .build();
      if (foundsByMajority) {
        MajorityFounding.allow(built, 1);
      }
      try {
        node = adding.add(built);
      } catch (IOException | RuntimeException e) {
        crash();
        throw e;
      }
      host = built;
      host.start();
    }

    void crash() {
      transport.close();
      host = null;
      held.clear();
      disk = disk.reopen();
    }

    long compact() {
      return await(node.takeSnapshot());
    }

    long gauge(String name) {
      return SleepingCluster.gauge(host, name);
    }

    /** The commands in the segments of this subdirectory. */
    List<String> commandsIn(String name) throws IOException {
      List<String> found = new ArrayList<>();
      for (Path file : FileTrees.list(directory().resolve(name))) {
        if (!file.endsWith("index")) {
          found.addAll(Files.readAllLines(file));
        }
      }
      return found;
    }

    List<String> files() throws IOException {
      return FileTrees.files(directory()).keySet().stream()
          .filter(name -> !name.startsWith("data/"))
          .toList();
    }
  }

  /** The first members, not started. */
  DurableCluster(Path root, int size) {
    this.root = root;
    for (long id = 1; id <= size; id++) {
      first = first.and(peer(id).id, "m" + id, "");
    }
  }

  DurableCluster start(Supplier<StateMachine<Integer>> machines) throws IOException {
    for (Peer peer : peers.values()) {
      peer.start(machines.get());
    }
    tickUntil(() -> leader().node.status().membership().featureLevel() > 0);
    return this;
  }

  Members first() {
    return first;
  }

  Peer peer(long id) {
    return peers.computeIfAbsent(id, Peer::new);
  }

  private Stream<Peer> running() {
    return peers.values().stream().filter(peer -> peer.host != null);
  }

  Peer leader() {
    Predicate<Peer> leads = peer -> peer.node.readyTerm() > 0;
    tickUntil(() -> running().anyMatch(leads));
    return running().filter(leads).findFirst().orElseThrow();
  }

  Peer follower() {
    Peer leader = leader();
    return running().filter(peer -> peer != leader).findFirst().orElseThrow();
  }

  /** Commits commands of about 1,000 bytes. */
  void write(int count) {
    for (int i = 0; i < count; i++) {
      String command = expected.size() + "x".repeat(1_000);
      expected.add(command);
      assertThat(await(leader().node.propose(Tally.command(command)))).isEqualTo(expected.size());
    }
  }

  /** Stops a follower, and compacts the log of the others beyond what it has. */
  Peer leaveBehind(int commands) {
    Peer behind = follower();
    tick(2);
    behind.crash();
    tick(30);
    write(commands);
    tick(2);
    running().toList().forEach(Peer::compact);
    return behind;
  }

  /** Stops a follower with a compacted log, and deletes its machine directory. */
  Peer loseDatabase() throws IOException {
    write(10);
    tick(2);
    Peer lost = follower();
    lost.compact();
    lost.crash();
    FileTrees.delete(lost.directory());
    return lost;
  }

  /** Drops the Raft messages from and to this member, or none for 0. Transfers go on. */
  void isolate(long id) {
    network.intercept(
        (message, delivery) -> {
          if (message.from() != id && message.to() != id) {
            delivery.run();
          }
        });
  }

  void awaitCaughtUp(Peer peer) {
    tickUntil(() -> peer.machine.commands.size() >= expected.size());
    assertThat(peer.machine.commands).isEqualTo(expected);
  }

  <T> T await(CompletableFuture<T> future) {
    settle();
    tickUntil(future::isDone);
    return future.join();
  }

  private void settle() {
    for (int work = 1; work > 0; ) {
      work = network.deliverAll();
      for (Peer peer : running().toList()) {
        for (Agent agent : peer.host.agents()) {
          work += peer.held.contains(agent.name()) ? 0 : agent.doWork();
        }
      }
    }
  }

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      nanos += NodeOptions.DEFAULTS.tick().toNanos();
      settle();
    }
  }

  void tickUntil(BooleanSupplier done) {
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks).as("ticks waited").isLessThan(2_000);
      tick(1);
    }
  }
}
