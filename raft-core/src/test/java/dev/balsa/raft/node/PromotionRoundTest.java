// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Lag is judged in time, and includes applying. An election timeout is 10 ticks. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class PromotionRoundTest {
  private static final MembershipChange CHANGE = MembershipChange.none();

  private final TestCluster cluster =
      new TestCluster(3, 1, options -> options.maxBytesPerAppend(200));
  private final TestMember leader = cluster.leader();
  private final Map<Integer, List<Runnable>> inFlight = new TreeMap<>();
  private int now;

  private TestMember addLearner(Member member) {
    cluster.tick(15);
    cluster.tickUntilDone(leader.node().changeMembership(CHANGE.addLearner(member)));
    return cluster.join(member.id());
  }

  private void delayMessagesTo(long id, int ticks) {
    cluster.network.intercept(
        (message, delivery) -> {
          if (message.to() == id) {
            inFlight.computeIfAbsent(now + ticks, tick -> new ArrayList<>()).add(delivery);
          } else {
            delivery.run();
          }
        });
  }

  /** Writes more than one append in each tick. */
  private void writeFor(int ticks) {
    for (int i = 0; i < ticks; i++) {
      leader.node().propose(new byte[200]);
      leader.node().propose(new byte[200]);
      inFlight.getOrDefault(++now, List.of()).forEach(Runnable::run);
      cluster.tick(1);
    }
  }

  private CompletableFuture<Membership> promote() {
    writeFor(60);
    CompletableFuture<Membership> result = leader.node().changeMembership(CHANGE.promote(4));
    writeFor(12);
    return result;
  }

  private static void assertBehind(CompletableFuture<?> result, String detail) {
    assertThat(result).isCompletedExceptionally();
    assertThat(result.handle((value, failure) -> failure).join())
        .hasMessageContaining("LEARNER_BEHIND")
        .hasMessageContaining(detail);
  }

  @Test
  void distantLearnerThatKeepsPaceIsPromoted() {
    addLearner(Member.of(4, "m4"));
    delayMessagesTo(4, 3);
    assertThat(promote()).isCompleted();
  }

  @Test
  void distantMemberIsPromotedAutomaticallyAndLeadsByItsPriority() {
    TestMember far = addLearner(Member.of(4, "m4").withAutoPromote().withPriority(1));
    delayMessagesTo(4, 3);
    writeFor(80);
    assertThat(cluster.leader()).isSameAs(far);
  }

  @Test
  void learnerThatLagsByMoreThanAnElectionTimeoutIsRefused() {
    addLearner(Member.of(4, "m4"));
    delayMessagesTo(4, 13);
    assertBehind(promote(), "member 4");
  }

  @Test
  void learnerIsPromotedOnlyAfterItHasApplied() {
    TestMember learner = addLearner(Member.of(4, "m4"));
    learner.held.add("apply");
    assertBehind(promote(), "member 4 has not applied index");
    learner.held.clear();
    assertThat(promote()).isCompleted();
  }

  @Test
  void learnerThatDoesNotApplyHoldsUpNoOther() {
    addLearner(Member.of(4, "m4").withAutoPromote()).held.add("apply");
    addLearner(Member.of(5, "m5").withAutoPromote());
    cluster.tick(40);
    assertThat(leader.status().membership().voters().toArray()).containsExactly(1, 2, 3, 5);
  }

  @Test
  void stagedVoterIsAwaitedUntilItHasApplied() {
    TestCluster single = new TestCluster(1, 1, options -> {});
    single.tick(40);
    TestMember second = single.join(2);
    second.held.add("apply");
    CompletableFuture<Membership> added =
        single.leader().node().changeMembership(CHANGE.addVoter(Member.of(2, "m2")));
    single.tick(100);
    assertThat(single.leader().status().membership().learners().contains(2)).isTrue();
    second.held.clear();
    single.tickUntilDone(added);
    assertThat(added.join().isVoter(2)).isTrue();
  }
}
