// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.scenarios.Founders.OURS;
import static dev.balsa.raft.scenarios.Founders.THEIRS;
import static dev.balsa.raft.scenarios.Founders.UNBOUND;
import static dev.balsa.raft.scenarios.Founders.configuration;
import static dev.balsa.raft.scenarios.Founders.empty;
import static dev.balsa.raft.scenarios.Founders.founded;
import static dev.balsa.raft.scenarios.Founders.founder;
import static dev.balsa.raft.scenarios.Founders.foundingOf;
import static dev.balsa.raft.scenarios.Founders.pending;
import static dev.balsa.raft.testkit.TestNode.entry;
import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.PeerViolation.Kind;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.testkit.Peer;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member meets another founding, whose entries have the terms and indexes of its own. */
class TwoFoundingsTest {
  private static final Peer FOUNDED = Peer.of(2, 1).withFounding(THEIRS, true);
  private static final Peer PENDING = Peer.of(2, 1).withFounding(THEIRS, false);

  private static SnapshotMetadata snapshot(Founding founding) {
    return new SnapshotMetadata(id(1, 2), UNBOUND.withFounding(founding).at(id(1, 1)));
  }

  private static Message appendsFounding(Peer leader, long commit) {
    Entry entry = configuration(1, 1, leader.route().founding());
    return new AppendEntries(leader.route(), 1, EntryId.ZERO, List.of(entry), commit);
  }

  private static void assertOnlyNotifies(TestNode node, Message message) {
    Status before = node.status();
    Route back = Route.of(before, UNBOUND.member(message.from()).memberId());
    assertThat(node.receive(message).status()).as("%s", message).isEqualTo(before);
    assertThat(node.sent())
        .containsExactly(new RequestVoteResponse(back, 0, true, false, EntryId.ZERO));
    node.sent().clear();
  }

  private static List<Message> claimsOf(Peer peer) {
    return List.of(
        peer.appends(1, id(1, 2), 3, 1),
        peer.beats(5, id(1, 2)),
        peer.offers(5, snapshot(THEIRS)),
        peer.asksForVote(5, id(4, 9)));
  }

  @Test
  @Tag("R-84")
  void aCommittedFoundingIsRefusedAndReported() {
    TestNode node = founded();
    claimsOf(FOUNDED).forEach(message -> assertOnlyNotifies(node, message));
    assertOnlyNotifies(node, FOUNDED.asksForRead(5, 1));
    assertOnlyNotifies(node, FOUNDED.forwards(5, 1, "a"));
    assertThat(node.violations()).hasSize(6).containsOnly(Kind.OTHER_FOUNDING);
    assertThat(node.raw().isOfOtherFounding(FOUNDED.beats(1, EntryId.ZERO))).isTrue();
    assertThat(node.raw().isOfOtherFounding(node.peer(2).beats(1, EntryId.ZERO))).isFalse();
  }

  @Test
  @Tag("R-84")
  void aVoteOfAnotherFoundingNeitherCountsNorIsAnswered() {
    TestNode node = founded().campaign();
    node.sent().clear();
    assertThat(node.receive(FOUNDED.preVotes(2, true)).role()).isEqualTo(RoleType.PRE_CANDIDATE);
    assertThat(node.sent()).isEmpty();
  }

  @Test
  @Tag("R-84")
  void anUncommittedFoundingCannotLeadAndIsNoConflict() {
    TestNode node = founded();
    claimsOf(PENDING).forEach(message -> assertOnlyNotifies(node, message));
    assertThat(node.violations()).isEmpty();
  }

  @Test
  @Tag("R-84")
  void aLogWithoutAnIdRefusesAFoundingAtACommittedIndex() {
    assertOnlyNotifies(
        founder().terms(1, 1).hardState(1, 0, 1).start(), FOUNDED.beats(5, id(1, 2)));
  }

  @Test
  void aMemberWithAnUncommittedIdStillVotesAndIsRepaired() {
    TestNode node = founded().campaign();
    node.receive(PENDING.preVotes(2, true), PENDING.votes(2, true));
    assertThat(node.leads()).isTrue();
    node.sent().clear();
    node.receive(PENDING.rejects(2, 2, EntryId.ZERO));
    assertThat(node.takeOnly(AppendEntries.class).prev()).isEqualTo(EntryId.ZERO);
  }

  @Test
  void anEmptyCandidateIsNotifiedEvenWhileALeaderIsAlive() {
    TestNode node = founded();
    node.receive(node.peer(3).beats(1, id(1, 1))).sent().clear();
    assertOnlyNotifies(node, node.peer(2).asksForPreVote(2, EntryId.ZERO));
  }

  @Test
  @Tag("R-85")
  void anUncommittedFoundingIsReplacedByTheLeadersEntryOfEqualTermAndIndex() {
    TestNode node = pending().receive(appendsFounding(PENDING, 0));
    assertThat(node.disk().entries()).containsExactly(configuration(1, 1, THEIRS));
    assertThat(node.takeOnly(AppendEntriesResponse.class).route().founding()).isEqualTo(THEIRS);
  }

  @Test
  void onlyTheCurrentLeaderReplacesAnUncommittedFounding() {
    TestNode node = pending();
    node.receive(PENDING.asksForPreVote(2, id(1, 1)), PENDING.beats(0, EntryId.ZERO));
    node.receive(node.peer(3).beats(1, EntryId.ZERO), PENDING.beats(1, EntryId.ZERO));
    assertThat(foundingOf(node)).isEqualTo(OURS);
    assertThat(node.violations()).containsExactly(Kind.SECOND_LEADER);
  }

  @Test
  @Tag("R-85")
  void anAcknowledgementOfAnotherFoundingsEntryCommitsNothing() {
    TestNode leader = empty().becomeLeader();
    assertThat(leader.receive(PENDING.accepts(1, 1)).commit()).isZero();
    Peer later = leader.peer(2).withFounding(new Founding(THEIRS.id(), 2), false);
    assertThat(leader.receive(later.accepts(1, 1)).commit()).isEqualTo(1);
  }

  @Test
  @Tag("R-85")
  void theCommitPointOfAnotherFoundingDoesNotCommitThisOne() {
    TestNode node = pending();
    node.receive(new RequestVote(FOUNDED.route(), 2, false, id(1, 1), id(1, 1), false));
    assertThat(node.commit()).isZero();
    assertThat(foundingOf(node)).isEqualTo(Founding.NONE);
  }

  @Test
  @Tag("R-86")
  void aLeaderThatHearsOfACommittedFoundingStepsDownForGood() {
    TestNode node = empty().becomeLeader().receive(FOUNDED.preVotes(0, false)).tick(50);
    assertThat(node.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.status().last()).isEqualTo(EntryId.ZERO);
    assertThat(node.sent()).isEmpty();
  }

  @Test
  @Tag("R-86")
  void afterAReportOnlyALogThatMayHoldThatFoundingGetsAVote() {
    TestNode node = empty().receive(FOUNDED.preVotes(0, false));
    node.receive(node.peer(3).asksForVote(1, EntryId.ZERO));
    node.receive(node.peer(3).withFounding(OURS, false).asksForVote(2, id(1, 1)));
    assertThat(node.sent()).isEmpty();
    node.receive(PENDING.asksForVote(3, id(1, 1)));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isTrue();
    // An earlier version names no founding.
    node.receive(node.peer(3).asksForVote(4, id(1, 1)));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isTrue();
  }

  @Test
  void anEmptiedFounderAnswersALeaderThatAddressesItsPredecessor() {
    Peer leader = new Peer(new Route(TestNode.memberId(2), new MemberId(1, 11), THEIRS, true));
    TestNode node = empty();
    assertOnlyNotifies(node, leader.beats(1, EntryId.ZERO));
    node.raw().withdraw();
    assertThat(node.receive(leader.beats(1, EntryId.ZERO)).sent()).isEmpty();
  }

  @Test
  void aMemberCampaignsAgainOnceItHoldsTheReportedFounding() {
    TestNode node = empty().receive(appendsFounding(FOUNDED, 0)).campaign();
    assertThat(node.role()).isEqualTo(RoleType.PRE_CANDIDATE);
  }

  @Test
  void aReportEndsWhenTheOwnFoundingCommits() {
    Peer late = Peer.of(2, 1).withFounding(new Founding(THEIRS.id(), 9), true);
    TestNode node = empty().receive(late.preVotes(0, false));
    node.receive(appendsFounding(node.peer(3).withFounding(OURS, false), 1)).campaign();
    assertThat(node.role()).isEqualTo(RoleType.PRE_CANDIDATE);
  }

  @Test
  void aReportEndsWhenItsIndexCommitsThoughAnEarlierVersionDropsTheId() {
    TestNode node = empty().receive(appendsFounding(FOUNDED, 1));
    List<Entry> dropped = List.of(configuration(2, 2, Founding.NONE));
    node.receive(new AppendEntries(node.peer(3).route(), 2, id(1, 1), dropped, 2)).campaign();
    assertThat(node.role()).isEqualTo(RoleType.PRE_CANDIDATE);
  }

  @Test
  @Tag("R-84")
  void aSnapshotThatArrivesAfterAnotherFoundingCommittedIsDropped() {
    TestNode node = empty().receive(FOUNDED.offers(1, snapshot(THEIRS)));
    // Member 2 was emptied, and leads the same term again.
    node.receive(appendsFounding(node.peer(2).withIncarnation(22).withFounding(OURS, true), 1));
    node.completeSnapshotFetch(new TestNode.SnapshotFile(snapshot(THEIRS), List.of("b")));
    assertThat(foundingOf(node)).isEqualTo(OURS);
    assertThat(node.commands()).isEmpty();
  }

  @Test
  @Tag("R-85")
  void aSnapshotReplacesAnUncommittedFoundingOfEqualTermAndIndex() {
    SnapshotMetadata first = new SnapshotMetadata(id(1, 1), snapshot(THEIRS).membership());
    TestNode node = empty().receive(FOUNDED.offers(1, first));
    node.receive(appendsFounding(node.peer(2).withIncarnation(22).withFounding(OURS, false), 0));
    node.completeSnapshotFetch(new TestNode.SnapshotFile(first, List.of()));
    assertThat(foundingOf(node)).isEqualTo(THEIRS);
  }

  @Test
  @Tag("R-89")
  void aLeaderThatNamesNoFoundingAndContradictsACommittedEntryIsReported() {
    Peer leader = Peer.of(2, 1);
    for (Message message :
        List.of(
            leader.beats(3, id(3, 6)),
            leader.offers(3, new SnapshotMetadata(id(3, 6), UNBOUND)),
            leader.beats(3, id(3, 2)),
            leader.appends(3, id(3, 2), 0))) {
      TestNode node = compacted().receive(message);
      assertThat(node.violations()).as("%s", message).containsExactly(Kind.TRUNCATES_COMMITTED);
      assertThat(node.sent()).isEmpty();
    }
    assertThat(compacted().receive(leader.beats(3, id(2, 2))).violations()).isEmpty();
  }

  private static TestNode compacted() {
    return founder().snapshotAt(2, 5).terms(2).hardState(2, 0, 6).start();
  }

  @ParameterizedTest
  @CsvSource({"1, 0, true", "2, 0, false", "1, 1, false"})
  void aSoleFounderWithImportedDataFollowsNoOtherFounding(
      long voter, long configured, boolean refuses) {
    var imported =
        new SnapshotMetadata(id(1, 1), TestNode.voters(voter).at(id(configured, configured)));
    TestNode node = TestNode.member(1, 1).snapshot(imported).hardState(1, 0, 1).start();
    Peer other = Peer.of(2, 1).withFounding(new Founding(77, 2), true);

    assertThat(node.raw().isOfOtherFounding(other.appends(5, id(1, 1), 2, 5))).isEqualTo(refuses);
  }

  @Test
  void aFounderThatIsSentItsOwnImportFollowsTheSender() {
    var imported = new SnapshotMetadata(id(1, 1), TestNode.voters(1));
    Peer leader = Peer.of(2, 1).withFounding(new Founding(77, 2), true);
    TestNode node = TestNode.outsider(1).start().receive(leader.offers(5, imported));
    node.completeSnapshotFetch(new TestNode.SnapshotFile(imported, List.of("a")));
    assertThat(node.commit()).isEqualTo(1);
    assertThat(node.raw().isOfOtherFounding(leader.beats(5, id(1, 1)))).isFalse();

    var restarted = TestNode.member(1, 1).snapshot(imported).hardState(5, 0, 1).start().raw();
    restarted.startAsReplacement(false);
    assertThat(restarted.isOfOtherFounding(leader.beats(5, id(1, 1)))).isFalse();
  }
}
