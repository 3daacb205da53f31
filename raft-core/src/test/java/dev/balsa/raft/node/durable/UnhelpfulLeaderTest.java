// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader that cannot give a follower the state that it needs. */
@Tag("slow")
class UnhelpfulLeaderTest {
  @TempDir Path root;

  private DurableCluster start(int size) throws IOException {
    return new DurableCluster(root, size).start(FileTally::new);
  }

  private static void breakCheckpoints(Peer peer) {
    peer.machine.afterCheckpoint =
        directory -> {
          throw new IllegalStateException("no space for a copy");
        };
  }

  @Test
  void failedCheckpointsAreReportedAndAnotherMemberServesTheFollower() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    Peer broken = cluster.leader();
    breakCheckpoints(broken);
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(cluster.leader()).isNotSameAs(broken);
    assertThat(broken.node.status().snapshotFailures()).isGreaterThanOrEqualTo(3);
    assertThat(broken.host.metrics().snapshotFailures.value()).isGreaterThanOrEqualTo(3);

    cluster.write(1);
    cluster.tick(2);
    broken.compact();
    assertThat(broken.node.status().snapshotFailures()).isZero();
  }

  /** The leader makes no checkpoint while its request is pending, and only it can be elected. */
  @Test
  void leaderThatAskedForARestoreServesItsOnlyFollower() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    Peer former = cluster.leader();
    Peer asking = cluster.peer(6 - behind.id - former.id);
    former.crash();
    cluster.await(asking.node.restoreFromLeader());
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(asking.node.condition().isRestoring()).isFalse();
    cluster.tick(30);
    cluster.write(1);
  }

  @Test
  void oneFailureCausesNoTransfer() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    Peer leader = cluster.leader();
    breakCheckpoints(leader);
    behind.start();
    cluster.tickUntil(() -> leader.node.status().snapshotFailures() == 1);
    leader.machine.afterCheckpoint = directory -> {};
    cluster.awaitCaughtUp(behind);
    assertThat(cluster.leader()).isSameAs(leader);
    assertThat(leader.node.status().snapshotFailures()).isZero();
  }

  @Test
  void leadershipReachesTheOnlyMemberThatCanServe() throws IOException {
    DurableCluster cluster = start(5);
    Peer behind = cluster.leaveBehind(5);
    Peer able = null;
    for (int step = 0; step < 5; step++) {
      Peer peer = cluster.peer((cluster.leader().id + step - 1) % 5 + 1);
      able = peer == behind ? able : peer;
      breakCheckpoints(peer);
    }
    able.machine.afterCheckpoint = directory -> {};
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(cluster.leader()).isSameAs(able);
  }

  @Test
  void aHigherPriorityDoesNotTakeLeadershipBackDuringTheTransfer() throws IOException {
    DurableCluster cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.checkpointBytesPerSecond(5_000);
    cluster.start(FileTally::new);
    Peer broken = cluster.leader();
    cluster.await(broken.node.changeMembership(MembershipChange.none().setPriority(broken.id, 1)));
    Peer behind = cluster.leaveBehind(50);
    breakCheckpoints(broken);
    long term = broken.node.readyTerm();
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(behind.node.status().hardState().term()).isEqualTo(term + 1);
    cluster.tick(3_000);
    assertThat(cluster.leader()).isSameAs(broken);
  }

  @Test
  void ifNoMemberCanServeTransfersBecomeRare() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    for (long id = 1; id <= 3; id++) {
      breakCheckpoints(cluster.peer(id));
    }
    long term = cluster.leader().node.readyTerm();
    behind.start();
    cluster.tick(2_000);
    assertThat(cluster.leader().node.readyTerm() - term).isBetween(2L, 5L);
    cluster.write(1);
  }

  @Test
  void aCheckpointThatNeverCompletesEndsInATransfer() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    Peer stuck = cluster.leader();
    stuck.held.add("snapshot");
    behind.start();
    cluster.tick(5_900);
    assertThat(cluster.leader()).isSameAs(stuck);
    cluster.awaitCaughtUp(behind);
    assertThat(stuck.node.status().snapshotFailures()).isOne();
  }

  @Test
  void aLeaderThatCannotFlushLeavesALostDatabaseToAnotherMember() throws IOException {
    DurableCluster cluster = start(3);
    Peer lost = cluster.loseDatabase();
    Peer broken = cluster.leader();
    broken.machine.flushResult = () -> CompletableFuture.failedFuture(new IOException("read-only"));
    lost.start();
    cluster.awaitCaughtUp(lost);
    assertThat(cluster.leader()).isNotSameAs(broken);
  }

  @Test
  void aLeaderWhoseCheckpointIsStillStuckTransfersAgain() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    Peer stuck = cluster.leader();
    Peer other = cluster.peer(6 - behind.id - stuck.id);
    stuck.held.add("snapshot");
    breakCheckpoints(other);
    behind.start();
    cluster.tick(5_900);
    cluster.tickUntil(() -> other.node.readyTerm() > 0);
    cluster.tickUntil(() -> stuck.node.readyTerm() > 0);
    other.machine.afterCheckpoint = directory -> {};
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void aSnapshotThatNeverCompletesEndsInATransfer() throws IOException {
    DurableCluster cluster = new DurableCluster(root, 3).start(Tally::new);
    cluster.write(3);
    Peer follower = cluster.follower();
    Peer stuck = cluster.leader();
    stuck.held.add("snapshot");
    cluster.await(follower.node.restoreFromLeader());
    cluster.tick(6_200);
    assertThat(follower.host.metrics().snapshotsInstalled.value()).isOne();
    assertThat(stuck.node.status().snapshotFailures()).isOne();
  }

  @Test
  void aSnapshotFileThatCannotBeOpenedEndsInATransfer() throws IOException {
    DurableCluster cluster = new DurableCluster(root, 3).start(Tally::new);
    Peer behind = cluster.leaveBehind(5);
    Peer broken = cluster.leader();
    broken.disk.snapshots().failOpens(new AccessDeniedException("snapshot"));
    behind.start(new Tally());
    cluster.tickUntil(() -> behind.host.metrics().snapshotsInstalled.value() > 0);
    assertThat(broken.node.status().snapshotFailures()).isGreaterThanOrEqualTo(3);
  }

  @Test
  void aCheckpointThatCorruptsAfterItsHashIsReplaced() throws IOException {
    DurableCluster cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.checkpointBytesPerSecond(100_000);
    cluster.start(FileTally::new);
    Peer behind = cluster.leaveBehind(200);
    Peer leader = cluster.leader();
    behind.start();
    cluster.tickUntil(() -> behind.host.metrics().checkpointBytesReceived.value() > 0);
    Path file = leader.directory().resolve("checkpoints/1/segment-1000000");
    FileTime modified = Files.getLastModifiedTime(file);
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 5] ^= 1;
    Files.write(file, bytes);
    Files.setLastModifiedTime(file, modified);
    cluster.awaitCaughtUp(behind);
    assertThat(leader.host.metrics().snapshotFailures.value()).isOne();
  }

  @Test
  void corruptEntriesThatTheEngineDoesNotMarkFailTheLeader() throws IOException {
    DurableCluster cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.entryCacheBytes(4_096);
    cluster.start(FileTally::new);
    Peer behind = cluster.follower();
    Peer broken = cluster.leader();
    behind.crash();
    cluster.write(50);
    broken.disk.failReads(new CorruptDataException("bad checksum", null));
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(broken.node.state()).isEqualTo(NodeState.FAILED);
  }

  @Test
  void theFollowerCountsItsFailedFetchesUntilItHasCaughtUp() throws IOException {
    DurableCluster cluster = start(3);
    Peer behind = cluster.leaveBehind(5);
    for (long id = 1; id <= 3; id++) {
      breakCheckpoints(cluster.peer(id));
    }
    behind.start();
    cluster.tick(200);
    assertThat(behind.node.status().snapshotFailures()).isPositive();

    for (long id = 1; id <= 3; id++) {
      cluster.peer(id).machine.afterCheckpoint = directory -> {};
    }
    cluster.awaitCaughtUp(behind);
    assertThat(behind.node.status().snapshotFailures()).isZero();
  }
}
