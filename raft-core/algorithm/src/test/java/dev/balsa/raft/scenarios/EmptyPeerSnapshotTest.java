// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code HostedNode.requireSnapshotForEmptyPeers}. The leader always has its whole log. */
class EmptyPeerSnapshotTest {
  private static final int WHOLE_LOG = 100;

  private final CoreCluster cluster = CoreCluster.of(3);
  private final TestNode leader = cluster.node(1);

  private void electAndWrite() {
    cluster.elect(1).propose(1, "a");
    cluster.tickAll(12);
  }

  private TestNode addLearner() {
    cluster.join(4);
    cluster.change(1, MembershipChange.none().addLearner(Member.of(4, "").bound(1004)));
    cluster.tickAll(3);
    return cluster.node(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEmptyPeerGetsTheSnapshotOnlyWithTheOption(boolean isOn) {
    electAndWrite();
    leader.snapshot(WHOLE_LOG);
    if (isOn) {
      leader.raw().requireSnapshotForEmptyPeers();
      leader.goOnWithCopy();
    }
    TestNode learner = addLearner();
    assertThat(leader.status().firstIndex()).isEqualTo(1);
    assertThat(learner.commands()).containsExactly("a");
    assertThat(learner.status().snapshotIndex() > 0).isEqualTo(isOn);
  }

  @Test
  void anEmptyPeerGetsNoEntryBeforeTheFirstSnapshot() {
    TestNode node = TestNode.member(1, 3).start().becomeLeader();
    node.receive(node.peer(2).accepts(1, 1));
    assertThat(node.raw().snapshotWantedAt()).isZero();
    node.raw().requireSnapshotForEmptyPeers();
    node.takeSent(Message.class);

    node.receive(node.peer(3).answersBeat(1, 0));
    assertThat(node.takeSent(AppendEntries.class)).noneMatch(append -> append.to() == 3);
    assertThat(node.raw().snapshotWantedAt()).isEqualTo(1);
    node.snapshot(WHOLE_LOG);
    node.receive(node.peer(3).answersBeat(1, 0));
    assertThat(node.takeSent(InstallSnapshot.class)).isNotEmpty().allMatch(each -> each.to() == 3);
  }

  @Test
  void foundersGetTheFirstEntries() {
    leader.raw().requireSnapshotForEmptyPeers();
    electAndWrite();
    assertThat(cluster.nodes()).allMatch(node -> node.commands().contains("a"));
    assertThat(cluster.nodes()).allMatch(node -> node.status().snapshotIndex() == 0);
  }
}
