// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.testkit.TestNode.settledLeader;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A configuration change during a leadership transfer does not cost an election timeout. */
class TransferWithConfigurationTest {

  /** Two candidates in one term would split the vote of the two remaining voters. */
  @Test
  void removedLeaderDoesNotStartASecondCandidate() {
    TestNode leader = settledLeader(3);
    leader.propose("a");
    leader.transferTo(3);
    EntryId removal = leader.change(MembershipChange.none().remove(1)).first();
    leader.receive(leader.peer(3).accepts(1, removal.index()));
    leader.receive(leader.peer(2).accepts(1, removal.index()));
    assertThat(leader.commit()).isEqualTo(removal.index());
    assertThat(leader.takeSent(TimeoutNow.class)).extracting(Message::to).containsExactly(3L);
  }

  @Test
  void removedLeaderKeepsTheRequestedTargetIfNoMemberIsFurther() {
    TestNode leader = settledLeader(3);
    leader.propose("a");
    leader.transferTo(3);
    EntryId removal = leader.change(MembershipChange.none().remove(1)).first();
    leader.receive(leader.peer(2).accepts(1, removal.index()));
    leader.receive(leader.peer(3).accepts(1, removal.index()));
    assertThat(leader.takeSent(TimeoutNow.class)).extracting(Message::to).containsExactly(3L);
  }

  @Test
  void transferToAnyMemberKeepsATargetThatIsCampaigning() {
    TestNode leader = settledLeader(3);
    leader.transferTo(3);
    leader.receive(leader.peer(3).answersBeatFull(1, 0));
    assertThat(leader.transferTo(0)).isNull();
    assertThat(leader.takeSent(TimeoutNow.class)).extracting(Message::to).containsExactly(3L);
  }

  /** The first target campaigns with the log as it was, whichever member is the target now. */
  @Test
  void configurationStaysFrozenWhenTheTargetIsReplaced() {
    TestNode leader = settledLeader(3);
    leader.propose("a");
    leader.receive(leader.peer(2).accepts(1, 2));
    leader.transferTo(2);
    leader.transferTo(3);
    MembershipChange change = MembershipChange.none().addLearner(Member.of(4, ""));
    assertThat(leader.change(change).isAccepted()).isFalse();
    assertThat(leader.change(change).refusal().reason()).isEqualTo(Reason.TRANSFERRING);
    for (int i = 0; i < 10; i++) {
      leader.tick(1).receive(leader.peer(2).answersBeat(1, 0));
    }
    leader.transferTo(3);
    assertThat(leader.change(change).isAccepted()).as("both transfers timed out").isTrue();
  }

  /** Includes what the leader appends by itself: incarnations, and the end of a joint phase. */
  @Test
  @Tag("slow")
  void transferCompletesWithoutATimeoutInAnyDeliveryOrder() {
    Member four = Member.of(4, "");
    List<MembershipChange> changes =
        List.of(
            MembershipChange.none().addLearner(four),
            MembershipChange.none().addVoter(four),
            MembershipChange.none().remove(1),
            MembershipChange.none().remove(2),
            MembershipChange.none().demote(1),
            MembershipChange.none().addVoter(four).remove(1),
            MembershipChange.none().addVoter(four).remove(2),
            MembershipChange.none().remove(1).remove(2));
    for (int seed = 0; seed < 400; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      MembershipChange change = changes.get(seed % changes.size());
      CoreCluster cluster = CoreCluster.of(3).elect(1).join(4).tickAll(1);
      TestNode old = cluster.node(1);
      cluster.propose(1, "a");
      int changeAt = random.nextInt(8);
      int transferAt = random.nextInt(8);
      int tickAt = random.nextInt(24);
      for (int step = 0; step < 24 || cluster.inFlightCount() > 0; step++) {
        if (step == transferAt) {
          assertThat(old.transferTo(3)).isNull();
        }
        if (step == changeAt) {
          old.change(change);
        }
        cluster.tick(1, step == tickAt ? 1 : 0);
        deliverOnRandomLink(cluster, random);
      }
      assertThat(cluster.leader()).as("seed %d: %s", seed, change).isNotNull().isNotSameAs(old);
      assertThat(cluster.leader().term()).as("seed %d: %s", seed, change).isEqualTo(2);
    }
  }

  /** Keeps the order within each link, as a transport does. */
  private static void deliverOnRandomLink(CoreCluster cluster, SplittableRandom random) {
    List<Message> all = cluster.inFlight();
    if (!all.isEmpty()) {
      Message any = all.get(random.nextInt(all.size()));
      cluster.deliver(
          all.stream()
              .filter(message -> message.from() == any.from() && message.to() == any.to())
              .findFirst()
              .orElseThrow());
    }
  }
}
