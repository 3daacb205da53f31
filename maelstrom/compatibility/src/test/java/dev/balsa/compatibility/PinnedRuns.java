// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import dev.balsa.compatibility.consumer.Code;
import dev.balsa.compatibility.consumer.Counters;
import dev.balsa.compatibility.programs.Amount;
import dev.balsa.compatibility.programs.DurableTotal;
import dev.balsa.compatibility.programs.MemoryTotal;
import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Session;
import dev.balsa.raft.service.SessionLimits;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;

/** The calls whose bytes are pinned. */
final class PinnedRuns {
  private static final Set<Long> BOTH = Set.of(1L, 2L);
  private static final Set<Long> FIRST = Set.of(1L);

  private final PinnedCluster cluster;
  private final RaftHost first;
  private final RaftHost second;

  PinnedRuns(PinnedCluster cluster) {
    this.cluster = cluster;
    first = cluster.hosts.get(0);
    second = cluster.hosts.get(1);
  }

  /** A machine on the heap, a durable one, and a group that is deleted. */
  void groups() throws IOException {
    List<RaftNode<Applied<Long>>> nodes = addGroups(first);
    addGroups(second);
    cluster.start();
    for (RaftNode<Applied<Long>> node : nodes) {
      String name = "group " + node.group();
      TypedClient<Amount, Long> client =
          TypedClient.of(Amount.CODEC, node).withRetryTime(Duration.ZERO);
      expireKey(name, client);
      useSessions(name, client, Amount.of(1));
      cluster.hosts.forEach(
          host -> host.find(node.group()).orElseThrow().setLeaseReads(LeaseReads.ofMillis(200)));
      cluster.passTime();
      checkAndSnapshot(name, node);
    }
    cluster.step("delete group 3", first.forceDeleteGroup(3));
  }

  private static List<RaftNode<Applied<Long>>> addGroups(RaftHost host) throws IOException {
    host.group(3, new MemoryTotal(), PinnedCluster.MEMBERS);
    return List.of(
        host.group(1, new MemoryTotal(), PinnedCluster.MEMBERS),
        host.group(2, new DurableTotal(), PinnedCluster.MEMBERS));
  }

  private void expireKey(String name, TypedClient<Amount, Long> client) {
    SessionLimits limits = SessionLimits.DEFAULT.withTimeToLive(Duration.ofSeconds(24));
    cluster.step(name + " lower the limits", client.changeLimits(limits));
    cluster.step(name + " key that expires", client.proposeOnce("expires", Amount.of(1)));
    cluster.passTime();
    cluster.passTime();
    cluster.step(
        name + " raise the limits", client.changeLimits(limits.withTimeToLive(Duration.ofDays(1))));
  }

  private <C> void useSessions(String name, TypedClient<C, Long> client, C command) {
    TypedClient<C, Long> forCaller = client.onBehalfOf(Session.Owner.of("alice", 10, true));
    cluster.step(name + " command", client.propose(command));
    cluster.step(name + " key", client.proposeOnce("key", command));
    cluster.step(name + " caller's key", forCaller.proposeOnce("caller", command));
    cluster
        .step(name + " open", client.openSession())
        .ifPresent(session -> cluster.step(name + " close", client.closeSession(session.id())));
    cluster
        .step(name + " open", client.openSession())
        .ifPresent(session -> cluster.step(name + " in session", session.propose(command)));
    cluster
        .step(name + " open bound", forCaller.openSession())
        .ifPresent(session -> cluster.step(name + " in bound session", session.propose(command)));
    cluster
        .step(name + " open ordered", client.openOrderedSession())
        .ifPresent(session -> cluster.step(name + " in order", session.propose(command)));
  }

  private void checkAndSnapshot(String name, RaftNode<?> node) {
    cluster.step(name + " check", node.checkState());
    cluster.step(name + " snapshot", node.takeSnapshot());
  }

  /** Shards on each database, and the catalog. */
  void shards() throws IOException {
    Shards<Counters.Command, Long, Counters> shards = startShards(first);
    startShards(second);
    cluster.start();
    for (long shard : ShardService.SHARDS) {
      cluster.step("create shard " + shard, shards.create(shard, FIRST));
    }
    cluster.step("raise the version", shards.raiseVersion(2));
    for (long shard : ShardService.SHARDS) {
      useShard(shard, shards.client(shard).withRetryTime(Duration.ZERO));
    }
    cluster.step("create shard 8", shards.create(8, FIRST));
    cluster.step("move shard 8", shards.move(8, 1, 2));
    cluster.step("resize shard 8", shards.resize(8, BOTH));
    cluster.step("create shard 12", shards.create(12, FIRST));
    cluster.step("delete shard 12", shards.delete(12));
    cluster.step("choose the catalog's voters", shards.setCatalogVoters(FIRST));
    cluster.stop(second);
    cluster.step("recover shard 8", shards.planRecovery(8, 1).thenCompose(shards::recover));
    cluster.step("catalog snapshot", shards.catalog().takeSnapshot());
  }

  private Shards<Counters.Command, Long, Counters> startShards(RaftHost host) throws IOException {
    LongFunction<Counters> machines = shard -> Counters.of(shard, Code.of(2));
    return Shards.on(host, Counters.COMMANDS, machines)
        .founders(PinnedCluster.MEMBERS)
        .supportedVersion(2)
        .start();
  }

  private void useShard(long shard, TypedClient<Counters.Command, Long> client) {
    String name = "shard " + shard;
    cluster.step(name + " key", client.proposeOnce("key", new Counters.Add("local", 1)));
    cluster.step(name + " alarm", client.propose(new Counters.SetAlarm(Duration.ofSeconds(1))));
    for (String fault : List.of("decline", "violate", "transact", "fail")) {
      cluster.step(name + " " + fault, client.proposeOnce(fault, new Counters.Add(fault, 1)));
    }
    RaftNode<?> node = first.find(shard).orElseThrow();
    node.haltedEntry()
        .ifPresent(
            halted -> cluster.step(name + " skip", node.skipEntry(halted.index(), Set.of())));
    checkAndSnapshot(name, first.find(shard).orElseThrow());
  }
}
