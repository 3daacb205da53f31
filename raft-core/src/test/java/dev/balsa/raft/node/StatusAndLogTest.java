// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.peers.RefusalLog;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the status, the log and the errors tell an operator. */
class StatusAndLogTest {
  private final CapturedLog log = new CapturedLog();
  private final TestCluster cluster =
      new TestCluster(3, 1, options -> options.maxCommandBytes(100).inboxCapacity(20));

  @AfterEach
  void restoreLog() {
    log.close();
  }

  private TestMember settledLeader() {
    TestMember leader = cluster.leader();
    cluster.tick(5);
    return leader;
  }

  private static void assertLeadsNothing(Status status) {
    assertThat(status.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(status.leader()).isZero();
    assertThat(status.transferee()).isZero();
    assertThat(status.progress()).isEmpty();
  }

  private static String line(TestMember member, String event) {
    return "member " + member.id + ": group 1: " + event;
  }

  @Test
  void aClosedNodeNeitherLeadsNorKnowsALeader() {
    TestCluster single = new TestCluster(1, 1, options -> {});
    for (TestMember member : List.of(single.leader(), cluster.follower())) {
      member.node().close();
      single.tick(15);
      cluster.tick(15);
      assertThat(member.node().terminated()).isCompleted();
      assertLeadsNothing(member.status());
    }
  }

  @Test
  void aFailedLeaderDoesNotLead() {
    TestMember leader = settledLeader();
    leader.machine().poison = "bad";
    cluster.tickUntilDone(leader.node().propose(Tally.command("bad")));
    assertThat(leader.node().state()).isEqualTo(NodeState.FAILED);
    assertLeadsNothing(leader.status());
  }

  @Test
  void aRemovedMemberRefusesAtOnceAndSaysWhy() {
    TestMember leader = settledLeader();
    TestMember removed = cluster.follower();
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().remove(removed.id)));
    cluster.tickUntil(() -> removed.node().state() == NodeState.REMOVED);
    for (int ticks : new int[] {0, 50}) {
      cluster.tick(ticks);
      RaftNode<Integer> node = removed.node();
      List<CompletableFuture<?>> requests =
          List.of(
              node.propose(Tally.command("a")),
              node.readIndex(),
              node.read(() -> 1),
              node.transferLeadership(0),
              node.restoreFromLeader(),
              node.changeMembership(MembershipChange.none().remove(leader.id)));
      CompletableFuture<Integer> local = node.readLocally(() -> 1);
      cluster.settle();
      for (CompletableFuture<?> request : requests) {
        assertThat(OutcomeTest.refusal(request)).isEqualTo(Refusal.Reason.NOT_A_MEMBER);
        assertThat(OutcomeTest.failure(request)).hasMessageContaining("was removed from group 1");
      }
      assertThat(local).isCompletedWithValue(1);
    }
  }

  @Test
  void limitsAreNamedWithValueAndOption() {
    TestMember leader = settledLeader();
    assertThat(OutcomeTest.failure(leader.node().propose(new byte[101])))
        .hasMessageContaining("101 bytes and maxCommandBytes is 100");
    TestMember alone = cluster.follower();
    cluster.cutOff(alone.id);
    cluster.tick(30);
    CompletableFuture<Integer> last = null;
    for (int i = 0; i < 20; i++) {
      last = alone.node().propose(new byte[3]);
    }
    assertThat(OutcomeTest.failure(alone.node().propose(new byte[3])))
        .hasMessageContaining("20 requests with 60 bytes are unanswered; inboxCapacity is 20");
    cluster.tickUntilDone(last);
    assertThat(OutcomeTest.failure(last))
        .hasMessageContaining("requestTimeout is 5000 ms; no leader is known");
  }

  @Test
  void aPeerThatKeepsDiallingIsLoggedOnceInThirtySeconds() {
    long[] nanos = {0};
    RefusalLog refusals = new RefusalLog(() -> nanos[0]);
    for (int second = 0; second <= 30; second++) {
      nanos[0] = second * 1_000_000_000L;
      refusals.warn("refused member {}", 7);
    }
    refusals.warn("refused member {}", 8);
    assertThat(log.lines("refused member")).hasSize(3);
  }

  @Test
  void theLogSaysWhoLedWhenAndWhy() {
    TestMember first = settledLeader();
    TestMember second = cluster.follower();
    cluster.tickUntilDone(first.node().transferLeadership(second.id));
    cluster.tick(3);
    cluster.cutOff(second.id);
    cluster.tickUntil(() -> cluster.leader() != second && !second.leads(1));
    TestMember third = cluster.leader();
    long term = third.status().hardState().term();
    assertThat(log.text())
        .contains(
            line(first, "becomes leader in term 1: won the election; no leader is known since"),
            line(second, "follows leader " + first.id + " in term 1"),
            line(first, "transfers leadership to " + second.id + ": transferLeadership was called"),
            line(first, "steps down as leader of term 1: member " + second.id + " campaigns"),
            line(second, "becomes leader in term 2: won the election; leader " + first.id),
            line(second, "steps down as leader of term 2: no quorum has answered"),
            line(third, "becomes leader in term " + term)
                + ": won the election; no heartbeat from leader "
                + second.id);
  }

  @Test
  void theLogShowsEachConfigurationAndAddressesCannotForgeLines() {
    TestMember leader = settledLeader();
    cluster.tickUntilDone(
        leader.node().changeMembership(MembershipChange.none().addLearner(Member.of(4, "m\r4"))));
    assertThat(log.text())
        .containsPattern("configuration at index 3 takes effect: voters .*, learners .4=m\\?4.")
        .contains(line(leader, "configuration at index 3 is committed"));
  }
}
