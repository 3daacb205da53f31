// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.context.TransferSpace;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.node.impl.RunningHost;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checkpoints between members. */
@Tag("slow")
class CheckpointTransferTest {
  private static final long RATE = 10_000;

  @TempDir Path root;
  private DurableCluster cluster;

  @BeforeEach
  void createThreeMembers() {
    cluster = new DurableCluster(root, 3);
  }

  private Peer leaveBehind(int commands) throws IOException {
    return cluster.start(FileTally::new).leaveBehind(commands);
  }

  private Peer startSlowTransfer() throws IOException {
    cluster.options = options -> options.checkpointBytesPerSecond(RATE).snapshotEvery(1_000);
    Peer behind = leaveBehind(100);
    behind.start();
    cluster.tickUntil(() -> received(behind) > 50_000);
    return behind;
  }

  private static long received(Peer peer) {
    return peer.host.metrics().checkpointBytesReceived.value();
  }

  @Test
  void checkpointIsMadeOnDemandAndDeletedAfterwards() throws IOException {
    Peer behind = leaveBehind(20);
    cluster.write(3);
    Peer leader = cluster.leader();
    assertThat(leader.machine.calls).containsExactly("open");
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(behind.machine.applied).as("the checkpoint is newer than the offer").isZero();
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
    assertThat(leader.host.metrics().checkpointBytesSent.value()).isEqualTo(received(behind));
    cluster.tick(150);
    assertThat(leader.machine.calls).containsExactly("open", "checkpoint", "release");
    assertThat(leader.files()).containsExactly("identity");
    assertThat(behind.files()).containsExactly("identity");
    cluster.write(1);
    behind.crash();
    behind.start();
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void aCheckpointFailureWithoutAMessageIsReportedByItsType() throws IOException {
    Peer behind = leaveBehind(20);
    cluster.leader().machine.failures.put("checkpoint", new IOException());
    try (CapturedLog log = new CapturedLog()) {
      behind.start();
      cluster.awaitCaughtUp(behind);
      assertThat(log.text()).contains("cannot make a checkpoint: java.io.IOException");
    }
  }

  @Test
  void filesThatTheReceiverHasAreNotSent() throws IOException {
    Peer behind = leaveBehind(100);
    behind.start();
    cluster.awaitCaughtUp(behind);
    long first = received(behind);
    assertThat(cluster.leaveBehind(1)).isSameAs(behind);
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(received(behind)).isBetween(1_000L, 1_010L);
    assertThat(behind.host.metrics().checkpointBytesReused.value()).isEqualTo(first);
  }

  @Test
  void followerMakesNoCheckpointToCompareWithASingleFile() throws IOException {
    cluster.start(FileTally::new).write(2);
    cluster.tick(2);
    cluster.follower().compact();
    Peer behind = cluster.leaveBehind(20);
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(behind.host.metrics().checkpointsMade.value()).isZero();
    assertThat(behind.machine.calls)
        .as("it still saves its database")
        .containsOnlyOnce("checkpoint");
  }

  @Test
  void transferKeepsToTheRate() throws IOException {
    Peer behind = startSlowTransfer();
    long before = received(behind);
    cluster.tick(30);
    assertThat(received(behind) - before).isBetween(3 * RATE - RATE / 4, 3 * RATE + RATE / 4);
  }

  @Test
  void transferResumesAfterARestartWithANewerCheckpoint() throws IOException {
    Peer behind = startSlowTransfer();
    behind.crash();
    cluster.tick(200);
    cluster.write(5);
    cluster.leader().compact();
    behind.start();
    cluster.awaitCaughtUp(behind);
    assertThat(cluster.leader().host.metrics().checkpointsMade.value()).isEqualTo(2);
    assertThat(received(behind)).isLessThan(56_000);
  }

  @Test
  void compactionDoesNotEndASlowTransfer() throws IOException {
    Peer behind = startSlowTransfer();
    for (int i = 0; i < 100 && !behind.machine.calls.contains("install"); i++) {
      cluster.write(1);
      cluster.leader().compact();
      cluster.tick(2);
    }
    assertThat(behind.machine.calls).contains("install");
    cluster.awaitCaughtUp(behind);
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
  }

  @Test
  void oneCheckpointIsEnoughThoughMoreThanItsSizeIsWrittenMeanwhile() throws IOException {
    cluster.options = options -> options.snapshotEveryBytes(2_000).trailingBytes(0);
    Peer behind = leaveBehind(20);
    behind.start();
    // It gets the checkpoint, and no entries until the leader has deleted that.
    cluster.network.intercept(
        (message, delivery) -> {
          if (message.to() != behind.id
              || received(behind) == 0
              || !(message instanceof AppendEntries)) {
            delivery.run();
          }
        });
    behind.held.add("log");
    cluster.tickUntil(() -> received(behind) > 0);
    cluster.write(50);
    cluster.leader().compact();
    behind.held.clear();
    cluster.tick(150);
    assertThat(cluster.leader().files()).containsExactly("identity");
    cluster.leader().compact();
    cluster.isolate(0);
    cluster.awaitCaughtUp(behind);
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
  }

  @Test
  void transferLeavesASenderThatWentSilent() throws IOException {
    Peer behind = startSlowTransfer();
    cluster.leader().transport.stallFetches();
    cluster.isolate(cluster.leader().id);
    cluster.awaitCaughtUp(behind);
    assertThat(received(behind)).isLessThan(110_000);
  }

  @Test
  void transferGoesOnWithANewLeader() throws IOException {
    Peer behind = startSlowTransfer();
    cluster.leader().crash();
    cluster.awaitCaughtUp(behind);
    assertThat(received(behind)).isLessThan(110_000);
  }

  @Test
  void failedTransferReleasesItsDiskSpace() throws Exception {
    Peer behind = startSlowTransfer();
    TransferSpace space = RunningHost.of(behind.host).context().checkpointSpace;
    assertThat(space.reservedBytes()).isPositive();
    cluster.leader().crash();
    cluster.awaitCaughtUp(behind);
    assertThat(space.reservedBytes()).isZero();
  }

  @Test
  void checkpointWhoseFileChangesIsMadeAgain() throws IOException {
    Peer behind = startSlowTransfer();
    Path file = cluster.leader().directory().resolve("checkpoints/1/segment-1000000");
    Files.writeString(file, "?".repeat((int) Files.size(file)));
    Files.setLastModifiedTime(file, FileTime.fromMillis(0));
    cluster.awaitCaughtUp(behind);
    assertThat(cluster.leader().host.metrics().checkpointsMade.value()).isEqualTo(2);
  }

  @Test
  void secondTransferReusesWhatIsStillBeingInstalled() throws IOException {
    Peer behind = startSlowTransfer();
    behind.held.add("apply");
    cluster.tickUntil(() -> behind.node.status().snapshotIndex() > 0);
    long first = received(behind);
    cluster.isolate(behind.id);
    cluster.tick(30);
    cluster.write(2);
    cluster.leader().compact();
    cluster.isolate(0);
    cluster.tickUntil(() -> behind.host.metrics().snapshotFetches.value() == 2);
    cluster.tick(10);
    behind.held.clear();
    cluster.awaitCaughtUp(behind);
    assertThat(received(behind) - first).isBetween(2_000L, 2_020L);
  }

  @Test
  void checkpointOfALaterTermIsRefused() throws IOException {
    Peer behind = leaveBehind(5);
    Peer sender = cluster.leader();
    sender.held.add("snapshot");
    behind.start();
    cluster.tickUntil(() -> sender.machine.calls.contains("checkpoint"));
    cluster.isolate(behind.id);
    cluster.await(sender.node.transferLeadership(6 - sender.id - behind.id));
    sender.held.clear();
    cluster.tick(50);
    assertThat(sender.host.metrics().checkpointsMade.value()).isOne();
    assertThat(received(behind)).isZero();
    cluster.isolate(0);
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void corruptStagedBytesAreFetchedAgain() throws IOException {
    Peer behind = startSlowTransfer();
    behind.crash();
    String partial = behind.files().stream().filter(name -> name.endsWith(".part")).findAny().get();
    Files.write(behind.directory().resolve(partial), new byte[] {'?'}, StandardOpenOption.WRITE);
    behind.start();
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void interruptedInstallationIsFinishedAtTheNextStart() throws IOException {
    Peer behind = leaveBehind(10);
    FileTally breaking = new FileTally();
    breaking.breaksInInstall = true;
    behind.start(breaking);
    cluster.tickUntil(() -> breaking.calls.contains("close"));
    behind.crash();
    behind.start();
    assertThat(behind.machine.commands).isEqualTo(cluster.expected);
    cluster.write(1);
    cluster.awaitCaughtUp(behind);
    assertThat(behind.files()).containsExactly("identity");
  }

  @Test
  void installationThatOnlyTheLogRecordedIsDoneAtTheNextStart() throws IOException {
    Peer behind = startSlowTransfer();
    behind.held.add("apply");
    cluster.tickUntil(() -> behind.node.status().snapshotIndex() > 0);
    assertThat(behind.machine.commands).isEmpty();
    behind.crash();
    behind.start();
    assertThat(behind.machine.commands).isEqualTo(cluster.expected);
  }

  @Test
  void lostDatabaseIsFetchedAndNeverRead() throws IOException {
    Peer lost = cluster.start(FileTally::new).loseDatabase();
    cluster.write(2);
    lost.start();
    assertThatThrownBy(() -> cluster.await(lost.node.readLocally(() -> "stale")))
        .hasMessageContaining("RESTORING");
    cluster.awaitCaughtUp(lost);
    assertThat(cluster.await(lost.node.read(lost.machine.commands::size))).isEqualTo(12);
    lost.crash();
    lost.start();
    assertThat(lost.machine.commands).isEqualTo(cluster.expected);
  }

  @Test
  void memberWithoutStateThatMustBeElectedHandsOver() throws IOException {
    cluster.start(FileTally::new).write(5);
    Peer lagging = cluster.follower();
    lagging.crash();
    Peer lost = cluster.follower();
    lost.compact();
    cluster.write(2);
    cluster.leader().crash();
    lost.crash();
    FileTrees.delete(lost.directory());
    lost.start();
    lagging.start();
    cluster.awaitCaughtUp(lost);
    assertThat(cluster.leader()).isSameAs(lagging);
    assertThat(lost.machine.applied).isZero();
  }

  @Test
  void nothingIsAppliedWhenEveryDatabaseIsLost() throws IOException {
    cluster.start(FileTally::new).write(5);
    cluster.tick(2);
    List<Peer> all = List.of(cluster.peer(1), cluster.peer(2), cluster.peer(3));
    all.forEach(Peer::compact);
    cluster.write(2);
    for (Peer peer : all) {
      peer.crash();
      FileTrees.delete(peer.directory());
      peer.start();
    }
    cluster.tick(200);
    assertThat(all).allSatisfy(peer -> assertThat(peer.machine.commands).isEmpty());
  }

  @Test
  void restoreFromLeaderReplacesACorruptDatabase() throws IOException {
    cluster.start(FileTally::new).write(5);
    cluster.tick(2);
    Peer corrupt = cluster.follower();
    // Same name and size as the leader's file.
    corrupt.machine.commands.set(0, "9" + "x".repeat(1_000));
    cluster.await(corrupt.node.restoreFromLeader());
    cluster.tickUntil(() -> corrupt.machine.calls.contains("install"));
    cluster.awaitCaughtUp(corrupt);
  }

  @Test
  void inMemoryFollowerGetsNoMarker() throws IOException {
    Peer behind = leaveBehind(5);
    Tally inMemory = new Tally();
    behind.start(inMemory);
    cluster.tick(50);
    assertThat(behind.host.metrics().snapshotFetches.value()).isGreaterThan(1);
    assertThat(behind.node.status().snapshotIndex()).isZero();
    assertThat(inMemory.commands()).isEmpty();
  }

  @Test
  void migratedFollowerImportsTheSnapshotOfAnInMemoryLeader() throws IOException {
    Peer behind = cluster.start(Tally::new).leaveBehind(5);
    FileTally migrating = new FileTally();
    migrating.migrates = true;
    behind.start(migrating);
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void failedCheckpointIsDeletedAndMadeAgain() throws IOException {
    Peer behind = leaveBehind(5);
    Peer leader = cluster.leader();
    leader.machine.afterCheckpoint =
        directory -> {
          throw new IllegalStateException("busy");
        };
    behind.start();
    cluster.tickUntil(() -> leader.host.metrics().snapshotFailures.value() > 1);
    assertThat(leader.files()).containsExactly("identity");
    leader.machine.afterCheckpoint = directory -> {};
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void unwrittenCheckpointIsReleasedBeforeTheMachineIsClosed() throws IOException {
    Peer behind = leaveBehind(5);
    Peer leader = cluster.leader();
    leader.held.add("snapshot");
    behind.start();
    cluster.tickUntil(() -> leader.machine.calls.contains("checkpoint"));
    leader.host.shutdown();
    cluster.tickUntil(() -> leader.machine.calls.contains("close"));
    leader.held.clear();
    cluster.await(leader.host.terminated());
    assertThat(leader.machine.calls).containsExactly("open", "checkpoint", "release", "close");
    assertThat(leader.files()).containsExactly("identity");
  }

  @Test
  @EnabledOnOs(OS.WINDOWS)
  void transferIsRetriedUntilAnotherProgramClosesItsFile() throws IOException {
    Peer behind = startSlowTransfer();
    String staged =
        behind.files().stream()
            .filter(name -> name.startsWith("staging-"))
            .findFirst()
            .orElseThrow();
    FileInputStream scanner = new FileInputStream(behind.directory().resolve(staged).toFile());
    try (scanner) {
      cluster.tickUntil(() -> behind.host.metrics().snapshotFetches.value() > 1);
      assertThat(behind.machine.calls).doesNotContain("install");
    }
    cluster.awaitCaughtUp(behind);
    assertThat(behind.machine.calls).contains("install");
  }
}
