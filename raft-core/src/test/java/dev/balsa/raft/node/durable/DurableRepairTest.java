// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Corrupt entries and markers under a durable state machine. */
class DurableRepairTest {
  private DurableCluster cluster;

  private void start(Path root, int trailingEntries) throws IOException {
    cluster = new DurableCluster(root, 3);
    cluster.options = options -> options.repair(true).trailingEntries(trailingEntries);
    cluster.start(FileTally::new);
  }

  private void awaitRepaired(Peer peer) {
    cluster.awaitCaughtUp(peer);
    cluster.tickUntil(() -> peer.host.metrics().repairsCompleted.value() > 0);
    assertThat(peer.node.repairs()).isEmpty();
  }

  @Test
  void aLostDatabaseWithACorruptMarkerComesFromTheLeader(@TempDir Path root) throws IOException {
    start(root, 0);
    Peer lost = cluster.loseDatabase();
    lost.disk.snapshots().corruptAll();
    lost.start();
    awaitRepaired(lost);
    assertThat(lost.machine.calls).contains("install");
  }

  @Test
  void itComesFromTheLogIfThatHasAllEntries(@TempDir Path root) throws IOException {
    start(root, 100);
    Peer lost = cluster.loseDatabase();
    lost.disk.snapshots().corruptAll();
    lost.start();
    awaitRepaired(lost);
    assertThat(lost.machine.calls).doesNotContain("install");
    assertThat(lost.disk.snapshots().countSetAside()).isOne();
    assertThat(lost.host.metrics().snapshotBytesWritten.value()).isPositive();
  }

  @Test
  void aLostDatabaseKeepsTheEntriesBeforeACorruptOne(@TempDir Path root) throws IOException {
    start(root, 100);
    Peer lost = cluster.loseDatabase();
    lost.disk.corrupt(1, lost.node.status().snapshotIndex() - 1);
    cluster.isolate(lost.id);

    lost.start();
    cluster.tick(100);

    assertThat(lost.node.status().firstIndex()).isOne();
    cluster.isolate(0);
    cluster.awaitCaughtUp(lost);
    cluster.tickUntil(() -> lost.node.repairs().isEmpty());
  }

  @Test
  void aPeersCheckpointReplacesAnEntryWhenNoMemberCanBeElected(@TempDir Path root)
      throws IOException {
    start(root, 0);
    cluster.write(3);
    cluster.tick(2);
    Peer longest = cluster.leader();
    Peer behind = cluster.follower();
    long compacted = behind.compact();
    behind.crash();
    cluster.write(1);
    cluster.follower().crash();
    longest.crash();
    FileTrees.delete(longest.directory());
    longest.disk.corrupt(1, compacted);
    longest.start();
    behind.start();
    awaitRepaired(longest);
    assertThat(longest.machine.calls).contains("install");
    cluster.awaitCaughtUp(behind);
  }

  @Test
  void databasesThatWereSetAsideWhileTheLogsWereMissingReturnWithThem(@TempDir Path root)
      throws IOException {
    DurableCluster hosts = repairing(root);
    Map<Long, MemoryLogEngine> volumes = new TreeMap<>();
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).compact();
    }
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).crash();
      volumes.put(id, hosts.peer(id).disk);
      hosts.peer(id).disk = TestCluster.disk(id, 7_000 + id);
    }
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).start();
    }
    hosts.tick(50);
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).crash();
      hosts.peer(id).disk = volumes.get(id);
      hosts.peer(id).start();
    }
    hosts.write(1);
    for (long id = 1; id <= 3; id++) {
      hosts.awaitCaughtUp(hosts.peer(id));
    }
  }

  @Test
  void ifEveryLogIsOlderThanItsDatabaseAllFilesAreKept(@TempDir Path root) throws IOException {
    DurableCluster hosts = repairing(root);
    Map<Long, MemoryLogEngine> backups = new TreeMap<>();
    for (long id = 1; id <= 3; id++) {
      backups.put(id, hosts.peer(id).disk.copy());
    }
    hosts.write(5);
    hosts.tick(2);
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).compact();
    }
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).crash();
    }
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).disk = backups.get(id).reopen();
      hosts.peer(id).start();
    }
    hosts.tick(100);
    for (long id = 1; id <= 3; id++) {
      assertThat(hosts.peer(id).disk.directoryState().needsProof()).isTrue();
      assertThat(hosts.peer(id).host.repairs())
          .first()
          .asString()
          .contains("ahead of the log", "keeps its files");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void databasesThatAreAheadOfTheirLogsStopOnlyTheirGroup(int restored, @TempDir Path root)
      throws IOException {
    DurableCluster hosts = repairing(root);
    List<Peer> all = List.of(hosts.peer(1), hosts.peer(2), hosts.peer(3));
    all.forEach(peer -> hosts.await(peer.host.groupAsync(2, new Tally(), hosts.first())));
    hosts.tick(40);
    List<MemoryLogEngine> backups = all.stream().map(peer -> peer.disk.copy()).toList();
    hosts.write(5);
    hosts.tick(2);
    all.forEach(Peer::compact);
    for (int i = 0; i < restored; i++) {
      all.get(i).disk = backups.get(i);
    }

    for (int start = 1; start <= 2; start++) {
      all.forEach(Peer::crash);
      List<RaftNode<Integer>> intact = new ArrayList<>();
      for (Peer peer : all) {
        peer.start();
        intact.add(hosts.await(peer.host.groupAsync(2, new Tally(), hosts.first())));
      }
      hosts.tick(150);
      assertThat(hosts.await(intact.get(0).propose(Tally.command("x")))).isEqualTo(start);
      if (restored == 3) {
        assertThat(all.get(0).host.repairs())
            .anyMatch(
                repair ->
                    repair.group() == 1
                        && repair.description().contains("restore an older database"));
        assertThat(all.get(0).commandsIn("data")).isEqualTo(hosts.expected);
      } else {
        hosts.write(1);
        all.forEach(hosts::awaitCaughtUp);
        assertThat(all.get(0).host.repairs()).isEmpty();
        assertThat(all.get(0).commandsIn("kept-1")).hasSize(10);
      }
    }
  }

  @Test
  void theLogStaysBehindADatabaseThatIsAheadUntilItsDiscardIsDurable(@TempDir Path root)
      throws IOException {
    DurableCluster hosts = repairing(root);
    List<Peer> all = List.of(hosts.peer(1), hosts.peer(2), hosts.peer(3));
    List<MemoryLogEngine> backups = all.stream().map(peer -> peer.disk.copy()).toList();
    hosts.write(5);
    hosts.tick(2);
    Peer ahead = all.get(0);
    for (int i = 0; i < 2; i++) {
      all.get(i).compact();
    }
    for (int i = 0; i < 2; i++) {
      all.get(i).disk = backups.get(i);
    }
    all.forEach(Peer::crash);
    for (Peer peer : all) {
      peer.start();
    }
    ahead.held.add("snapshot");
    long last = ahead.node.status().last().index();

    hosts.tick(100);

    assertThat(ahead.node.status().hardState().term()).as("resumed").isGreaterThan(1_024);
    assertThat(ahead.node.status().last().index()).isEqualTo(last);
    ahead.held.clear();
    hosts.write(1);
    all.forEach(hosts::awaitCaughtUp);
  }

  private static DurableCluster repairing(Path directory) throws IOException {
    DurableCluster hosts = new DurableCluster(directory, 3);
    hosts.options = options -> options.repair(true);
    hosts.start(FileTally::new).write(5);
    hosts.tick(2);
    return hosts;
  }

  @Test
  void aStartWithAnotherLogsDatabaseLeavesNoFinding(@TempDir Path root) throws IOException {
    DurableCluster hosts = repairing(root);
    Peer one = hosts.peer(1);
    for (long id = 1; id <= 3; id++) {
      hosts.peer(id).crash();
    }
    Path identity = one.directory().resolve("identity");
    String own = Files.readString(identity);
    Files.writeString(identity, own.strip() + "f");
    one.start();
    hosts.tick(100);
    assertThat(one.host.repairs()).first().asString().contains("wrong machine directory");

    one.crash();
    Files.writeString(identity, own);
    one.start();
    hosts.peer(2).start();
    hosts.write(1);
    hosts.awaitCaughtUp(one);
  }
}
