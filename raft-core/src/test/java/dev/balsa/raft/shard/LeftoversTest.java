// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.FIRST;
import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.SleepingCluster;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.shard.Leftover.Verdict;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas and catalogs that are out of step, after restores and absences. */
@Tag("slow")
class LeftoversTest {
  private final Hosts hosts = new Hosts();

  private void beginOn(Long... ids) {
    hosts.begin().propose(1, new Leases.Add(10));
    hosts.await(hosts.on(1).resize(SHARD, Set.of(ids)));
  }

  private List<UnexpectedReplica> unexpected() {
    return hosts.await(hosts.on(1).unexpectedReplicas());
  }

  private void assertKept(long host, String reason) {
    assertThat(unexpected()).map(UnexpectedReplica::host).containsExactly(host);
    assertThat(hosts.await(hosts.on(2).info(SHARD)).problem()).contains("host " + host, reason);
    assertThat(hosts.running.get(host).storedGroups()).contains(SHARD);
    assertThat(hosts.running.get(host).find(SHARD)).isEmpty();
    assertThat(SleepingCluster.gauge(hosts.running.get(host), "groups_stopped")).isOne();
  }

  /** The shard is on host 3 with 30, and host 4 has a fork with 1,010. */
  private void fork(boolean compacts) {
    beginOn(4L);
    hosts.backUp(4);
    hosts.await(hosts.on(1).move(SHARD, 4, 3));
    hosts.backUp(1, 2, 3);
    hosts.restore();
    FIRST.forEach(hosts::start);
    hosts.run(5_000);
    hosts.propose(3, new Leases.Add(20));
    FIRST.forEach(hosts::crash);
    hosts.start(4);
    hosts.run(3_000);
    // Preview 14 served such a replica without a confirmation, so its hosts can store a fork.
    RunningHost.of(hosts.running.get(4L)).recordPlacement(SHARD, true);
    hosts.propose(4, new Leases.Add(1_000));
    if (compacts) {
      hosts.await(hosts.node(4).takeSnapshot());
    }
    hosts.startAll();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aForkIsKeptAndIsNoTargetUntilItIsDiscarded(boolean compacts) {
    fork(compacts);
    assertKept(4, compacts ? "compacted" : "entries that the shard lacks");
    hosts.assertRefused(hosts.on(1).move(SHARD, 3, 4), Reason.INVALID, "discardReplica");
    hosts.assertRefused(
        hosts.on(1).resize(SHARD, Set.of(3L, 4L)), Reason.INVALID, "discardReplica");
    hosts.assertRefused(
        hosts.on(1).discardReplica(SHARD, 3), Reason.INVALID, "no unexpected replica");
    hosts.crash(4);
    hosts.await(hosts.on(1).discardReplica(SHARD, 4));
    hosts.assertRefused(hosts.on(1).reinstateReplica(SHARD, 4), Reason.INVALID, "being deleted");
    hosts.startAll();
    hosts.await(hosts.on(1).move(SHARD, 3, 4));
    hosts.assertPlaced(30, List.of(4L));
  }

  @Test
  void aMoveThatBeginsBeforeTheReportDoesNotReuseTheFork() {
    fork(false);
    hosts.crash(4);
    hosts.await(hosts.on(1).cluster.report(new Change.Stored(SHARD, 4, Optional.empty())));
    hosts.await(hosts.on(1).cluster.report(new Change.Move(SHARD, 3, 4)));
    hosts.startAll();
    assertKept(4, "entries that the shard lacks");
    assertThat(hosts.await(hosts.on(1).info(SHARD)).phase()).isEqualTo(Phase.READY);
    assertThat(hosts.propose(3, new Leases.Add(0))).isEqualTo(30);
  }

  @Test
  void aTargetThatIsRestoredToAnEarlierStayDoesNotEndTheMove() {
    beginOn(4L);
    hosts.backUp(4);
    hosts.await(hosts.on(1).move(SHARD, 4, 3));
    hosts.propose(3, new Leases.Add(20));
    RaftNode<?> source = hosts.node(3);
    var _ = hosts.on(1).move(SHARD, 3, 4);
    hosts.runUntil(() -> source.status().membership().contains(4));
    hosts.crash(4);
    hosts.backUp(1, 2, 3);
    hosts.restore();
    for (int starts = 0; starts < 6; starts++) {
      hosts.start(4);
      hosts.run(3_000);
      hosts.crash(4);
    }
    hosts.startAll();
    assertThat(hosts.await(hosts.on(1).cancelMove(SHARD)).replicas()).containsExactly(3L);
    assertThat(hosts.propose(3, new Leases.Add(0))).isEqualTo(30);
  }

  @Test
  void reinstatingAForkKeepsTheOtherHistoryUntilTheShardIsDeleted() {
    fork(false);
    assertThat(hosts.await(hosts.on(1).reinstateReplica(SHARD, 4)).replicas()).containsExactly(4L);
    hosts.run(5_000);
    assertThat(hosts.propose(4, new Leases.Add(0))).isEqualTo(1_010);
    assertKept(3, "entries that the shard lacks");
    hosts.await(hosts.on(1).delete(SHARD));
    hosts.run(2_000);
    assertThat(hosts.running.values()).noneMatch(host -> host.storedGroups().contains(SHARD));
    assertThat(unexpected()).isEmpty();
  }

  @Test
  void aSourceIsKeptIfItsTargetLosesTheData() {
    beginOn(4L);
    var _ = hosts.on(1).move(SHARD, 4, 3);
    hosts.runUntil(() -> hosts.on(1).cluster.catalog().known(SHARD).obsolete().containsKey(4L));
    hosts.crash(4);
    hosts.replaceDisk(3);
    hosts.run(10_000);
    assertKept(4, "no leader");
  }

  @Test
  void aVerdictFromBeforeARestartDeletesNothing() {
    fork(false);
    hosts.crash(4);
    hosts.await(hosts.node(3).stopGroup());
    Cluster cluster = hosts.on(1).cluster;
    Leftover.Copy copy = cluster.catalog().inventory(SHARD).leftovers().get(4L).copy();
    hosts.await(cluster.report(new Change.Stored(SHARD, 4, Optional.of(copy))));
    long report = cluster.catalog().inventory(SHARD).leftovers().get(4L).report();
    hosts.await(cluster.report(new Change.Decided(SHARD, 4, report, Verdict.CONTAINED)));
    hosts.startAll();
    assertKept(4, "no leader");
  }

  @Test
  void aRestoredReplicaThatTheShardContainsIsDeleted() {
    beginOn(2L, 3L, 4L);
    hosts.backUp(4);
    hosts.await(hosts.on(1).move(SHARD, 4, 1));
    hosts.backUp(1, 2, 3);
    hosts.restore();
    hosts.startAll();
    hosts.assertPlaced(10, List.of(1L, 2L, 3L));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPlacementAndAGroupThatDisagreeFollowTheNewer(boolean isCatalogOlder) {
    beginOn(1L, 2L, 3L);
    Cluster cluster = hosts.on(1).cluster;
    Configuration actual = cluster.catalog().inventory(SHARD).configuration();
    Configuration recorded =
        new Configuration(
            actual.founding(), new EntryId(1, isCatalogOlder ? 0 : 50), List.of(2L, 3L, 4L));
    hosts.await(
        cluster.report(
            new Change.Corrected(
                SHARD, cluster.catalog().known(SHARD).operation(), recorded, recorded.members())));
    hosts.run(10_000);
    hosts.assertPlaced(10, isCatalogOlder ? actual.members() : recorded.members());
  }

  @Test
  void aGroupThatIsOlderThanTheEndOfItsMoveCompletesIt() {
    beginOn(1L, 2L, 3L);
    RaftNode<?> leader = hosts.node(hosts.leader());
    var _ = hosts.on(1).resize(SHARD, Set.of(1L, 2L, 3L, 4L));
    hosts.runUntil(() -> leader.status().membership().contains(4));
    hosts.crash(4);
    Cluster cluster = hosts.on(1).cluster;
    hosts.await(
        cluster.report(
            new Change.MoveEnded(SHARD, cluster.catalog().known(SHARD).operation(), true)));
    hosts.run(5_000);
    hosts.startAll();
    hosts.assertPlaced(10, List.of(1L, 2L, 3L, 4L));
  }

  @Test
  void aShardThatTheCatalogDoesNotKnowIsListedAndReinstated() {
    hosts.begin();
    var node =
        hosts.await(
            hosts
                .running
                .get(4L)
                .groupAsync(8, new Leases(1), Members.none().and(4, Members.sharedAddress(4), "")));
    hosts.await(TypedClient.of(Leases.COMMANDS, node).propose(new Leases.Add(3)));
    hosts.crash(4);
    hosts.startAll();
    assertThat(unexpected()).map(UnexpectedReplica::shard).containsExactly(8L);
    hosts.assertRefused(hosts.on(1).create(8, FIRST), Reason.INVALID, "reinstateReplica");
    hosts.await(hosts.on(1).reinstateReplica(8, 4));
    assertThat(hosts.await(hosts.on(4).<Long>read(8, leases -> leases.total))).isEqualTo(3);
    assertThat(unexpected()).isEmpty();
  }

  @Test
  void aShardThatCameAndWentWhileItsHostWasDownLeavesATombstone() {
    hosts.begin().crash(4);
    hosts.await(hosts.on(1).create(8, Set.of(1L, 2L, 4L)));
    hosts.await(hosts.on(1).delete(8));
    hosts.startAll();
    assertThat(hosts.running.get(4L).deletedGroups()).containsExactly(8L);
  }

  @Test
  void deletingAShardKeepsAnotherFoundingWithItsId() {
    hosts.begin();
    var node =
        hosts.await(
            hosts
                .running
                .get(4L)
                .groupAsync(
                    SHARD, new Leases(1), Members.none().and(4, Members.sharedAddress(4), "")));
    hosts.await(TypedClient.of(Leases.COMMANDS, node).propose(new Leases.Add(3)));
    hosts.crash(4);
    hosts.startAll();
    hosts.await(hosts.on(1).delete(SHARD));
    hosts.run(2_000);
    assertKept(4, "another founding");
  }

  @Test
  void aShardWithoutDataIsLostAndHoldsNothingUp() {
    LongStream.rangeClosed(1, 4).forEach(id -> hosts.versions.put(id, 2));
    beginOn(4L);
    hosts.replaceDisk(4);
    assertThat(hosts.await(hosts.on(1).info(SHARD)).phase()).isEqualTo(Phase.LOST);
    hosts.assertRefused(hosts.on(4).replica(SHARD), Reason.LOST, "none of hosts [4]");
    hosts.assertRefused(hosts.on(1).create(SHARD, Set.of(4L)), Reason.LOST, "delete the shard");
    hosts.assertRefused(hosts.on(1).move(SHARD, 4, 1), Reason.LOST, "shard 7");
    hosts.await(hosts.on(1).raiseVersion(2));
    assertThat(hosts.failureOf(hosts.on(1).drain(4))).hasMessageContaining("lost shards [7]");
    assertThat(hosts.await(hosts.on(1).delete(SHARD)).deleting()).isEmpty();
  }

  @Test
  void anEmptyReplicaDoesNotCountTowardTheQuorumOfAMove() {
    beginOn(3L, 4L);
    hosts.crash(4);
    hosts.run(5_000);
    hosts.replaceDisk(4);
    hosts.assertRefused(hosts.on(1).move(SHARD, 4, 1), Reason.NO_QUORUM, "recover the shard");
  }

  @Test
  void aRestoredLearnerIsKeptIfItsEntriesCannotBeCompared() {
    beginOn(3L);
    var _ = hosts.on(1).move(SHARD, 3, 4);
    hosts.runUntil(
        () ->
            hosts
                .running
                .get(4L)
                .find(SHARD)
                .filter(
                    node ->
                        node.status().durableIndex() > 0 && node.status().membership().contains(4))
                .isPresent());
    hosts.crash(4);
    hosts.backUp(4);
    hosts.await(hosts.on(1).cancelMove(SHARD));
    hosts.await(hosts.node(3).takeSnapshot());
    hosts.startAll();
    hosts.assertPlaced(10, List.of(3L));
    hosts.restore();
    hosts.startAll();
    assertKept(4, "compacted");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aShardWithLogsButNoStateIsLostUntilOneReturns(int replicas) throws IOException {
    List<Long> on = List.of(4L, 3L).subList(0, replicas);
    beginOn(on.toArray(Long[]::new));
    on.forEach(id -> hosts.await(hosts.node(id).takeSnapshot()));
    hosts.run(2_000);
    EntryId snapshot = hosts.node(4).status().last();
    on.forEach(hosts::crash);
    var source = hosts.disks.get(4L).snapshots().open(SHARD, snapshot);
    on.forEach(
        id -> assertThat(hosts.disks.get(id).snapshots().setAsideIntact(SHARD, snapshot)).isTrue());
    hosts.startAll();
    assertThat(hosts.await(hosts.on(1).info(SHARD)).phase()).isEqualTo(Phase.LOST);

    try (source;
        var sink = hosts.disks.get(4L).snapshots().create(SHARD, source.snapshot())) {
      byte[] bytes = new byte[(int) source.size()];
      sink.write(bytes, 0, source.read(0, bytes, 0, bytes.length));
      sink.commit();
    }
    hosts.crash(4);
    hosts.startAll();
    hosts.assertPlaced(10, on.stream().sorted().toList());
  }
}
