// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checkpoints of and for members whose state is being replaced. */
class CheckpointRepairTest {
  @TempDir Path root;
  private DurableCluster cluster;

  @BeforeEach
  void startThreeMembers() throws IOException {
    cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.checkpointBytesPerSecond(10_000);
    cluster.start(FileTally::new);
  }

  /** Whether this follower answers a peer with a manifest, rather than a delay or an error. */
  private boolean servesManifest(Peer follower) {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    Transport.SnapshotReceiver receiver =
        new Transport.SnapshotReceiver() {
          @Override
          public SnapshotStore.Sink begin(long size, long digest) throws IOException {
            answer.complete(digest == Manifest.READY);
            throw new IOException("the payload is not needed");
          }

          @Override
          public void onComplete() {}

          @Override
          public void onFailure(Throwable cause) {
            answer.complete(false);
          }
        };
    var request = new Transport.SnapshotRequest(1, follower.node.self(), EntryId.ZERO);
    cluster.leader().transport.fetchCheckpoint(request, 0, receiver);
    return cluster.await(answer);
  }

  @Test
  void stateThatIsBeingRepairedIsNotServed() {
    cluster.write(2);
    Peer corrupt = cluster.follower();
    cluster.leader().held.add("snapshot");
    cluster.await(corrupt.node.restoreFromLeader());
    for (int i = 0; i < 4; i++) {
      assertThat(servesManifest(corrupt)).isFalse();
    }
    assertThat(corrupt.host.metrics().snapshotFailures.value()).isPositive();
  }

  @Test
  void checkpointDoesNotOutliveTheStateThatItWasMadeOf() throws IOException {
    cluster.write(2);
    Peer corrupt = cluster.follower();
    cluster.tickUntil(() -> servesManifest(corrupt));
    cluster.await(corrupt.node.restoreFromLeader());
    cluster.tickUntil(() -> corrupt.machine.calls.contains("install"));
    assertThat(corrupt.files()).containsExactly("identity");
    assertThat(servesManifest(corrupt)).isFalse();
  }

  @Test
  void unwrittenCheckpointIsReleasedBeforeAnInstallation() throws IOException {
    Peer behind = cluster.leaveBehind(10);
    behind.start();
    cluster.tickUntil(() -> behind.host.metrics().checkpointBytesReceived.value() > 0);
    behind.held.add("log");
    cluster.tickUntil(() -> behind.node.status().snapshotIndex() > 0);
    behind.held.add("snapshot");
    assertThat(servesManifest(behind)).isFalse();
    behind.held.remove("log");
    cluster.awaitCaughtUp(behind);
    assertThat(behind.machine.calls).containsExactly("open", "checkpoint", "release", "install");
    behind.held.clear();
    cluster.tickUntil(() -> servesManifest(behind));
  }

  @Test
  void checkpointWaitsForASlowMemberWhoseDatabaseIsLost() throws IOException {
    Peer lost = cluster.loseDatabase();
    lost.start();
    lost.held.add("snapshot");
    cluster.tick(300);
    lost.held.clear();
    cluster.awaitCaughtUp(lost);
    assertThat(cluster.leader().host.metrics().checkpointsMade.value()).isOne();
  }

  @Test
  void completeCheckpointIsReusedAfterACrashDuringARepair() throws IOException {
    Peer lost = cluster.loseDatabase();
    cluster.write(2);
    lost.start();
    cluster.tickUntil(() -> lost.host.metrics().checkpointBytesReceived.value() > 0);
    lost.held.add("apply");
    cluster.tick(30);
    assertThat(lost.files()).anyMatch(name -> name.startsWith("ready-"));
    lost.crash();
    lost.start();
    cluster.awaitCaughtUp(lost);
    assertThat(lost.host.metrics().checkpointBytesReceived.value()).isZero();
  }
}
