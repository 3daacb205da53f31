// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Follows the advice for hosts without shards, in virtual time. */
class AdviceDrillsTest {
  private TestCluster cluster = TestCluster.ofThree();

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }

  private void write(String command) {
    await(cluster.leader().node().propose(Tally.command(command)));
    cluster.tick(2);
  }

  private void crash(long... ids) {
    LongStream.of(ids).forEach(cluster::crash);
  }

  private void start(long... ids) {
    LongStream.of(ids).forEach(cluster::start);
  }

  private List<Problem> problems() {
    cluster.tick(100);
    List<HostReport> reports =
        cluster.all().stream()
            .filter(member -> member.host != null)
            .map(member -> HostReport.of(member.host))
            .toList();
    return Diagnosis.of(reports, List.of()).problems();
  }

  private Problem only(ProblemKind kind) {
    List<Problem> problems = problems();
    assertThat(problems).map(Problem::kind).as("%s", problems).containsExactly(kind);
    return problems.get(0);
  }

  private void assertHealthyWith(String... commands) {
    assertThat(problems()).isEmpty();
    cluster.all().forEach(each -> assertThat(each.machine().commands()).containsExactly(commands));
  }

  @Test
  void aFailedReplicaWithTheOnlyCopyOfWritesIsNotReplaced() {
    write("shared");
    crash(1, 2, 3);
    MemoryLogEngine two = cluster.member(2).disk.copy();
    MemoryLogEngine three = cluster.member(3).disk.copy();
    start(1, 2, 3);
    write("only on host 1");
    crash(1, 2, 3);
    cluster.member(2).disk = two.reopen();
    cluster.member(3).disk = three.reopen();
    start(2, 3);
    List.of("a", "b", "c").forEach(this::write);
    start(1);
    cluster.tickUntil(() -> cluster.member(1).node().state() == NodeState.FAILED);

    Problem problem = only(ProblemKind.STALE_DIRECTORY);
    assertThat(problem.steps()).map(Step::action).containsExactly(Action.MOUNT_DATA);
    assertThat(problem.hosts()).containsExactly(2L, 3L);
    assertThat(problem.alternatives())
        .singleElement()
        .returns(Action.RECOVER_ALONE, Step::action)
        .returns(List.of(1L), Step::hosts);

    crash(1, 2, 3);
    start(1);
    RaftHost kept = cluster.member(1).host;
    cluster.tick(20);
    await(kept.recover(await(kept.planRecovery(1, 0))));
    write("after");
    assertThat(cluster.member(1).machine().commands())
        .containsExactly("shared", "only on host 1", "after");
  }

  @Test
  void bothLogsAreOfferedIfTheStaleVotersAreTheOnesThatStop() {
    write("shared");
    crash(1, 2, 3);
    MemoryLogEngine two = cluster.member(2).disk.copy();
    MemoryLogEngine three = cluster.member(3).disk.copy();
    // A later term lets host 1 win against the stale voters.
    for (int restart = 0; restart < 4; restart++) {
      start(1, 2, 3);
      write("only on host 1");
      crash(1, 2, 3);
    }
    cluster.member(2).disk = two.reopen();
    cluster.member(3).disk = three.reopen();
    start(2, 3);
    write("only on the stale hosts");
    crash(2, 3);
    start(1);
    start(2);
    cluster.tickUntil(() -> cluster.member(2).node().state() == NodeState.FAILED);
    start(3);
    cluster.tickUntil(() -> cluster.member(3).node().state() == NodeState.FAILED);

    Problem problem = problems().get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.STALE_DIRECTORY);
    assertThat(problem.hosts()).containsExactly(1L, 2L, 3L);
    assertThat(problem.alternatives())
        .allMatch(step -> step.loss().contains("are lost"))
        .map(Step::action)
        .containsExactly(Action.RECOVER_ALONE, Action.RECOVER_FROM);
    assertThat(problem.alternatives().get(1)).asString().contains("recover --from 1");

    RaftHost kept = cluster.member(1).host;
    await(kept.recover(await(kept.planRecovery(1, 1))));
    assertThat(only(ProblemKind.REPLICA_FAILED).hosts()).containsExactly(2L, 3L);
  }

  @Test
  void groupsOfTheApplicationAreRecoveredOnTheSurvivor() {
    cluster = new TestCluster(3, 2, options -> options.repair(true));
    write("before");
    crash(2, 3);
    List<Step> steps = only(ProblemKind.NO_QUORUM).alternatives();
    assertThat(steps).map(Step::action).containsOnly(Action.RECOVER_OWN_GROUP);

    for (Step step : steps) {
      RaftHost survivor = cluster.member(step.hosts().get(0)).host;
      await(survivor.recover(await(survivor.planRecovery(step.groups().get(0), 0))));
    }
    write("after");
    assertThat(only(ProblemKind.HOST_DOWN).next()).hasToString("start hosts 2 and 3");
    start(2, 3);
    for (Step step : only(ProblemKind.TOO_FEW_REPLICAS).steps()) {
      MembershipChange promotion = MembershipChange.none().promote(step.hosts().get(0));
      RaftHost survivor = cluster.member(1).host;
      await(survivor.find(step.groups().get(0)).orElseThrow().requestMembershipChange(promotion));
      cluster.tick(20);
    }
    assertHealthyWith("before", "after");
  }

  @Test
  void aHostThatFoundedTheGroupAgainIsEmptied() {
    cluster = new TestCluster(3, 1, options -> options.repair(true));
    write("before");
    crash(3);
    cluster.member(3).disk = TestCluster.disk(3, 998);
    cluster.start(3, Members.of("3=m3"));
    Step step = only(ProblemKind.TWO_FOUNDINGS).alternatives().get(0);
    assertThat(step).returns(Action.EMPTY_HOSTS, Step::action).returns(List.of(3L), Step::hosts);

    crash(3);
    cluster.member(3).disk = TestCluster.disk(3, 999);
    cluster.member(3).contacts = Members.of("1=m1", "2=m2", "3=m3");
    start(3);
    write("after");
    assertHealthyWith("before", "after");
  }
}
