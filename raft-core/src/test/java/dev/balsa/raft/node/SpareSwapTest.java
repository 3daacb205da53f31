// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.MemberQuery;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.context.GroupHealth;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With {@code replaceAfter}, the leader swaps a silent voter for a learner. */
class SpareSwapTest {
  private static final int AFTER_TICKS = 60;
  private static final int LONG = 2 * AFTER_TICKS;

  private TestCluster cluster;

  /** Member 1 leads the voters 1 to 3, and the spares follow from 4. */
  private void start(int groups, int spares) {
    cluster = new TestCluster(3, groups, o -> o.repair(true).replaceAfter(Duration.ofSeconds(6)));
    cluster.tick(40);
    if (cluster.leader().id != 1) {
      await(cluster.leader().node().transferLeadership(1));
    }
    for (long id = 4; id < 4 + spares; id++) {
      cluster.join(id);
      await(change(MembershipChange.none().addLearner(Member.of(id, "m" + id))));
    }
    cluster.tick(20);
  }

  private CompletableFuture<Membership> change(MembershipChange change) {
    return cluster.leader().node().changeMembership(change);
  }

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }

  private Membership members() {
    return cluster.leader().status().membership();
  }

  private String outlook() {
    return RunningNode.of(cluster.leader().node()).notes().replacement();
  }

  private void assertServesWith(long... voters) {
    await(cluster.leader().node().propose(Tally.command("x")));
    assertThat(members().isJoint()).isFalse();
    assertThat(members().voters().toArray()).containsExactly(voters);
  }

  private void crashFor(long id, int ticks) {
    cluster.crash(id);
    cluster.tick(ticks);
  }

  @Test
  void theSettingNeedsPreVoteCheckQuorumAndThreeElectionTimeouts() {
    NodeOptions.Builder options = NodeOptions.builder().replaceAfter(Duration.ofMillis(2999));
    assertThatThrownBy(options::build).hasMessageContaining("at least 3 election timeouts");
    options.replaceAfter(Duration.ofSeconds(3)).build();
    assertThatThrownBy(options.preVote(false)::build).hasMessageContaining("needs preVote");
    assertThatThrownBy(options.preVote(true).checkQuorum(false)::build)
        .hasMessageContaining("checkQuorum");
  }

  @Test
  void restartsAndShortOutagesChangeNothingHoweverManyThereAre() {
    start(1, 1);
    Membership before = members();
    for (long id : new long[] {3, 3, 3, 2, 1}) {
      crashFor(id, AFTER_TICKS - 1);
      cluster.start(id);
      cluster.tick(10);
    }
    cluster.pass(Duration.ofHours(1));
    cluster.tick(LONG);
    assertThat(members()).isEqualTo(before);
  }

  /** With two groups on each host, they sleep. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void hostsDieInTurnAndTheNumberOfVotersNeverFalls(int groups) {
    start(groups, 1);
    cluster.tick(LONG);
    crashFor(3, AFTER_TICKS / 2);
    assertThat(outlook()).matches("host 3 is due to be replaced by host 4 in [45] s");
    cluster.tick(AFTER_TICKS);
    assertServesWith(1, 2, 4);
    assertThat(cluster.leader().host.metrics().hostsReplaced.value()).isEqualTo(1);

    crashFor(2, LONG);
    assertServesWith(1, 2, 4);
    assertThat(outlook()).isEqualTo("host 2 cannot be replaced now: learner 3 does not answer");
    cluster.start(3);
    cluster.tick(LONG);
    assertServesWith(1, 3, 4);
  }

  @Test
  void aReplacedVoterThatReturnsWithAnEmptyDiskIsOnlyASpare() {
    start(1, 1);
    crashFor(3, LONG);
    cluster.member(3).disk = TestCluster.disk(3, 9000);
    cluster.start(3);
    cluster.tick(LONG);
    assertServesWith(1, 2, 4);
    crashFor(4, LONG);
    assertServesWith(1, 2, 3);
  }

  @Test
  void theGroupServesIfTheSpareDiesDuringTheSwap() {
    start(1, 1);
    crashFor(3, AFTER_TICKS);
    cluster.member(2).held.add("log");
    cluster.tickUntil(() -> members().isJoint());
    cluster.crash(4);
    cluster.member(2).held.clear();
    cluster.tick(5);
    assertServesWith(1, 2, 4);
  }

  /** Member 4 does not confirm what it has applied, until the returned deliveries run. */
  private List<Runnable> holdQuestionsToSpare() {
    List<Runnable> held = new ArrayList<>();
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof MemberQuery && message.route().to().id() == 4) {
            held.add(delivery);
          } else {
            delivery.run();
          }
        });
    return held;
  }

  @Test
  void aSpareThatFailsItsCheckIsPassedOver() {
    start(1, 2);
    holdQuestionsToSpare();
    try (CapturedLog log = new CapturedLog()) {
      crashFor(3, LONG);
      assertThat(log.lines("replaces voter 3")).singleElement().asString().contains("spare 5");
    }
    assertServesWith(1, 2, 5);
  }

  @Test
  void aLearnerThatHasTheLogButDoesNotApplyItIsNoSpare() {
    start(1, 1);
    cluster.member(4).held.add("apply");
    assertServesWith(1, 2, 3);
    crashFor(3, LONG);
    assertThat(cluster.member(4).status().durableIndex())
        .isEqualTo(cluster.leader().status().durableIndex());
    assertThat(outlook()).endsWith("learner 4 has not caught up or has a full disk");
    assertServesWith(1, 2, 3);

    cluster.member(4).held.clear();
    cluster.tick(LONG);
    assertServesWith(1, 2, 4);
  }

  @Test
  void aLearnerThatIsOwedAVoteIsNoSpare() {
    start(1, 0);
    crashFor(3, LONG);
    holdQuestionsToSpare();
    cluster.join(4);
    await(change(MembershipChange.none().addLearner(Member.of(4, "m4").withAutoPromote())));
    cluster.tick(LONG);
    assertThat(outlook()).endsWith("learner 4 is joining or being repaired");
  }

  @Test
  void aVoterThatAnswersDuringTheCheckKeepsItsVote() {
    start(1, 1);
    cluster.cutOff(3);
    List<Runnable> held = holdQuestionsToSpare();
    cluster.tickUntil(() -> !held.isEmpty());
    cluster.network.healAll();
    cluster.tick(4);
    held.forEach(Runnable::run);
    cluster.tick(5);
    assertServesWith(1, 2, 3);
  }

  @Test
  void theLearnerOfAnAdoptedShardIsNoSpare() {
    start(1, 1);
    Members alone = Members.of("1=m1");
    await(cluster.leader().host.groupAsync(GroupHealth.CATALOG_GROUP, new Tally(), alone));
    crashFor(3, LONG);
    assertServesWith(1, 2, 3);
  }

  @Test
  void aVoterThatWasOnlyCutOffCausesNoElection() {
    start(1, 1);
    long term = cluster.leader().status().hardState().term();
    cluster.cutOff(3);
    cluster.tick(LONG);
    assertThat(cluster.member(3).status().membership().isVoter(3)).isTrue();
    cluster.network.healAll();
    cluster.tick(LONG);
    assertServesWith(1, 2, 4);
    assertThat(cluster.member(3).status().membership().isVoter(3)).isFalse();
    assertThat(cluster.all()).allMatch(each -> each.status().hardState().term() == term);
  }

  @Test
  void aDeadVoterIsReplacedAlthoughNoLeaderLastsThatLong() {
    start(1, 1);
    cluster.crash(3);
    for (int i = 0; i < 8; i++) {
      cluster.tick(AFTER_TICKS / 3);
      await(cluster.leader().node().transferLeadership(3 - cluster.leader().id));
    }
    assertServesWith(1, 2, 4);
  }

  @Test
  void anOperatorsJointChangeComesFirst() {
    start(1, 3);
    await(change(MembershipChange.none().promote(4).promote(5).leavingExplicitly()));
    crashFor(3, LONG);
    assertThat(members().isVoter(6)).isFalse();
    await(cluster.leader().node().leaveJoint(members().id()));
    cluster.tick(20);
    assertServesWith(1, 2, 4, 5, 6);
  }

  @Test
  void anOperatorsChangeWaitsForAnAppendedSwapInsteadOfFailing() {
    start(1, 1);
    crashFor(3, AFTER_TICKS);
    cluster.member(2).held.add("log");
    cluster.tickUntil(() -> members().isJoint());
    CompletableFuture<Membership> removal = change(MembershipChange.none().remove(3));
    cluster.tick(1);
    cluster.member(2).held.clear();
    assertThat(await(removal).contains(3)).isFalse();
    assertServesWith(1, 2, 4);
  }

  /** The zones of the members 1 to 5, of which 3 dies. */
  @ParameterizedTest
  @CsvSource({
    "abcac, 1 2 5",
    "abcad, 1 2 3",
    "abaab, 1 2 4",
    "ababa, 1 2 5",
    "abadb, 1 2 5",
    "aabad, 1 2 4",
    "aacbb, 1 2 3 4",
    "abcda, 1 2 3 4"
  })
  void theSpareIsInTheVotersZoneOrKeepsTheSpread(String zones, String expected) {
    long[] voters = Arrays.stream(expected.split(" ")).mapToLong(Long::parseLong).toArray();
    start(1, 2);
    if (voters.length == 4) {
      await(change(MembershipChange.none().promote(4)));
    }
    for (TestMember member : cluster.all()) {
      cluster.crash(member.id);
      cluster.start(member.id, o -> o.zone("" + zones.charAt((int) member.id - 1)));
    }
    cluster.tickUntil(() -> members().members().stream().allMatch(m -> m.zone().isPresent()));
    crashFor(3, LONG);
    assertServesWith(voters);
  }
}
