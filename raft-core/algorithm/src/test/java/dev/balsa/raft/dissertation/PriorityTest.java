// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.dissertation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.membership.Changer;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the core does for priorities: it delays elections. An election timeout is 10 ticks. */
class PriorityTest {
  private static TestNode member(long id, int... priorities) {
    Membership plain = TestNode.boundVoters(1, 2, 3);
    List<Member> members =
        plain.members().stream()
            .map(each -> each.withPriority(priorities[(int) each.id() - 1]))
            .toList();
    return TestNode.member(id, 3)
        .config(config -> config.preVote(true).checkQuorum(true))
        .membership(plain.withMembers(members))
        .start();
  }

  private static int ticksUntilCampaign(TestNode node) {
    int ticks = 0;
    for (; node.role() == RoleType.FOLLOWER && ticks < 100; ticks++) {
      node.tick(1);
    }
    return ticks;
  }

  @Test
  void anOutrankedVoterWaitsOneMoreElectionTimeout() {
    int plain = ticksUntilCampaign(member(1, 0, 0, 0));
    assertThat(ticksUntilCampaign(member(1, 7, 7, 7))).isEqualTo(plain);
    assertThat(ticksUntilCampaign(member(1, 1, 1, 0))).isEqualTo(plain);
    assertThat(ticksUntilCampaign(member(1, 0, 1, 2))).isEqualTo(plain + 10);
  }

  @Test
  void theSilentLeadersPriorityDelaysNoElection() {
    TestNode node = member(1, 0, 9, 0);
    node.receive(node.peer(2).beats(1, EntryId.ZERO));
    assertThat(ticksUntilCampaign(node)).isLessThan(20);
  }

  @Test
  void aHastenedElectionGoesInOrderOfPriority() {
    for (long id = 1; id <= 3; id++) {
      TestNode node = member(id, 1, 3, 2);
      node.raw().hastenElection();
      assertThat(ticksUntilCampaign(node)).isEqualTo(List.of(3, 1, 2).get((int) id - 1));
    }
  }

  @Test
  @Tag("R-20")
  void theHighestPriorityVotesForTheLowest() {
    TestNode low = member(1, 0, 9, 5);
    TestNode high = member(2, 0, 9, 5);
    ticksUntilCampaign(low);
    for (int round = 0; round < 2; round++) {
      low.takeSent(RequestVote.class).stream().filter(ask -> ask.to() == 2).forEach(high::receive);
      List.copyOf(high.sent()).forEach(low::receive);
      high.sent().clear();
    }
    assertThat(low.leads()).isTrue();
  }

  @Test
  void aPriorityCanBeChanged() {
    Membership before = Membership.bootstrap(List.of(Member.of(1, "a").withAutoPromote()));
    Membership after =
        Changer.change(before, MembershipChange.none().setPriority(1, 4)).membership();
    assertThat(after.member(1))
        .isEqualTo(new Member(before.member(1).memberId(), false, 4, true, "a"));
  }

  @Test
  void aPeerIsCaughtUpWhileItAnswersAndHasWhatIsCommitted() {
    TestNode leader = TestNode.member(1, 3).start();
    assertThat(leader.raw().isCaughtUp(2)).as("no leader").isFalse();
    leader.becomeLeader();
    assertThat(leader.raw().isCaughtUp(2)).as("no commit").isFalse();
    leader.receive(leader.peer(2).accepts(1, 1));
    assertThat(leader.raw().isCaughtUp(2)).isTrue();
    assertThat(leader.raw().isCaughtUp(3)).as("no answer yet").isFalse();
    assertThat(leader.raw().isCaughtUp(9)).as("no member").isFalse();
    for (int i = 0; i < 10; i++) {
      leader.tick(1).receive(leader.peer(3).answersBeat(1, 0));
    }
    assertThat(leader.leads()).isTrue();
    assertThat(leader.raw().isCaughtUp(2)).as("silent").isFalse();
  }

  @Test
  void aPeerWithAFullDiskIsNotCaughtUp() {
    CoreCluster cluster = CoreCluster.of(3).elect(1);
    cluster.node(2).raw().storageFull(true);
    cluster.node(1).tick(1);
    cluster.settle();
    assertThat(cluster.node(1).raw().isCaughtUp(2)).isFalse();
    assertThat(cluster.node(1).raw().isCaughtUp(3)).isTrue();
  }
}
