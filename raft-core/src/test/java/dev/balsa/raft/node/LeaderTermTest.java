// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.node.Tally.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.node.impl.RunningHost;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The ready and lost callbacks, and proposals that are fenced by a term. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects are asserted
class LeaderTermTest {
  private final TestCluster cluster = TestCluster.ofThree();
  private final TestMember leader = cluster.leader();
  private final long term = leader.node().readyTerm();

  static Reason refusalOf(CompletableFuture<?> future) {
    assertThat(future).isCompletedExceptionally();
    return ((RefusedException) future.handle((result, failure) -> failure).join())
        .refusal()
        .reason();
  }

  private void assertReadyThenLost() {
    assertThat(leader.leaderEvents).containsExactly("ready " + term, "lost " + term);
    assertThat(leader.node().readyTerm()).isZero();
  }

  @Test
  void readySeesEverythingEarlierLeadersCommittedAndMayPropose() {
    TestMember next = cluster.other(leader);
    next.held.add("apply");
    // Until a command has run, only a few enter the log at a time.
    cluster.tickUntilDone(leader.node().propose(command("c0")));
    for (int i = 1; i < 100; i++) {
      leader.node().propose(command("c" + i));
    }
    leader.node().transferLeadership(next.id);
    cluster.tick(3);
    assertThat(next.leads(1)).isTrue();
    assertThat(next.node().readyTerm()).isZero();
    assertReadyThenLost();
    next.onReady =
        ready ->
            next.node().proposeAsLeader(ready, command("saw " + next.machine().commands().size()));
    next.held.clear();
    cluster.settle();
    assertThat(next.node().readyTerm()).isEqualTo(term + 1);
    assertThat(leader.machine().commands()).endsWith("saw 100");
  }

  @Test
  void aTermThatEndsBeforeItsFirstEntryIsAppliedGetsNoCallback() {
    TestMember next = cluster.other(leader);
    next.held.add("apply");
    leader.node().transferLeadership(next.id);
    cluster.tick(2);
    next.node().transferLeadership(leader.id);
    cluster.tick(2);
    next.held.clear();
    cluster.settle();
    assertThat(leader.node().readyTerm()).isEqualTo(term + 2);
    assertThat(next.leaderEvents).isEmpty();
  }

  @Test
  void aLeaderWhoseStateIsDiscardedBeforeItHasCaughtUpIsNotReady() {
    TestCluster repairing = new TestCluster(3, 1, options -> options.repair(true));
    TestMember first = repairing.leader();
    repairing.tick(50);
    TestMember next = repairing.other(first);
    next.held.add("apply");
    repairing.tickUntilDone(first.node().propose(command("answered")));
    first.node().transferLeadership(next.id);
    repairing.tick(3);
    // It stays the leader while no peer can take over.
    repairing.network.intercept(
        (message, deliver) -> {
          if (!(message instanceof TimeoutNow)) {
            deliver.run();
          }
        });
    next.node().replaceState();
    repairing.tickUntil(() -> next.node().condition().has(ReplicaCondition.Limit.DISCARDED));

    next.held.clear();
    repairing.settle();

    assertThat(next.leads(1)).isTrue();
    assertThat(next.machine().commands()).isEmpty();
    assertThat(next.leaderEvents).isEmpty();
    assertThat(next.node().readyTerm()).isZero();
  }

  @Test
  void lostPrecedesTerminationOnClose() {
    cluster.cutOff(leader.id);
    CompletableFuture<List<String>> seen =
        leader.node().terminated().thenApply(done -> List.copyOf(leader.leaderEvents));
    leader.node().close();
    cluster.tickUntilDone(seen);
    assertThat(seen.join()).hasSize(2);
    assertReadyThenLost();
  }

  @Test
  void lostPrecedesTheEndOfADeletion() {
    cluster.cutOff(leader.id);
    CompletableFuture<Integer> seen =
        leader.host.forceDeleteGroup(1).thenApply(done -> leader.leaderEvents.size());
    cluster.tickUntilDone(seen);
    assertThat(seen.join()).isEqualTo(2);
    assertReadyThenLost();
  }

  @Test
  void lostFollowsOnRemoval() {
    cluster.tick(5);
    leader.node().changeMembership(MembershipChange.none().remove(leader.id));
    cluster.tick(30);
    assertReadyThenLost();
  }

  @Test
  void lostDoesNotWaitForTheTransferOfARemovedLeader() {
    cluster.tick(5);
    cluster.network.intercept(
        (message, deliver) -> {
          if (!(message instanceof TimeoutNow)) {
            deliver.run();
          }
        });
    var _ = leader.node().changeMembership(MembershipChange.none().remove(leader.id));
    cluster.tickUntil(() -> leader.node().readyTerm() == 0);
    assertReadyThenLost();
  }

  @Test
  void lostFollowsWhenTheStateMachineThrows() {
    leader.machine().poison = "bad";
    leader.node().propose(command("bad"));
    cluster.tick(2);
    assertReadyThenLost();
  }

  @Test
  @Tag("slow")
  void lostFollowsOnceOnAbortWithAStuckApplyWorker() {
    leader.held.add("apply");
    RunningHost.of(leader.host).abort(new IllegalStateException("stuck"), Runnable::run);
    assertReadyThenLost();
    leader.held.clear();
    cluster.tick(2);
    assertReadyThenLost();
  }

  @Test
  void aFencedProposalIsNotForwarded() {
    CompletableFuture<?> atFollower =
        cluster.other(leader).node().proposeAsLeader(term, command("a"));
    CompletableFuture<?> notReady = leader.node().proposeAsLeader(0, command("b"));
    CompletableFuture<?> tooNew = leader.node().proposeAsLeader(term + 1, command("c"));
    leader.node().proposeAsLeader(term, command("d"));
    cluster.settle();
    assertThat(List.of(atFollower, notReady, tooNew))
        .allMatch(future -> refusalOf(future) == Reason.NOT_LEADER);
    assertThat(leader.machine().commands()).containsExactly("d");
    assertThatThrownBy(() -> leader.node().proposeAsLeader(-1, command("e")))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aFencedProposalHeldByATransferIsRefusedWhileAPlainOneGoesOn() {
    leader.node().transferLeadership(0);
    leader.node().propose(command("plain"));
    CompletableFuture<?> fenced = leader.node().proposeAsLeader(term, command("fenced"));
    cluster.tick(2);
    assertThat(refusalOf(fenced)).isEqualTo(Reason.NOT_LEADER);
    assertThat(leader.machine().commands()).containsExactly("plain");
  }

  @Test
  void aFencedProposalIsRefusedByTheSameLeaderInALaterTerm() {
    leader.node().transferLeadership(0);
    cluster.tick(2);
    cluster.leader().node().transferLeadership(leader.id);
    cluster.tickUntil(() -> leader.node().readyTerm() > term);
    CompletableFuture<?> fenced = leader.node().proposeAsLeader(term, command("old"));
    cluster.settle();
    assertThat(refusalOf(fenced)).isEqualTo(Reason.NOT_LEADER);
  }
}
