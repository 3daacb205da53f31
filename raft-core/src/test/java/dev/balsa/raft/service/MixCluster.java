// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.spi.StateMachine;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A {@link SlowGroup} with what else can delay commands: further shards on its apply threads, a
 * machine on bytes, distant links and a silent leader.
 */
final class MixCluster implements AutoCloseable {
  final SlowGroup slow = new SlowGroup();
  final long leader = slow.group.leader();
  private final List<Map<Long, TypedGroup<Long, Long, SlowGroup.Machine>>> shards =
      new ArrayList<>();
  private final List<RaftNode<?>> nodes = new ArrayList<>(slow.group.nodes.values());
  private final Queue<Map.Entry<Long, Runnable>> inTransit = new ArrayDeque<>();
  private long lastGroup = 1;

  /** Null without a machine on bytes. */
  Map<Long, RaftNode<Long>> byteNodes;

  /** How many batches the machines on bytes have applied, on all members together. */
  int byteBatches;

  MixCluster() {
    shards.add(new HashMap<>());
    Group.IDS.forEach(id -> shards.get(0).put(id, slow.handle(id)));
  }

  /** A command is the milliseconds that it takes. Each batch with a costly one also syncs. */
  private final class ByteMachine implements StateMachine<Long> {
    private final long syncMillis;

    ByteMachine(long syncMillis) {
      this.syncMillis = syncMillis;
    }

    @Override
    public void apply(Batch<Long> batch) {
      boolean hasWrites = false;
      for (int i = 0; i < batch.size(); i++) {
        long millis = ByteBuffer.wrap(batch.command(i)).getLong();
        hasWrites |= millis >= 0;
        batch.result(i, SlowGroup.spend(Math.max(0, millis)));
      }
      SlowGroup.spend(hasWrites ? syncMillis : 0);
      byteBatches++;
    }

    @Override
    public Snapshot snapshot() {
      return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
  }

  /** A negative time makes a command that writes nothing. */
  CompletableFuture<Long> proposeBytes(long member, long millis) {
    return byteNodes.get(member).propose(ByteBuffer.allocate(Long.BYTES).putLong(millis).array());
  }

  void addByteMachine(long syncMillis) {
    byteNodes = addGroup(() -> new ByteMachine(syncMillis), new HashMap<>());
  }

  void addShard() {
    Map<Long, SlowGroup.Machine> machines = new HashMap<>();
    Map<Long, TypedGroup<Long, Long, SlowGroup.Machine>> handles = new HashMap<>();
    addGroup(() -> new SlowGroup.Machine(1), machines)
        .forEach((id, node) -> handles.put(id, TypedGroup.of(node, machines.get(id))));
    shards.add(handles);
  }

  <R, M extends StateMachine<R>> Map<Long, RaftNode<R>> addGroup(
      Supplier<M> factory, Map<Long, M> machines) {
    Members members = Members.none().and(1, "m1", "").and(2, "m2", "").and(3, "m3", "");
    Map<Long, CompletableFuture<RaftNode<R>>> starting = new HashMap<>();
    lastGroup++;
    for (long id : Group.IDS) {
      machines.put(id, factory.get());
      starting.put(id, slow.group.host(id).groupAsync(lastGroup, machines.get(id), members));
    }
    slow.run(4000);
    Map<Long, RaftNode<R>> started = new HashMap<>();
    starting.forEach((id, node) -> started.put(id, node.getNow(null)));
    nodes.addAll(started.values());
    return started;
  }

  int shardCount() {
    return shards.size();
  }

  TypedGroup<Long, Long, SlowGroup.Machine> handle(int shard, long member) {
    return shards.get(shard).get(member);
  }

  /** Each message takes this long from now on. */
  void delayLinks(long millis) {
    slow.group.network.intercept(
        (message, delivery) -> inTransit.add(Map.entry(slow.nowMillis + millis, delivery)));
  }

  /** The first leader's messages, and those to it, are lost without an error. */
  void silenceLeader() {
    for (long other : Group.IDS) {
      slow.group.network.dropSilently(leader, other);
      slow.group.network.dropSilently(other, leader);
    }
  }

  /** Every command then enters the log at once, in the order of its arrival. */
  void switchAdmissionOff() {
    try {
      Field isOff = CommandAdmission.class.getDeclaredField("isOff");
      isOff.setAccessible(true);
      for (RaftNode<?> node : nodes) {
        isOff.setBoolean(RunningNode.of(node).loop().gates().commands, true);
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("admission has lost its switch", e);
    }
  }

  void step() {
    while (!inTransit.isEmpty() && inTransit.element().getKey() <= slow.nowMillis) {
      inTransit.remove().getValue().run();
    }
    slow.step();
  }

  @Override
  public void close() {
    slow.close();
  }
}
