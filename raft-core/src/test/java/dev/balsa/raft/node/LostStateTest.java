// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.PeerViolation;
import dev.balsa.raft.node.RepairStatus.Phase;
import dev.balsa.raft.spi.DirectoryState;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that come back with an empty, replaced or outdated directory. */
@Tag("W28")
class LostStateTest {
  private TestCluster cluster;
  private long incarnations = 9_000;

  private void start(int size, int groups, boolean repair) {
    cluster = new TestCluster(size, groups, options -> options.repair(repair).trailingEntries(0));
    cluster.tick(40);
    write("a");
  }

  private void write(String command) {
    await(cluster.leader().node().propose(Tally.command(command)));
  }

  private <T> T await(CompletableFuture<T> future) {
    cluster.tickUntilDone(future);
    return future.join();
  }

  private void empty(TestMember member) {
    cluster.crash(member.id);
    member.disk = TestCluster.disk(member.id, ++incarnations);
  }

  /** What the log engine leaves of a corrupt directory. */
  private void corrupt(TestMember member) throws IOException {
    empty(member);
    member.disk.store(DirectoryState.NEW.replacing(member.nodes.keySet()));
  }

  private void restart(TestMember member) {
    cluster.crash(member.id);
    member.fatal = null;
    cluster.start(member.id);
  }

  private static boolean isVoter(RaftNode<?> node) {
    Membership membership = node.status().membership();
    return membership.isVoter(node.status().self().id())
        && membership.member(node.status().self().id()).memberId().equals(node.status().self());
  }

  private void awaitRepair(TestMember member) {
    cluster.tickUntil(
        () ->
            member.nodes.values().stream().allMatch(LostStateTest::isVoter)
                && member.host.repairs().isEmpty());
    cluster.tick(3);
    assertThat(member.fatal).isNull();
    assertThat(member.removedFrom).isEmpty();
  }

  private PeerRefusalException awaitRefusal(TestMember member) {
    cluster.tickUntil(() -> member.host.terminated().isDone());
    return (PeerRefusalException) member.fatal.getCause();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberIsReplacedKeepsItsDescriptionAndVotesAgain(boolean isEmptied) throws IOException {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    TestMember lost = cluster.follower();
    await(leader.node().changeMembership(MembershipChange.none().setPriority(lost.id, -3)));
    await(
        leader
            .node()
            .changeMembership(
                MembershipChange.none()
                    .updateClientAddress(leader.status().membership(), lost.id, "http://c")));
    Member before = leader.status().membership().member(lost.id);
    long last = leader.status().last().index();
    await(lost.node().propose(Tally.command("forwarded")));
    if (isEmptied) {
      empty(lost);
    } else {
      corrupt(lost);
    }
    cluster.start(lost.id);
    awaitRepair(lost);

    assertThat(leader.status().last().index()).as("three changes").isEqualTo(last + 4);
    assertThat(leader.status().membership().member(lost.id))
        .isEqualTo(before.withAutoPromote().bound(incarnations));
    assertThat(lost.host.metrics().repairsCompleted.value()).isEqualTo(1);
    await(lost.node().propose(Tally.command("forwarded again")));
    cluster.crash(leader.id);
    write("b");
    cluster.tick(2);
    assertThat(lost.machine().commands()).containsExactly("a", "forwarded", "forwarded again", "b");
  }

  @Test
  @Tag("slow")
  void aRepairSurvivesTheCrashOfEitherSideAfterEveryMessage() throws IOException {
    for (int steps = 0; steps < 120; steps++) {
      start(3, 1, true);
      TestMember lost = cluster.follower();
      TestMember victim = steps % 2 == 0 ? lost : cluster.leader();
      corrupt(lost);
      cluster.start(lost.id);
      int[] left = {steps / 2};
      cluster.network.intercept(
          (message, delivery) -> {
            if (left[0]-- > 0) {
              delivery.run();
            }
          });
      cluster.tickUntil(() -> left[0] < 0);
      restart(victim);
      left[0] = Integer.MAX_VALUE;
      awaitRepair(lost);
      assertThat(lost.machine().commands()).as("after %d steps", steps).containsExactly("a");
    }
  }

  @Test
  void twoOfFiveAreRepairedFromSnapshotsAndLeadAMemberThatMissedIt() throws IOException {
    start(5, 1, true);
    TestMember leader = cluster.leader();
    TestMember first = cluster.follower();
    TestMember second = cluster.other(leader, first);
    await(leader.node().takeSnapshot());
    corrupt(first);
    empty(second);
    cluster.start(first.id);
    cluster.start(second.id);
    awaitRepair(first);
    awaitRepair(second);

    TestMember absent = cluster.other(leader, first, second);
    cluster.crash(absent.id);
    corrupt(first);
    cluster.start(first.id);
    awaitRepair(first);
    await(cluster.leader().node().transferLeadership(first.id));
    write("b");
    cluster.start(absent.id);
    cluster.tickUntil(() -> absent.machine().commands().equals(List.of("a", "b")));
    assertThat(cluster.leader()).isSameAs(first);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEmptiedMemberWhoseContactsAreAllOutdatedIsRepaired(boolean haveOtherIds) {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    TestMember lost = cluster.follower();
    Members outdated = Members.of(lost.id + "=m" + lost.id);
    for (TestMember peer : List.of(leader, cluster.other(leader, lost))) {
      outdated = outdated.and(haveOtherIds ? peer.id + 10 : peer.id, "gone" + peer.id, "");
    }
    empty(lost);
    cluster.start(lost.id, outdated);
    cluster.tick(5);
    if (haveOtherIds) {
      // A real transport dials each new peer by itself.
      lost.transport.connectTo(leader.id);
    }
    awaitRepair(lost);
    assertThat(lost.machine().commands()).containsExactly("a");
  }

  @Test
  void aLearnerStaysALearner() throws IOException {
    start(3, 1, true);
    TestMember learner = cluster.join(4);
    await(
        cluster
            .leader()
            .node()
            .changeMembership(MembershipChange.none().addLearner(Member.of(4, "m4"))));
    cluster.tick(20);
    corrupt(learner);
    cluster.start(4);
    cluster.tick(50);
    assertThat(learner.machine().commands()).containsExactly("a");
    assertThat(learner.status().membership().learners().contains(4)).isTrue();
    assertThat(learner.host.repairs()).isEmpty();
  }

  @Test
  void sleepingGroupsAreAllRepairedAndSleepAgain() {
    cluster = new TestCluster(3, 30, options -> options.repair(true).sleepAfterTicks(10));
    TestMember lost = cluster.member(2);
    cluster.tickUntil(() -> SleepingCluster.sleeping(lost) == 30);
    empty(lost);
    cluster.tick(150);
    cluster.start(2);
    awaitRepair(lost);
    cluster.tickUntil(() -> SleepingCluster.sleeping(lost) == 30);
  }

  @Test
  void hostsThatWereAllRepairedStillFoundNewGroups() throws IOException {
    start(3, 1, true);
    for (TestMember member : cluster.all()) {
      corrupt(member);
      cluster.start(member.id);
      awaitRepair(member);
    }
    Members all = Members.of("1=m1", "2=m2", "3=m3");
    List<CompletableFuture<RaftNode<Integer>>> nodes =
        LongStream.of(1, 2)
            .mapToObj(id -> cluster.member(id).host.groupAsync(2, new Tally(), all))
            .toList();
    cluster.tick(100);
    RaftNode<Integer> node = nodes.get(0).join();
    assertThat(node.repairs()).singleElement().matches(repair -> repair.phase() == Phase.BLOCKED);
    assertThat(node.status().leader()).isZero();

    RaftNode<Integer> last = await(cluster.member(3).host.groupAsync(2, new Tally(), all));
    cluster.tickUntil(() -> isVoter(last) && isVoter(node) && isVoter(nodes.get(1).join()));
    assertThat(await(node.propose(Tally.command("x")))).isEqualTo(1);
    assertThat(node.repairs()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void twoOfThreeStayUnavailableAndSayWhy(boolean isEmptied) throws IOException {
    start(3, 1, true);
    List<TestMember> lost = List.of(cluster.member(1), cluster.member(2));
    for (TestMember member : lost) {
      if (isEmptied) {
        empty(member);
      } else {
        corrupt(member);
      }
    }
    cluster.tick(30);
    lost.forEach(member -> cluster.start(member.id));
    cluster.tick(100);
    assertThat(cluster.leaderOrNull()).isNull();
    cluster.crash(3);
    lost.forEach(this::restart);
    cluster.tick(100);
    assertThat(cluster.leaderOrNull()).isNull();
    assertThat(lost.get(0).host.repairs())
        .singleElement()
        .satisfies(
            repair -> {
              assertThat(repair.phase()).isEqualTo(Phase.BLOCKED);
              assertThat(repair.description())
                  .contains("a quorum of voters with intact directories");
            });
  }

  @Test
  void aRepairedHostJoinsARunningGroupOnceItsDiskHasSpace() throws IOException {
    start(3, 1, true);
    TestMember late = cluster.member(3);
    corrupt(late);
    cluster.start(3);
    awaitRepair(late);
    Members all = Members.of("1=m1", "2=m2", "3=m3");
    await(cluster.member(1).host.groupAsync(2, new Tally(), all));
    RaftNode<Integer> founder = await(cluster.member(2).host.groupAsync(2, new Tally(), all));
    cluster.tickUntil(() -> founder.status().leader() != 0);

    late.disk.failStores(new IOException("No space left on device"));
    RaftNode<Integer> node = await(late.host.groupAsync(2, new Tally(), all));
    cluster.tick(100);
    assertThat(node.status().hardState().term()).isZero();
    assertThat(node.repairs())
        .singleElement()
        .satisfies(repair -> assertThat(repair.description()).contains("No space left"));

    late.disk.failStores(null);
    cluster.tickUntil(() -> isVoter(node) && node.repairs().isEmpty());
  }

  @Test
  void anEmptiedMemberWhoseRemovalIsUncommittedStaysRepairable() throws IOException {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    TestMember lost = cluster.follower();
    empty(lost);
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof AppendEntriesResponse)) {
            delivery.run();
          }
        });
    var removal = leader.node().changeMembership(MembershipChange.none().remove(lost.id));
    cluster.tickUntil(() -> !leader.status().membership().contains(lost.id));
    assertThat(removal).isNotDone();
    cluster.start(lost.id);
    cluster.tick(30);
    assertThat(lost.fatal).isNull();
    assertThat(lost.disk.directoryState().isReplacement()).isTrue();
  }

  @Test
  void anEmptiedMemberThatOnlyANewGroupStillNamesStaysRepairable() throws IOException {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    TestMember lost = cluster.follower();
    empty(lost);
    // This group has no quorum, so it stays at level 0.
    Members founders = Members.of(leader.id + "=m" + leader.id, lost.id + "=m" + lost.id);
    await(leader.host.groupAsync(2, new Tally(), founders));
    await(leader.node().changeMembership(MembershipChange.none().remove(lost.id)));
    cluster.tick(5);
    cluster.start(lost.id);
    cluster.tick(30);
    assertThat(lost.fatal).isNull();
    assertThat(lost.disk.directoryState().isReplacement()).isTrue();
  }

  @Test
  void aRemovedMemberStaysRemoved() throws IOException {
    start(3, 1, true);
    TestMember lost = cluster.follower();
    corrupt(lost);
    await(cluster.leader().node().changeMembership(MembershipChange.none().remove(lost.id)));
    cluster.start(lost.id);
    cluster.tick(100);
    assertThat(cluster.leader().status().membership().contains(lost.id)).isFalse();
    assertThat(lost.machine().commands()).isEmpty();
  }

  @Test
  void withoutRepairAnEmptiedFounderIsRefusedEvenWhenNoPeerIsUp() {
    start(3, 1, false);
    TestMember lost = cluster.member(1);
    empty(lost);
    cluster.start(1);
    assertThat(awaitRefusal(lost)).hasMessageContaining("emptied or replaced");
    cluster.crash(2);
    cluster.crash(3);
    restart(lost);
    assertThat(awaitRefusal(lost)).hasMessageContaining("emptied or replaced");
  }

  @Test
  void anOlderCopyThatWasRestartedInIsolationIsRefusedAtEveryLaterStart() {
    start(3, 1, false);
    TestMember copy = cluster.follower();
    MemoryLogEngine backup = copy.disk.copy();
    restart(copy);
    cluster.tick(30);
    cluster.cutOff(copy.id);
    copy.disk = backup;
    for (int i = 0; i < 20; i++) {
      restart(copy);
    }
    cluster.network.healAll();
    assertThat(awaitRefusal(copy)).hasMessageContaining("another start 2");

    cluster.cutOff(copy.id);
    restart(copy);
    assertThat(awaitRefusal(copy))
        .hasMessageContaining("another start 2")
        .matches(refusal -> !refusal.isRepairedByRestart());
  }

  @Test
  void anHonestMemberThatWasRestartedInIsolationIsWelcome() {
    start(3, 1, false);
    TestMember member = cluster.follower();
    restart(member);
    cluster.tick(30);
    cluster.cutOff(member.id);
    for (int i = 0; i < 20; i++) {
      restart(member);
    }
    cluster.network.healAll();
    cluster.crash(cluster.other(cluster.leader(), member).id);
    cluster.tick(60);
    write("b");
    assertThat(member.fatal).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyOfTheSameRunIsFoundByWhatItAcknowledged(boolean repair) {
    start(3, 1, repair);
    TestMember leader = cluster.leader();
    TestMember copy = cluster.follower();
    MemoryLogEngine backup = copy.disk.copy();
    write("b");
    copy.disk = backup;
    restart(copy);
    PeerRefusalException refusal = awaitRefusal(copy);
    assertThat(refusal).hasMessageContaining("lacks entries that it acknowledged");
    assertThat(refusal.isRepairedByRestart()).isEqualTo(repair);
    assertThat(copy.disk.directoryState().refusal()).isNotNull();
    assertThat(leader.violations)
        .extracting(PeerViolation::kind)
        .contains(PeerViolation.Kind.LOST_ENTRIES);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLoopStoresNoFindingAndTheLeaderHearsOfItAfterwards(boolean isOfEarlierRun) {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    TestMember copy = cluster.follower();
    MemoryLogEngine backup = copy.disk.copy();
    if (isOfEarlierRun) {
      for (int i = 0; i < 2; i++) {
        restart(copy);
        cluster.tick(5);
      }
    } else {
      write("b");
    }
    copy.disk = backup;
    copy.held.add("fetch");
    restart(copy);
    cluster.tick(20);
    assertThat(copy.disk.directoryState().refusal()).isNull();
    assertThat(leader.violations).isEmpty();
    long last = copy.status().last().index();
    write("c");
    assertThat(copy.status().last().index()).as("it takes no message meanwhile").isEqualTo(last);

    copy.turn("fetch");
    assertThat(copy.disk.directoryState().refusal()).isNotNull();
    copy.held.clear();
    assertThat(awaitRefusal(copy).isRepairedByRestart()).isTrue();
  }

  @Test
  void aCopyOfADirectoryThatWasReplacedSinceIsFound() throws IOException {
    start(3, 1, true);
    TestMember copy = cluster.follower();
    MemoryLogEngine backup = copy.disk.copy();
    corrupt(copy);
    cluster.start(copy.id);
    awaitRepair(copy);
    copy.disk = backup;
    restart(copy);
    assertThat(awaitRefusal(copy).isRepairedByRestart()).isTrue();
  }

  @Test
  void atLevelZeroAnEmptiedMemberStopsAtEveryStartAndSaysWhy() throws IOException {
    cluster = new TestCluster(3, 1, options -> options.repair(true));
    cluster.restartAllWith(0);
    cluster.tick(40);
    TestMember lost = cluster.follower();
    assertThat(lost.status().membership().featureLevel()).isZero();
    empty(lost);
    for (int start = 0; start < 2; start++) {
      restart(lost);
      assertThat(awaitRefusal(lost))
          .hasMessageContaining("repair needs feature level 1")
          .matches(refusal -> !refusal.isRepairedByRestart());
    }
    assertThat(lost.disk.directoryState().isRepairable()).isFalse();
  }

  @Test
  void entriesOfALeaderThatEmptiedMembersElectedAreNeverKept() {
    start(3, 1, true);
    cluster.cutOff(3);
    empty(cluster.member(1));
    empty(cluster.member(2));
    cluster.member(1).foundsByMajority = true;
    cluster.member(2).foundsByMajority = true;
    cluster.start(1);
    cluster.start(2);
    // They elect a leader, whose entry is never acknowledged.
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(message instanceof AppendEntriesResponse)) {
            delivery.run();
          }
        });
    cluster.tickUntil(() -> cluster.member(1).status().last().index() > 0);
    cluster.network.healAll();
    assertThat(awaitRefusal(cluster.member(1)).isRepairedByRestart()).isTrue();
  }

  @Test
  void replayingItsPredecessorsConfigurationIsNoRemoval() throws IOException {
    start(3, 1, true);
    TestMember leader = cluster.leader();
    // The entry that adds a member names no incarnation, so it also matches the successor.
    TestMember lost = cluster.join(4);
    await(leader.node().changeMembership(MembershipChange.none().addVoter(Member.of(4, "m4"))));
    cluster.tick(40);
    long binding = leader.status().last().index() + 2;
    boolean[] isHeld = {true};
    cluster.network.intercept(
        (message, delivery) -> {
          if (!(isHeld[0]
              && message instanceof AppendEntriesResponse ack
              && !ack.rejected()
              && ack.index() >= binding)) {
            delivery.run();
          }
        });
    corrupt(lost);
    cluster.start(lost.id);
    cluster.tickUntil(() -> lost.status().hardState().commit() == binding - 1);
    cluster.tick(2);
    cluster.cutOff(lost.id);
    restart(lost);
    cluster.tick(60);
    cluster.network.healAll();
    isHeld[0] = false;
    awaitRepair(lost);
  }

  @Test
  void anEmptiedMemberWithAFullDiskAbstainsAndIsRepairedLater() {
    start(3, 1, true);
    TestMember lost = cluster.follower();
    empty(lost);
    lost.disk.failStores(new IOException("No space left on device"));
    cluster.start(lost.id);
    cluster.tick(60);
    assertThat(lost.fatal).isNull();
    assertThat(lost.status().hardState().term()).as("it takes no message").isZero();
    lost.disk.failStores(null);
    awaitRepair(lost);
    assertThat(lost.disk.directoryState().formerGroups()).containsExactly(1L);
  }

  @Test
  void anOlderCopyWithAFullDiskStopsOnlyOnceItsFindingIsStored() {
    start(3, 1, true);
    TestMember copy = cluster.follower();
    MemoryLogEngine backup = copy.disk.copy();
    write("b");
    copy.disk = backup;
    restart(copy);
    copy.disk.failStores(new IOException("No space left on device"));
    cluster.tick(60);
    assertThat(copy.fatal).isNull();
    copy.disk.failStores(null);
    assertThat(awaitRefusal(copy).isRepairedByRestart()).isTrue();
    assertThat(copy.disk.directoryState().refusal()).isNotNull();
  }

  @Test
  void anEmptiedMemberThatConnectsBeforeItsPeersHaveTheirGroupsIsRepaired() {
    start(3, 2, true);
    TestMember lost = cluster.member(3);
    empty(lost);
    for (long id = 1; id <= 2; id++) {
      await(cluster.member(id).host.stopGroup(1));
      await(cluster.member(id).host.stopGroup(2));
    }
    cluster.start(3);
    cluster.tick(30);
    assertThat(lost.disk.directoryState().isReplacement()).isFalse();
    for (long id = 1; id <= 2; id++) {
      for (long group = 1; group <= 2; group++) {
        TestMember peer = cluster.member(id);
        peer.nodes.put(
            group, await(peer.host.groupAsync(group, new Tally(), Members.of(id + "=m" + id))));
      }
    }
    awaitRepair(lost);
    assertThat(lost.machine().commands()).containsExactly("a");
  }
}
