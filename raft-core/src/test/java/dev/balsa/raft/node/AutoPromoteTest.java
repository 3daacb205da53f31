// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The leader promotes learners that were added with {@code autoPromote}. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class AutoPromoteTest {
  private final TestCluster cluster = TestCluster.ofThree();
  private final TestMember leader = cluster.leader();

  private void addLearner(Member member) {
    cluster.tick(5);
    CompletableFuture<?> added =
        leader.node().changeMembership(MembershipChange.none().addLearner(member));
    cluster.tickUntilDone(added);
    assertThat(added).isCompleted();
  }

  private boolean votes(long id) {
    return cluster.leader().status().membership().voters().contains(id);
  }

  @Test
  void onlyAMarkedLearnerThatHasCaughtUpIsPromotedAlsoByALaterLeader() {
    addLearner(Member.of(4, "m4").withAutoPromote());
    addLearner(Member.of(5, "m5"));
    cluster.join(5);
    cluster.tick(50);
    assertThat(votes(4)).isFalse();
    leader.node().transferLeadership(0);
    cluster.tick(2);
    cluster.join(4);
    cluster.tick(50);
    assertThat(votes(4)).isTrue();
    assertThat(votes(5)).isFalse();
  }

  /** Leaves the promotion of member 4 appended and not committed. */
  private void holdPromotion() {
    addLearner(Member.of(4, "m4").bound(400).withAutoPromote());
    cluster.all().stream().filter(each -> each != leader).forEach(each -> each.held.add("log"));
    cluster.join(4);
    cluster.tickUntil(() -> votes(4));
    assertThat(leader.status().hardState().commit())
        .isLessThan(leader.status().membership().id().index());
  }

  private void assertSucceedsAfterThePromotion(MembershipChange change) {
    holdPromotion();
    CompletableFuture<Membership> own = leader.node().changeMembership(change);
    cluster.tick(1);
    assertThat(own).isNotDone();
    cluster.all().forEach(each -> each.held.clear());
    cluster.tickUntilDone(own);
    assertThat(own.join().voters().contains(4)).isTrue();
  }

  @Test
  void aUsersChangeWaitsForThePromotionInsteadOfFailing() {
    assertSucceedsAfterThePromotion(MembershipChange.none().addLearner(Member.of(5, "m5")));
    assertThat(leader.status().membership().contains(5)).isTrue();
  }

  @Test
  void aUserWhoPromotesTheSameLearnerSucceedsToo() {
    assertSucceedsAfterThePromotion(MembershipChange.none().promote(4));
  }

  @Test
  void aPromotionWithoutAReachableQuorumIsNotAppendedAndGivesWayToTheUser() {
    addLearner(Member.of(4, "m4").bound(400).withAutoPromote());
    cluster.all().stream().filter(each -> each != leader).forEach(each -> each.held.add("loop"));
    cluster.join(4);
    cluster.tick(5);
    assertThat(leader.status().progress()).anyMatch(peer -> peer.id() == 4 && peer.match() > 0);
    assertThat(votes(4)).isFalse();
    CompletableFuture<Membership> own =
        leader.node().changeMembership(MembershipChange.none().remove(4));
    cluster.settle();
    cluster.all().forEach(each -> each.held.clear());
    cluster.tickUntilDone(own);
    assertThat(own.join().contains(4)).isFalse();
  }
}
