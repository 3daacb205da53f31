// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.scenarios.Founders.OURS;
import static dev.balsa.raft.scenarios.Founders.founded;
import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.InstallSnapshotResponse;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.Peer;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The core's part in a recovery from a lost quorum. */
class RefoundingTest {
  private static final Founding NEXT = OURS.successor(2, 7);
  private static final Membership ALONE = TestNode.voters(1).withFeatureLevel(3).withFounding(NEXT);
  private static final Peer OLD = Peer.of(3, 1).withFounding(OURS, true);
  private static final Peer NEW = Peer.of(2, 1).withFounding(NEXT, true);

  private static SnapshotMetadata first(Membership members) {
    EntryId id = id(9, members.founding().index());
    return new SnapshotMetadata(id, members.at(id));
  }

  @Test
  void onlyALaterRecoveryOfTheSameGroupSupersedes() {
    Founding sibling = OURS.successor(2, 8);
    assertThat(NEXT.supersedes(OURS)).isTrue();
    assertThat(NEXT.successor(0, 7).supersedes(sibling)).isFalse();
    assertThat(List.of(OURS, NEXT, sibling))
        .allMatch(NEXT.successor(0, 7, Founders.THEIRS, OURS, sibling)::supersedes);
    assertThat(NEXT.successor(0, 7).successor(0, 9).supersedes(NEXT)).isTrue();
    assertThat(sibling).isNotEqualTo(NEXT).hasToString("a@" + sibling.index());
    assertThat(List.of(sibling, NEXT, Founders.THEIRS, Founding.NONE)).noneMatch(NEXT::supersedes);
    long nearTheEnd = (1L << 46) - 1;
    assertThat(OURS.successor(nearTheEnd, 0).index() - nearTheEnd).isGreaterThan(1L << 45);
  }

  @Test
  void theSourceCommitsItsLogOnlyWhenItHasDurablyLeftItsFounding() {
    HostedNode raw = founded().raw();
    raw.step(OLD.beats(2, id(1, 1)));
    long earlier = raw.ready().number();
    raw.beginRefounding(ALONE, 9);
    long leaving = raw.ready().number();
    raw.onPersisted(earlier);
    assertThat(raw.status().hardState().commit()).isEqualTo(1);
    raw.onPersisted(leaving);
    assertThat(raw.status().hardState().commit()).isEqualTo(3);
  }

  @Test
  void aRestartedSourceTakesNoMessageUntilItHasItsFirstSnapshot() {
    Entry leaves = Entry.of(id(9, 3), EntryType.CONFIGURATION, MembershipCodec.encode(ALONE));
    TestNode node =
        Founders.founder()
            .hardState(9, 0, 1)
            .entries(Founders.configuration(1, 1, OURS), TestNode.entry(1, 2), leaves)
            .start();
    node.receive(OLD.beats(12, id(1, 1))).campaign();
    node.raw().finishRefounding(first(ALONE.withFounding(NEXT.successor(0, 0))));
    assertThat(node.status().hardState()).isEqualTo(new HardState(9, 0, 3));
    assertThat(node.raw().isOfOtherFounding(node.peer(2).beats(1, EntryId.ZERO))).isTrue();
    assertThat(node.raw().isRefounding()).isTrue();
    assertThat(node.sent()).isEmpty();

    node.raw().finishRefounding(first(ALONE));
    assertThat(node.raw().hasReady()).isTrue();
    assertThat(node.raw().ready().persist().reset()).isEqualTo(first(ALONE));
  }

  @Test
  void theNewFoundingNotifiesAMemberOfTheOld() {
    TestNode node = Founders.founder().snapshot(first(ALONE)).hardState(9, 0, NEXT.index()).start();
    assertThat(node.campaign().leads()).isTrue();
    node.raw().finishRefounding(first(ALONE));
    assertThat(node.status().last().index()).isGreaterThan(NEXT.index());

    node.receive(OLD.asksForVote(20, id(19, 50)));
    assertThat(node.takeOnly(RequestVoteResponse.class).route().founding()).isEqualTo(NEXT);
    assertThat(node.leads()).isTrue();
    assertThat(node.violations()).isEmpty();
  }

  @Test
  void aMemberDeclaredSupersededFollowsOnlyASuccessor() {
    TestNode node = founded();
    node.raw().setSuperseded(true);
    node.raw().setSuperseded(true);
    node.campaign().receive(OLD.asksForVote(5, id(4, 9)));
    assertThat(node.sent()).isEmpty();
    assertThat(node.raw().successorFounding().supersedes(OURS)).isTrue();
    node.raw().setSuperseded(false);
    assertThat(node.raw().successorFounding()).isEqualTo(Founding.NONE);

    node.raw().setSuperseded(true);
    node.receive(NEW.beats(10, EntryId.ZERO));
    node.raw().setSuperseded(false);
    assertThat(node.raw().successorFounding()).isEqualTo(NEXT);
  }

  @Test
  void aLogWithoutACommittedFoundingCannotBeDeclaredSuperseded() {
    TestNode node = Founders.founder().start();
    node.raw().setSuperseded(true);
    assertThat(node.raw().successorFounding()).isEqualTo(Founding.NONE);
  }

  @Test
  void aSupersededMemberOnlyFetchesTheNewState() {
    TestNode node = founded();
    assertThat(node.raw().successorFounding()).isEqualTo(Founding.NONE);
    node.receive(NEW.beats(10, EntryId.ZERO)).campaign();
    node.receive(
        OLD.appends(1, id(1, 2), 3, 1),
        OLD.asksForVote(5, id(4, 9)),
        NEW.asksForVote(11, id(10, NEXT.index())));
    assertThat(node.raw().successorFounding()).isEqualTo(NEXT);
    assertThat(node.raw().isOfOtherFounding(OLD.beats(1, EntryId.ZERO))).isTrue();
    assertThat(node.sent()).isEmpty();

    SnapshotMetadata state = first(Founders.UNBOUND.withFounding(NEXT));
    node.receive(NEW.offers(10, state));
    assertThat(node.takeOnly(InstallSnapshotResponse.class).route().founding())
        .isEqualTo(Founding.NONE);
    node.raw().onSnapshotReceived(state.id(), state);
    assertThat(Founders.foundingOf(node)).isEqualTo(NEXT);
    assertThat(node.raw().successorFounding()).isEqualTo(Founding.NONE);
  }

  @Test
  void refusesWhatIsNoRecovery() {
    HostedNode raw = founded().raw();
    assertThatIllegalArgumentException().isThrownBy(() -> raw.beginRefounding(ALONE, 1));
    for (Membership wrong :
        List.of(
            ALONE.withFeatureLevel(2),
            ALONE.withFounding(OURS),
            Founders.UNBOUND.withFounding(NEXT))) {
      assertThatIllegalArgumentException().isThrownBy(() -> raw.beginRefounding(wrong, 9));
    }
    assertThat(raw.status().last()).isEqualTo(id(1, 2));
  }
}
