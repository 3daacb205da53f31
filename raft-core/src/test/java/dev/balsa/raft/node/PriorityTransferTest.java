// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader transfers to a voter of higher priority. An election timeout is 10 ticks. */
@Tag("slow")
class PriorityTransferTest {
  private final TestCluster cluster = TestCluster.ofThree();
  private final TestMember leader = cluster.leader();
  private final TestMember preferred = cluster.other(leader);
  private final TestMember third = cluster.other(leader, preferred);

  private void change(MembershipChange change) {
    cluster.tick(5);
    CompletableFuture<Membership> done = leader.node().changeMembership(change);
    cluster.tickUntilDone(done);
    assertThat(done).isCompleted();
  }

  private long term() {
    return third.status().hardState().term();
  }

  @Test
  void leadershipGoesToTheHighestPriorityAndReturnsAfterACrash() {
    change(MembershipChange.none().setPriority(preferred.id, 2).setPriority(third.id, 1));
    long before = term();
    cluster.tick(100);
    assertThat(cluster.leader()).isSameAs(preferred);
    assertThat(term()).isEqualTo(before + 1);
    cluster.crash(preferred.id);
    cluster.tick(200);
    assertThat(cluster.leader()).isSameAs(third);
    assertThat(term()).isEqualTo(before + 2);
    cluster.start(preferred.id);
    cluster.tick(30);
    assertThat(cluster.leader()).isSameAs(preferred);
  }

  @Test
  void aMemberThatCannotAnswerGetsNoTransfer() {
    cluster.network.dropSilently(preferred.id, leader.id);
    change(MembershipChange.none().setPriority(preferred.id, 1));
    for (int i = 0; i < 200; i++) {
      cluster.tick(1);
      assertThat(leader.status().transferee()).isZero();
    }
    assertThat(cluster.leader()).isSameAs(leader);
  }

  @Test
  void aMemberWhoseDiskHasStalledGetsNoTransfer() {
    cluster.tick(5);
    preferred.held.add("log");
    change(MembershipChange.none().setPriority(preferred.id, 1));
    for (int i = 0; i < 100; i++) {
      if (i >= 50) {
        var _ = leader.node().propose(Tally.command("c" + i));
      }
      cluster.tick(1);
      assertThat(leader.status().transferee()).isZero();
    }
    preferred.held.clear();
    for (int i = 0; i < 20; i++) {
      var _ = third.node().propose(Tally.command("d" + i));
      cluster.tick(1);
    }
    assertThat(cluster.leader()).isSameAs(preferred);
  }

  @Test
  void aFlappingMemberIsGivenLeadershipOnlyAFewTimes() {
    change(MembershipChange.none().setPriority(preferred.id, 1));
    for (int i = 0; i < 20; i++) {
      cluster.tick(50);
      cluster.cutOff(preferred.id);
      cluster.tick(40);
      cluster.network.healAll();
    }
    // Each of the other two tries after 1, 2 and 4 election timeouts of health, and then needs 8.
    assertThat(preferred.leaderEvents.size() / 2).isBetween(2, 6);
    cluster.tick(120);
    assertThat(cluster.leader()).isSameAs(preferred);
  }

  @Test
  void aLearnerOfHigherPriorityChangesNothing() {
    change(MembershipChange.none().demote(preferred.id));
    change(MembershipChange.none().setPriority(preferred.id, 9));
    long before = term();
    cluster.tick(100);
    assertThat(term()).isEqualTo(before);
  }

  @Test
  void prioritiesDoNotChangeTheClusterId() {
    Members plain = Members.of("1=a:1", "2=b:1");
    Members ranked = plain.withPriority(2, 5);
    assertThat(ranked.clusterId("t")).isEqualTo(plain.clusterId("t"));
    assertThat(ranked.membership().members()).extracting(Member::priority).containsExactly(0, 5);
    assertThatThrownBy(() -> plain.withPriority(3, 1))
        .hasMessageContaining("member 3 is not among");
  }
}
