// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What listeners and readers learn of a restore. */
class RestoreSignalsTest {
  @TempDir Path root;
  private DurableCluster cluster;

  /** For each call of the listener, by how much the status was behind the snapshot. */
  private final List<Long> missing = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    cluster = new DurableCluster(root, 3).start(FileTally::new);
  }

  private Peer listenTo(Peer peer) {
    peer.listener =
        new NodeListener() {
          @Override
          public void onSnapshotTaken(long group, SnapshotMetadata snapshot) {
            missing.add(snapshot.index() - peer.node.status().snapshotIndex());
          }

          @Override
          public void onSnapshotInstalled(long group, SnapshotMetadata snapshot) {
            missing.add(Math.max(0, snapshot.index() - peer.node.status().appliedIndex()));
          }
        };
    return peer;
  }

  private static Refusal.Reason reasonOf(CompletableFuture<?> read) {
    assertThat(read).isCompletedExceptionally();
    return ((RefusedException) read.handle((result, failure) -> failure).join()).refusal().reason();
  }

  @Test
  void theListenerIsCalledOnceTheSnapshotIsApplied() throws IOException {
    Peer behind = listenTo(cluster.leaveBehind(5));
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(missing).containsExactly(0L);
  }

  @Test
  void theListenerIsNotCalledIfTheRestoreThrows() throws IOException {
    Peer behind = listenTo(cluster.leaveBehind(5));
    behind.start();
    behind.machine.breaksInInstall = true;
    cluster.tickUntil(() -> behind.node.state() == NodeState.FAILED);
    assertThat(missing).isEmpty();
  }

  @Test
  void aMemberWithoutItsDatabaseRefusesAllReadsAtOnce() throws IOException {
    Peer lost = cluster.loseDatabase();
    cluster.leader().held.add("snapshot");
    lost.start();
    cluster.tickUntil(() -> lost.node.status().leader() != 0);
    List<CompletableFuture<?>> reads =
        List.of(
            lost.node.read(() -> 0),
            lost.node.readIndex(),
            lost.node.readLocally(() -> 0),
            lost.node.readAtLeast(1, () -> 0));
    cluster.tick(1);
    assertThat(reads)
        .extracting(RestoreSignalsTest::reasonOf)
        .containsOnly(Refusal.Reason.RESTORING);
  }

  @Test
  void readsWaitForARequestedRestoreAndNameItIfTheirTimeIsOver() {
    cluster.write(3);
    Peer follower = cluster.follower();
    cluster.leader().held.add("snapshot");
    CompletableFuture<?> parked = follower.node.readAtLeast(1_000, () -> 0);
    cluster.await(follower.node.restoreFromLeader());
    CompletableFuture<?> late = follower.node.read(() -> 0);
    cluster.tick(2);
    assertThat(late).isNotDone();
    cluster.tickUntil(() -> late.isDone() && parked.isDone());
    assertThat(reasonOf(late)).isEqualTo(Refusal.Reason.RESTORING);
    assertThat(reasonOf(parked)).isEqualTo(Refusal.Reason.RESTORING);

    CompletableFuture<Integer> inTime = follower.node.read(follower.machine.commands::size);
    cluster.leader().held.clear();
    assertThat(cluster.await(inTime)).isEqualTo(3);
  }

  @Test
  void theStatusShowsATakenSnapshotWhenTheListenerIsCalled() throws IOException {
    Peer peer = listenTo(cluster.follower());
    peer.crash();
    peer.start();
    cluster.write(3);
    cluster.awaitCaughtUp(peer);
    peer.compact();
    assertThat(missing).containsExactly(0L);
  }
}
