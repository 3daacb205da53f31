// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.waiting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.TestMember;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Once a group counts as settled, its leader appends no further configuration by itself. */
class GroupWaitsTest {
  private final TestCluster cluster = TestCluster.ofThree();

  @Test
  void aNewGroupSettlesOnlyWithAllFounders() {
    cluster.foundByMajority();
    cluster.crash(3);
    cluster.leader();
    cluster.tick(50);
    assertThat(isSettled(cluster.all().subList(0, 2))).isFalse();

    cluster.start(3);
    assertThat(settledMembership().isBound()).isTrue();
  }

  @Test
  void anAutomaticPromotionIsAwaited() {
    settledMembership();
    Member learner = Member.of(4, "m4").withAutoPromote();
    cluster.tickUntilDone(
        cluster.leader().node().changeMembership(MembershipChange.none().addLearner(learner)));
    cluster.tick(5);
    assertThat(isSettled(cluster.all())).isFalse();

    cluster.join(4);
    assertThat(settledMembership().isVoter(4)).isTrue();
  }

  private Membership settledMembership() {
    cluster.tickUntil(() -> isSettled(cluster.all()));
    Membership settled = cluster.member(1).status().membership();
    cluster.tick(50);
    assertThat(cluster.leader().status().membership()).isEqualTo(settled);
    return settled;
  }

  private static boolean isSettled(List<TestMember> members) {
    return GroupWaits.isSettled(members.stream().map(TestMember::status).toList());
  }
}
