// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.service.TypedClient;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One shard, or the catalog, is recovered while the other groups serve. */
@Tag("slow")
class ShardRecoveryTest {
  private static final long CATALOG = Shards.CATALOG_GROUP;
  private final Hosts hosts = new Hosts().begin();

  private void create(long shard, Long... on) {
    hosts.await(hosts.on(on[0]).create(shard, Set.of(on)));
    add(on[0], shard, 20);
    hosts.run(1_000);
  }

  private long add(long host, long shard, long amount) {
    return hosts.await(hosts.on(host).client(shard).propose(new Leases.Add(amount))).value();
  }

  private void crash(long... ids) {
    Arrays.stream(ids).forEach(hosts::crash);
    hosts.run(4_000);
  }

  private void start(long... ids) {
    Arrays.stream(ids).forEach(hosts::start);
    hosts.run(6_000);
  }

  private Founding recover(long on, long group) {
    Founding founding =
        hosts.await(hosts.on(on).recover(hosts.await(hosts.on(on).planRecovery(group, 0))));
    hosts.run(4_000);
    return founding;
  }

  private void assertReady(long shard, long total, Long... on) {
    assertThat(hosts.await(hosts.on(on[0]).info(shard)))
        .returns(ShardInfo.Phase.READY, ShardInfo::phase)
        .returns(List.of(on), ShardInfo::replicas);
    for (long host : on) {
      assertThat(add(host, shard, 0)).isEqualTo(total);
      assertThat(
              hosts
                  .await(hosts.on(host).replica(shard))
                  .node()
                  .status()
                  .membership()
                  .voters()
                  .size())
          .isEqualTo(on.length);
    }
  }

  @Test
  void aReturningMajorityIsKeptAndItsSessionIdsAreNotReissued() {
    create(8, 1L, 3L, 4L);
    crash(1);
    add(3, 8, 5);
    long lost = hosts.await(hosts.on(3).client(8).openSession()).id();
    crash(3, 4);
    start(1);
    recover(2, 8);
    assertReady(8, 20, 1L);
    assertThat(add(2, Hosts.SHARD, 1)).isOne();
    assertThat(hosts.await(hosts.on(1).client(8).openSession()).id())
        .isGreaterThan(lost + 1_000_000);

    start(3, 4);
    assertThat(hosts.failureOf(hosts.on(3).replica(8)))
        .hasMessageContaining("use one of hosts [1]");
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas()))
        .map(UnexpectedReplica::host)
        .containsExactly(3L, 4L);
    hosts.await(hosts.on(1).discardReplica(8, 3));
    hosts.await(hosts.on(1).resize(8, Set.of(1L, 2L, 3L)));
    assertReady(8, 20, 1L, 2L, 3L);
    assertThat(hosts.running.get(4L).storedGroups()).contains(8L);
  }

  @Test
  void oneOfTwoReplicasGetsANewDisk() {
    create(8, 1L, 3L);
    crash(3);
    hosts.disks.put(3L, TestCluster.disk(3, 301));
    start(3);
    recover(3, 8);
    assertReady(8, 20, 1L, 3L);
  }

  @Test
  void theTargetOfASingleReplicaDiesAfterItsPromotion() {
    create(8, 1L);
    RaftNode<?> source = hosts.await(hosts.on(1).replica(8)).node();
    var move = hosts.on(2).move(8, 1, 4);
    hosts.runUntil(() -> source.status().membership().isVoter(4));
    crash(4);
    recover(2, 8);
    assertThat(move).isCompletedExceptionally();
    assertReady(8, 20, 1L);
  }

  @Test
  void theCatalogLearnsOfARecoveryWhoseCallerCrashed() {
    create(8, 1L, 3L);
    RaftNode<?> source = hosts.await(hosts.on(1).replica(8)).node();
    crash(3);
    RecoveryPlan plan = hosts.await(hosts.on(4).planRecovery(8, 0));
    var _ = hosts.on(4).recover(plan);
    hosts.runUntil(() -> source.status().membership().isSoleVoter(1));
    crash(4);
    assertReady(8, 20, 1L);
    Founding founding = source.status().membership().founding();
    assertThat(hosts.await(hosts.on(2).recover(plan))).isEqualTo(founding);
  }

  @Test
  void aSourceThatDiesIsSupersededByTheNextRecovery() {
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(2L)));
    create(8, 1L, 2L, 3L, 4L);
    crash(3, 4);
    RecoveryPlan plan = hosts.await(hosts.on(2).planRecovery(8, 1));
    hosts.disks.get(2L).snapshots().failCommits(new IOException("No space left on device"));
    Founding first = hosts.await(hosts.on(2).recover(plan));
    crash(1, 2);
    hosts.disks.get(2L).snapshots().failCommits(null);
    start(2);
    assertThat(recover(2, 8).supersedes(first)).isTrue();
    start(1);
    assertReady(8, 20, 2L);
  }

  @Test
  void aGroupThatWasNeverLiftedIsNotRecoveredOnline() {
    Hosts old = new Hosts();
    old.featureLevel = 2;
    old.begin();
    assertThat(old.failureOf(old.on(1).planRecovery(Hosts.SHARD, 0)))
        .hasMessageContaining("needs feature level 3");
    assertThat(old.failureOf(old.on(1).planRecovery(CATALOG, 0)))
        .hasMessageContaining("is at level 2");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 15, 30, 60, 90})
  void bothSurvivorsCrashDuringTheRecovery(int steps) {
    create(8, 1L, 2L, 3L, 4L);
    RaftNode<?> source = hosts.await(hosts.on(1).replica(8)).node();
    crash(3, 4);
    RecoveryPlan plan = hosts.await(hosts.on(2).planRecovery(8, 1));
    var _ = hosts.on(2).recover(plan);
    hosts.runUntil(() -> source.status().membership().isSoleVoter(1));
    LongStream.range(0, steps).forEach(step -> hosts.step());
    crash(1, 2);
    start(1, 2);
    hosts.await(hosts.on(2).recover(plan));
    hosts.run(3_000);
    assertReady(8, 20, 1L, 2L);
  }

  @Test
  void theCatalogIsRecoveredOntoNewDisks() {
    create(8, 4L);
    add(1, Hosts.SHARD, 3);
    crash(2, 3);
    assertThat(hosts.failureOf(hosts.on(1).planRecovery(Hosts.SHARD, 0)))
        .hasMessageContaining("recover the catalog first");
    hosts.disks.put(2L, TestCluster.disk(2, 201));
    hosts.disks.put(3L, TestCluster.disk(3, 301));
    start(2);
    assertThat(add(4, 8, 1)).isEqualTo(21);
    recover(4, CATALOG);
    start(3);
    recover(4, Hosts.SHARD);
    assertReady(Hosts.SHARD, 3, 1L, 2L, 3L);
    assertReady(8, 21, 4L);
    assertThat(hosts.on(1).catalog().status().membership().voters().size()).isEqualTo(3);
  }

  @Test
  void anOlderCatalogIsCorrectedFromWhatTheHostsStore() {
    create(8, 2L);
    create(10, 2L, 3L);
    crash(1);
    hosts.await(hosts.on(2).resize(10, Set.of(2L, 3L, 4L)));
    create(9, 4L);
    hosts.await(hosts.on(2).resize(8, Set.of(2L, 4L)));
    crash(2, 3);
    start(1);
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(CATALOG, 1))));
    hosts.run(4_000);
    assertThat(hosts.await(hosts.on(1).unexpectedReplicas()))
        .map(UnexpectedReplica::shard)
        .contains(9L);
    hosts.await(hosts.on(1).reinstateReplica(9, 4));
    start(2, 3);
    // Without its suspended replica, shard 8 has no leader that could correct the catalog.
    hosts.await(hosts.on(1).reinstateReplica(8, 4));
    hosts.run(6_000);
    assertReady(9, 20, 4L);
    assertReady(10, 20, 2L, 3L, 4L);
    assertReady(8, 20, 2L, 4L);
  }

  /** Halts these replicas of shard 8 at one entry, and returns the first. */
  private RaftNode<?> halt(long... on) {
    var replicas =
        Arrays.stream(on).mapToObj(host -> hosts.await(hosts.on(host).replica(8))).toList();
    replicas.forEach(each -> each.machine().isBroken = true);
    var _ = TypedClient.of(Leases.COMMANDS, replicas.get(0).node()).propose(new Leases.Add(1));
    hosts.run(3_000);
    replicas.forEach(each -> each.machine().isBroken = false);
    return replicas.get(0).node();
  }

  @Test
  void aHaltedSourceSkipsItsEntryWithoutAQuorum() {
    create(8, 1L, 2L, 3L, 4L);
    RaftNode<?> source = halt(1, 2, 3, 4);
    long index = source.haltedEntry().orElseThrow().index();
    crash(3, 4);
    assertThat(hosts.failureOf(source.skipEntry(index, Set.of(3L, 4L))))
        .hasMessageContaining("no quorum");
    assertThat(hosts.failureOf(hosts.on(2).planRecovery(8, 0))).hasMessageContaining("halted");
    RecoveryPlan plan = hosts.await(hosts.on(2).planRecovery(8, 1));
    assertThat(hosts.failureOf(hosts.on(2).recover(plan))).hasMessageContaining("skip the entry");
    hosts.await(source.skipEntry(index, Set.of()));
    hosts.run(8_000);
    assertReady(8, 20, 1L, 2L);
  }

  @Test
  void aSkipThatTheSourceMissedDoesNotConcernTheNewFounding() {
    create(8, 1L, 2L, 3L, 4L);
    crash(1);
    RaftNode<?> halted = halt(2, 3, 4);
    hosts.await(halted.skipEntry(halted.haltedEntry().orElseThrow().index(), Set.of(1L)));
    crash(3, 4);
    start(1);
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(8, 1))));
    hosts.run(6_000);
    assertReady(8, 20, 1L, 2L);
  }

  @Test
  void reinstatingAReturnedMajorityUndoesTheRecovery() {
    create(8, 1L, 3L, 4L);
    crash(1);
    add(3, 8, 5);
    crash(3, 4);
    start(1);
    recover(2, 8);
    start(3, 4);
    crash(1);
    hosts.await(hosts.on(2).reinstateReplica(8, 3));
    hosts.run(8_000);
    start(1);
    assertReady(8, 25, 3L, 4L);
    assertThat(hosts.await(hosts.on(2).unexpectedReplicas()))
        .map(UnexpectedReplica::host)
        .containsExactly(1L);
  }

  @ParameterizedTest
  @ValueSource(longs = {CATALOG, Hosts.SHARD})
  void aMemberThatLacksTheRecoveredStateIsNamed(long group) {
    hosts.await(hosts.on(1).resize(Hosts.SHARD, Set.of(1L, 2L, 3L, 4L)));
    if (group != CATALOG) {
      hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L)));
    }
    crash(2, 3);
    RecoveryPlan plan = hosts.await(hosts.on(1).planRecovery(group, 1));
    hosts.disks.get(4L).snapshots().failCommits(new IOException("No space left on device"));
    hosts.await(hosts.on(1).recover(plan));
    hosts.run(4_000);
    assertThat(repairs())
        .singleElement()
        .returns(List.of(group), Problem::groups)
        .returns(List.of(4L), Problem::hosts);

    hosts.disks.get(4L).snapshots().failCommits(null);
    hosts.run(20_000);
    assertThat(repairs()).isEmpty();
  }

  private List<Problem> repairs() {
    return hosts.problems().stream()
        .filter(problem -> problem.kind() == ProblemKind.REPAIRING)
        .toList();
  }
}
