// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A corrupt database never replaces a good one, and is repaired from one. */
class CorruptionTest {
  @TempDir Path root;
  private DurableCluster cluster;

  @BeforeEach
  void startThreeMembers() throws IOException {
    cluster = new DurableCluster(root, 3).start(FileTally::new);
    cluster.write(5);
    cluster.tick(2);
    all().forEach(Peer::compact);
  }

  private List<Peer> all() {
    return LongStream.rangeClosed(1, 3).mapToObj(cluster::peer).toList();
  }

  private static CorruptDataException badPage() {
    return new CorruptDataException("bad\npage", null);
  }

  private static void rot(Peer peer) throws IOException {
    Files.writeString(peer.directory().resolve("data/segment-1000000"), FileTally.ROT + "\n");
  }

  private void awaitRepaired(Peer peer) {
    cluster.tickUntil(() -> peer.machine.calls.contains("install"));
    cluster.tickUntil(() -> !peer.node.condition().isRestoring() && peer.node.repairs().isEmpty());
    cluster.write(1);
    cluster.awaitCaughtUp(peer);
    assertThat(peer.gauge("groups_corrupt")).isZero();
    assertThat(peer.directory().resolve("discarded")).doesNotExist();
    assertThat(peer.directory().resolve("previous")).doesNotExist();
  }

  @Test
  void corruptLeaderWithACompactedLogSendsNothingAndIsRepaired() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    Peer corrupt = cluster.leader();
    rot(corrupt);
    behind.start();
    cluster.awaitCaughtUp(behind);
    awaitRepaired(corrupt);
    assertThat(corrupt.host.metrics().checkpointBytesSent.value()).isZero();
    assertThat(corrupt.commandsIn("kept-1")).contains(FileTally.ROT);
    assertThat(behind.files()).containsExactly("identity");
  }

  @Test
  void laggingFollowerKeepsItsDatabaseUntilTheOnlyGoodCopyReturns() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    Peer corrupt = cluster.leader();
    Peer good = cluster.follower();
    rot(corrupt);
    good.crash();
    behind.start();
    cluster.tickUntil(() -> corrupt.gauge("repairs_blocked") == 1);
    assertThat(corrupt.gauge("groups_corrupt")).isOne();
    assertThat(behind.commandsIn("data")).isEqualTo(cluster.expected.subList(0, 5));
    good.start();
    cluster.awaitCaughtUp(behind);
    awaitRepaired(corrupt);
  }

  @Test
  void receiverRefusesWhatAnOlderSenderHasNotVerified() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    Peer corrupt = cluster.leader();
    long good = cluster.follower().id;
    corrupt.machine.verifies = false;
    rot(corrupt);
    behind.start();
    long snapshotIndex = behind.node.status().snapshotIndex();
    cluster.tick(300);
    assertThat(behind.machine.verifications).as("transfers, with back-off").isBetween(1, 6);
    if (cluster.leader() == corrupt) {
      assertThat(behind.node.status().snapshotIndex()).isEqualTo(snapshotIndex);
      cluster.await(corrupt.node.transferLeadership(good));
    }
    cluster.awaitCaughtUp(behind);
    assertThat(behind.machine.calls).containsOnlyOnce("install");
  }

  @Test
  void senderConfirmsWhatAReceiverHasFound() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    Peer corrupt = cluster.leader();
    corrupt.machine.verifies = false;
    rot(corrupt);
    behind.start();
    cluster.tickUntil(() -> corrupt.machine.verifications == 1);
    corrupt.machine.verifies = true;
    cluster.awaitCaughtUp(behind);
    awaitRepaired(corrupt);
    assertThat(corrupt.commandsIn("kept-1")).contains(FileTally.ROT);
  }

  @Test
  void senderDoesNotTakeAReceiversWordForIt() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    Peer leader = cluster.leader();
    FileTally mistaken = new FileTally();
    mistaken.failures.put("verifyCheckpoint", badPage());
    behind.start(mistaken);
    cluster.awaitCaughtUp(behind);
    assertThat(leader.machine.verifications).isEqualTo(2);
    assertThat(leader.machine.calls).doesNotContain("install");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply", "flush", "checkpoint", "query"})
  void leaderThatMeetsCorruptionStepsDownAndIsRepaired(String where) throws IOException {
    Peer behind = where.equals("checkpoint") ? cluster.leaveBehind(1) : null;
    Peer corrupt = cluster.leader();
    corrupt.machine.failures.put(where, new IOException("wrapped", badPage()));
    switch (where) {
      case "apply" -> {
        cluster.expected.add("lost");
        var _ = corrupt.node.propose(Tally.command("lost"));
      }
      case "flush" -> {
        var _ = corrupt.node.takeSnapshot();
      }
      case "checkpoint" -> behind.start();
      default -> corrupt.machine.context.reportFailure(badPage());
    }
    awaitRepaired(corrupt);
    assertThat(cluster.leader()).isNotSameAs(corrupt);
    assertThat(corrupt.commandsIn("kept-1")).startsWith(cluster.expected.get(0));
  }

  @Test
  void corruptMemberDoesNotTakeLeadership() {
    Peer leader = cluster.leader();
    Peer corrupt = cluster.follower();
    long term = leader.node.readyTerm();
    leader.held.add("snapshot");
    corrupt.machine.context.reportFailure(badPage());
    assertThatThrownBy(() -> cluster.await(leader.node.transferLeadership(corrupt.id)))
        .hasMessageContaining("TIMED_OUT");
    assertThat(leader.node.readyTerm()).isEqualTo(term);
    leader.held.clear();
    awaitRepaired(corrupt);
  }

  @Test
  void readThatWasQueuedBehindTheFindingWaitsForTheNewState() {
    Peer corrupt = cluster.follower();
    corrupt.held.add("apply");
    var first =
        corrupt.node.readLocally(
            () -> {
              corrupt.machine.context.reportFailure(badPage());
              return 0;
            });
    var second = corrupt.node.readLocally(() -> corrupt.machine.calls.contains("install"));
    cluster.tick(1);
    corrupt.held.clear();
    cluster.await(first);
    assertThat(cluster.await(second)).isTrue();
  }

  @Test
  void databaseThatDoesNotOpenIsUntouchedUntilACheckpointHasArrived() throws IOException {
    Peer corrupt = cluster.follower();
    corrupt.crash();
    rot(corrupt);
    cluster.leader().held.add("snapshot");
    FileTally machine = new FileTally();
    machine.failures.put("open", badPage());
    corrupt.start(machine);
    cluster.tick(20);
    assertThat(corrupt.node.repairs()).singleElement().asString().contains("corrupt (bad?page)");
    assertThat(corrupt.commandsIn("data")).containsExactly(FileTally.ROT);
    assertThatThrownBy(() -> cluster.await(corrupt.node.readLocally(() -> 0)))
        .hasMessageContaining("RESTORING");
    cluster.leader().held.clear();
    awaitRepaired(corrupt);
    assertThat(machine.calls).containsExactly("open", "install");
    assertThat(corrupt.commandsIn("kept-1")).containsExactly(FileTally.ROT);
  }

  @Test
  void ifAllCopiesAreCorruptTheyAreKeptAndTheRemedyIsNamed() throws IOException {
    all().forEach(peer -> peer.machine.context.reportFailure(badPage()));
    cluster.tick(100);
    for (Peer peer : all()) {
      assertThat(peer.node.repairs())
          .singleElement()
          .returns(RepairStatus.Phase.BLOCKED, RepairStatus::phase)
          .asString()
          .contains("restore a backup", peer.directory().resolve("discarded").toString());
      assertThat(peer.commandsIn("data")).isEqualTo(cluster.expected);
    }
    Peer chosen = cluster.peer(1);
    chosen.crash();
    Files.delete(chosen.directory().resolve("discarded"));
    chosen.start();
    awaitRepaired(cluster.peer(2));
    awaitRepaired(cluster.peer(3));
  }

  @Test
  void soleVoterStopsAndKeepsItsFiles() throws IOException {
    cluster = new DurableCluster(root.resolve("alone"), 1).start(FileTally::new);
    cluster.write(2);
    Peer sole = cluster.leader();
    sole.compact();
    sole.machine.context.reportFailure(badPage());
    assertThatThrownBy(() -> cluster.await(sole.node.terminated()))
        .hasStackTraceContaining("no other voter");
    sole.crash();
    FileTally machine = new FileTally();
    machine.failures.put("open", badPage());
    assertThatThrownBy(() -> sole.start(machine))
        .isInstanceOf(CorruptDataException.class)
        .hasMessageContaining("restore a backup");
    assertThat(sole.commandsIn("data")).isEqualTo(cluster.expected);
  }

  @Test
  void onlyTheLastTwoCorruptDatabasesAreKept() throws IOException {
    Peer corrupt = cluster.follower();
    for (int i = 0; i < 3; i++) {
      corrupt.machine.calls.clear();
      corrupt.machine.context.reportFailure(badPage());
      awaitRepaired(corrupt);
    }
    assertThat(corrupt.files().stream().map(name -> name.split("/", 2)[0]).distinct())
        .containsExactly("identity", "kept-2", "kept-3");
  }

  @Test
  void oldDatabaseSurvivesInstallationsThatFailAndRestarts() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    List<String> old = behind.commandsIn("data");
    FileTally first = new FileTally();
    first.breaksInInstall = true;
    behind.start(first);
    cluster.tickUntil(() -> behind.node.state() == NodeState.FAILED);
    behind.crash();
    FileTally second = new FileTally();
    second.breaksInInstall = true;
    assertThatThrownBy(() -> behind.start(second)).hasMessageContaining("power failure");
    assertThat(behind.commandsIn("previous")).isNotEmpty().isEqualTo(old);
    behind.start();
    cluster.awaitCaughtUp(behind);
    cluster.tick(1);
    assertThat(behind.files()).containsExactly("identity");
  }

  @Test
  void checkpointThatWasReceivedBeforeTheStartIsVerifiedThen() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    FileTally first = new FileTally();
    // The transfer needs the apply worker only for this member's own checkpoint.
    first.afterCheckpoint = directory -> behind.held.add("apply");
    behind.start(first);
    cluster.tickUntil(() -> behind.node.status().snapshotIndex() >= cluster.expected.size());
    behind.crash();
    Path ready =
        behind.directory().resolve("ready-" + cluster.leader().node.status().snapshotIndex());
    Files.writeString(ready.resolve("segment-1000000"), FileTally.ROT + "\n");
    behind.start();
    assertThat(behind.machine.calls).containsExactly("open");
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void checkpointThatDoesNotOpenIsFetchedAgainAndTheOldDatabaseKept() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    List<String> old = behind.commandsIn("data");
    FileTally machine = new FileTally();
    machine.failures.put("install", badPage());
    behind.start(machine);
    awaitRepaired(behind);
    assertThat(behind.commandsIn("kept-1")).isEqualTo(old);
    assertThat(behind.files()).allMatch(name -> name.matches("identity|kept-1/.*"));
  }

  @Test
  void installationOnAFullDiskIsRepeatedWithoutAnotherTransfer() throws IOException {
    Peer behind = cluster.leaveBehind(5);
    FileTally machine = new FileTally();
    machine.failures.put("install", new TransientStorageException("disk full", null));
    behind.start(machine);
    cluster.tickUntil(() -> machine.calls.contains("install"));
    var read = behind.node.readLocally(machine.commands::size);
    assertThat(cluster.await(read)).isEqualTo(cluster.expected.size());
    awaitRepaired(behind);
    assertThat(behind.host.metrics().snapshotFetches.value()).isOne();
  }
}
