// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ShardsTest {
  private static final List<Long> MOVED = List.of(2L, 3L, 4L);
  private static final List<Long> UNMOVED = List.of(1L, 2L, 3L);

  private final Hosts hosts = withData();

  private static Hosts withData() {
    Hosts hosts = new Hosts().begin();
    hosts.propose(1, new Leases.Add(5));
    return hosts;
  }

  private ShardException assertFails(CompletableFuture<?> call, Reason reason, String... details) {
    Throwable failure = hosts.failureOf(call);
    assertThat(failure).isInstanceOf(ShardException.class).hasMessageContainingAll(details);
    assertThat(((ShardException) failure).reason()).isEqualTo(reason);
    return (ShardException) failure;
  }

  @Test
  void aMoveKeepsDataAndKeysAndTheOldHostRedirects() {
    hosts.await(hosts.on(1).client(SHARD).proposeOnce("key", new Leases.Add(1)));
    hosts.await(hosts.node(hosts.leader()).takeSnapshot());
    assertThat(hosts.await(hosts.on(2).move(SHARD, 1, 4)).deleting()).isEmpty();
    assertThat(
            hosts
                .await(hosts.on(4).client(SHARD).proposeOnce("key", new Leases.Add(1)))
                .isDuplicate())
        .isTrue();
    assertThat(
            assertFails(
                    hosts.on(1).client(SHARD).propose(new Leases.Add(1)),
                    Reason.NOT_HERE,
                    "[2, 3, 4]")
                .replicas())
        .map(host -> host.clientAddress().orElseThrow())
        .containsExactly("http://h2", "http://h3", "http://h4");
    hosts.assertPlaced(6, MOVED);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void aMoveSurvivesACrashAtAnyStep(long victim) {
    int steps = hosts.runUntil(hosts.on(2).move(SHARD, 1, 4)::isDone);
    for (long at = victim; at < steps; at += 7) {
      Hosts run = withData();
      var _ = run.on(2).move(SHARD, 1, 4);
      LongStream.range(0, at).forEach(step -> run.step());
      run.restart(victim);
      run.await(run.on(3).move(SHARD, 1, 4));
      run.assertPlaced(5, MOVED);
    }
  }

  @Test
  void aCancelAtAnyStepLeavesOneOfTheTwoPlacements() {
    int steps = hosts.runUntil(hosts.on(2).move(SHARD, 1, 4)::isDone);
    List<List<Long>> outcomes = new ArrayList<>();
    for (long at = 10; at < steps; at += 5) {
      Hosts run = withData();
      CompletableFuture<ShardInfo> move = run.on(2).move(SHARD, 1, 4);
      LongStream.range(0, at).forEach(step -> run.step());
      run.await(run.on(2).cancelMove(SHARD));
      List<Long> outcome = run.failureOf(move) == null ? MOVED : UNMOVED;
      run.assertPlaced(5, outcome);
      outcomes.add(outcome);
    }
    assertThat(outcomes).contains(MOVED).contains(UNMOVED);
  }

  @Test
  void aShardMovesAwayAndBackAndSurvivesRestarts() {
    hosts.await(hosts.on(2).move(SHARD, 1, 4));
    hosts.await(hosts.on(2).move(SHARD, 4, 1));
    LongStream.rangeClosed(1, 4).forEach(hosts::restart);
    hosts.assertPlaced(5, UNMOVED);
  }

  @Test
  void aSingleReplicaMovesAndServesWithoutTheCatalogsQuorumUntilItRestarts() {
    hosts.await(hosts.on(1).create(8, Set.of(1L)));
    hosts.await(hosts.on(1).client(8).propose(new Leases.Add(3)));
    hosts.await(hosts.on(1).move(8, 1, 4));
    hosts.run(1_000);
    FIRST.forEach(hosts::crash);
    hosts.run(10_000);
    assertThat(hosts.await(hosts.on(4).<Long>read(8, leases -> leases.total))).isEqualTo(3);

    hosts.restart(4);
    assertThat(hosts.failureOf(hosts.on(4).read(8, leases -> leases.total)))
        .hasMessageContaining("may have been moved or recovered");
    hosts.startAll();
    assertThat(hosts.await(hosts.on(4).<Long>read(8, leases -> leases.total))).isEqualTo(3);
  }

  @Test
  void aHostThatWasDownDeletesWhatWasMovedOrDeleted() {
    hosts.await(hosts.on(1).create(8, FIRST));
    hosts.crash(1);
    assertThat(hosts.await(hosts.on(2).move(SHARD, 1, 4)).deleting()).containsExactly(1L);
    hosts.await(hosts.on(2).delete(8));
    hosts.await(hosts.on(2).create(9, FIRST));
    for (long id : MOVED) {
      hosts.await(hosts.on(id).catalog().takeSnapshot());
    }
    hosts.start(1);
    hosts.assertPlaced(5, MOVED);
    assertThat(hosts.running.get(1L).deletedGroups()).containsExactly(SHARD, 8L);
    assertThat(hosts.await(hosts.on(1).client(9).propose(new Leases.Add(2))).value()).isEqualTo(2);
    assertThat(hosts.await(hosts.on(1).list())).map(ShardInfo::id).containsExactly(SHARD, 9L);
    assertFails(hosts.on(1).create(8, FIRST), Reason.DELETED, "cannot be used again");
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 4})
  void anEmptiedHostGetsItsReplicasBack(long id) {
    hosts.await(hosts.on(2).move(SHARD, 1, 4));
    hosts.crash(id);
    hosts.disks.put(id, TestCluster.disk(id, 999));
    hosts.start(id);
    hosts.run(10_000);
    hosts.assertPlaced(5, MOVED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDrainedHostIsRemovedAndAnotherTakesItsCatalogVote(boolean isDown) {
    for (long id = 10; id < 30; id++) {
      hosts.await(hosts.on(1).create(id, FIRST));
    }
    assertFails(hosts.on(2).removeHost(1), Reason.INVALID, "21 replicas", "drain it");
    if (isDown) {
      hosts.crash(1);
    }
    hosts.await(hosts.on(4).drain(1));
    assertFails(hosts.on(2).move(SHARD, 2, 1), Reason.INVALID, "cancelDrain");
    assertFails(hosts.on(2).drain(2), Reason.INVALID, "add a host first");
    hosts.await(hosts.on(isDown ? 2 : 1).removeHost(1));
    hosts.assertPlaced(5, MOVED);
    assertThat(hosts.await(hosts.on(2).hosts()))
        .map(HostInfo::replicas)
        .containsExactly(21, 21, 21);
    assertThat(hosts.on(2).catalog().status().membership().voters().toArray())
        .containsExactly(2, 3, 4);
    assertFails(hosts.on(2).addHost(1, "m1"), Reason.UNKNOWN_HOST, "was removed");
  }

  @Test
  void anAddressChangesInTheCatalogAlone() {
    Membership before = hosts.node(2).status().membership();
    hosts.await(hosts.on(2).setAddress(1, "elsewhere"));
    hosts.addresses.put(1L, "elsewhere");
    hosts.restart(1);
    hosts.assertPlaced(5, UNMOVED);
    assertThat(hosts.node(2).status().membership()).isEqualTo(before);
  }

  @Test
  void aSecondMoveIsRefusedAndAStuckOneSaysWhy() {
    CompletableFuture<ShardInfo> move = hosts.on(2).move(SHARD, 1, 4);
    hosts.runUntil(
        () -> hosts.running.get(1L).find(SHARD).orElseThrow().status().membership().contains(4));
    hosts.crash(4);
    assertFails(hosts.on(3).move(SHARD, 2, 4), Reason.BUSY, "moving from host 1 to host 4");
    hosts.run(8_000);
    ShardInfo stuck = hosts.await(hosts.on(3).info(SHARD));
    assertThat(stuck.phase()).isEqualTo(Phase.CATCHING_UP);
    assertThat(stuck.problem()).contains("host 4 is at index");
    hosts.await(hosts.on(3).cancelMove(SHARD));
    assertFails(move, Reason.CANCELLED, "[1, 2, 3]");
    hosts.start(4);
    hosts.assertPlaced(5, UNMOVED);
  }

  @Test
  void badInputIsNamedAndChangesNothing() {
    var shards = hosts.on(1);
    assertFails(shards.move(8, 1, 4), Reason.UNKNOWN_SHARD, "shard 8");
    assertFails(shards.delete(8), Reason.UNKNOWN_SHARD, "shard 8");
    assertFails(shards.client(8).openSession(), Reason.UNKNOWN_SHARD, "shard 8");
    assertFails(shards.move(SHARD, 1, 9), Reason.UNKNOWN_HOST, "host 9", "[1, 2, 3, 4]");
    assertFails(shards.create(8, Set.of(9L)), Reason.UNKNOWN_HOST, "host 9");
    assertFails(shards.move(SHARD, 1, 2), Reason.INVALID, "[1, 2, 3]");
    assertFails(shards.move(SHARD, 4, 2), Reason.INVALID, "[1, 2, 3]");
    assertFails(shards.create(0, FIRST), Reason.INVALID, "but is 0");
    assertFails(shards.create(8, Set.of()), Reason.INVALID, "at least one");
    assertFails(shards.create(SHARD, Set.of(4L)), Reason.INVALID, "exists on hosts");
    assertFails(shards.addHost(4, "other"), Reason.INVALID, "setAddress");
    hosts.await(hosts.running.get(1L).groupAsync(99, new Leases(1), Members.of("1=m1")));
    assertFails(shards.create(99, FIRST), Reason.INVALID, "no shard");
    hosts.crash(3);
    hosts.crash(4);
    hosts.run(4_000);
    assertFails(
        hosts.on(hosts.on(1).catalog().status().leader()).move(SHARD, 1, 4),
        Reason.NO_QUORUM,
        "[3, 4]");
    hosts.assertPlaced(5, UNMOVED);
  }

  @Test
  void openCallsEndWhenTheHostStops() {
    CompletableFuture<ShardInfo> move = hosts.on(2).move(SHARD, 1, 4);
    hosts.runUntil(() -> hosts.running.get(4L).find(SHARD).isPresent());
    hosts.crash(4);
    hosts.running.get(2L).shutdown();
    assertThat(hosts.failureOf(move)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(hosts.failureOf(hosts.on(2).list())).isInstanceOf(RefusedException.class);
  }

  @Test
  void reportsOfAnEarlierMoveAreIgnored() {
    Catalog catalog = new Catalog(1);
    catalog.apply(new Change.Create(SHARD, UNMOVED, false), 1);
    catalog.apply(new Change.Serving(SHARD, 1, 1, UNMOVED), 2);
    catalog.apply(new Change.Move(SHARD, 1, 4), 3);
    catalog.apply(new Change.MoveEnded(SHARD, 3, true), 4);
    catalog.apply(new Change.Move(SHARD, 4, 1), 5);
    Placement before = catalog.known(SHARD);
    catalog.apply(new Change.MoveEnded(SHARD, 3, true), 6);
    catalog.apply(new Change.Cleaned(SHARD, 1, 1), 7);
    assertThat(catalog.known(SHARD)).isEqualTo(before);
  }

  @Test
  void theShardOutlivesBothItsDeadSourceAndItsTarget() {
    hosts.crash(1);
    hosts.run(5_000);
    var _ = hosts.on(2).move(SHARD, 1, 4);
    RaftNode<?> leader = hosts.node(hosts.leader());
    hosts.runUntil(() -> leader.status().membership().isVoter(4));
    hosts.crash(4);
    assertThat(hosts.propose(2, new Leases.Add(1))).isEqualTo(6);
    hosts.await(hosts.on(2).cancelMove(SHARD));
    hosts.start(4);
    hosts.assertPlaced(6, MOVED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherGroupWithTheShardsIdIsNeverDeleted(boolean isOnlyStored) {
    var other =
        hosts.await(hosts.running.get(4L).groupAsync(SHARD, new Leases(1), Members.of("4=m4")));
    hosts.await(TypedClient.of(Leases.COMMANDS, other).propose(new Leases.Add(1)));
    if (isOnlyStored) {
      hosts.restart(4);
    }
    var _ = hosts.on(2).move(SHARD, 1, 4);
    hosts.run(8_000);
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).startsWith("host 4: ");
    assertThat(hosts.await(hosts.on(2).cancelMove(SHARD)).deleting()).isEmpty();
    assertThat(hosts.running.get(4L).storedGroups()).contains(SHARD);
  }

  @Test
  void anAdoptionWithTooFewHostsIsBlockedAndCanBeCorrected() {
    var nodes =
        UNMOVED.stream()
            .map(
                id ->
                    hosts.await(
                        hosts
                            .running
                            .get(id)
                            .groupAsync(99, new Leases(1), Members.of("1=m1", "2=m2", "3=m3"))))
            .toList();
    hosts.await(
        TypedClient.of(Leases.COMMANDS, nodes.get(0)).proposeOnce("key", new Leases.Add(8)));
    UNMOVED.forEach(hosts::restart);
    assertFails(hosts.on(1).adopt(99, Set.of(4L)), Reason.INVALID, "name its members");
    var _ = hosts.on(1).adopt(99, Set.of(1L, 2L));
    hosts.run(20_000);
    assertThat(hosts.await(hosts.on(1).info(99)).problem()).contains("has members [1, 2, 3]");
    hosts.await(hosts.on(1).adopt(99, FIRST));
    hosts.await(hosts.on(1).move(99, 1, 4));
    assertThat(hosts.await(hosts.on(4).<Long>read(99, leases -> leases.total))).isEqualTo(8);
    assertThat(hosts.running.get(1L).isDeleted(99)).isTrue();
  }

  @Test
  void aStoppedReplicaIsReportedUntilItRunsAgain() {
    hosts.await(hosts.node(1).stopGroup());
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).contains("host 1 is STOPPED");
    hosts.restart(1);
    hosts.run(8_000);
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).doesNotContain("STOPPED");
  }

  @Test
  void aHostThatHasNeverStartedGetsNoNewShard() {
    hosts.await(hosts.on(1).addHost(5, "m5"));
    hosts.run(2_000);
    assertFails(
        hosts.on(hosts.on(1).catalog().status().leader()).create(8, Set.of(1L, 2L, 5L)),
        Reason.NO_QUORUM,
        "hosts [5]");
  }

  @Test
  void furtherHostsOfAnAdoptionJoinAndDoNotFoundTheGroupAgain() {
    var alone =
        hosts.await(hosts.running.get(1L).groupAsync(99, new Leases(1), Members.of("1=m1")));
    hosts.await(TypedClient.of(Leases.COMMANDS, alone).propose(new Leases.Add(8)));
    hosts.await(alone.stopGroup());
    hosts.await(hosts.on(1).adopt(99, FIRST));
    hosts.run(5_000);
    assertThat(hosts.await(hosts.on(3).<Long>read(99, leases -> leases.total))).isEqualTo(8);
  }

  @Test
  void aLeaderWithAnOldViewOfTheCatalogDoesNotRedoAMove() {
    CompletableFuture<ShardInfo> move = hosts.on(2).move(SHARD, 1, 4);
    Catalog catalog = hosts.on(2).cluster.catalog();
    hosts.runUntil(() -> catalog.known(SHARD).phase() == Phase.CATCHING_UP);
    Placement old = catalog.known(SHARD);
    hosts.await(move);
    hosts.await(hosts.on(2).move(SHARD, 4, 1));
    var leader = hosts.on(hosts.leader());
    hosts.await(new ShardSteps(leader.cluster, old, hosts.await(leader.replica(SHARD))).next());
    hosts.assertPlaced(5, UNMOVED);
  }

  @Test
  void aReplayedPlacementDeletesNothing() {
    Catalog replayed = new Catalog(1);
    replayed.apply(new Change.Create(SHARD, UNMOVED, false), 1);
    replayed.apply(new Change.Serving(SHARD, 1, 1, UNMOVED), 2);
    replayed.apply(new Change.Move(SHARD, 1, 4), 3);
    replayed.apply(new Change.MoveEnded(SHARD, 3, true), 4);
    hosts.await(hosts.node(1).stopGroup());
    Cluster live = hosts.on(1).cluster;
    Cluster restarted = new Cluster(live.host(), replayed, live.node(), live.dispatcher());
    var replicas = new LocalReplicas<Long, Leases>(restarted, id -> new Leases(1), replica -> {});
    var reconciler = new ReplicaReconciler<>(restarted, replicas);

    assertThat(reconciler.run(Set.of(SHARD), false)).as("unfinished shards").isEqualTo(1);
    hosts.run(2_000);
    assertThat(live.host().storedGroups()).contains(SHARD);
  }
}
