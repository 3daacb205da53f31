// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.node.RecoveryPlan;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Follows the advice for one group in which no running member has an intact copy of an entry. */
class CorruptEntryDrillsTest {
  private final OneGroupSite site = new OneGroupSite(3);

  /** The index of the next write, which is w4. */
  private final long fourth = site.cluster.leader().status().last().index() + 1;

  private <T> T await(CompletableFuture<T> future) {
    site.cluster.tickUntilDone(future);
    return future.join();
  }

  private RecoveryPlan plan(long source) {
    return await(site.running().get(0).host.planRecovery(1, source));
  }

  /** Writes w4 to w6 while host 3 is down, and stops all hosts. Returns the index of w5. */
  private long writeWithoutHost3() {
    site.kill(3);
    site.write(3);
    long last = site.cluster.leader().status().last().index();
    site.kill(1, 2);
    return last - 1;
  }

  private void assertAdviceKeeps(String... commands) {
    Step advice = site.only(ProblemKind.REPAIR_BLOCKED).next();
    assertThat(advice.text()).isEqualTo("balsa-admin recover");
    assertThat(advice.loss()).contains("is dropped with all later ones");
    site.recover();
    assertHealthyWith(commands);
  }

  private void assertHealthyWith(String... commands) {
    assertThat(site.problems()).isEmpty();
    site.running().forEach(each -> assertThat(each.machine().commands()).containsExactly(commands));
  }

  @Test
  void twoOfThreeKeepWhatTheIntactMemberNeverGot() {
    long fifth = writeWithoutHost3();
    site.corrupt(fifth, 1, 2);
    site.start(1, 2, 3);
    site.problems();

    assertThat(plan(0).source()).isOne();
    assertThat(plan(3).warnings())
        .contains("host 1 has entries that the source lacks, up to index " + (fifth - 1))
        .anyMatch(line -> line.startsWith("entry " + fifth + " is corrupt on host 2"));
    assertAdviceKeeps("w1", "w2", "w3", "w4");
  }

  @Test
  void anIntactMemberIsTheSourceIfItHasAsMuch() {
    writeWithoutHost3();
    site.corrupt(fourth, 1, 2);
    site.start(1, 2, 3);
    site.problems();

    assertThat(plan(0).source()).isEqualTo(3);
    assertAdviceKeeps("w1", "w2", "w3");
  }

  @Test
  void allThreeKeepTheEntriesBeforeACommittedOne() {
    site.write(4);
    site.kill(1, 2, 3);
    site.corrupt(fourth + 1, 1, 2, 3);
    site.start(1, 2, 3);
    site.problems();

    RecoveryPlan plan = plan(2);
    assertThat(plan.sourceReplica().last().index()).isEqualTo(fourth);
    assertThat(plan.warnings().get(0))
        .isEqualTo(
            "entry %s is corrupt on host 2, so its entries %1$s to %s are dropped, although it has committed up to index %s",
            fourth + 1, fourth + 3, plan.sourceReplica().commit());
    assertThat(plan.warnings()).noneMatch(line -> line.contains("Recover from host"));
    assertAdviceKeeps("w1", "w2", "w3", "w4");

    site.kill(1, 2, 3);
    site.start(1, 2, 3);
    assertHealthyWith("w1", "w2", "w3", "w4");
  }

  @Test
  void anAbsentVoterIsNamedAndItsCopyLosesNothing() {
    long fifth = writeWithoutHost3();
    site.corrupt(fifth, 1);
    site.start(1, 3);

    Problem problem = site.only(ProblemKind.NO_QUORUM);
    assertThat(problem.next()).hasToString("start host 2");
    assertThat(problem.detail()).contains("host 1", "index " + fifth);
    site.start(2);
    assertHealthyWith("w1", "w2", "w3", "w4", "w5", "w6");
  }

  @Test
  void theOnlyIntactCopyIsGoneForGood() {
    long fifth = writeWithoutHost3();
    site.corrupt(fifth + 1, 1);
    site.start(1, 3);

    assertThat(site.only(ProblemKind.NO_QUORUM).alternatives())
        .map(Step::text)
        .containsExactly("balsa-admin recover");
    site.recover();
    site.only(ProblemKind.HOST_DOWN);
    site.running()
        .forEach(each -> assertThat(each.machine().commands()).endsWith("w3", "w4", "w5"));
  }

  @Test
  void aMemberThatIsCutOffMayHaveTheEntry() {
    site.write(3);
    site.kill(1, 2, 3);
    site.corrupt(fourth, 1, 2);
    site.cutAllLinks();
    site.start(1, 2, 3);

    assertThat(site.problems())
        .flatMap(Problem::steps)
        .map(Step::action)
        .contains(Action.CONNECT_HOSTS)
        .doesNotContain(Action.RECOVER);
    site.cluster.network.healAll();
    assertHealthyWith("w1", "w2", "w3", "w4", "w5", "w6");
  }

  @Test
  void aRepairThatIsNotBlockedYetCountsTowardTheQuorum() {
    site.write(3);
    site.kill(1, 2, 3);
    LongStream.of(1, 2, 3).forEach(host -> site.corrupt(fourth + host - 1, host));
    site.start(1, 2, 3);

    assertThatThrownBy(() -> plan(1)).hasMessageContaining("it has a quorum");
    assertHealthyWith("w1", "w2", "w3", "w4", "w5", "w6");
  }

  @Test
  void aPlanIsRefusedIfAnEarlierEntryIsCorruptByNow() {
    site.write(3);
    site.kill(1, 2, 3);
    site.corrupt(fourth + 1, 1);
    site.start(1);
    RecoveryPlan plan = plan(1);
    site.kill(1);
    site.corrupt(fourth, 1);
    site.start(1);

    assertThatThrownBy(() -> await(site.cluster.member(1).host.recover(plan)))
        .hasMessageContaining("make a new plan");
  }
}
