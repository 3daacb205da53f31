// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts that return with a replica whose group has gone on without them. */
@Tag("slow")
class SupersededReplicasTest {
  private static final long CATALOG = Shards.CATALOG_GROUP;
  private final Hosts hosts = new Hosts().begin();

  private void crash(long... ids) {
    LongStream.of(ids).forEach(hosts::crash);
    hosts.run(4_000);
  }

  private void start(long... ids) {
    LongStream.of(ids).forEach(hosts::start);
    hosts.run(6_000);
  }

  private void recover(long group) {
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(group, 0))));
    hosts.run(4_000);
  }

  private void remove(long... ids) {
    for (long id : ids) {
      hosts.await(hosts.on(1).drain(id));
      hosts.await(hosts.on(1).removeHost(id));
    }
    hosts.run(15_000);
  }

  private Status status(long host, long group) {
    return hosts.running.get(host).find(group).orElseThrow().status();
  }

  private void assertFenced(long shard, long... ids) {
    for (long id : ids) {
      assertThat(hosts.failureOf(hosts.on(id).client(shard).propose(new Leases.Add(1))))
          .isInstanceOf(RefusedException.class);
      assertThat(status(id, shard).foundingConflict()).startsWith("this replica is superseded");
      assertThat(hosts.running.get(id).storedGroups()).contains(shard);
      RaftNode<?> node = hosts.running.get(id).find(shard).orElseThrow();
      assertThat(node.condition().has(Limit.SUPERSEDED)).isTrue();
      assertThat(RunningNode.of(node).problems()).containsExactly("superseded-replica");
      assertRefusedAsSuperseded(node.readLocally(() -> 0));
      assertRefusedAsSuperseded(node.readAtLeast(1, () -> 0));
    }
  }

  private void assertRefusedAsSuperseded(CompletableFuture<?> read) {
    assertThat(hosts.failureOf(read))
        .isInstanceOf(RefusedException.class)
        .hasMessageStartingWith("RESTORING: the group was recovered or restored without");
  }

  private void loseAndRemoveTwo() {
    hosts.propose(1, new Leases.Add(5));
    crash(2, 3);
    recover(CATALOG);
    recover(SHARD);
    remove(2, 3);
  }

  @Test
  void aRemovedMajorityStopsAndStaysStoppedWithoutItsSuccessor() {
    loseAndRemoveTwo();
    assertThat(status(1, SHARD).foundingConflict()).isEmpty();
    start(2, 3);
    assertThat(status(1, SHARD).foundingConflict()).contains("holds a superseded replica");
    assertFenced(SHARD, 2, 3);
    assertThat(hosts.propose(1, new Leases.Add(1))).isEqualTo(6);
    for (long side : List.of(1L, 2L)) {
      HostReport report = HostReport.of(hosts.on(side));
      assertThat(Diagnosis.of(List.of(report), List.of()).problems())
          .map(Problem::kind)
          .contains(ProblemKind.SUPERSEDED_REPLICA)
          .doesNotContain(ProblemKind.TWO_FOUNDINGS);
    }
    assertThat(Diagnosis.of(List.of(HostReport.of(hosts.on(1))), List.of()).problems())
        .map(Problem::summary)
        .anyMatch(
            text -> text.matches(".*old copy still runs on at least one host \\(member [23] .*"));

    crash(1, 2, 3, 4);
    start(2, 3);
    assertFenced(SHARD, 2, 3);
  }

  /** Host 1 recovers alone and stops. Hosts 2 and 3 go on, and then host 1 returns. */
  private List<Problem> abandonRecovery(Runnable meanwhile) {
    hosts.propose(1, new Leases.Add(5));
    crash(2, 3, 4);
    recover(CATALOG);
    recover(SHARD);
    crash(1);
    start(2, 3);
    meanwhile.run();
    crash(2, 3);
    start(1, 2, 3, 4);
    hosts.run(10_000);
    return hosts.problems();
  }

  @Test
  void copiesWithWritesAfterARecoveryAreCriticalAndCanBeReinstated() {
    Problem problem = abandonRecovery(() -> hosts.propose(2, new Leases.Add(30))).get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.TWO_HISTORIES);
    assertThat(problem.kind().severity()).isEqualTo(ProblemKind.Severity.CRITICAL);
    assertThat(problem.next().loss()).isEmpty();
    assertThat(problem.alternatives())
        .allMatch(step -> step.loss().contains("are lost"))
        .map(Step::text)
        .containsExactly(
            "balsa-admin reinstate 7 --host 2",
            "balsa-admin discard 7 --host 2",
            "balsa-admin discard 7 --host 3");

    hosts.await(hosts.on(1).reinstateReplica(SHARD, 2));
    for (int i = 0; i < 30; i++) {
      assertThat(hosts.problems())
          .flatMap(Problem::alternatives)
          .noneMatch(step -> step.action() == Step.Action.REINSTATE_LOGS);
      hosts.run(500);
    }
    assertThat(hosts.propose(2, new Leases.Add(1))).isEqualTo(36);
    assertThat(hosts.problems())
        .map(each -> each.kind().severity())
        .doesNotContain(ProblemKind.Severity.CRITICAL);
  }

  @Test
  void copiesThatHaveOnlyElectedALeaderAreAWarning() {
    assertThat(abandonRecovery(() -> {}))
        .map(Problem::kind)
        .containsExactly(ProblemKind.UNEXPECTED_REPLICA, ProblemKind.TOO_FEW_REPLICAS);
  }

  @Test
  void aCatalogCopyWithLaterEntriesTakesTheRecoveredState() {
    abandonRecovery(() -> hosts.await(hosts.on(2).create(8, Set.of(2L, 3L))));
    assertThat(hosts.on(2).catalog().condition()).isSameAs(ReplicaCondition.HEALTHY);
    assertThat(hosts.on(3).catalog().condition()).isSameAs(ReplicaCondition.HEALTHY);
  }

  @Test
  void replicasThatDeclineARecoveryWhichBypassedTheCatalogAreReported() {
    hosts.propose(1, new Leases.Add(5));
    crash(2, 3);
    hosts.run(4_000);
    RaftHost host = hosts.running.get(1L);
    hosts.await(host.recover(hosts.await(host.planRecovery(SHARD, 0))));
    crash(1);
    start(2, 3);
    hosts.propose(2, new Leases.Add(6));
    start(1);
    hosts.run(10_000);
    assertThat(hosts.problems())
        .flatMap(Problem::alternatives)
        .map(Step::text)
        .containsExactly("balsa-admin replace 2 --group 7", "balsa-admin replace 3 --group 7");

    for (long id = 2; id <= 3; id++) {
      hosts.await(hosts.on(id).replaceReplica(SHARD));
      hosts.run(4_000);
      assertThat(RunningNode.of(hosts.running.get(id).find(SHARD).orElseThrow()).problems())
          .isEmpty();
    }
  }

  @Test
  void theCatalogSpeaksForASuccessorThatHasMoved() {
    loseAndRemoveTwo();
    hosts.admit(5);
    hosts.await(hosts.on(1).resize(SHARD, Set.of(5L)));
    start(2, 3);
    assertFenced(SHARD, 2, 3);
  }

  @Test
  void aDeletedShardStopsOnARemovedHost() {
    hosts.await(hosts.on(1).create(8, Set.of(4L)));
    hosts.run(1_000);
    crash(4);
    hosts.await(hosts.on(1).delete(8));
    remove(4);
    start(4);
    hosts.connect(4, 1);
    hosts.run(100);
    assertFenced(8, 4);
  }

  @Test
  void aMereRefusalStopsNobody() {
    hosts.await(hosts.on(1).create(8, Set.of(4L)));
    hosts.run(1_000);
    hosts.reportRefusal(4, 1);
    hosts.run(3_000);
    assertThat(hosts.await(hosts.on(4).client(8).propose(new Leases.Add(1))).value()).isOne();
    assertThat(status(4, 8).foundingConflict()).isEmpty();
  }

  @Test
  void aFenceEndsWhenTheReplicaHasTheSuccessorsState() {
    crash(2, 3);
    recover(CATALOG);
    start(2, 3);
    hosts.run(4_000);
    for (long id = 1; id <= 4; id++) {
      assertThat(status(id, CATALOG).foundingConflict()).isEmpty();
      assertThat(hosts.on(id).catalog().condition()).isSameAs(ReplicaCondition.HEALTHY);
      assertThat(hosts.await(hosts.on(id).catalog().readLocally(() -> 7))).isEqualTo(7);
      assertThat(hosts.disks.get(id).directoryState().supersededGroups()).isEmpty();
    }
    assertThat(hosts.await(hosts.on(2).list())).hasSize(1);
  }

  @Test
  void aReinstatedReplicaServesAgain() {
    hosts.await(hosts.on(1).create(8, Set.of(1L, 4L)));
    hosts.await(hosts.on(1).client(8).propose(new Leases.Add(3)));
    crash(4);
    recover(8);
    start(4);
    hosts.await(hosts.on(1).reinstateReplica(8, 4));
    hosts.run(10_000);
    assertThat(status(4, 8).foundingConflict()).isEmpty();
    hosts.await(hosts.on(1).recover(hosts.await(hosts.on(1).planRecovery(8, 4))));
    hosts.run(4_000);
    assertThat(hosts.await(hosts.on(4).client(8).propose(new Leases.Add(1))).value()).isEqualTo(4);
  }

  @Test
  void aHostThatCannotFollowARestoredCatalogStopsAShardThatWasCreatedAgain() {
    hosts.backUp(1, 2, 3);
    hosts.await(hosts.on(1).create(8, Set.of(4L)));
    hosts.run(1_000);
    hosts.restore();
    start(1, 2, 3);
    for (long shard = 8; shard <= 10; shard++) {
      hosts.await(hosts.on(1).create(shard, Hosts.FIRST));
    }
    start(4);
    assertFenced(8, 4);
    assertThat(status(1, 8).foundingConflict()).contains("member 4 holds a superseded replica");
  }

  @Test
  void aPlanAccountsForAHostWhoseAdditionThePlannerMissed() {
    crash(3);
    hosts.admit(5);
    hosts.await(hosts.on(1).setCatalogVoters(Set.of(1L, 2L, 5L)));
    hosts.await(hosts.on(1).create(8, Set.of(5L)));
    crash(1, 2, 4);
    start(3);
    hosts.connect(5, 3);
    hosts.run(100);
    RecoveryPlan plan = hosts.await(hosts.on(3).planRecovery(CATALOG, 0));
    assertThat(plan.replicas()).map(RecoveryPlan.Replica::host).containsExactly(3L, 5L);
    assertThat(plan.source()).isEqualTo(5);
  }
}
