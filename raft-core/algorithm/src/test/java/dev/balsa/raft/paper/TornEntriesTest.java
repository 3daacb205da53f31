// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.paper;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RepairResponse;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.Route;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The one exception to the election restriction of section 5.4.1: a candidate may lack a command
 * that a voter holds, if that command is in doubt on every voter that holds it.
 */
class TornEntriesTest {
  private static final EntryId BEFORE = id(2, 2);
  private static final EntryId TORN = id(2, 3);
  private static final EntryId LAST = id(2, 4);

  private final TestNode node = holder(1, 3).start();

  private static TestNode.Builder holder(long id, int size) {
    return TestNode.member(id, size).hardState(2, 0, 1).terms(1, 2, 2, 2);
  }

  private static TestNode tear(TestNode member) {
    member.raw().setCorruptEntries(List.of(TORN), true);
    member.raw().setTornEntries(List.of(TORN), true);
    return member.settle();
  }

  private static boolean grants(TestNode voter, boolean preVote, EntryId kept, EntryId end) {
    voter.takeSent(Message.class);
    voter.receive(
        new RequestVote(
            voter.peer(2).route(), voter.term() + 1, preVote, kept, EntryId.ZERO, false, end));
    return voter.takeOnly(RequestVoteResponse.class).granted();
  }

  private static boolean grantsDrop(TestNode voter) {
    return grants(voter, false, BEFORE, LAST);
  }

  private void winPreVote() {
    tear(node).campaign().receive(node.peer(2).preVotes(3, true), node.peer(3).preVotes(3, true));
    assertThat(node.role()).isEqualTo(RoleType.CANDIDATE);
  }

  /** The configuration of the voters 1 to 3 after this change. */
  private static Membership changed(MembershipChange change) {
    TestNode leader = TestNode.settledLeader(3);
    assertThat(leader.change(change).refusal()).isNull();
    return leader.status().membership();
  }

  private static TestNode withLearner(long id) {
    Membership members = changed(MembershipChange.none().addLearner(Member.of(4, "d")));
    Membership first = MembershipCodec.decode(EntryId.ZERO, MembershipCodec.encode(members));
    return TestNode.member(id, 4).membership(first).hardState(2, 0, 1).terms(1, 2, 2, 2).start();
  }

  @Test
  void section541_dropsATornEntryOnlyWithTheVoteOfEveryVoter() {
    winPreVote();
    node.receive(node.peer(2).votes(3, true));
    assertThat(node.role()).isEqualTo(RoleType.CANDIDATE);
    assertThat(node.logTerms()).containsExactly(1, 2, 2, 2);

    node.receive(node.peer(3).votes(3, true));
    assertThat(node.leads()).isTrue();
    assertThat(node.logTerms()).containsExactly(1, 2, 3);
    assertThat(node.raw().firstCorruptIndex()).isZero();
  }

  @Test
  void section541_anIntactCopyOnOneVoterBlocksTheDropAndIsElected() {
    CoreCluster cluster =
        CoreCluster.ofMembers(tear(node), tear(holder(2, 3).start()), holder(3, 3).start());
    node.campaign();
    cluster.settle();
    assertThat(cluster.nodes()).allMatch(each -> each.term() == 2 && !each.leads());

    cluster.elect(3);
    assertThat(cluster.node(3).logTerms()).containsExactly(1, 2, 2, 2, 3);
  }

  @Test
  void section53_theWinnersFirstEntryTruncatesTheOtherLogs() {
    TestNode lacking = TestNode.member(3, 3).hardState(2, 0, 1).terms(1, 2).start();
    CoreCluster cluster = CoreCluster.ofMembers(tear(node), tear(holder(2, 3).start()), lacking);
    lacking.campaign();
    assertThat(cluster.settle().count(RoleType.LEADER)).isZero();

    cluster.elect(1);
    assertThat(cluster.nodes())
        .allSatisfy(each -> assertThat(each.logTerms()).endsWith(2, node.term()).hasSize(3));
    assertThat(node.commit()).isEqualTo(3);
  }

  @Test
  void section541_aTornMemberJudgesOrdinaryCandidatesByItsWholeLog() {
    assertThat(grants(tear(node), false, BEFORE, EntryId.ZERO)).isFalse();
    assertThat(grants(node, false, LAST, EntryId.ZERO)).isTrue();
  }

  @Test
  void section53_aTornMemberAcknowledgesNothingFromThatEntryOn() {
    tear(node).receive(node.peer(2).appends(2, LAST, 0));
    assertThat(node.takeOnly(AppendEntriesResponse.class).index()).isEqualTo(BEFORE.index());
  }

  @Test
  void aVoterAgreesOnlyToDropFromItsOwnFirstCorruptEntry() {
    assertThat(grants(tear(node), false, id(1, 1), LAST)).isFalse();
    assertThat(grantsDrop(node)).isTrue();
  }

  @Test
  void aCorruptCopyThatWasDurableBlocksTheDrop() {
    node.raw().setCorruptEntries(List.of(TORN, LAST), true);
    node.raw().setTornEntries(List.of(LAST), true);
    assertThat(grantsDrop(node)).isFalse();
    assertThat(node.campaign().tick(50).role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.raw().membershipBeforeTorn()).isNull();
  }

  @Test
  void aCommittedEntryIsNeverDropped() {
    TestNode committed = tear(holder(1, 3).start());
    committed.holdFetches(true).receive(committed.peer(2).beats(2, TORN));
    assertThat(grantsDrop(committed)).isFalse();
    assertThat(committed.campaign().role()).isEqualTo(RoleType.FOLLOWER);
  }

  @Test
  void theCandidateGivesUpIfAVoteShowsThatTheEntryIsCommitted() {
    winPreVote();
    node.holdFetches(true)
        .receive(
            node.peer(2).votes(3, true),
            new RequestVoteResponse(node.peer(3).route(), 3, false, true, TORN));
    assertThat(node.leads()).isFalse();
    assertThat(node.logTerms()).containsExactly(1, 2, 2, 2);
  }

  @Test
  void theCandidateGivesUpIfItsEntryWasRepairedMeanwhile() {
    winPreVote();
    node.raw().setCorruptEntries(List.of(), false);
    node.receive(node.peer(2).votes(3, true), node.peer(3).votes(3, true));
    assertThat(node.leads()).isFalse();
    assertThat(node.logTerms()).containsExactly(1, 2, 2, 2);
  }

  @Test
  void repeatingTheReportDoesNotEndTheCampaign() {
    winPreVote();
    assertThat(tear(node).role()).isEqualTo(RoleType.CANDIDATE);
  }

  @Test
  void peersHaveTheirTimeToSupplyACopyFirst() {
    tear(node).raw().setCorruptEntries(List.of(TORN), false);
    assertThat(node.campaign().role()).isEqualTo(RoleType.FOLLOWER);
  }

  @Test
  void theOnlyMemberDropsAtOnce() {
    TestNode sole = holder(1, 1).start();
    sole.raw().setCorruptEntries(List.of(TORN), false);
    sole.raw().setTornEntries(List.of(TORN), true);
    assertThat(sole.campaign().leads()).isTrue();
    assertThat(sole.logTerms()).containsExactly(1, 2, 3);
  }

  @Test
  void aDropBeginsWithAPreVoteEvenIfThatIsSwitchedOff() {
    TestNode eager = tear(holder(1, 3).config(config -> config.preVote(false)).start());
    eager.receive(eager.peer(2).beats(2, EntryId.ZERO), eager.peer(2).saysTimeoutNow(2));
    assertThat(eager.role()).isEqualTo(RoleType.FOLLOWER);

    assertThat(eager.campaign().takeSent(RequestVote.class))
        .hasSize(2)
        .allMatch(RequestVote::preVote)
        .allMatch(asked -> asked.lastLog().equals(BEFORE) && asked.droppedUpTo().equals(LAST));
    assertThat(eager.term()).isEqualTo(2);
  }

  @Test
  void noDropIsSoughtOrGrantedWhileASnapshotIsFetched() {
    SnapshotMetadata snapshot = new SnapshotMetadata(TORN, TestNode.voters(1, 2, 3));
    tear(node).receive(new RepairResponse(node.peer(3).route(), 2, List.of(), snapshot));
    assertThat(node.snapshotFetch()).isNotNull();
    assertThat(node.campaign().role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(grantsDrop(node)).isFalse();
  }

  @Test
  void section6_aDropNeedsTheVotersBeforeAndAfterTheSuffix() {
    for (MembershipChange change :
        List.of(MembershipChange.none().remove(3), MembershipChange.none().remove(3).remove(2))) {
      assertNeedsEachOf(changed(change), 2, 3);
    }
    assertNeedsEachOf(TestNode.voters(1, 2), 2, 3);
    assertNeedsEachOf(TestNode.voters(1, 2, 3, 4), 2, 3, 4);
  }

  @Test
  void section6_aVoterRefusesACandidateThatWouldNotAskTheVotersOfItsSuffix() {
    Membership moved = TestNode.voters(1, 4, 5);
    TestNode voter =
        TestNode.member(1, 3)
            .hardState(2, 0, 1)
            .entries(
                TestNode.entry(1, 1),
                TestNode.entry(2, 2),
                TestNode.entry(2, 3),
                Entry.of(LAST, EntryType.CONFIGURATION, MembershipCodec.encode(moved)))
            .start();
    assertThat(grants(tear(voter), false, BEFORE, TORN)).isFalse();
    assertThat(grants(voter, false, BEFORE, LAST)).isTrue();
  }

  /** It could not campaign in the candidate's place, so its refusal would block the group. */
  @Test
  void aMemberThatVotesOnlyInItsSuffixDoesNotRefuseForThatConfiguration() {
    Membership grown = TestNode.voters(1, 2, 3, 4);
    TestNode added =
        TestNode.member(4, 3)
            .hardState(2, 0, 1)
            .entries(
                TestNode.entry(1, 1),
                TestNode.entry(2, 2),
                TestNode.entry(2, 3),
                Entry.of(LAST, EntryType.CONFIGURATION, MembershipCodec.encode(grown)))
            .start();
    assertThat(grants(tear(added), false, BEFORE, TORN)).isTrue();
  }

  /** Its directory is the one that the group relies on, so it has never acknowledged an entry. */
  @Test
  void aVoterWithAnEmptyLogAgreesUnlessItReplacesALostDirectory() {
    assertThat(grantsDrop(TestNode.member(1, 3).start())).isTrue();

    TestNode replacement = TestNode.member(1, 3).start();
    replacement.raw().startAsReplacement(false);
    MemberId lost = new MemberId(1, replacement.status().self().incarnation() + 1);
    Route route = new Route(replacement.peer(2).route().from(), lost);
    replacement.receive(new RequestVote(route, 3, false, BEFORE, EntryId.ZERO, false, LAST));
    assertThat(replacement.takeSent(RequestVoteResponse.class)).isEmpty();
  }

  private static void assertNeedsEachOf(Membership dropped, long... voters) {
    for (long silent : voters) {
      TestNode member =
          TestNode.member(1, 3)
              .hardState(2, 0, 1)
              .entries(
                  TestNode.entry(1, 1),
                  TestNode.entry(2, 2),
                  TestNode.entry(2, 3),
                  Entry.of(LAST, EntryType.CONFIGURATION, MembershipCodec.encode(dropped)))
              .start();
      tear(member).campaign();
      for (long voter : voters) {
        member.receive(member.peer(voter).preVotes(3, true));
      }
      for (long voter : voters) {
        if (voter != silent) {
          member.receive(member.peer(voter).votes(3, true));
        }
      }
      assertThat(member.role()).isEqualTo(RoleType.CANDIDATE);
      assertThat(member.receive(member.peer(silent).votes(3, true)).leads()).isTrue();
      assertThat(member.status().membership().voters().toArray()).containsExactly(1, 2, 3);
    }
  }

  @Test
  void aSilentLearnerIsAwaitedUntilTheHostStopsWaiting() {
    TestNode member = tear(withLearner(1)).campaign();
    assertThat(member.takeSent(RequestVote.class))
        .extracting(Message::to)
        .containsExactly(2L, 3L, 4L);
    member.receive(member.peer(2).preVotes(3, true), member.peer(3).preVotes(3, true));
    assertThat(member.role()).isEqualTo(RoleType.PRE_CANDIDATE);

    member.raw().setTornEntries(List.of(TORN), false);
    member.campaign().receive(member.peer(2).preVotes(3, true), member.peer(3).preVotes(3, true));
    assertThat(member.role()).isEqualTo(RoleType.CANDIDATE);
  }

  @Test
  void aLearnerWithAnIntactCopyBlocksTheDropAlsoAfterThatWait() {
    assertThat(grants(withLearner(4), true, BEFORE, LAST)).isFalse();

    TestNode member = tear(withLearner(1));
    member.raw().setTornEntries(List.of(TORN), false);
    member
        .campaign()
        .receive(
            member.peer(4).preVotes(2, false),
            member.peer(2).preVotes(3, true),
            member.peer(3).preVotes(3, true));
    assertThat(member.role()).isEqualTo(RoleType.PRE_CANDIDATE);
  }

  @Test
  void aLearnerWithTheEntryOfALaterLeaderBlocksOnlyIfThatIsCommitted() {
    TestNode learner = withLearner(4);
    learner.receive(learner.peer(2).appends(3, BEFORE, 0, 3));
    assertThat(grants(learner, true, BEFORE, LAST)).isTrue();
    assertThat(grants(learner, false, BEFORE, LAST)).isFalse();

    learner.receive(learner.peer(2).beats(learner.term(), id(3, 3)));
    assertThat(grants(learner, true, BEFORE, LAST)).isFalse();
  }

  @Test
  void aVoterWithTheEntryOfALaterLeaderRefuses() {
    node.receive(node.peer(2).appends(3, BEFORE, 0, 3));
    assertThat(grants(node, true, BEFORE, LAST)).isFalse();
  }

  @Test
  void aLearnerThatHasAppliedADroppedEntryKeepsItsLog() {
    TestNode learner = withLearner(4);
    learner.receive(learner.peer(2).beats(2, TORN), learner.peer(1).appends(3, BEFORE, 3, 3));
    assertThat(learner.violations()).containsExactly(PeerViolation.Kind.TRUNCATES_COMMITTED);
    assertThat(learner.logTerms()).containsExactly(1, 2, 2, 2);
  }

  @Test
  void aMemberThatHasDeletedTheEntryBlocksTheDrop() {
    TestNode readmitted = TestNode.member(1, 3).start();
    readmitted.raw().setForgottenLog(TORN);
    assertThat(grantsDrop(readmitted)).isFalse();
  }

  @Test
  void aResumedMemberAgreesIfTheCandidatesWholeLogReachesItsBound() {
    TestNode resumed = TestNode.member(1, 3).hardState(2, 0, 1).terms(1, 2).start();
    resumed.raw().withdraw();
    resumed.raw().setForgottenLog(LAST);
    resumed.raw().resume(1026);
    assertThat(grants(resumed, false, BEFORE, EntryId.ZERO)).isFalse();
    assertThat(grants(resumed, false, BEFORE, TORN)).isFalse();
    assertThat(grantsDrop(resumed)).isTrue();
  }
}
