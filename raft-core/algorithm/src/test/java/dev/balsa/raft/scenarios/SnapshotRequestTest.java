// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.scenarios;

import static dev.balsa.raft.testkit.TestNode.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.hosted.HostedNode;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.InstallSnapshotResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.FetchRequest;
import dev.balsa.raft.model.Ready;
import dev.balsa.raft.model.Refusal.Reason;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.testkit.CoreCluster;
import dev.balsa.raft.testkit.TestNode;
import dev.balsa.raft.testkit.TestNode.SnapshotFile;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member whose log is whole asks for a snapshot, because its state machine is not. */
class SnapshotRequestTest {
  /** Follows member 2 in term 1, with five entries of which three are committed and applied. */
  private static TestNode follower() {
    TestNode node = TestNode.member(1, 3).terms(1, 1, 1, 1, 1).start();
    node.receive(node.peer(2).beats(1, id(1, 3)));
    node.sent().clear();
    return node;
  }

  private static SnapshotMetadata snapshot(TestNode node, long index) {
    return new SnapshotMetadata(id(1, index), node.status().membership());
  }

  private static SnapshotFile file(TestNode node, long index, String... commands) {
    return new SnapshotFile(snapshot(node, index), List.of(commands));
  }

  private static CoreCluster started() {
    CoreCluster cluster = CoreCluster.of(3).elect(1);
    cluster.tickAll(12);
    for (int i = 0; i < 5; i++) {
      cluster.propose(1, "c" + i);
    }
    cluster.tickAll(2);
    return cluster;
  }

  @Test
  void aLeaderWhoseStateIsLostAppliesNothing() {
    TestNode node = TestNode.member(1, 1).start();
    node.raw().onStateLost();
    node.becomeLeader().propose("a");
    node.tick(50);
    assertThat(node.commit()).isPositive();
    assertThat(node.machineIndex()).isZero();
    assertThat(node.readIndex(1).reason()).isEqualTo(Reason.RESTORING);
  }

  @Test
  void aNewerSnapshotMayAnswerTheOffer() {
    TestNode node = follower();
    SnapshotMetadata offered = snapshot(node, 8);
    SnapshotMetadata newer = snapshot(node, 12);
    HostedNode raw = node.raw();
    raw.onSnapshotReceived(offered.id(), newer);
    node.receive(node.peer(2).offers(1, offered));
    raw.onSnapshotReceived(id(1, 7), newer);
    assertThat(raw.status().snapshotIndex()).as("neither was offered").isZero();
    assertThatThrownBy(() -> raw.onSnapshotReceived(offered.id(), snapshot(node, 7)))
        .hasMessageContaining("cannot replace");
    SnapshotMetadata later = new SnapshotMetadata(id(2, 12), newer.membership());
    assertThatThrownBy(() -> raw.onSnapshotReceived(offered.id(), later))
        .hasMessageContaining("in term 1");
    raw.onSnapshotReceived(offered.id(), newer);
    assertThat(raw.ready().persist().reset()).isEqualTo(newer);
  }

  @Test
  void aSnapshotIsNotRestoredIfAnotherEntryCommitsAtItsIndexDuringTheFetch() {
    TestNode node = follower();
    assertThat(node.restoreFromLeader()).isNull();
    SnapshotMetadata offered = snapshot(node, 6);
    node.receive(node.peer(2).offers(2, offered));
    node.receive(node.peer(2).appends(2, id(1, 5), 6, 2));
    node.raw().onSnapshotReceived(offered);
    assertThat(node.raw().ready().restore()).isNull();
    assertThat(node.raw().isRestoring()).isTrue();
  }

  @Test
  void nobodyToAskIsARefusal() {
    TestNode node = TestNode.member(1, 3).start();
    assertThat(node.restoreFromLeader().reason()).isEqualTo(Reason.NO_LEADER);
    node.becomeLeader();
    assertThat(node.restoreFromLeader().reason()).isEqualTo(Reason.NO_LEADER);
    assertThat(node.propose("a").isAccepted()).isTrue();
  }

  @Test
  void theLeaderIsAskedWithEachHeartbeatForWhatWasAppliedOrNewer() {
    TestNode node = follower();
    node.receive(node.peer(2).beats(1, id(1, 3)));
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isZero();
    assertThat(node.restoreFromLeader()).isNull();
    assertThat(node.restoreFromLeader()).as("asked already").isNull();
    for (int i = 0; i < 2; i++) {
      node.receive(node.peer(2).beats(1, id(1, 5)));
      assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isEqualTo(3);
    }
    assertThat(node.commit()).as("the log goes on").isEqualTo(5);
    assertThat(node.machineIndex()).as("the state machine does not").isEqualTo(3);
  }

  @Test
  void itIsRestoredBelowItsLogWhichIsKeptAndAppliedOn() {
    TestNode node = follower().damageMachine();
    node.restoreFromLeader();
    node.receive(node.peer(2).beats(1, id(1, 5)), node.peer(2).offers(1, snapshot(node, 4)));
    assertThat(node.takeOnly(InstallSnapshotResponse.class).accepted()).isTrue();
    node.readies().clear();
    node.completeSnapshotFetch(file(node, 4, "one", "two"));
    assertThat(node.readies()).filteredOn(ready -> ready.restore() != null).hasSize(1);
    assertThat(node.readies()).allMatch(ready -> ready.persist().reset() == null);
    assertThat(node.commands()).containsExactly("one", "two", "1/5");
    assertThat(node.status().appliedIndex()).isEqualTo(5);
    assertThat(node.status().firstIndex()).as("nothing is lost").isEqualTo(1);
    assertThat(node.logTerms()).containsExactly(1, 1, 1, 1, 1);
    assertThat(node.status().snapshotIndex()).as("it is the log's own now").isEqualTo(4);
    node.sent().clear();
    node.receive(node.peer(2).beats(1, id(1, 5)));
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isZero();
    node.crash(0);
    node.restart();
    assertThat(node.commands()).as("and where it starts from").startsWith("one", "two");
  }

  /** A snapshot taken here before that would keep the damage. */
  @ParameterizedTest
  @ValueSource(longs = {4, 9})
  void itsStateCountsAsDamagedUntilTheSnapshotIsRestored(long at) {
    TestNode node = follower().damageMachine();
    assertThat(node.raw().isRestoring()).isFalse();
    node.restoreFromLeader();
    assertThat(node.raw().isRestoring()).isTrue();
    node.holdApplies(true);
    node.receive(node.peer(2).offers(1, snapshot(node, at)));
    node.completeSnapshotFetch(file(node, at, "one", "two"));
    assertThat(node.appliesUnderWay()).isEqualTo(1);
    assertThat(node.raw().isRestoring()).isTrue();
    node.completeApply();
    node.settle();
    assertThat(node.raw().isRestoring()).isFalse();
  }

  @Test
  void alsoIfAnotherOneReplacesTheLogMeanwhile() {
    TestNode node = follower().damageMachine().holdApplies(true);
    node.restoreFromLeader();
    node.receive(node.peer(2).offers(1, snapshot(node, 4)));
    node.completeSnapshotFetch(file(node, 4, "one"));
    node.receive(node.peer(2).offers(1, snapshot(node, 9)));
    node.completeSnapshotFetch(file(node, 9, "two"));
    node.completeApply();
    assertThat(node.raw().isRestoring()).isTrue();
    node.holdApplies(false);
    assertThat(node.raw().isRestoring()).isFalse();
    assertThat(node.commands()).containsExactly("two");
  }

  /** To go back would undo what was read there. */
  @Test
  void oneOlderThanWhatWasAppliedIsNotTaken() {
    TestNode node = follower();
    node.restoreFromLeader();
    node.receive(node.peer(2).offers(1, snapshot(node, 2)));
    assertThat(node.snapshotFetch()).isNull();
    assertThat(node.takeOnly(AppendEntriesResponse.class).index()).isEqualTo(3);
    node.receive(node.peer(2).beats(1, id(1, 3)));
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isEqualTo(3);
    node.receive(node.peer(2).offers(1, snapshot(node, 3)));
    assertThat(node.snapshotFetch()).as("just as far is far enough").isNotNull();
  }

  /** What the state machine has in its hands will have been applied when the snapshot is there. */
  @Test
  void oneOlderThanWhatIsBeingAppliedIsNotTakenEither() {
    TestNode node = follower().holdApplies(true);
    node.receive(node.peer(2).beats(1, id(1, 5)));
    assertThat(node.status().appliedIndex()).isEqualTo(3);
    node.restoreFromLeader();
    node.receive(node.peer(2).offers(1, snapshot(node, 4)));
    assertThat(node.snapshotFetch()).isNull();
    node.receive(node.peer(2).offers(1, snapshot(node, 5)));
    assertThat(node.snapshotFetch()).isNotNull();
  }

  /** It says nothing of the snapshot, which the log must not begin with yet. */
  @Test
  void whatIsStillAppliedBeforeTheRestoreDoesNotEndIt() {
    TestNode node = follower().holdApplies(true);
    node.receive(node.peer(2).beats(1, id(1, 4)));
    node.restoreFromLeader();
    node.receive(node.peer(2).beats(1, id(1, 5)), node.peer(2).offers(1, snapshot(node, 5)));
    node.completeSnapshotFetch(file(node, 5, "one", "two"));
    assertThat(node.appliesUnderWay()).isEqualTo(2);
    node.completeApply();
    assertThat(node.status().appliedIndex()).isEqualTo(4);
    assertThat(node.raw().isRestoring()).isTrue();
    assertThat(node.status().snapshotIndex()).isZero();
    node.completeApply();
    assertThat(node.raw().isRestoring()).isFalse();
    assertThat(node.status().snapshotIndex()).isEqualTo(5);
  }

  /** Nobody who leads rightly has it: the state machine would be given what was not committed. */
  @Test
  void oneThatContradictsWhatIsCommittedHereIsNotTaken() {
    TestNode node = follower();
    node.restoreFromLeader();
    SnapshotMetadata another = new SnapshotMetadata(id(2, 3), node.status().membership());
    node.receive(node.peer(2).beats(2, id(1, 3)), node.peer(2).offers(2, another));
    assertThat(node.snapshotFetch()).isNull();
    assertThat(node.status().last()).isEqualTo(id(1, 5));
  }

  @Test
  void unaskedItIsStillNeedless() {
    TestNode node = follower();
    node.receive(node.peer(2).offers(1, snapshot(node, 4)));
    assertThat(node.snapshotFetch()).isNull();
    assertThat(node.readies()).allMatch(ready -> ready.restore() == null);
  }

  /** A state machine with a disk of its own would be ahead of its log after a crash. */
  @Test
  void itIsNotRestoredBeforeItsEntryIsDurable() {
    TestNode node = follower().holdWrites(true);
    node.restoreFromLeader();
    node.receive(node.peer(2).appends(1, id(1, 5), 6, 1));
    node.receive(node.peer(2).offers(1, snapshot(node, 6)));
    node.readies().clear();
    node.completeSnapshotFetch(file(node, 6, "all"));
    assertThat(node.readies()).allMatch(ready -> ready.restore() == null);
    node.holdWrites(false);
    assertThat(node.readies()).extracting(Ready::restore).contains(snapshot(node, 6));
    assertThat(node.commands()).containsExactly("all");
  }

  @Test
  void oneThatTheLogHasToBeReplacedByDoesAsWell() {
    TestNode node = follower();
    node.restoreFromLeader();
    node.receive(node.peer(2).offers(1, snapshot(node, 9)));
    node.completeSnapshotFetch(file(node, 9, "all"));
    assertThat(node.status().firstIndex()).isEqualTo(10);
    assertThat(node.commands()).containsExactly("all");
    node.receive(node.peer(2).appends(1, id(1, 9), 10, 1));
    assertThat(node.machineIndex()).as("it applies on").isEqualTo(10);
  }

  @Test
  void aFetchThatFailsOrALeaderThatGoesIsFollowedByAnother() {
    TestNode node = follower().damageMachine();
    node.restoreFromLeader();
    node.receive(node.peer(2).offers(1, snapshot(node, 4)));
    node.completeSnapshotFetch(null).tick(1);
    node.receive(node.peer(2).offers(1, snapshot(node, 4)));
    node.receive(node.peer(3).beats(2, id(1, 4)));
    node.completeSnapshotFetch(file(node, 4, "of the former leader"));
    assertThat(node.commands()).as("it leads no more").containsExactly("damaged");
    assertThat(node.takeOnly(HeartbeatResponse.class).snapshotFrom()).isEqualTo(3);
    node.receive(node.peer(3).offers(2, snapshot(node, 4)));
    node.completeSnapshotFetch(file(node, 4, "all"));
    assertThat(node.commands()).containsExactly("all");
  }

  /** Else clients would be answered from a state that is known to be damaged. */
  @Test
  void whoeverComesToLeadHandsOverToASoundOne() {
    TestNode node = follower();
    node.restoreFromLeader();
    node.receive(node.peer(2).beats(1, id(1, 4)));
    node.tick(25).becomeLeader();
    node.receive(node.peer(2).accepts(node.term(), 6), node.peer(3).accepts(node.term(), 6));
    assertThat(node.commit()).isEqualTo(6);
    assertThat(node.machineIndex()).as("it is given nothing").isEqualTo(3);
    assertThat(node.readIndex(1).reason()).isEqualTo(Reason.RESTORING);
    assertThat(node.raw().snapshotWantedAt()).isZero();
    for (int i = 0; i < 10 && node.status().transferee() == 0; i++) {
      node.receive(
          node.peer(2).wantsSnapshot(node.term(), 3), node.peer(3).answersBeat(node.term(), 0));
      assertThat(node.raw().snapshotWantedAt()).as("it has no state to give").isZero();
      node.tick(1);
    }
    assertThat(node.status().transferee()).as("the other one wants a snapshot, too").isEqualTo(3);
    assertThat(node.machineIndex()).isEqualTo(3);
  }

  @Test
  void whoeverLeadsAmongOthersWhoWantOneGoesOnWithWhatItHas() {
    TestNode node = follower();
    node.restoreFromLeader();
    node.receive(node.peer(2).beats(1, id(1, 4)));
    node.tick(25).becomeLeader();
    for (int i = 0; i < 12; i++) {
      node.receive(
          node.peer(2).wantsSnapshot(node.term(), 3), node.peer(3).wantsSnapshot(node.term(), 3));
      node.tick(1);
    }
    assertThat(node.status().transferee()).isZero();
    assertThat(node.machineIndex()).isEqualTo(4);
  }

  /** Leads with a pending request. Member 2 is silent, and member 3 was offered the snapshot. */
  private static TestNode leaderWithLaggingPeer() {
    TestNode node = follower();
    node.snapshot(0);
    node.restoreFromLeader();
    node.tick(25).becomeLeader();
    node.receive(node.peer(3).rejects(node.term(), 5, id(1, 1)));
    answerHeartbeats(node);
    return node;
  }

  private static void answerHeartbeats(TestNode leader) {
    for (int i = 0; i < 45; i++) {
      leader.receive(leader.peer(3).answersBeat(leader.term(), 0));
      leader.tick(1);
    }
  }

  private static void failFetches(TestNode leader, int count) {
    for (int i = 0; i < count; i++) {
      leader.receive(leader.peer(3).answersOffer(leader.term(), id(1, 3), false));
      answerHeartbeats(leader);
    }
  }

  @Test
  void leaderKeepsItsRequestWhileAPeerFetchesItsSnapshot() {
    assertThat(leaderWithLaggingPeer().raw().isRestoring()).isTrue();
  }

  @Test
  void leaderDropsItsRequestIfItsOnlyPeerCannotFetchItsSnapshot() {
    TestNode node = leaderWithLaggingPeer();
    failFetches(node, 2);
    assertThat(node.raw().isRestoring()).isTrue();
    failFetches(node, 1);
    assertThat(node.raw().isRestoring()).isFalse();
    assertThat(node.status().transferee()).isZero();
  }

  @Test
  void leaderTransfersToAPeerThatCaughtUpAfterFailedFetches() {
    TestNode node = leaderWithLaggingPeer();
    failFetches(node, 2);
    node.receive(node.peer(3).answersOffer(node.term(), id(1, 3), false));
    node.receive(node.peer(3).accepts(node.term(), 3));
    node.receive(node.peer(3).accepts(node.term(), 6));
    node.sent().clear();
    answerHeartbeats(node);
    assertThat(node.raw().isRestoring()).isTrue();
    assertThat(node.sent()).hasAtLeastOneElementOfType(TimeoutNow.class);
  }

  // ---------------------------------------------------------------- the leader

  /**
   * Neither is better off with it, and the damaged one would hand back after its own first turn.
   */
  @Test
  void oneWithoutRoomDoesNotHandOverToADamagedOne() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.raw().storageFull(true);
    for (int i = 0; i < 25; i++) {
      leader.receive(leader.peer(2).wantsSnapshot(1, 1));
      leader.tick(1);
    }
    assertThat(leader.status().transferee()).isZero();
    leader.receive(leader.peer(3).answersBeat(1, 0));
    leader.tick(1);
    assertThat(leader.status().transferee()).isEqualTo(3);
  }

  @Test
  void aDamagedOneIsTheLastChoice() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.receive(leader.peer(2).accepts(1, 1), leader.peer(2).wantsSnapshot(1, 1));
    leader.receive(leader.peer(3).answersBeat(1, 0));
    leader.transferTo(0);
    assertThat(leader.status().transferee()).as("though it is behind").isEqualTo(3);
  }

  @Test
  void theLeaderOffersASnapshotThatIsNewEnoughAndSendsEntriesAllTheSame() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    for (int i = 0; i < 3; i++) {
      leader.propose("c");
    }
    leader.receive(leader.peer(2).accepts(1, 4), leader.peer(3).accepts(1, 4));
    leader.sent().clear();
    leader.receive(leader.peer(3).wantsSnapshot(1, 3));
    assertThat(leader.takeSent(InstallSnapshot.class)).as("there is none").isEmpty();
    assertThat(leader.raw().snapshotWantedAt()).isEqualTo(3);
    leader.snapshot(2);
    assertThat(leader.raw().snapshotWantedAt()).isZero();
    for (int i = 0; i < 2; i++) {
      leader.receive(leader.peer(3).wantsSnapshot(1, 3));
      InstallSnapshot offer = leader.takeOnly(InstallSnapshot.class);
      assertThat(offer.to()).isEqualTo(3);
      assertThat(offer.snapshot().index()).isEqualTo(4);
    }
    leader.propose("d");
    assertThat(leader.takeSent(AppendEntries.class)).anyMatch(append -> append.to() == 3);
    leader.receive(leader.peer(3).answersBeat(1, 0));
    assertThat(leader.takeSent(InstallSnapshot.class)).as("it has what it wanted").isEmpty();
  }

  @Test
  void onlyTheLeaderKnowsWhichPeerIsRepairing() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.receive(leader.peer(3).wantsSnapshot(1, 2));
    assertThat(leader.raw().isRepairing(3)).isTrue();
    assertThat(leader.raw().isRepairing(2)).isFalse();
    assertThat(follower().raw().isRepairing(3)).isFalse();
  }

  @Test
  void theLeaderWaitsUntilItHasAppliedAsMuch() {
    TestNode leader = TestNode.member(1, 3).start().becomeLeader();
    leader.receive(leader.peer(2).accepts(1, 1), leader.peer(3).wantsSnapshot(1, 2));
    assertThat(leader.raw().snapshotWantedAt()).isZero();
    leader.propose("a");
    leader.receive(leader.peer(2).accepts(1, 2));
    assertThat(leader.raw().snapshotWantedAt()).isEqualTo(2);
  }

  // ---------------------------------------------------------------- all together

  @Test
  void aDamagedMemberIsWholeAgainUnderLoad() {
    CoreCluster cluster = started();
    cluster.node(3).damageMachine();
    assertThat(cluster.node(3).restoreFromLeader()).isNull();
    for (int i = 0; i < 20; i++) {
      cluster.propose(1, "d" + i);
      cluster.tickAll(1);
    }
    cluster.tickUntilStable(20);
    assertThat(cluster.node(3).commands()).hasSize(25).isEqualTo(cluster.node(1).commands());
    assertThat(cluster.leader().id()).isEqualTo(1);
  }

  /** With one member down a commit needs the very member that asks. */
  @Test
  void commitsDoNotWaitForTheSnapshot() {
    CoreCluster cluster = started();
    cluster.crash(2);
    cluster.node(3).damageMachine().restoreFromLeader();
    cluster.hold(message -> message instanceof InstallSnapshot);
    for (int i = 0; i < 5; i++) {
      cluster.propose(1, "d" + i);
      cluster.tickAll(1);
    }
    assertThat(cluster.node(1).commands()).hasSize(10);
    assertThat(cluster.node(3).commands()).containsExactly("damaged");
    cluster.hold(message -> false);
    cluster.tickAll(3);
    assertThat(cluster.node(3).commands()).isEqualTo(cluster.node(1).commands());
  }

  @Test
  void aPeerThatIsBeingSentASnapshotGetsNoSecondOffer() {
    TestNode leader = TestNode.member(1, 3).terms(1, 1, 1, 1, 1, 1, 1, 1).start().becomeLeader();
    leader.receive(leader.peer(3).accepts(2, 9)).holdFetches(true);
    leader.receive(leader.peer(2).rejects(2, 8, id(1, 3)));
    FetchRequest request = leader.readies().get(leader.readies().size() - 1).fetches().get(0);
    assertThat(leader.snapshot(5)).isTrue();
    leader.raw().onFetched(request, List.of(TestNode.entry(1, 4)));
    assertThat(leader.settle().takeSent(InstallSnapshot.class)).hasSize(1);
    leader.receive(leader.peer(2).wantsSnapshot(2, 1));
    assertThat(leader.takeSent(InstallSnapshot.class)).isEmpty();
  }
}
