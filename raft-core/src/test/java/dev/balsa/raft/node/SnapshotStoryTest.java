// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Snapshots and restarts: state outlives its log, and members that lag get it in one piece. */
class SnapshotStoryTest {
  private TestCluster cluster =
      new TestCluster(3, 1, options -> options.snapshotEvery(10).trailingEntries(3));

  private void propose(int count) {
    for (int i = 0; i < count; i++) {
      CompletableFuture<Integer> future = cluster.leader().node().propose(Tally.command("c" + i));
      cluster.settle();
      assertThat(future).isCompleted();
    }
    cluster.tick(2);
  }

  private void crashAndBeMissed(TestMember member) {
    cluster.crash(member.id);
    awaitMissed(member);
  }

  /** Until then the leader keeps the entries that it lacks. */
  private void awaitMissed(TestMember member) {
    cluster.tickUntil(
        () ->
            cluster.leader().status().progress().stream()
                .noneMatch(peer -> peer.id() == member.id && peer.active()));
  }

  @Test
  void aSnapshotIsTakenEverySoManyEntriesAndTheLogKeepsATail() {
    propose(25);
    for (TestMember member : cluster.all()) {
      assertThat(member.taken).hasSizeGreaterThanOrEqualTo(2);
      long latest = member.taken.get(member.taken.size() - 1).index();
      assertThat(member.status().snapshotIndex()).isEqualTo(latest);
      assertThat(member.status().firstIndex()).isEqualTo(latest + 1 - 3);
    }
  }

  @Test
  @Tag("R-70")
  void membersDoNotAllTakeTheirsAtTheSameIndexes() {
    propose(80);
    List<List<Long>> taken =
        cluster.all().stream()
            .map(member -> member.taken.stream().map(SnapshotMetadata::index).toList())
            .toList();
    assertThat(taken.get(0)).hasSizeGreaterThanOrEqualTo(7);
    assertThat(taken).doesNotHaveDuplicates();
  }

  /** With ten entries between them, a large state would be written for a few bytes each time. */
  @Test
  void aLargeStateIsNotWrittenAgainForLittle() {
    propose(1);
    TestMember leader = cluster.leader();
    leader.node().propose(Tally.command("x".repeat(4 << 20)));
    cluster.settle();
    propose(20);
    int taken = leader.taken.size();
    propose(40);
    assertThat(leader.taken).hasSize(taken);
    leader.node().propose(Tally.command("y".repeat(2 << 20)));
    cluster.settle();
    assertThat(leader.taken).hasSize(taken + 1);
  }

  @Test
  void olderSnapshotsGoOnlyWhenTheLogNoLongerBeginsWithThem() throws Exception {
    propose(25);
    TestMember leader = cluster.leader();
    EntryId oldest = leader.taken.get(0).id();
    EntryId latest = leader.taken.get(leader.taken.size() - 1).id();
    assertThat(isThere(leader, oldest)).isFalse();
    assertThat(isThere(leader, latest)).isTrue();
    leader.held.add("log");
    CompletableFuture<Long> taken = leader.node().takeSnapshot();
    cluster.settle();
    assertThat(leader.status().snapshotIndex()).isGreaterThan(latest.index());
    assertThat(isThere(leader, latest)).as("the record of the next is not durable").isTrue();
    assertThat(taken).isNotDone();
    leader.held.clear();
    cluster.settle();
    assertThat(isThere(leader, latest)).as("gone without a further write").isFalse();
    assertThat(taken).isCompleted();
  }

  private static boolean isThere(TestMember member, EntryId snapshot) throws IOException {
    try (SnapshotStore.Source source = member.disk.snapshots().open(1, snapshot)) {
      return source != null;
    }
  }

  @Test
  void aMemberThatMissedWhatIsCompactedGetsTheSnapshot() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    cluster.start(lagging.id);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 30);
    assertThat(lagging.installed).hasSize(1);
    assertThat(lagging.machine().commands()).isEqualTo(cluster.leader().machine().commands());
    propose(3);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 33);
    assertThat(lagging.machine().restores).isEqualTo(1);
  }

  @Test
  void aMemberThatGotASnapshotRestartsFromIt() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    cluster.start(lagging.id);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 30);
    cluster.crash(lagging.id);
    cluster.start(lagging.id);
    assertThat(lagging.machine().restores).isEqualTo(1);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 30);
  }

  @Test
  void aTransferThatBreaksOffIsTakenUpAgain() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    TestMember leader = cluster.leader();
    cluster.start(lagging.id);
    // Offers come through, the fetch does not.
    cluster.network.cut(lagging.id, leader.id);
    cluster.tick(3);
    assertThat(lagging.machine().commands()).isEmpty();
    cluster.network.healAll();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 30);
  }

  /**
   * Each attempt begins with an offer of the leader's, who repeats it as soon as one has failed.
   */
  @Test
  void aFetchThatFailsIsTriedAgainMoreAndMoreSeldom() throws Exception {
    TestMember lagging = memberWhoseFetchesFail();
    List<Integer> pauses = new ArrayList<>();
    long attempts = 0;
    int last = 0;
    for (int tick = 1; tick <= 80; tick++) {
      cluster.tick(1);
      long now = lagging.host.metrics().snapshotFetches.value();
      if (now > attempts) {
        pauses.add(tick - last);
        assertThat(now - attempts).isEqualTo(1);
        last = tick;
      }
      attempts = now;
    }
    assertThat(pauses.subList(1, 9)).containsExactly(1, 2, 4, 8, 10, 10, 10, 10);
    lagging.disk.snapshots().failCommits(null);
    propose(15);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 45);
  }

  /** What one leader could not give, the next one is asked for at once. */
  @Test
  void anotherLeadersSnapshotIsFetchedWithoutAPause() throws Exception {
    TestMember lagging = memberWhoseFetchesFail();
    TestMember old = cluster.leader();
    cluster.tickUntil(() -> lagging.host.metrics().snapshotFetches.value() == 6);
    TestMember next = cluster.other(old, lagging);
    lagging.disk.snapshots().failCommits(null);
    old.node().transferLeadership(next.id);
    cluster.settle();
    assertThat(lagging.machine().commands()).hasSize(30);
    assertThat(lagging.host.metrics().snapshotFetches.value()).isEqualTo(7);
  }

  /** It may have stepped down for the very reason that its disk hangs. */
  @Test
  void aLeadersSnapshotDoesNotWaitForThatOfAnEarlierOne() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    TestMember old = cluster.leader();
    old.transport.answerNoFetch();
    cluster.start(lagging.id);
    cluster.tickUntil(() -> lagging.host.metrics().snapshotFetches.value() == 1);
    old.node().transferLeadership(cluster.other(old, lagging).id);
    cluster.settle();
    assertThat(lagging.machine().commands()).hasSize(30);
  }

  /** A follower that lacks all, of a leader that offers a snapshot and cannot open it. */
  private TestMember memberWhoseFetchesFail() throws IOException {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    cluster.start(lagging.id);
    lagging.disk.snapshots().failCommits(new IOException("no space"));
    return lagging;
  }

  private static void loseSnapshots(TestMember member) throws IOException {
    member.disk.snapshots().retainFrom(1, new EntryId(Long.MAX_VALUE, Long.MAX_VALUE));
  }

  /** With an empty state machine it would deny all that its log no longer has. */
  @Test
  void aMemberWhoseSnapshotIsGoneDoesNotStart() throws Exception {
    propose(25);
    TestMember member = cluster.follower();
    cluster.crash(member.id);
    loseSnapshots(member);
    assertThatThrownBy(() -> cluster.start(member.id, options -> options.repair(false)))
        .hasMessageContaining("is missing");
  }

  /** What has arrived first is not removed for the second before it has been used. */
  @Test
  void aStateMachineThatIsStillToBeRestoredFindsItsSnapshot() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    cluster.start(lagging.id);
    lagging.held.add("apply");
    cluster.tickUntil(() -> lagging.status().snapshotIndex() > 0);
    long first = lagging.status().snapshotIndex();
    cluster.cutOff(lagging.id);
    awaitMissed(lagging);
    propose(30);
    cluster.network.healAll();
    cluster.tickUntil(() -> lagging.status().snapshotIndex() > first);
    propose(3);
    lagging.held.clear();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 63);
    assertThat(lagging.machine().restores).isEqualTo(2);
    assertThat(lagging.installed).hasSize(2);
  }

  /** Its state is viewed in one turn, and the log begins behind that in the next. */
  @Test
  void aSnapshotTakenHereGivesWayToANewerOneThatHasJustCome() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(5).trailingEntries(0));
    TestMember lagging = cluster.follower();
    lagging.held.add("apply");
    propose(10);
    cluster.cutOff(lagging.id);
    awaitMissed(lagging);
    propose(30);
    lagging.held.add("loop");
    cluster.network.healAll();
    cluster.tickUntil(
        () -> lagging.turn("loop") > 0 && lagging.host.metrics().snapshotFetches.value() == 1);
    cluster.settle();
    // The loop hears in one turn that the leader's has come, and that one of its own is due.
    lagging.turn("apply");
    lagging.held.clear();
    cluster.settle();
    assertThat(lagging.node().state()).isEqualTo(NodeState.RUNNING);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 40);
  }

  /** As threads do it: in the midst of a turn of one, others have several. */
  @Test
  void aSnapshotMayBeWrittenBeforeItsStateIsToldToBeApplied() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0));
    propose(5);
    TestMember leader = cluster.leader();
    cluster.follower().node().restoreFromLeader();
    leader.held.add("apply");
    leader.node().propose(Tally.command("before the view"));
    cluster.tick(3);
    leader.node().propose(Tally.command("after it"));
    cluster.tick(1);
    int[] batches = {0};
    leader.machine().beforeApply =
        () -> {
          if (++batches[0] == 2) {
            for (String agent : List.of("loop", "snapshot", "loop", "log", "loop")) {
              leader.turn(agent);
            }
          }
        };
    leader.held.clear();
    cluster.settle();
    assertThat(batches[0]).isEqualTo(2);
    assertThat(leader.taken).hasSize(1);
    assertThat(leader.node().state()).isEqualTo(NodeState.RUNNING);
  }

  /** The log has everything, and the next snapshot may do better. */
  @Test
  void aStateThatCannotBeWrittenStopsNobody() {
    TestMember member = cluster.follower();
    member.machine().beforeWrite =
        () -> {
          throw new IllegalStateException("not now");
        };
    propose(25);
    assertThat(member.taken).isEmpty();
    member.machine().beforeWrite = () -> {};
    propose(15);
    assertThat(member.taken).isNotEmpty();
  }

  /** Were the log to begin with it all the same, a restart would find neither. */
  @Test
  void aSnapshotThatDoesNotBecomeDurableTakesNothingOffTheLog() {
    TestMember member = cluster.follower();
    member.disk.snapshots().failCommits(new IOException("No space left on device"));
    propose(25);
    assertThat(member.status().snapshotIndex()).isZero();
    cluster.crash(member.id);
    cluster.start(member.id);
    cluster.tickUntil(() -> member.machine().commands().size() == 25);
  }

  @Test
  void aStateMachineThatFailsAnAssertionStops() {
    TestMember member = cluster.follower();
    member.machine().beforeWrite =
        () -> {
          throw new AssertionError("this cannot be");
        };
    propose(25);
    assertThat(member.node().state()).isEqualTo(NodeState.FAILED);
  }

  @Test
  void aSnapshotIsTakenForWhoeverAsks() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0).trailingEntries(0));
    propose(5);
    TestMember member = cluster.follower();
    CompletableFuture<Long> taken = member.node().takeSnapshot();
    cluster.settle();
    assertThat(taken).isCompletedWithValue(member.status().appliedIndex());
    assertThat(member.status().firstIndex()).isEqualTo(taken.join() + 1);
    CompletableFuture<Long> again = member.node().takeSnapshot();
    cluster.settle();
    assertThat(again).isCompletedWithValue(taken.join());
    assertThat(member.taken).as("nothing new to be written").hasSize(1);
    cluster.crash(member.id);
    cluster.start(member.id);
    assertThat(member.machine().commands()).hasSize(5);
  }

  /** The one that is being written lacks what was applied since. */
  @Test
  void whoeverAsksWhileOneIsWrittenGetsTheNext() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0));
    propose(5);
    TestMember member = cluster.leader();
    member.held.add("snapshot");
    CompletableFuture<Long> first = member.node().takeSnapshot();
    cluster.settle();
    propose(1);
    long applied = member.status().appliedIndex();
    CompletableFuture<Long> second = member.node().takeSnapshot();
    cluster.settle();
    assertThat(first).isNotDone();
    member.held.clear();
    cluster.settle();
    assertThat(first).isCompletedWithValue(applied - 1);
    assertThat(second).isCompletedWithValue(applied);
  }

  @Test
  void whoeverAsksWhileOneIsFetchedIsNotForgotten() {
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(30);
    cluster.start(lagging.id);
    lagging.held.add("loop");
    cluster.tick(1);
    lagging.held.clear();
    while (lagging.host.metrics().snapshotFetches.value() == 0) {
      cluster.network.deliverAll();
      cluster.all().forEach(TestMember::turn);
    }
    CompletableFuture<Long> asked = lagging.node().takeSnapshot();
    lagging.turn();
    assertThat(lagging.installed).isEmpty();
    cluster.settle();
    assertThat(lagging.installed).hasSize(1);
    assertThat(asked).isCompleted();
    assertThat(asked.join()).isGreaterThanOrEqualTo(lagging.installed.get(0).index());
  }

  /** The store takes one at a time. */
  @Test
  void noneIsFetchedWhileOneIsWritten() {
    propose(30);
    TestMember member = cluster.follower();
    member.held.add("snapshot");
    member.node().takeSnapshot();
    cluster.settle();
    member.node().restoreFromLeader();
    cluster.tick(20);
    assertThat(member.host.metrics().snapshotFetches.value()).isZero();
    member.held.clear();
    cluster.tickUntil(() -> member.machine().restores == 1);
  }

  @Test
  void whoeverAsksInVainIsToldWhy() {
    TestMember member = cluster.follower();
    propose(1);
    member.machine().beforeWrite =
        () -> {
          throw new IllegalStateException("not now");
        };
    CompletableFuture<Long> failed = member.node().takeSnapshot();
    cluster.settle();
    assertThat(OutcomeTest.failure(failed)).hasMessage("not now");
    member.held.add("snapshot");
    CompletableFuture<Long> begun = member.node().takeSnapshot();
    cluster.settle();
    CompletableFuture<Long> waiting = member.node().takeSnapshot();
    cluster.settle();
    member.node().close();
    cluster.tick(1);
    assertThat(OutcomeTest.refusal(begun)).isEqualTo(Refusal.Reason.STOPPED);
    assertThat(OutcomeTest.refusal(waiting)).isEqualTo(Refusal.Reason.STOPPED);
    member.held.clear();
    cluster.tickUntilDone(member.host.terminated());
  }

  @Test
  void allStateIsThereAfterAllRestart() {
    propose(25);
    for (TestMember member : cluster.all()) {
      cluster.crash(member.id);
    }
    for (TestMember member : cluster.all()) {
      cluster.start(member.id);
      assertThat(member.machine().restores).isEqualTo(1);
    }
    cluster.leader();
    cluster.tick(3);
    for (TestMember member : cluster.all()) {
      assertThat(member.machine().commands()).hasSize(25);
    }
  }

  @Test
  void aRestartWithoutSnapshotAppliesTheLogAnew() {
    propose(5);
    TestMember member = cluster.follower();
    cluster.crash(member.id);
    cluster.start(member.id);
    assertThat(member.machine().commands()).isEmpty();
    cluster.tickUntil(() -> member.machine().commands().size() == 5);
    assertThat(member.machine().restores).isZero();
  }

  /** Entries that left memory are read from the log, for a member that lags and for the machine. */
  @Test
  void whatIsNotInMemoryIsReadFromTheLog() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0).entryCacheBytes(100));
    TestMember lagging = cluster.follower();
    cluster.crash(lagging.id);
    propose(40);
    cluster.start(lagging.id);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 40);
    assertThat(lagging.installed).isEmpty();
    cluster.crash(lagging.id);
    cluster.start(lagging.id);
    cluster.tickUntil(() -> lagging.machine().commands().size() == 40);
  }

  /** Nobody takes snapshots but for the member that asks. */
  @Test
  void aMemberWhoseStateMachineIsDamagedGetsTheLeadersState() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0));
    propose(5);
    TestMember damaged = cluster.follower();
    damaged.machine().commands().clear();
    Supplier<Integer> query = () -> damaged.machine().commands().size();
    CompletableFuture<Integer> readBefore = damaged.node().read(query);
    CompletableFuture<Void> asked = damaged.node().restoreFromLeader();
    cluster.settle();
    CompletableFuture<Integer> readMeanwhile = damaged.node().read(query);
    cluster.tickUntil(() -> damaged.machine().commands().size() == 5);
    assertThat(asked).isCompleted();
    cluster.tick(1);
    assertThat(readBefore).as("not of the damaged state").isCompletedWithValue(5);
    assertThat(readMeanwhile).isCompletedWithValue(5);
    assertThat(damaged.installed).hasSize(1);
    propose(2);
    cluster.tickUntil(() -> damaged.machine().commands().size() == 7);
    assertThat(damaged.machine().commands()).isEqualTo(cluster.leader().machine().commands());
    CompletableFuture<Void> refused = cluster.leader().node().restoreFromLeader();
    cluster.settle();
    assertThat(refused).isCompletedExceptionally();
  }

  /** The log would begin with it, and a restart bring the damage back. */
  @Test
  void ofADamagedStateNoSnapshotIsKept() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0));
    propose(5);
    TestMember damaged = cluster.follower();
    damaged.held.add("apply");
    CompletableFuture<Long> toBeViewed = damaged.node().takeSnapshot();
    cluster.settle();
    cluster.cutOff(damaged.id);
    damaged.node().restoreFromLeader();
    damaged.held.clear();
    cluster.settle();
    CompletableFuture<Long> later = damaged.node().takeSnapshot();
    CompletableFuture<Integer> read = damaged.node().readLocally(() -> 1);
    cluster.settle();
    for (CompletableFuture<?> refused : List.of(toBeViewed, later, read)) {
      assertThat(OutcomeTest.refusal(refused)).isEqualTo(Refusal.Reason.RESTORING);
    }
    assertThat(damaged.status().snapshotIndex()).isZero();
    cluster.network.healAll();
    cluster.tickUntil(() -> damaged.machine().restores == 1);
    CompletableFuture<Long> repaired = damaged.node().takeSnapshot();
    cluster.settle();
    assertThat(repaired).isCompleted();
  }

  @Test
  void aSnapshotThatWasBeingWrittenWhenTheDamageWasFoundIsNotKept() {
    cluster = new TestCluster(3, 1, options -> options.snapshotEvery(0));
    propose(5);
    TestMember damaged = cluster.follower();
    damaged.held.add("snapshot");
    CompletableFuture<Long> taken = damaged.node().takeSnapshot();
    cluster.settle();
    damaged.node().restoreFromLeader();
    damaged.turn("loop");
    damaged.held.clear();
    damaged.turn("snapshot");
    damaged.turn("loop");
    cluster.settle();
    assertThat(OutcomeTest.refusal(taken)).isEqualTo(Refusal.Reason.RESTORING);
    assertThat(damaged.taken).isEmpty();
    cluster.tickUntil(() -> damaged.machine().restores == 1);
  }

  /** A transfer that runs while the log is compacted again needs no second snapshot. */
  @Test
  void theLogKeepsWhatARunningTransferNeeds() {
    cluster =
        new TestCluster(
            3, 1, options -> options.snapshotEvery(10).trailingEntries(0).electionTicks(50));
    TestMember lagging = cluster.follower();
    crashAndBeMissed(lagging);
    propose(15);
    TestMember leader = cluster.leader();
    cluster.start(lagging.id);
    // The bytes arrive, but the record that takes them up is not written yet.
    lagging.held.add("log");
    cluster.tickUntil(
        () ->
            leader.status().progress().stream()
                .anyMatch(peer -> peer.id() == lagging.id && peer.state().equals("snapshot")));
    long offered = leader.status().snapshotIndex();
    propose(15);
    assertThat(leader.status().snapshotIndex()).isGreaterThan(offered);
    lagging.held.clear();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 30);
    assertThat(lagging.machine().restores).isEqualTo(1);
  }
}
