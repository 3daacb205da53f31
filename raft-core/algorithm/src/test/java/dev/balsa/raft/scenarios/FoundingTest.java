// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.scenarios.Founders.OURS;
import static dev.balsa.raft.scenarios.Founders.THEIRS;
import static dev.balsa.raft.scenarios.Founders.UNBOUND;
import static dev.balsa.raft.scenarios.Founders.configuration;
import static dev.balsa.raft.scenarios.Founders.drawing;
import static dev.balsa.raft.scenarios.Founders.empty;
import static dev.balsa.raft.scenarios.Founders.founded;
import static dev.balsa.raft.scenarios.Founders.founder;
import static dev.balsa.raft.scenarios.Founders.foundingOf;
import static dev.balsa.raft.scenarios.Founders.pending;
import static dev.balsa.raft.testkit.TestNode.entry;
import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.FirstElection;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a group gets its founding id, and what its first election needs. */
class FoundingTest {
  @Test
  void onlyTheMarkedSuccessorIsACopy() {
    Founding first = new Founding(7, 1);
    Founding restored = first.successor(100, 1);
    Founding copy = restored.asCopy();

    assertThat(copy.isCopy()).isTrue();
    assertThat(copy.id()).isEqualTo(restored.id());
    assertThat(restored.isCopy()).isFalse();
    assertThat(copy.successor(copy.index(), 2).isCopy()).isFalse();
    // In the first generation, the bit is a part of an ordinary index.
    assertThat(first.asCopy().isCopy()).isFalse();
  }

  private static TestNode commit(TestNode leader) {
    return leader.receive(leader.peer(2).accepts(leader.term(), leader.status().last().index()));
  }

  private static TestNode with(FirstElection rule, TestNode node) {
    node.raw().setFirstElection(rule);
    return node;
  }

  @Test
  @Tag("R-83")
  void theFirstEntryIsTheFoundingAndCommandsWaitForItsCommit() {
    TestNode leader = empty().becomeLeader();
    assertThat(leader.disk().entries()).containsExactly(configuration(1, 1, OURS));
    assertThat(leader.propose("a").refusal().reason()).isEqualTo(Refusal.Reason.TRANSFERRING);
    assertThat(commit(leader).propose("a").first()).isEqualTo(id(1, 2));
  }

  @Test
  void messagesNameTheFoundingAndWhetherItIsCommitted() {
    TestNode leader = empty().becomeLeader().tick(1);
    assertThat(leader.takeSent(Heartbeat.class).get(0).route().founding()).isEqualTo(OURS);
    leader.sent().clear();
    assertThat(commit(leader).tick(1).sent())
        .isNotEmpty()
        .allMatch(each -> each.route().isFounded());
  }

  @Test
  void aFoundedMemberVotesForACandidateOfItsFounding() {
    TestNode node = founded();
    node.receive(node.peer(2).withFounding(OURS, true).asksForVoteByTransfer(2, id(1, 2)));
    assertThat(node.takeSent(RequestVoteResponse.class))
        .singleElement()
        .matches(RequestVoteResponse::granted);
  }

  @Test
  void aLaterLeaderKeepsTheFoundingThatItFinds() {
    TestNode leader = pending();
    leader.raw().setFoundingId(THEIRS.id());
    commit(leader.becomeLeader()).tick(1);
    assertThat(foundingOf(leader)).isEqualTo(OURS);
    assertThat(leader.disk().entry(2).type()).isEqualTo(EntryType.NO_OP);
  }

  @Test
  void anExistingGroupGetsAnIdFromLevelOneAfterACommitInTheTerm() {
    TestNode leader = drawing(TestNode.member(1, 3).terms(1).start());
    commit(leader.becomeLeader()).tick(1);
    assertThat(foundingOf(leader)).isEqualTo(Founding.NONE);
    leader.raw().raiseFeatureLevel(1);
    assertThat(foundingOf(leader.tick(1))).isEqualTo(Founding.NONE);
    assertThat(foundingOf(commit(leader).tick(1))).isEqualTo(new Founding(OURS.id(), 4));
    assertThat(leader.propose("a").isAccepted()).isFalse();
    assertThat(commit(leader).propose("a").isAccepted()).isTrue();
  }

  @Test
  void aLogWithAHistoryIsNotNew() {
    for (TestNode.Builder used :
        List.of(
            founder().terms(1),
            TestNode.member(1, 3),
            founder()
                .snapshot(new SnapshotMetadata(id(1, 1), UNBOUND.at(id(1, 1))))
                .hardState(1, 0, 1))) {
      assertThat(foundingOf(drawing(used.start()).becomeLeader())).isEqualTo(Founding.NONE);
    }
  }

  @Test
  void aGroupWhoseContextsAreFullWorksWithoutAnId() {
    Member full = Member.of(1, "x".repeat(MembershipCodec.MAX_CONTEXT_BYTES));
    Membership alone = Membership.bootstrap(List.of(full)).withFeatureLevel(1);
    TestNode leader = drawing(founder().membership(alone).start()).campaign().tick(5);
    assertThat(foundingOf(leader)).isEqualTo(Founding.NONE);
    // The no-op and the binding precede it.
    assertThat(leader.propose("a").first()).isEqualTo(id(1, 3));
  }

  @Test
  void aFoundingThatNamesALaterEntryThanItsOwnIsIgnored() {
    TestNode node =
        founder().hardState(1, 0, 0).entries(configuration(1, 1, new Founding(5, 900))).start();
    node.receive(node.peer(2).withFounding(THEIRS, false).beats(1, EntryId.ZERO)).tick(10);
    assertThat(node.status().last()).isEqualTo(id(1, 1));
    assertThat(node.becomeLeader().propose("a").isAccepted()).isTrue();
  }

  @Test
  @Tag("R-87")
  void entriesThatProveTheFoundingCommittedRestoreALostCommitIndex() {
    Entry first = configuration(1, 1, OURS);
    Entry noOp = Entry.noOp(id(2, 2));
    assertThat(commitAfterCrash(first, entry(1, 2))).isEqualTo(1);
    assertThat(commitAfterCrash(first, noOp, configuration(2, 3, OURS))).isEqualTo(1);
    // A leader of an earlier version appends commands without waiting.
    assertThat(commitAfterCrash(first, noOp, entry(2, 3))).isZero();
    // No configuration introduced this one.
    assertThat(commitAfterCrash(entry(1, 1), configuration(1, 2, OURS))).isZero();
  }

  /** A member that gets its whole log in one append stores the commit index 0 with it. */
  @Test
  @Tag("R-87")
  void aLaterLeadersCommandProvesTheFoundingCommittedIfEveryLeaderWaitsForIt() {
    Membership founded = MembershipCodec.decode(id(1, 1), configuration(1, 1, OURS).data());
    for (Membership introduction :
        List.of(founded.withFeatureLevel(1), founded.withLevelPending(true))) {
      Entry first =
          Entry.of(id(1, 1), EntryType.CONFIGURATION, MembershipCodec.encode(introduction));
      Entry noOp = Entry.noOp(id(2, 2));
      assertThat(commitAfterCrash(first, noOp, entry(2, 3))).isEqualTo(1);
      assertThat(commitAfterCrash(first, noOp, Entry.noOp(id(3, 3)))).isZero();
    }
  }

  @Test
  void aMemberStoresTheFoundingsCommitIfItsLogDoesNotProveIt() {
    TestNode node = founder().start();
    List<Entry> log = List.of(configuration(1, 1, OURS), Entry.noOp(id(2, 2)), entry(2, 3));
    node.receive(new AppendEntries(node.peer(2).route(), 2, EntryId.ZERO, log, 3));

    assertThat(node.readies().stream().map(Ready::persist))
        .filteredOn(persist -> !persist.isEmpty())
        .containsExactly(
            new Persist(null, log, new HardState(2, 0, 0), null, true),
            new Persist(null, List.of(), new HardState(2, 0, 3), null, false));
  }

  @Test
  void aMemberStoresNoCommitByItselfBeforeTheFoundingHasCommitted() {
    TestNode node = founder().start();
    Entry founding = configuration(1, 2, new Founding(OURS.id(), 2));
    List<Entry> log = List.of(entry(1, 1), founding, Entry.noOp(id(2, 3)));
    node.receive(new AppendEntries(node.peer(2).route(), 2, EntryId.ZERO, log, 1));

    assertThat(node.readies().stream().map(Ready::persist))
        .filteredOn(persist -> !persist.isEmpty())
        .containsExactly(new Persist(null, log, new HardState(2, 0, 0), null, true));
  }

  private static long commitAfterCrash(Entry... log) {
    return founder().entries(log).start().commit();
  }

  @Test
  @Tag("R-88")
  void aUnanimousFirstElectionNeedsEveryPreVoteAndVote() {
    TestNode node = with(FirstElection.ALL_FOUNDERS, empty()).campaign();
    assertThat(node.receive(node.peer(2).preVotes(1, true)).role())
        .isEqualTo(RoleType.PRE_CANDIDATE);
    node.receive(node.peer(3).preVotes(1, true), node.peer(2).votes(1, true));
    assertThat(node.role()).isEqualTo(RoleType.CANDIDATE);
    assertThat(node.receive(node.peer(3).votes(1, true)).leads()).isTrue();
  }

  @Test
  @Tag("R-88")
  void oneRefusalPreventsAUnanimousFirstElection() {
    TestNode node = with(FirstElection.ALL_FOUNDERS, empty()).campaign();
    node.receive(node.peer(2).preVotes(1, true), node.peer(3).preVotes(0, false));
    assertThat(node.term()).isZero();
  }

  @Test
  @Tag("R-88")
  void aFounderThatBeginsToAbstainDuringItsCampaignDoesNotWinWithAMajority() {
    TestNode node = empty().campaign();
    with(FirstElection.ABSTAIN, node.receive(node.peer(2).preVotes(1, true)));
    assertThat(node.receive(node.peer(2).votes(1, true)).role()).isEqualTo(RoleType.CANDIDATE);
  }

  @Test
  void aFounderWithoutAnOrderVotesAndDoesNotCampaign() {
    TestNode node = with(FirstElection.VOTE_ONLY, empty()).tick(50);
    assertThat(node.sent()).isEmpty();
    node.receive(node.peer(2).asksForVote(1, EntryId.ZERO));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isTrue();
  }

  @Test
  void lateVotesDoNotCompleteACampaignWhoseOrderHasEnded() {
    TestNode node = with(FirstElection.ALL_FOUNDERS, empty()).campaign();
    node.receive(node.peer(2).preVotes(1, true), node.peer(3).preVotes(1, true));
    assertThat(node.role()).isEqualTo(RoleType.CANDIDATE);
    with(FirstElection.VOTE_ONLY, node);
    node.receive(node.peer(2).votes(1, true), node.peer(3).votes(1, true));
    assertThat(node.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.status().last().index()).isZero();
  }

  @Test
  void aUnanimousFirstElectionDoesNotWaitForLearners() {
    Membership learning =
        new Membership(
            EntryId.ZERO,
            UNBOUND.members(),
            IdSet.of(1, 2),
            IdSet.EMPTY,
            IdSet.of(3),
            IdSet.EMPTY,
            false,
            0);
    TestNode node =
        with(FirstElection.ALL_FOUNDERS, founder().membership(learning).start()).campaign();
    node.receive(node.peer(2).preVotes(1, true), node.peer(2).votes(1, true));
    assertThat(node.leads()).isTrue();
  }

  @Test
  void laterElectionsNeedAMajorityWhateverTheRule() {
    for (FirstElection rule : FirstElection.values()) {
      TestNode node = with(rule, pending()).campaign();
      node.receive(node.peer(2).preVotes(2, true), node.peer(2).votes(2, true));
      assertThat(node.leads()).as("%s", rule).isTrue();
    }
  }

  @Test
  void anAbstainingFounderVotesOnlyForALogThatALeaderHasWritten() {
    TestNode node = with(FirstElection.ABSTAIN, empty()).campaign();
    node.receive(node.peer(2).asksForVote(1, EntryId.ZERO));
    assertThat(node.takeOnly(RequestVoteResponse.class).granted()).isFalse();
    assertThat(node.term()).isZero();
    node.receive(node.peer(2).asksForVote(2, id(1, 1)));
    node.receive(node.peer(3).withFounding(OURS, false).asksForVote(3, id(1, 1)));
    assertThat(node.takeSent(RequestVoteResponse.class))
        .extracting(RequestVoteResponse::granted)
        .containsExactly(true, true);
  }

  @Test
  void aWithdrawnLeaderStepsDownAndNeitherCampaignsNorVotes() {
    TestNode node = empty().becomeLeader();
    node.raw().withdraw();
    node.tick(50).receive(node.peer(2).asksForVote(5, id(4, 9)));
    assertThat(node.role()).isEqualTo(RoleType.FOLLOWER);
    assertThat(node.raw().hasLostEntries()).isTrue();
    assertThat(node.sent()).isEmpty();
  }

  @Test
  void aMemberThatResumesVotesOnlyFromItsNewTermOn() {
    TestNode node = empty();
    node.raw().withdraw();
    var untraced = node.raw().copy();
    untraced.setForgottenLog(id(4, 9));
    untraced.resume(100);
    assertThat(untraced.isAbstaining()).isFalse();
    node.raw().setForgottenLog(id(4, 9));
    node.raw().resume(100);
    node.receive(node.peer(2).asksForVote(99, id(4, 9)));
    node.receive(node.peer(2).asksForVote(101, id(4, 9)));
    assertThat(node.takeSent(RequestVoteResponse.class))
        .extracting(RequestVoteResponse::granted)
        .containsExactly(false, true);
  }

  @Test
  void aDeposedLeaderWithAnotherIdJoinsWithoutAConflict() {
    CoreCluster cluster = CoreCluster.of(3);
    cluster.nodes().forEach(node -> node.raw().setFoundingId(node.id()));
    cluster.hold(AppendEntries.class::isInstance).elect(1).isolate(1).hold(message -> false);
    assertThat(foundingOf(cluster.node(1))).isEqualTo(new Founding(1, 1));
    cluster.elect(2).propose(2, "a");
    cluster.heal().tickUntilStable(100);
    for (TestNode node : cluster.nodes()) {
      assertThat(foundingOf(node)).isEqualTo(new Founding(2, 1));
      assertThat(node.commands()).containsExactly("a");
      assertThat(node.violations()).isEmpty();
    }
  }

  @Test
  void theFirstEntryHasTheFoundingLevelAndNoLaterChoiceCounts() {
    TestNode leader = empty();
    leader.raw().setFoundingFeatureLevel(8);
    leader.becomeLeader();
    assertThat(leader.status().membership().id().index()).isEqualTo(1);
    assertThat(leader.status().membership().featureLevel()).isEqualTo(8);

    leader.raw().setFoundingFeatureLevel(9);
    while (!leader.status().membership().binds(leader.status().self())) {
      assertThat(commit(leader).tick(1).status().leader()).isEqualTo(1);
    }
    assertThat(commit(leader).status().membership().featureLevel()).isEqualTo(8);
  }
}
