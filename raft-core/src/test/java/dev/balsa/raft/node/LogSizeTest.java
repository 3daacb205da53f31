// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Status;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Snapshots and trailing entries by bytes, retries, and followers that catch up from the log. */
class LogSizeTest {
  /** With its overhead, a command counts 1,000 bytes. */
  private static final byte[] COMMAND = Tally.command("x".repeat(1000 - Entry.OVERHEAD_BYTES));

  private static void propose(TestCluster cluster, int count) {
    for (int i = 0; i < count; i++) {
      propose(cluster, cluster.leader().node());
    }
  }

  private static void propose(TestCluster cluster, RaftNode<Integer> node) {
    CompletableFuture<Integer> future = node.propose(COMMAND);
    cluster.settle();
    assertThat(future).isCompleted();
  }

  private static long entries(Status status) {
    return status.last().index() + 1 - status.firstIndex();
  }

  private static TestCluster byBytes(int size, int groups) {
    return new TestCluster(
        size, groups, options -> options.snapshotEveryBytes(20_000).trailingBytes(5_000));
  }

  @Test
  void everyMemberBoundsItsLogByBytes() {
    TestCluster cluster = byBytes(3, 1);
    propose(cluster, 100);
    for (TestMember member : cluster.all()) {
      assertThat(member.taken).hasSizeBetween(5, 7);
      assertThat(member.status().firstIndex()).isEqualTo(member.status().snapshotIndex() + 1 - 5);
    }
  }

  @Test
  void restartsNeitherResetTheCountNorLoseTrailingEntries() {
    TestCluster cluster =
        new TestCluster(1, 1, options -> options.snapshotEveryBytes(10_000).trailingBytes(30_000));
    for (int life = 0; life < 40; life++) {
      propose(cluster, 3);
      cluster.crash(1);
      cluster.start(1);
    }
    Status status = cluster.leader().status();
    // Every fourth entry is the empty one that begins a term.
    assertThat(status.snapshotIndex() + 1 - status.firstIndex()).isBetween(36L, 41L);
    assertThat(status.last().index() - status.snapshotIndex()).isLessThan(16);
  }

  @Test
  void groupsShareTheLimitsAndABusyOneUsesWhatIdleOnesDoNot() {
    TestCluster cluster = byBytes(1, 10);
    TestMember member = cluster.leader();
    cluster.tick(30);
    for (RaftNode<Integer> node : member.nodes.values()) {
      for (int i = 0; i < 14; i++) {
        propose(cluster, node);
        long all = member.nodes.values().stream().mapToLong(each -> entries(each.status())).sum();
        // 20 above the snapshots, twice 5 below, and what a group's start has written.
        assertThat(all).isLessThanOrEqualTo(20 + 10 + 2 * 10);
      }
    }
    member.taken.clear();
    propose(cluster, 100);
    assertThat(member.taken).hasSizeBetween(5, 8);
    assertThat(member.status().firstIndex()).isEqualTo(member.status().snapshotIndex() + 1 - 5);
  }

  @Test
  void snapshotEveryZeroMeansNeverAndTheLargestValueMeansByBytesOnly() {
    for (long every : new long[] {0, Long.MAX_VALUE}) {
      TestCluster cluster =
          new TestCluster(1, 1, options -> options.snapshotEvery(every).snapshotEveryBytes(20_000));
      propose(cluster, 25);
      assertThat(cluster.leader().taken).hasSize(every == 0 ? 0 : 1);
    }
  }

  @Test
  void aLiveFollowerThatLagsCatchesUpFromTheLogWithinTheByteLimit() {
    for (int lag : new int[] {24, 60}) {
      TestCluster cluster = byBytes(3, 1);
      TestMember lagging = cluster.follower();
      cluster.cutOff(lagging.id);
      for (int i = 0; i < lag; i++) {
        // Keeps the state small: a leader retains entries up to the size of its snapshot.
        cluster.leader().machine().commands().clear();
        propose(cluster, 1);
      }
      Status leader = cluster.leader().status();
      assertThat(leader.snapshotIndex()).isPositive();
      assertThat(leader.snapshotIndex() + 1 - leader.firstIndex()).isLessThanOrEqualTo(25);
      cluster.network.healAll();
      cluster.tickUntil(() -> lagging.status().appliedIndex() >= leader.appliedIndex());
      assertThat(lagging.installed).hasSize(lag == 24 ? 0 : 1);
    }
  }

  @Test
  void trailingEntriesServeAFollowerThatLacksExactlyThose() {
    for (int lag : new int[] {3, 4}) {
      TestCluster cluster = new TestCluster(3, 1, options -> options.trailingEntries(3));
      propose(cluster, 5);
      cluster.tick(15);
      TestMember lagging = cluster.follower();
      cluster.crash(lagging.id);
      cluster.tick(15);
      propose(cluster, lag);
      takeSnapshot(cluster);
      cluster.start(lagging.id);
      cluster.tickUntil(() -> lagging.machine().commands().size() == 5 + lag);
      assertThat(lagging.installed).hasSize(lag - 3);
    }
  }

  @Test
  void aFollowerThatStandsAtThePreviousSnapshotNeedsNoOther() {
    TestCluster cluster = new TestCluster(3, 1, options -> options.trailingEntries(0));
    propose(cluster, 5);
    takeSnapshot(cluster);
    TestMember lagging = cluster.follower();
    cluster.cutOff(lagging.id);
    propose(cluster, 5);
    takeSnapshot(cluster);
    cluster.network.healAll();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 10);
    assertThat(lagging.installed).isEmpty();
  }

  private static void takeSnapshot(TestCluster cluster) {
    CompletableFuture<Long> taken = cluster.leader().node().takeSnapshot();
    cluster.settle();
    assertThat(taken).isCompleted();
  }

  @Test
  void takeSnapshotDropsWhatAFollowerNoLongerNeedsEvenIfNothingIsNew() {
    TestCluster cluster = new TestCluster(3, 1, options -> options.trailingEntries(0));
    TestMember lagging = cluster.follower();
    cluster.cutOff(lagging.id);
    propose(cluster, 10);
    takeSnapshot(cluster);
    assertThat(entries(cluster.leader().status())).isGreaterThanOrEqualTo(10);
    cluster.network.healAll();
    cluster.tickUntil(() -> lagging.machine().commands().size() == 10);
    takeSnapshot(cluster);
    assertThat(entries(cluster.leader().status())).isZero();
  }

  @Test
  void failuresAreCountedLoggedSparinglyAndRetriedWithBackOff() {
    try (CapturedLog log = new CapturedLog()) {
      TestCluster cluster = byBytes(1, 1);
      TestMember member = cluster.leader();
      member.disk.snapshots().failCommits(new IOException("No space left on device"));
      propose(cluster, 30);
      assertThat(member.status().snapshotFailures()).isEqualTo(1);
      // Retries after 1, 3, 7, 15, 31 and 63 ticks.
      cluster.tick(100);
      assertThat(member.status().snapshotFailures()).isEqualTo(7);
      assertThat(log.lines("cannot write a snapshot")).hasSize(3);
      member.disk.snapshots().failCommits(null);
      cluster.tick(30);
      assertThat(member.status().snapshotFailures()).isZero();
      assertThat(member.host.metrics().snapshotFailures.value()).isEqualTo(7);
      assertThat(log.text())
          .contains("member 1: group 1: took a snapshot at index " + member.status().appliedIndex())
          .contains("28589 bytes (retry after a failure); compacted");
    }
  }

  @Test
  void aFailingStateMachineIsReportedWithTheIndex() {
    TestCluster cluster = byBytes(1, 1);
    TestMember member = cluster.leader();
    member.machine().poison = "bad";
    long index = member.status().last().index() + 1;
    CompletableFuture<Integer> future = member.node().propose(Tally.command("bad"));
    cluster.settle();
    assertThat(future).isCompletedExceptionally();
    assertThat(member.fatal).hasMessageContaining("could not apply index " + index);
  }
}
