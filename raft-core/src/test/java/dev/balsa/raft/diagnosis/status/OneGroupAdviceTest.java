// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The names, severities and steps that the diagnosis gives for a running group. */
class OneGroupAdviceTest {
  private OneGroupSite site = new OneGroupSite(3);

  private int toleratedFailures() {
    return Diagnosis.toleratedFailures(site.reports());
  }

  private void recoverOnHostOne() {
    site.kill(2, 3);
    assertThat(site.only(ProblemKind.NO_QUORUM).alternatives())
        .map(Step::text)
        .containsExactly("balsa-admin recover");
    site.recover();
    site.write(2);
  }

  @Test
  void anOldMajorityThatHasOnlyElectedALeaderIsPromotedAgain() {
    recoverOnHostOne();
    site.kill(1);
    site.start(2, 3);
    site.cluster.leader();
    site.cluster.tick(20);
    site.start(1);

    assertThat(site.only(ProblemKind.TOO_FEW_REPLICAS).steps())
        .map(Step::text)
        .containsExactly("balsa-admin promote 2 --group 1", "balsa-admin promote 3 --group 1");
    assertThat(toleratedFailures()).isZero();
  }

  @Test
  void lostHostsAreReplacedBeforeTheyAreRemoved() {
    recoverOnHostOne();
    assertThat(site.only(ProblemKind.HOST_DOWN).alternatives())
        .map(Step::action)
        .containsExactly(Action.START_EMPTY, Action.ADD_NEW_HOSTS, Action.REMOVE, Action.REMOVE);
  }

  /** Member 4 is a learner. Returns a voter that does not lead. */
  private long startWithSpare(int replaceAfterSeconds) {
    site = new OneGroupSite(3, o -> o.replaceAfter(Duration.ofSeconds(replaceAfterSeconds)));
    site.cluster.join(4);
    MembershipChange add = MembershipChange.none().addLearner(Member.of(4, "m4"));
    site.cluster.tickUntilDone(site.cluster.leader().node().changeMembership(add));
    site.write(1);
    return site.cluster.leader().id % 3 + 1;
  }

  @Test
  void aLearnerThatIsThereIsPromotedInsteadOfANewHost() {
    long dead = startWithSpare(0);
    site.kill(dead);
    assertThat(site.only(ProblemKind.HOST_DOWN).alternatives().stream().skip(1))
        .map(Step::text)
        .containsExactly("balsa-admin promote 4 --group 1", "balsa-admin remove " + dead);
  }

  @Test
  void aReplacementIsAnnouncedAndTheDeadHostStaysNamed() {
    long dead = startWithSpare(10);
    site.kill(dead);
    assertThat(site.only(ProblemKind.HOST_DOWN).detail()).contains("replaced by host 4 in ");
    Problem after = site.only(ProblemKind.HOST_DOWN);
    assertThat(after.detail()).isEqualTo("host " + dead + " is only a learner");
    assertThat(after.alternatives())
        .map(Step::action)
        .containsExactly(Action.START_EMPTY, Action.REMOVE);
    assertThat(toleratedFailures()).isEqualTo(1);
    site.kill(4);
    assertThat(site.only(ProblemKind.HOST_DOWN).detail()).contains("4 cannot be replaced now");
  }

  @Test
  void aVoterThatMissedARecoveryAndIsReplacedLaterReturnsAsASpare() {
    startWithSpare(3);
    recoverOnHostOne();
    site.start(2, 3);
    site.cluster.tick(100);
    assertThat(site.only(ProblemKind.TOO_FEW_REPLICAS).steps()).hasSize(2);
    site.change(MembershipChange.none().promote(2).promote(3));
    site.kill(3);
    site.cluster.tick(60);
    assertThat(site.only(ProblemKind.HOST_DOWN).alternatives())
        .map(Step::action)
        .containsExactly(Action.START_EMPTY, Action.REMOVE);
    site.start(3);
    assertThat(site.problems()).isEmpty();
    assertThat(site.cluster.leader().status().membership().voters().toArray())
        .containsExactly(1, 2, 4);
  }

  @Test
  void aHostThatDiesDuringItsRepairIsLeftToTheOperator() {
    long dead = startWithSpare(3);
    site.empty(dead);
    site.cluster.network.intercept(
        (message, delivery) -> {
          if (message.from() != dead || site.cluster.leader().status().membership().isVoter(dead)) {
            delivery.run();
          }
        });
    site.cluster.tickUntil(() -> !site.cluster.leader().status().membership().isVoter(dead));
    site.kill(dead);
    assertThat(site.only(ProblemKind.HOST_DOWN).alternatives().stream().skip(1))
        .map(Step::text)
        .containsExactly("balsa-admin remove " + dead, "balsa-admin promote 4 --group 1");
  }

  @Test
  void aMemberWithoutTheRecoveredStateIsNotHealthy() {
    recoverOnHostOne();
    site.cutAllLinks();
    site.start(2, 3);
    assertThat(site.only(ProblemKind.REPAIRING).hosts()).containsExactly(2L, 3L);
  }

  @Test
  void theAdviceLeadsBackToFiveVoters() {
    site = new OneGroupSite(5);
    assertThat(toleratedFailures()).isEqualTo(2);
    site.kill(3, 4, 5);
    site.follow();
    assertThat(site.givenUp).isEmpty();
    assertThat(toleratedFailures()).isEqualTo(2);
  }

  @Test
  void aLearnerIsAWarningOnlyBesideFewerThanThreeVoters() {
    addLearner(4);
    assertThat(site.problems()).isEmpty();
    assertThat(toleratedFailures()).isOne();

    site = new OneGroupSite(1);
    assertThat(site.problems()).isEmpty();
    assertThat(toleratedFailures()).isZero();
    addLearner(2);
    assertThat(site.problemsNow()).isNotEmpty();
    assertThat(site.only(ProblemKind.TOO_FEW_REPLICAS).next())
        .hasToString("balsa-admin promote 2 --group 1");
  }

  @Test
  void aNoticeDoesNotMakeALearnerLookBehind() {
    site = new OneGroupSite(1);
    addLearner(2);
    var _ =
        RunningNode.of(site.cluster.member(2).node())
            .calls()
            .addNotices(() -> List.of("commands wait for the state machine"));
    assertThat(site.only(ProblemKind.TOO_FEW_REPLICAS).next())
        .hasToString("balsa-admin promote 2 --group 1");
  }

  private void addLearner(long id) {
    site.cluster.join(id);
    site.change(MembershipChange.none().addLearner(Member.of(id, "m" + id)));
  }

  @Test
  void aPartitionIsCriticalOnceAnElectionHasHadItsTime() {
    site.cutAllLinks();
    site.cluster.tick(30);
    assertThat(site.problemsNow()).isNotEmpty().noneMatch(Problem::isCritical);
    assertThat(site.problems().get(0))
        .returns(ProblemKind.NO_QUORUM, Problem::kind)
        .returns(Action.CONNECT_HOSTS, problem -> problem.next().action())
        .returns(List.of(), Problem::alternatives);
  }

  @Test
  void aFullDiskIsCriticalOnlyIfItTakesTheQuorum() {
    site.cluster.member(2).disk.fillUp();
    site.write(1);
    site.only(ProblemKind.DISK_FULL);
    assertThat(toleratedFailures()).isZero();

    site.stop(3);
    Problem problem = site.problems().get(0);
    assertThat(problem.kind()).isEqualTo(ProblemKind.NO_QUORUM);
    assertThat(problem.steps())
        .map(Step::text)
        .containsExactly("free disk space on host 2", "start host 3");
  }

  @Test
  void aRollingRestartIsNeverCritical() {
    site.cluster.tick(100);
    for (int round = 0; round < 3; round++) {
      long leader = site.cluster.leader().id;
      site.stop(leader);
      for (int tick = 0; tick < 120; tick++) {
        if (tick == 80) {
          site.start(leader);
        }
        assertThat(site.problemsNow()).noneMatch(Problem::isCritical);
        site.cluster.tick(1);
      }
      assertThat(site.problemsNow()).isEmpty();
    }
  }
}
