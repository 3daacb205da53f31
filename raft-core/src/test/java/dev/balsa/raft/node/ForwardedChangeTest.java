// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.ChangeMembership;
import dev.balsa.raft.message.ChangeMembershipResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.RequestId;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link RaftNode#requestMembershipChange}, with lost, repeated and delayed messages. */
class ForwardedChangeTest {
  private static final MembershipChange CHANGE = MembershipChange.none();
  private static final MembershipChange ADD = CHANGE.addLearner(Member.of(4, "m4"));
  private static final int TIMEOUT_TICKS = 50;

  private TestCluster cluster;
  private TestMember leader;
  private TestMember follower;
  private long term;

  @BeforeEach
  void start() {
    use(TestCluster.ofThree());
  }

  private void use(TestCluster given) {
    cluster = given;
    leader = cluster.leader();
    follower = cluster.follower();
    cluster.tick(5);
    term = leader.status().hardState().term();
  }

  private CompletableFuture<Membership> begin(TestMember member, MembershipChange change) {
    CompletableFuture<Membership> future = member.node().requestMembershipChange(change);
    cluster.settle();
    return future;
  }

  private CompletableFuture<Membership> await(CompletableFuture<Membership> future) {
    cluster.tickUntilDone(future);
    return future;
  }

  private CompletableFuture<Membership> change(TestMember member, MembershipChange change) {
    return await(begin(member, change));
  }

  private void deliver(TestMember from, Message message) {
    from.transport.send(1, message);
    from.transport.flush();
    cluster.tick(3);
  }

  private Route route(TestMember from, TestMember to) {
    return new Route(from.host.self(), to.host.self());
  }

  /** The follower's message for its change with this number arrives, again or late. */
  private void deliverCopy(long sequence, MembershipChange change) {
    deliver(
        follower,
        new ChangeMembership(route(follower, leader), term, new RequestId(1, sequence), change));
  }

  private boolean isAdded() {
    return cluster.leader().status().membership().contains(4);
  }

  private static void assertRefused(CompletableFuture<?> future, Reason reason, String detail) {
    assertThat(OutcomeTest.refusal(future)).isEqualTo(reason);
    assertThat(OutcomeTest.failure(future)).hasMessageContaining(detail);
  }

  private static void assertUnknown(CompletableFuture<?> future, String why) {
    assertThat(OutcomeTest.failure(future))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining(why);
  }

  @Test
  void followersLearnersAndTheLeaderCanAskWhileTheOldCallStillRefuses() {
    assertThat(OutcomeTest.refusal(await(follower.node().changeMembership(ADD))))
        .isEqualTo(Reason.NOT_LEADER);
    TestMember learner = cluster.join(4);
    assertRefused(change(learner, ADD), Reason.NOT_A_MEMBER, "not a member");
    assertThat(change(follower, ADD).join().learners()).isEqualTo(IdSet.of(4));
    cluster.tick(15);
    assertThat(change(learner, CHANGE.promote(4)).join().voters()).isEqualTo(IdSet.of(1, 2, 3, 4));
    assertThat(change(leader, CHANGE.remove(4)).join().contains(4)).isFalse();
  }

  @Test
  void aMemberCanRemoveItselfOrTheLeader() {
    assertThat(change(follower, CHANGE.remove(follower.id)).join().contains(follower.id)).isFalse();
    assertThat(
            change(cluster.other(leader, follower), CHANGE.remove(leader.id))
                .join()
                .voters()
                .size())
        .isEqualTo(1);
  }

  /** The others may close the removed member's connections before its answer arrives. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void removingTheLeaderSucceedsWithoutItsAnswer(boolean isReplaced) {
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof ChangeMembershipResponse answer
              && answer.membership() != null)) {
            delivery.run();
          }
        });
    if (isReplaced) {
      cluster.join(4);
    }
    MembershipChange first = isReplaced ? CHANGE.addVoter(Member.of(4, "m4")) : CHANGE;
    Membership result = change(follower, first.remove(leader.id)).join();
    assertThat(result.contains(leader.id)).isFalse();
    assertThat(result.voters().size()).isEqualTo(isReplaced ? 3 : 2);
  }

  @Test
  void theLeaderChecksThatAQuorumStaysReachable() {
    cluster.crash(cluster.other(leader, follower).id);
    assertThat(OutcomeTest.refusal(change(follower, CHANGE.remove(follower.id))))
        .isEqualTo(Reason.INVALID_CHANGE);
    assertThat(leader.status().membership().voters()).isEqualTo(IdSet.of(1, 2, 3));
  }

  @Test
  void theLeaderChecksAddressesItself() {
    deliverCopy(1, CHANGE.addLearner(Member.of(4, "no address")));
    assertThat(isAdded()).isFalse();
  }

  @Test
  void aStagedChangeMayOutlastTheRequestTimeout() {
    use(new TestCluster(2, 1, options -> {}));
    MembershipChange both = CHANGE.addVoter(Member.of(3, "m3")).addVoter(Member.of(4, "m4"));
    CompletableFuture<Membership> future = begin(follower, both);
    assertRefused(begin(follower, CHANGE.remove(1)), Reason.CHANGE_PENDING, "another change");
    // The leader waits one timeout for the learners, and then removes them again.
    cluster.tick(TIMEOUT_TICKS - 1);
    cluster.network.dropSilently(follower.id, leader.id);
    cluster.tick(5);
    assertThat(future).isNotDone();
    cluster.network.healAll();
    assertRefused(await(future), Reason.LEARNER_BEHIND, "did not answer in time");
    cluster.join(3);
    cluster.join(4);
    assertThat(change(follower, both).join().voters()).isEqualTo(IdSet.of(1, 2, 3, 4));
  }

  @Test
  void lostRequestsAndAnswersAreRepeatedAndTheChangeIsMadeOnce() {
    cluster.network.dropSilently(follower.id, leader.id);
    CompletableFuture<Membership> future = begin(follower, ADD);
    cluster.network.healAll();
    assertThat(isAdded()).isFalse();
    cluster.network.dropSilently(leader.id, follower.id);
    cluster.tickUntil(this::isAdded);
    cluster.network.healAll();
    assertThat(future).isNotDone();
    assertThat(await(future).join()).isEqualTo(leader.status().membership());
  }

  @Test
  void aDelayedCopyDoesNotRepeatAChangeThatWasUndone() {
    assertThat(change(follower, ADD)).isCompleted();
    assertThat(change(leader, CHANGE.remove(4))).isCompleted();
    deliverCopy(1, ADD);
    assertThat(isAdded()).isFalse();
    assertThat(change(follower, CHANGE.addLearner(Member.of(5, "m5")))).isCompleted();
    deliverCopy(1, ADD);
    assertThat(isAdded()).isFalse();
    deliverCopy(3, ADD);
    assertThat(isAdded()).as("a new request").isTrue();
  }

  @Test
  void aDelayedCopyDoesNotMakeAChangeThatWasRefused() {
    assertThat(OutcomeTest.refusal(change(follower, CHANGE.remove(4))))
        .isEqualTo(Reason.INVALID_CHANGE);
    assertThat(change(leader, ADD)).isCompleted();
    deliverCopy(1, CHANGE.remove(4));
    assertThat(isAdded()).isTrue();
  }

  private void transfer(TestMember from, TestMember to) {
    cluster.tickUntilDone(from.node().transferLeadership(to.id));
    cluster.tickUntil(() -> to.leads(1));
    cluster.tick(3);
  }

  @Test
  void aRequestIsNotStartedInALaterTermOfTheSameLeader() {
    transfer(leader, follower);
    transfer(follower, leader);
    deliverCopy(1, ADD);
    assertThat(isAdded()).isFalse();
  }

  @Test
  void aFormerLeaderRefusesWhatItNeverStarted() {
    cluster.network.dropSilently(follower.id, leader.id);
    CompletableFuture<Membership> future = begin(follower, ADD);
    transfer(leader, cluster.other(leader, follower));
    cluster.network.healAll();
    assertThat(OutcomeTest.refusal(await(future))).isEqualTo(Reason.LEADER_CHANGED);
    assertThat(isAdded()).isFalse();
  }

  private CompletableFuture<Membership> addWithoutAnswer() {
    cluster.network.dropSilently(leader.id, follower.id);
    CompletableFuture<Membership> future = begin(follower, ADD);
    assertThat(isAdded()).isTrue();
    return future;
  }

  @Test
  void aRestartedLeaderDoesNotRefuseWhatItHasDone() {
    CompletableFuture<Membership> future = addWithoutAnswer();
    cluster.crash(leader.id);
    cluster.start(leader.id);
    cluster.network.healAll();
    assertUnknown(await(future), "no longer knows the request");
    assertThat(isAdded()).isTrue();
  }

  @Test
  void aLeaderThatHasForgottenTheTermDoesNotRefuseWhatItHasDone() {
    CompletableFuture<Membership> future = addWithoutAnswer();
    TestMember third = cluster.other(leader, follower);
    transfer(leader, third);
    transfer(third, leader);
    assertThat(change(third, CHANGE.addLearner(Member.of(5, "m5")))).isCompleted();
    cluster.network.healAll();
    assertUnknown(await(future), "no longer knows the request");
  }

  @Test
  void silenceAfterSendingIsUnknown() {
    assertUnknown(await(addWithoutAnswer()), "did not report the outcome in time");
  }

  @Test
  void stoppingAfterSendingIsUnknown() {
    CompletableFuture<Membership> future = addWithoutAnswer();
    follower.node().close();
    assertUnknown(await(future), "the node stopped");
  }

  @Test
  void anAnswerToAnotherRequestOrFromAnotherMemberIsIgnored() {
    CompletableFuture<Membership> future = addWithoutAnswer();
    cluster.network.healAll();
    cluster.network.dropSilently(follower.id, leader.id);
    Refusal refusal = new Refusal(Reason.INVALID_CHANGE, 0);
    TestMember third = cluster.other(leader, follower);
    deliver(
        leader,
        new ChangeMembershipResponse(
            route(leader, follower), term, new RequestId(0, 1), null, refusal, null));
    deliver(
        third,
        new ChangeMembershipResponse(
            route(third, follower), term, new RequestId(1, 1), null, refusal, null));
    cluster.network.healAll();
    assertThat(await(future)).isCompleted();
  }

  @Test
  void itWaitsForAnElectionAndIsRefusedIfThereIsNone() {
    cluster.crash(leader.id);
    cluster.tickUntil(() -> follower.status().leader() != leader.id);
    cluster.tickUntil(() -> !change(follower, ADD).isCompletedExceptionally());
    cluster.crash(cluster.other(follower).id);
    cluster.tickUntil(() -> follower.status().leader() == 0);
    assertRefused(change(follower, CHANGE.remove(4)), Reason.TIMED_OUT, "no leader is known");
  }

  @Test
  void theLeaderRefusesARemovedMemberThatDoesNotKnowItYet() {
    cluster.network.dropSilently(leader.id, follower.id);
    assertThat(change(leader, CHANGE.remove(follower.id))).isCompleted();
    CompletableFuture<Membership> future = begin(follower, ADD);
    assertThat(isAdded()).isFalse();
    cluster.network.healAll();
    assertRefused(await(future), Reason.NOT_A_MEMBER, "is not in the leader's configuration");
  }

  @Test
  void theLeaderRefusesAnotherDirectoryUnderAMembersId() {
    MemberId self = follower.host.self();
    Route route = new Route(new MemberId(self.id(), self.incarnation() + 1), leader.host.self());
    deliver(follower, new ChangeMembership(route, term, new RequestId(1, 1), ADD));
    assertThat(isAdded()).isFalse();
  }

  @Test
  void aRequestForAFutureTermIsIgnored() {
    RequestId id = new RequestId(1, 9);
    deliver(follower, new ChangeMembership(route(follower, leader), term + 1, id, ADD));
    assertThat(isAdded()).isFalse();
    assertThat(change(follower, ADD)).isCompleted();
  }

  @Test
  void theLeaderRemembersABoundedNumberOfSenders() {
    for (long incarnation = 1_000; incarnation < 2_024; incarnation++) {
      Route route = new Route(new MemberId(follower.id, incarnation), leader.host.self());
      follower.transport.send(1, new ChangeMembership(route, term, new RequestId(0, 1), ADD));
    }
    follower.transport.flush();
    cluster.settle();
    assertUnknown(change(follower, ADD), "did not report the outcome in time");
    assertThat(isAdded()).isFalse();
  }

  @Test
  void itWakesASleepingGroup() {
    use(new TestCluster(3, 4, options -> options.sleepAfterTicks(20)));
    cluster.tickUntil(() -> SleepingCluster.isAllAsleep(cluster));
    assertThat(change(follower, CHANGE.demote(follower.id)).join().learners())
        .isEqualTo(IdSet.of(follower.id));
  }

  @Test
  void aLargeChangeIsRefusedBeforeItIsSent() {
    MembershipChange large = CHANGE;
    for (long id = 4; id < 9; id++) {
      large = large.addLearner(Member.of(id, "m" + id + "\n" + "x".repeat(60_000)));
    }
    assertRefused(change(follower, large), Reason.TOO_LARGE, "at most 262144");
  }
}
