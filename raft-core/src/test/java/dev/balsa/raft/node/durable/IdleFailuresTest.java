// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.durable.DurableCluster.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Failed snapshots are no longer reported once their cause is gone, without a further command. */
class IdleFailuresTest {
  private static final String NO_SPACE = "No space left on device";

  @TempDir Path root;
  private DurableCluster cluster;

  private Peer start(int snapshotEvery, int trailingEntries) throws IOException {
    cluster = new DurableCluster(root, 3);
    cluster.options =
        options -> options.snapshotEvery(snapshotEvery).trailingEntries(trailingEntries);
    cluster.start(FileTally::new).write(5);
    cluster.tick(2);
    return cluster.follower();
  }

  private void failSnapshot(Peer peer) {
    var taken = peer.node.takeSnapshot();
    cluster.tickUntil(taken::isDone);
    assertThat(peer.node.status().snapshotFailures()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  void aFullDiskIsFreed(int snapshotEvery) throws IOException {
    Peer peer = start(snapshotEvery, 100);
    peer.compact();
    cluster.write(1);
    cluster.tick(2);
    peer.disk.snapshots().failCommits(new IOException(NO_SPACE));
    failSnapshot(peer);
    peer.disk.fillUp();
    peer.disk.refuseAllocations(true);
    cluster.await(cluster.leader().node.transferLeadership(6 - peer.id - cluster.leader().id));
    cluster.tick(100);
    assertThat(peer.node.status().storageFull()).isTrue();

    peer.disk.snapshots().failCommits(null);
    peer.disk.refuseAllocations(false);
    peer.disk.makeRoom();
    cluster.tick(50);

    assertThat(peer.node.status().snapshotFailures()).isZero();
  }

  @Test
  void aFlushFailsWhileTheLastSnapshotIsCurrent() throws IOException {
    Peer peer = start(1_000, 0);
    peer.compact();
    peer.machine.flushResult = () -> CompletableFuture.failedFuture(new IOException(NO_SPACE));
    failSnapshot(peer);
    cluster.tick(20);
    assertThat(peer.node.status().snapshotFailures()).isPositive();

    peer.machine.flushResult = null;
    cluster.tick(50);

    assertThat(peer.node.status().snapshotFailures()).isZero();
  }

  @Test
  void anotherMemberHasSuppliedTheCheckpoint() throws IOException {
    start(1_000, 0);
    Peer behind = cluster.leaveBehind(5);
    Peer former = cluster.leader();
    former.machine.afterCheckpoint =
        directory -> {
          throw new IllegalStateException("no space for a copy");
        };
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(former.node.status().snapshotFailures()).isPositive();

    cluster.tick(110);

    assertThat(former.node.status().snapshotFailures()).isZero();
  }
}
