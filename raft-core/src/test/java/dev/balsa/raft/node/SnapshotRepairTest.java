// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.node.RepairStatus.Phase;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts whose snapshots are corrupt or missing. */
class SnapshotRepairTest {
  private static void lose(TestMember member) {
    member.disk.snapshots().retainFrom(1, new EntryId(0, Long.MAX_VALUE));
  }

  @Test
  void aCorruptSnapshotIsRebuiltFromALogThatHasAllEntries() {
    RepairCluster members = new RepairCluster(1, 1, options -> {});
    members.write(3);
    TestMember sole = members.cluster.leader();
    members.snapshot(sole);
    members.write(2);
    sole.disk.snapshots().corruptAll();
    members.restart(sole);
    members.awaitHealthy();
    assertThat(sole.disk.snapshots().countSetAside()).isOne();
    assertThat(sole.repairs).singleElement().asString().endsWith("rebuilt it from the log");

    members.restart(sole);
    members.awaitHealthy();
    assertThat(sole.machine().restores).isOne();
  }

  @Test
  void aSoleVoterWhoseLogDoesNotSufficeKeepsTheFileAndDoesNotStart() {
    RepairCluster members = RepairCluster.of(1);
    members.write(3);
    TestMember sole = members.cluster.leader();
    members.snapshot(sole);
    sole.disk.snapshots().corruptAll();
    assertThatThrownBy(() -> members.restart(sole))
        .hasMessageContainingAll("is corrupt", "no other voter", "restore a backup");
    assertThat(sole.disk.snapshots().countSetAside()).isZero();
  }

  @Test
  void twoOfThreeMembersKeepTheirVotesAndFetchTheSnapshotOfTheThird() {
    RepairCluster members = RepairCluster.of(3);
    TestCluster cluster = members.cluster;
    long covered = members.write(3);
    cluster.all().forEach(members::snapshot);
    members.write(2);
    members.crashAll();
    lose(cluster.member(1));
    cluster.member(2).disk.snapshots().corruptAll();
    cluster.start(1);
    cluster.start(2);
    RepairStatus blocked = members.awaitBlocked(cluster.member(1));
    assertThat(blocked.kind()).isEqualTo(RepairStatus.Kind.SNAPSHOT);
    assertThat(blocked.missing()).containsExactly(new IndexRange(1, covered));
    assertThat(cluster.member(1).machine().commands()).isEmpty();
    CompletableFuture<Long> read = cluster.member(1).node().readIndex();
    cluster.tickUntilDone(read);
    assertThat(read).isCompletedExceptionally();

    cluster.start(3);
    members.awaitHealthy();
    assertThat(cluster.member(2).disk.snapshots().countSetAside()).isOne();
  }

  @Test
  void aCorruptTransferIsNeverRestoredAndIsRepeated() {
    RepairCluster members = RepairCluster.of(3);
    members.write(3);
    members.cluster.all().forEach(members::snapshot);
    TestMember member = members.cluster.follower();
    member.disk.snapshots().corruptAll();
    members.restart(member);
    member.transport.corruptFetches(true);
    assertThat(members.awaitBlocked(member).description()).contains("no snapshot has come");
    assertThat(member.host.metrics().snapshotFetches.value()).isGreaterThan(1);
    assertThat(member.machine().restores).isZero();

    member.transport.corruptFetches(false);
    members.awaitHealthy();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFetchedSnapshotThatCorruptsBeforeItsRestoreIsFetchedAgain(boolean replacesLog) {
    RepairCluster members = RepairCluster.of(3);
    TestCluster cluster = members.cluster;
    members.write(2);
    TestMember member = cluster.follower();
    if (replacesLog) {
      cluster.crash(member.id);
      cluster.tick(30);
    }
    members.write(3);
    members.snapshot(cluster.leader());
    if (replacesLog) {
      cluster.start(member.id);
    } else {
      var _ = member.node().restoreFromLeader();
    }
    member.held.add("apply");
    cluster.tickUntil(() -> member.host.metrics().snapshotFetches.value() > 0);
    cluster.tick(2);
    member.disk.snapshots().corruptAll();
    member.held.clear();
    members.write(1);
    members.awaitHealthy();
    assertThat(member.disk.snapshots().countSetAside()).isOne();
    assertThat(member.machine().restores).isOne();
    assertThat(member.repairs.get(0).description()).contains("is corrupt", "fetching it again");
    assertThat(member.installed).hasSize(1);

    members.restart(member);
    members.awaitHealthy();
  }

  @Test
  void withoutTheOptionALeaderReplacesASnapshotThatItCannotServe() {
    RepairCluster members =
        new RepairCluster(3, 1, options -> options.repair(false).trailingEntries(0));
    TestCluster cluster = members.cluster;
    TestMember behind = cluster.follower();
    cluster.crash(behind.id);
    cluster.tick(30);
    members.write(3);
    TestMember leader = cluster.leader();
    members.snapshot(leader);
    leader.disk.snapshots().corruptAll();
    cluster.start(behind.id);
    members.awaitHealthy();
    assertThat(leader.disk.snapshots().countSetAside()).isOne();
    assertThat(leader.repairs)
        .extracting(RepairStatus::phase)
        .containsExactly(Phase.REPAIRING, Phase.REPAIRED);
  }

  @Test
  void theScrubNoticesAMissingSnapshotAndAFailedReplacementIsReported() {
    RepairCluster members = RepairCluster.of(1);
    members.write(3);
    TestMember sole = members.cluster.leader();
    members.snapshot(sole);
    sole.disk.snapshots().failCommits(new IOException("no space"));
    lose(sole);
    assertThat(members.awaitBlocked(sole).description())
        .contains("is missing", "cannot be written");
    sole.disk.snapshots().failCommits(null);
    members.cluster.tickUntil(() -> sole.node().repairs().isEmpty());
    members.restart(sole);
    members.awaitHealthy();
    assertThat(sole.machine().restores).isOne();
  }
}
