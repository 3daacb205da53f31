// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.dissertation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import org.junit.jupiter.api.Test;

/** The core's part in raising the feature level and in checking a change before it is made. */
class FeatureLevelTest {
  private final CoreCluster cluster = CoreCluster.of(3).elect(1).tickAll(3);
  private final TestNode leader = cluster.node(1);

  @Test
  void theLevelIsReplicatedSurvivesChangesAndNeverFalls() {
    assertThat(leader.raw().raiseFeatureLevel(2).isAccepted()).isTrue();
    assertThat(leader.raw().raiseFeatureLevel(3).refusal().reason())
        .isEqualTo(Reason.CHANGE_PENDING);
    cluster.tickAll(2);
    cluster.change(1, MembershipChange.none().demote(3));
    cluster.tickAll(2);
    assertThat(cluster.nodes()).allMatch(node -> node.status().membership().featureLevel() == 2);
    assertThat(leader.raw().raiseFeatureLevel(2).refusal().reason())
        .isEqualTo(Reason.INVALID_CHANGE);
  }

  @Test
  void theFoundingLevelIsWrittenWithTheFoundingId() {
    TestNode founder = TestNode.member(1, 1).membership(TestNode.voters(1)).start();
    founder.raw().setFoundingId(7);
    founder.raw().setFoundingFeatureLevel(1);
    founder.goOnWithCopy();
    founder.campaign().tick(3);
    assertThat(founder.status().membership().isBound()).isTrue();
    assertThat(founder.status().membership().featureLevel()).isEqualTo(1);
    assertThat(founder.status().last().index()).isEqualTo(2);
    assertThat(founder.raw().raiseFeatureLevel(2).isAccepted()).isTrue();
  }

  @Test
  void aCheckAppendsNothingAndOnlyTheLeaderAnswers() {
    MembershipChange remove = MembershipChange.none().remove(3);
    long last = leader.status().last().index();
    assertThat(leader.raw().checkMembership(remove)).isNull();
    assertThat(leader.status().last().index()).isEqualTo(last);
    TestNode follower = cluster.node(2);
    assertThat(follower.raw().checkMembership(remove).reason()).isEqualTo(Reason.NOT_LEADER);
    assertThat(follower.raw().raiseFeatureLevel(1).refusal().reason()).isEqualTo(Reason.NOT_LEADER);
    cluster.change(1, remove);
    assertThat(leader.raw().formerIncarnation(3)).isEqualTo(TestNode.memberId(3).incarnation());
    assertThat(leader.raw().formerIncarnation(2)).isZero();
    assertThat(follower.raw().formerIncarnation(3)).isZero();
  }
}
