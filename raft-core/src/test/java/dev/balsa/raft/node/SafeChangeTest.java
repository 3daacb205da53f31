// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.node.reconfig.SafeChange;
import dev.balsa.raft.spi.LogIdentity;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Mistaken membership changes leave the cluster serving. */
class SafeChangeTest {
  private static final MembershipChange CHANGE = MembershipChange.none();
  private static final int TIMEOUT_TICKS = 50;

  private TestCluster cluster;
  private TestMember leader;

  private void start(int size) {
    use(new TestCluster(size, 1, options -> {}));
  }

  private void use(TestCluster given) {
    cluster = given;
    leader = cluster.leader();
    cluster.tick(5);
  }

  private static Member member(long id) {
    return Member.of(id, "m" + id);
  }

  private CompletableFuture<Membership> begin(MembershipChange change) {
    CompletableFuture<Membership> future = leader.node().changeMembership(change);
    cluster.settle();
    return future;
  }

  private CompletableFuture<Membership> change(MembershipChange change) {
    CompletableFuture<Membership> future = begin(change);
    cluster.tickUntilDone(future);
    return future;
  }

  private void assertServes() {
    CompletableFuture<Integer> write = cluster.leader().node().propose(Tally.command("a"));
    cluster.tickUntilDone(write);
    assertThat(write).isCompleted();
  }

  private void assertRefused(MembershipChange change, Reason reason, String detail) {
    Membership before = leader.status().membership();
    CompletableFuture<Membership> future = change(change);
    assertThat(OutcomeTest.refusal(future)).isEqualTo(reason);
    assertThat(OutcomeTest.failure(future)).hasMessageContaining(detail);
    assertThat(leader.status().membership().at(before.id())).isEqualTo(before);
    assertServes();
  }

  @Test
  void aMistypedSecondVoterIsRemovedAgainAndCanBeRetried() {
    start(1);
    cluster.join(2);
    MembershipChange mistyped = CHANGE.addVoter(Member.of(2, "typo"));
    assertRefused(mistyped, Reason.LEARNER_BEHIND, "member 2 at typo did not answer in time");
    assertThat(change(CHANGE.addVoter(member(2))).join().voters()).isEqualTo(IdSet.of(1, 2));
    assertServes();
  }

  @Test
  void aSoleVoterThatGetsNoAnswerNamesItsOwnRecordedAddress() {
    start(1);
    String own = "new members answer to " + Members.addressOf(member(1)) + ", the address that";
    assertRefused(CHANGE.addVoter(member(2)), Reason.LEARNER_BEHIND, own);
    change(CHANGE.addLearner(member(3))).join();
    assertRefused(CHANGE.promote(3), Reason.LEARNER_BEHIND, own);
  }

  @Test
  void theClusterServesDuringTheWaitAndAfterARestartInIt() {
    start(1);
    CompletableFuture<Membership> open = begin(CHANGE.addVoter(member(2)));
    assertServes();
    assertThat(OutcomeTest.refusal(begin(CHANGE.addLearner(member(3)))))
        .isEqualTo(Reason.CHANGE_PENDING);
    leader.node().close();
    cluster.tickUntilDone(leader.host.terminated());
    assertThat(OutcomeTest.failure(open))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("[2] may remain as learners");
    cluster.crash(1);
    cluster.start(1);
    assertServes();
  }

  @Test
  void aVoterThatStartsLateIsPromotedWithinTheCall() {
    start(1);
    CompletableFuture<Membership> added = begin(CHANGE.addVoter(member(2)).addVoter(member(3)));
    cluster.join(2);
    cluster.tick(TIMEOUT_TICKS - 10);
    cluster.join(3);
    cluster.tickUntilDone(added);
    assertThat(added.join().voters()).isEqualTo(IdSet.of(1, 2, 3));
    assertThat(added.join().isJoint()).isFalse();
  }

  @Test
  void oneMissingVoterUndoesTheWholeChange() {
    start(1);
    cluster.join(2);
    assertRefused(
        CHANGE.addVoter(member(2)).addVoter(member(3)), Reason.LEARNER_BEHIND, "member 3 at m3");
    cluster.tick(30);
    cluster.join(3);
    // Member 2 was removed again, and still needs no incarnation.
    assertThat(change(CHANGE.addVoter(member(2)).addVoter(member(3))).join().voters())
        .isEqualTo(IdSet.of(1, 2, 3));
  }

  @Test
  void aLearnerThatFetchesASnapshotIsWaitedForButNotForever() {
    use(new TestCluster(1, 1, options -> options.trailingEntries(0)));
    assertServes();
    cluster.tickUntilDone(leader.node().takeSnapshot());
    leader.transport.answerNoFetch();
    cluster.join(2);
    CompletableFuture<Membership> added = begin(CHANGE.addVoter(member(2)));
    cluster.tick((SafeChange.MAX_CATCH_UP_TIMEOUTS - 1) * TIMEOUT_TICKS);
    assertThat(added).isNotDone();
    cluster.tickUntilDone(added);
    assertThat(OutcomeTest.failure(added)).hasMessageContaining("did not catch up within 60");
  }

  @Test
  void aVoterIsAddedAtOnceIfTheOthersAreAQuorum() {
    start(3);
    assertThat(begin(CHANGE.addVoter(member(4))).join().voters().size()).isEqualTo(4);
    assertThat(begin(CHANGE.addVoter(member(5))).join().voters().size()).isEqualTo(5);
    // 4 and 5 still count as active, though they have never answered.
    assertRefused(CHANGE.addVoter(member(6)), Reason.LEARNER_BEHIND, "member 6");
  }

  @Test
  void theLastLiveFollowerIsNotRemovedDemotedOrMoved() {
    start(3);
    TestMember down = cluster.follower();
    long up = cluster.other(leader, down).id;
    cluster.crash(down.id);
    // The first comes before the leader has noticed anything.
    assertRefused(CHANGE.remove(up), Reason.INVALID_CHANGE, "and only [" + leader.id + "] can be");
    assertRefused(CHANGE.demote(up), Reason.INVALID_CHANGE, "no reachable quorum");
    assertThat(RaftException.from(OutcomeTest.failure(change(CHANGE.demote(up)))).code())
        .isEqualTo(RefusedException.NO_REACHABLE_QUORUM);
    assertRefused(CHANGE.remove(leader.id), Reason.INVALID_CHANGE, "no reachable quorum");
    assertRefused(CHANGE.updateContext(up, "typo"), Reason.INVALID_CHANGE, "address changes");
    assertThat(begin(CHANGE.updateContext(up, "m" + up + "\na note"))).isCompleted();
    assertThat(change(CHANGE.updateContext(down.id, "elsewhere"))).isCompleted();
    assertThat(change(CHANGE.remove(down.id))).isCompleted();
    assertServes();
  }

  @Test
  void aDeadVoterIsReplacedInOneCall() {
    start(3);
    TestMember down = cluster.follower();
    TestMember up = cluster.other(leader, down);
    cluster.crash(down.id);
    cluster.join(4);
    // Of the new voters, only the leader has answered so far.
    Membership after = change(CHANGE.addVoter(member(4)).remove(up.id)).join();
    assertThat(after.voters()).isEqualTo(IdSet.of(leader.id, down.id, 4));
    assertServes();
  }

  @Test
  void aVoterThatFailsWhileTheLearnerCatchesUpIsNoticed() {
    start(5);
    TestMember first = cluster.follower();
    cluster.crash(first.id);
    TestMember second = cluster.follower();
    cluster.crash(second.id);
    TestMember third = cluster.follower();
    TestMember fourth = cluster.other(leader, third);
    cluster.tick(15);
    // The new voters are the leader, first, second, third and 6.
    CompletableFuture<Membership> swap = begin(CHANGE.addVoter(member(6)).remove(fourth.id));
    cluster.tick(2);
    cluster.join(6);
    cluster.crash(third.id);
    cluster.tick(30);
    assertThat(OutcomeTest.failure(swap)).isInstanceOf(OutcomeUnknownException.class);
    assertThat(leader.status().membership().isVoter(6)).isFalse();
  }

  @Test
  void theOnlyVoterMayMove() {
    start(1);
    assertThat(begin(CHANGE.updateContext(1, "elsewhere"))).isCompleted();
  }

  @Test
  void aForcedChangeIsAppendedAndCancelsTheOneInProgress() {
    start(1);
    CompletableFuture<Membership> waiting = begin(CHANGE.addVoter(member(2)));
    CompletableFuture<Membership> forced =
        leader.node().forceMembershipChange(CHANGE.remove(2).addVoter(member(3)));
    cluster.settle();
    assertThat(OutcomeTest.failure(waiting)).hasMessageContaining("another change was forced");
    assertThat(leader.status().membership().voters()).isEqualTo(IdSet.of(1, 3));
    assertThat(forced).isNotDone();
  }

  @Test
  void aRemovedMemberReturnsOnlyWithItsIncarnation() {
    start(3);
    TestMember removed = cluster.follower();
    Member again = member(removed.id);
    long incarnation = removed.node().self().incarnation();
    change(CHANGE.remove(removed.id)).join();
    String remedy = ".bound(0x" + Long.toHexString(incarnation) + "L)";
    assertRefused(CHANGE.addVoter(again), Reason.INVALID_CHANGE, remedy);
    cluster.crash(removed.id);
    assertRefused(CHANGE.addLearner(again), Reason.INVALID_CHANGE, remedy);
    cluster.start(removed.id);
    change(CHANGE.addVoter(again.bound(incarnation))).join();
    cluster.tickUntil(() -> removed.machine().commands().size() == 2);
    assertThat(removed.node().state()).isEqualTo(NodeState.RUNNING);
  }

  @Test
  void theIdOfARemovedMemberIsAcceptedOnceAnotherDirectoryHasConnected() {
    start(3);
    long id = cluster.follower().id;
    change(CHANGE.remove(id)).join();
    cluster.crash(id);
    cluster.tick(20);
    TestMember wiped = cluster.member(id);
    wiped.disk = TestCluster.disk(id, 999);
    wiped.contacts = Members.of(leader.id + "=m" + leader.id);
    cluster.start(id);
    cluster.settle();
    wiped.transport.connectTo(leader.id);
    change(CHANGE.addVoter(member(id))).join();
    assertServes();
    cluster.tickUntil(() -> wiped.machine().commands().size() == 1);
  }

  /** Its first binding of incarnations waits for the learner, so it does not know its own yet. */
  @Test
  void anAddressOfAnotherClusterDoesNotStopTheOnlyVoter() throws Exception {
    cluster = new TestCluster(1, 1, options -> {});
    TestMember foreign =
        new TestMember(2, new MemoryLogEngine(new LogIdentity(5, new MemberId(2, 7), 1)));
    foreign.start(
        () -> 0, cluster.network.transport("m2"), NodeOptions.DEFAULTS, Members.of("2=m2"), 1);
    leader = cluster.leader();
    assertThat(leader.status().membership().isBound()).isFalse();
    assertThat(OutcomeTest.refusal(change(CHANGE.addVoter(member(2)))))
        .isEqualTo(Reason.LEARNER_BEHIND);
    assertServes();
  }
}
