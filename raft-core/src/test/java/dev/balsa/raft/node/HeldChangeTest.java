// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A membership request waits behind the configuration entries that Balsa writes by itself. */
class HeldChangeTest {
  private static final MembershipChange CHANGE = MembershipChange.none();
  private static final MembershipChange ADD = CHANGE.addLearner(Member.of(9, "m9"));

  enum Call {
    CHANGE,
    FORCE,
    REQUEST_ON_LEADER,
    REQUEST_ON_FOLLOWER,
    RAISE
  }

  private final TestCluster cluster = new TestCluster(3, 1, options -> options.repair(true));
  private final List<Runnable> acknowledgements = new ArrayList<>();
  private TestMember leader;

  private void awaitSettled() {
    leader = cluster.leader();
    cluster.tick(5);
  }

  private boolean isPending(Predicate<Membership> entry) {
    TestMember leading = cluster.leaderOrNull();
    if (leading == null) {
      return false;
    }
    Status status = leading.status();
    return status.membership().id().index() > status.hardState().commit()
        && entry.test(status.membership());
  }

  /** Runs until the leader has appended such a configuration, and keeps it from committing. */
  private void stallAt(Predicate<Membership> entry) {
    cluster.network.intercept(
        (message, delivery) -> {
          if (message instanceof AppendEntriesResponse && isPending(entry)) {
            acknowledgements.add(delivery);
          } else {
            delivery.run();
          }
        });
    cluster.tickUntil(() -> isPending(entry));
    leader = cluster.leaderOrNull();
  }

  private void stallAtLeaseSettings() {
    leader.node().setLeaseReads(new LeaseReads(1_000_000, 0.1));
    stallAt(members -> members.leaseReads().isOn());
  }

  private CompletableFuture<Membership> begin(Call call) {
    return switch (call) {
      case CHANGE -> leader.node().changeMembership(ADD);
      case FORCE -> leader.node().forceMembershipChange(ADD);
      case REQUEST_ON_LEADER -> leader.node().requestMembershipChange(ADD);
      case REQUEST_ON_FOLLOWER -> cluster.other(leader).node().requestMembershipChange(ADD);
      case RAISE -> leader.node().raiseFeatureLevel();
    };
  }

  private Membership assertWaitsForTheCommit(CompletableFuture<Membership> request) {
    cluster.tick(3);
    assertThat(request).isNotDone();
    cluster.network.intercept((message, delivery) -> delivery.run());
    acknowledgements.forEach(Runnable::run);
    cluster.tickUntilDone(request);
    return request.join();
  }

  private void assertWaitsAndSucceeds(Call call) {
    assertThat(assertWaitsForTheCommit(begin(call)).contains(9)).isEqualTo(call != Call.RAISE);
    cluster.tick(30);
    assertThat(leader.status().membership().featureLevel())
        .isEqualTo(RaftHost.supportedFeatureLevel());
  }

  @ParameterizedTest
  @EnumSource
  void waitsForTheFounding(Call call) {
    cluster.join(9);
    stallAt(members -> !members.founding().isNone());
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForTheBindingOfTheFounders(Call call) {
    stallAt(Membership::isBound);
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForTheBindingOfALearner(Call call) {
    awaitSettled();
    cluster.tickUntilDone(leader.node().changeMembership(CHANGE.addLearner(Member.of(4, "m4"))));
    cluster.join(4);
    stallAt(Membership::isBound);
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForAnAutomaticPromotion(Call call) {
    awaitSettled();
    Member learner = Member.of(4, "m4").withAutoPromote();
    cluster.tickUntilDone(leader.node().changeMembership(CHANGE.addLearner(learner)));
    cluster.join(4);
    stallAt(members -> members.isVoter(4));
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForLeaseSettings(Call call) {
    awaitSettled();
    stallAtLeaseSettings();
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForTheReplacementOfALostDirectory(Call call) {
    awaitSettled();
    TestMember lost = cluster.other(leader, cluster.other(leader));
    cluster.crash(lost.id);
    lost.disk = TestCluster.disk(lost.id, 777);
    cluster.start(lost.id);
    stallAt(members -> !members.isVoter(lost.id));
    assertWaitsAndSucceeds(call);
  }

  @ParameterizedTest
  @EnumSource
  void waitsForAClientAddress(Call call) {
    awaitSettled();
    TestMember follower = cluster.other(leader);
    CompletableFuture<Membership> published =
        follower
            .node()
            .requestMembershipChange(
                CHANGE.updateClientAddress(leader.status().membership(), follower.id, "c:1"));
    stallAt(members -> members.clientAddress(follower.id).isPresent());
    assertWaitsAndSucceeds(call);
    assertThat(published).isCompleted();
  }

  @Test
  void waitsForTheCheckAndTheEntryOfARaise() {
    cluster.beginWithoutFoundingId();
    awaitSettled();
    CompletableFuture<Membership> raised = begin(Call.RAISE);
    CompletableFuture<Membership> added = begin(Call.CHANGE);
    stallAt(members -> members.featureLevel() > 0);
    assertThat(assertWaitsForTheCommit(added).contains(9)).isTrue();
    assertThat(raised).isCompleted();
  }

  @Test
  void leavingAJointConfigurationWaitsToo() {
    awaitSettled();
    TestMember follower = cluster.other(leader);
    MembershipChange demotion =
        CHANGE.demote(follower.id).demote(cluster.other(leader, follower).id);
    cluster.tickUntilDone(
        leader.node().changeMembership(new MembershipChange(demotion.steps(), null, true)));
    stallAtLeaseSettings();
    assertThat(assertWaitsForTheCommit(leader.node().leaveJoint(null)).isJoint()).isFalse();
  }

  @Test
  void anotherCallersOpenChangeIsStillRefusedAtOnce() {
    awaitSettled();
    CompletableFuture<Membership> first =
        leader.node().changeMembership(CHANGE.addLearner(Member.of(4, "m4")));
    stallAt(members -> members.contains(4));
    CompletableFuture<Membership> second = begin(Call.CHANGE);
    cluster.settle();
    assertThat(OutcomeTest.refusal(second)).isEqualTo(Reason.CHANGE_PENDING);
    assertThat(assertWaitsForTheCommit(first).contains(9)).isFalse();
  }

  @Test
  void isRefusedIfTheEntryDoesNotCommitInTime() {
    awaitSettled();
    stallAtLeaseSettings();
    CompletableFuture<Membership> request = begin(Call.CHANGE);
    cluster.tickUntilDone(request);
    assertThat(OutcomeTest.refusal(request)).isEqualTo(Reason.CHANGE_PENDING);
  }

  @Test
  void isRefusedIfTheLeaderStepsDown() {
    awaitSettled();
    stallAtLeaseSettings();
    CompletableFuture<Membership> request = begin(Call.CHANGE);
    cluster.cutOff(leader.id);
    cluster.tickUntilDone(request);
    assertThat(OutcomeTest.refusal(request)).isEqualTo(Reason.NO_LEADER);
  }
}
