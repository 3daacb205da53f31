// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A learner becomes a voter when it has what a voter needs, and not before. */
class PromotionTest {
  private static final MembershipChange CHANGE = MembershipChange.none();

  /** Three elections, each after the longest timeout. */
  private static final int MAX_TICKS = 60;

  /** What it lacks has to be read from disk first: nobody knows how long that takes. */
  @Test
  void oneThatLacksWhatIsNotInMemoryHasNotCaughtUp() {
    TestNode leader =
        TestNode.member(1, 3).config(c -> c.entryCacheBytes(0)).start().becomeLeader();
    leader.receive(leader.peer(2).accepts(1, 1), leader.peer(3).accepts(1, 1));
    leader.change(CHANGE.addLearner(Member.of(4, "").bound(1004)));
    leader.receive(leader.peer(2).accepts(1, 2), leader.peer(4).accepts(1, 2));
    leader.propose("a");
    leader.receive(leader.peer(2).accepts(1, 3));
    assertThat(leader.change(CHANGE.promote(4)).refusal().reason())
        .isEqualTo(Reason.LEARNER_BEHIND);
    leader.receive(leader.peer(4).accepts(1, 3));
    assertThat(leader.change(CHANGE.promote(4)).isAccepted()).isTrue();
  }

  /**
   * A promotion got no further than the leader's own log; the next leader fails after its first
   * entry has reached the learner alone. Who knows of the promotion needs the learner's vote, and
   * the learner, who does not, never stands itself.
   */
  @Test
  void aPromotionThatCameToNothingLeavesSomebodyWhoCanBeElected() {
    CoreCluster cluster = CoreCluster.of(3).elect(1);
    cluster.tickAll(12).join(4);
    cluster.change(1, CHANGE.addLearner(Member.of(4, "").bound(1004)));
    cluster.tickAll(3).isolate(1);
    cluster.change(1, CHANGE.promote(4));
    cluster.hold(message -> message instanceof AppendEntries && message.to() == 3).elect(2);
    cluster.tick(1, 10);
    assertThat(cluster.node(1).leads()).as("without the others").isFalse();
    cluster.crash(2).heal().drop(message -> true).hold(message -> false);
    cluster.tickUntilSomebodyLeadsAmong(1, 3, 4);
  }

  /**
   * Only the promoted one can win, and needs the votes of three who take it for a learner. These
   * have no pre-vote, stand in turns, vote for each other, and never tell it of their terms.
   */
  @Test
  void thoseWhoMissedAPromotionDoNotKeepThePromotedOneFromWinningForLong() {
    for (long seed = 0; seed < 100; seed++) {
      assertThat(ticksUntilPromotedLeads(seed)).as("seed %d", seed).isLessThan(MAX_TICKS);
    }
  }

  private static int ticksUntilPromotedLeads(long seed) {
    CoreCluster cluster = CoreCluster.of(6, c -> c.preVote(false).seed(seed));
    cluster.tickUntilSomebodyLeadsAmong(1).tickAll(12).join(7);
    cluster.change(1, CHANGE.addLearner(Member.of(7, "").bound(1007)));
    cluster.tickAll(3).partition(List.of(1L, 7L), List.of(2L, 3L, 4L, 5L, 6L));
    cluster.change(1, CHANGE.promote(7));
    cluster.settle().crash(1).crash(5).crash(6).heal();
    int ticks = 0;
    while (!cluster.node(7).leads() && ticks < MAX_TICKS) {
      cluster.tickAll(1);
      ticks++;
    }
    return ticks;
  }

  @Test
  void learnerThatLacksOnlyRecentCommitsHasCaughtUp() {
    TestNode leader = TestNode.member(1, 3).config(c -> c.entryCacheBytes(0)).start();
    leader.raw().setRecentCommit(1);
    leader.becomeLeader().receive(leader.peer(2).accepts(1, 1), leader.peer(3).accepts(1, 1));
    leader.change(CHANGE.addLearner(Member.of(4, "").bound(1004)));
    leader.receive(leader.peer(2).accepts(1, 2), leader.peer(4).accepts(1, 2));
    leader.propose("a");
    leader.receive(leader.peer(2).accepts(1, 3));
    assertThat(leader.raw().isCaughtUp(4)).as("set before it led").isFalse();
    leader.raw().setRecentCommit(3);
    assertThat(leader.raw().isCaughtUp(4)).isFalse();
    leader.raw().setRecentCommit(2);
    assertThat(leader.raw().checkMembership(CHANGE.promote(4))).isNull();
    leader.raw().unreachable(4);
    assertThat(leader.raw().isCaughtUp(4)).isFalse();
  }

  /** It would refuse the commands before it. */
  @Test
  void aLearnerWithoutRoomIsSentAConfigurationOnceThatIsCommitted() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.receive(leader.peer(2).accepts(1, 1), leader.peer(3).accepts(1, 1));
    leader.change(CHANGE.addLearner(Member.of(4, "").bound(1004)));
    leader.receive(leader.peer(2).accepts(1, 2), leader.peer(4).accepts(1, 2));
    leader.receive(leader.peer(4).answersBeatFull(1, 0), leader.peer(4).accepts(1, 2));
    leader.propose("a");
    leader.receive(leader.peer(2).accepts(1, 3));
    leader.change(CHANGE.remove(3));
    assertThat(entriesTo(4, leader)).isZero();
    leader.receive(leader.peer(2).accepts(1, 4));
    assertThat(entriesTo(4, leader)).as("with the command before it").isEqualTo(2);
  }

  private static int entriesTo(long peer, TestNode leader) {
    return leader.takeSent(AppendEntries.class).stream()
        .filter(append -> append.to() == peer)
        .mapToInt(append -> append.entries().size())
        .sum();
  }
}
