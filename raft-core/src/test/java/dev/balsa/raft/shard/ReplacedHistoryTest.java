// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.shard.Hosts.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.impl.RunningNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A restore replaces a live shard. Its old replicas, of which hosts 4 and 5 are a quorum, must not
 * serve again, even if the restored one on host 3 never reaches them. Hosts 1 to 3 are the
 * catalog's voters.
 */
@Tag("slow")
class ReplacedHistoryTest {
  private final Hosts hosts = new Hosts();
  private Backup backup;
  private Founding old;

  @BeforeEach
  void backUpAndWrite(@TempDir Path root) throws IOException {
    hosts.begin().admit(5);
    hosts.await(hosts.on(1).resize(SHARD, Set.of(3L, 4L, 5L)));
    hosts.run(5_000);
    hosts.propose(3, new Leases.Add(20));
    Path file = root.resolve("backup.tar");
    try (BackupWriter writer = BackupWriter.to(file)) {
      for (long group : List.of(Shards.CATALOG_GROUP, SHARD)) {
        try (GroupImage image = hosts.await(hosts.on(3).capture(group))) {
          writer.add(image);
        }
      }
      writer.finish();
    }
    backup = Backup.open(file);
    hosts.propose(3, new Leases.Add(5));
    old = hosts.node(3).status().membership().founding();
    hosts.run(1_000);
  }

  private CompletableFuture<ShardInfo> restore(Long... stopped) {
    return hosts.on(3).restore(SHARD, backup, Set.of(stopped), RestoreOptions.DEFAULTS.replacing());
  }

  private void dropMessagesOfTheRestoredShard() {
    hosts.network.intercept(
        (message, deliver) -> {
          if (!message.route().founding().supersedes(old)) {
            deliver.run();
          }
        });
  }

  private void deliverAllMessages() {
    hosts.network.intercept((message, deliver) -> deliver.run());
  }

  private void assertWritesFailOn(long... ids) {
    for (long id : ids) {
      assertThat(hosts.failureOf(hosts.on(id).client(SHARD).propose(new Leases.Add(1))))
          .as("a write on host %s", id)
          .isNotNull();
    }
  }

  /** A program can also write through the node that {@code onStart} has given it. */
  private void assertNoOldLeader() {
    hosts.run(5_000);
    assertThat(List.of(4L, 5L))
        .noneMatch(
            id ->
                hosts
                        .running
                        .get(id)
                        .find(SHARD)
                        .map(node -> RunningNode.of(node).servingTerm())
                        .orElse(0L)
                    != 0);
  }

  @Test
  void oldReplicasElectNoLeaderWhenTheRestoringHostCrashes() {
    dropMessagesOfTheRestoredShard();
    hosts.await(restore());
    hosts.crash(3);
    assertNoOldLeader();

    deliverAllMessages();
    hosts.startAll();
    hosts.assertPlaced(20, List.of(3L, 4L, 5L));
  }

  @Test
  void anEmptyReplicaForwardsNoWriteToHostsThatMissedTheRestore() {
    // Host 1 is the target of a move, and receives neither the old state nor the restored one.
    Founding catalog = hosts.on(1).catalog().status().membership().founding();
    hosts.network.intercept(
        (message, deliver) -> {
          if (message.to() != 1 || message.route().founding().id() != old.id()) {
            deliver.run();
          }
        });
    var _ = hosts.on(1).move(SHARD, 3, 1);
    hosts.runUntil(() -> hosts.node(4).status().membership().contains(1));
    hosts.run(500);
    hosts.crash(4);
    hosts.crash(5);
    hosts.run(5_000);
    hosts.await(restore(4L, 5L));
    hosts.crash(3);
    hosts.run(5_000);

    // Hosts 4 and 5 return, and their catalogs stay behind.
    hosts.network.intercept(
        (message, deliver) -> {
          if (message.to() < 4 || !message.route().founding().equals(catalog)) {
            deliver.run();
          }
        });
    var write = hosts.on(1).client(SHARD).propose(new Leases.Add(1));
    hosts.start(4);
    hosts.start(5);
    assertThat(hosts.failureOf(write)).isNotNull();
    assertThat(hosts.running.get(1L).find(SHARD).orElseThrow().status().membership().founding())
        .isEqualTo(old);
  }

  @Test
  void aHostThatHasConfirmedItsStopRemembersTheRestoreAfterACrash() {
    // Once hosts 4 and 5 know of the restore, they receive messages only from each other.
    Set<Long> isolated = new TreeSet<>();
    hosts.network.intercept(
        (message, deliver) -> {
          if (message.to() >= 4
              && hosts.on(message.to()).cluster.catalog().restorerOf(SHARD) != 0) {
            isolated.add(message.to());
          }
          if (!isolated.contains(message.to()) || message.from() >= 4) {
            deliver.run();
          }
        });
    hosts.await(restore());
    hosts.crash(3);
    hosts.restart(4);
    hosts.restart(5);
    assertNoOldLeader();
    assertWritesFailOn(4, 5);

    deliverAllMessages();
    hosts.startAll();
    hosts.assertPlaced(20, List.of(3L, 4L, 5L));
  }

  @Test
  void aHostConfirmsItsStopOnlyOnceItHasStoredTheCatalog() {
    hosts.disks.get(4L).snapshots().failCommits(new IOException("No space left on device"));
    CompletableFuture<ShardInfo> restore = restore();
    Catalog catalog = hosts.on(3).cluster.catalog();
    hosts.runUntil(() -> catalog.inventory(SHARD).empty().contains(5L));
    hosts.run(1_000);
    assertThat(hosts.running.get(4L).runningGroups()).doesNotContain(SHARD);
    assertThat(catalog.inventory(SHARD).empty()).doesNotContain(4L);
    assertThat(restore).isNotDone();

    hosts.disks.get(4L).snapshots().failCommits(null);
    hosts.await(restore);
    hosts.assertPlaced(20, List.of(3L, 4L, 5L));
  }

  @Test
  void statusAdvisesToDiscardACopyThatTheDeletionOfItsShardDoesNotCover() {
    // A founding names only two that it supersedes, so after these nothing shows how host 5's
    // replica is related to the deleted one.
    hosts.await(restore());
    hosts.run(5_000);
    hosts.crash(5);
    hosts.run(5_000);
    for (int i = 0; i < 3; i++) {
      hosts.await(restore(5L));
      hosts.run(3_000);
    }
    hosts.await(hosts.on(3).delete(SHARD));
    hosts.startAll();

    assertThat(hosts.await(hosts.on(3).unexpectedReplicas()))
        .singleElement()
        .returns(5L, UnexpectedReplica::host)
        .returns(
            "the shard was deleted, so no leader can compare this copy with its log",
            UnexpectedReplica::reason);
    assertThat(hosts.problems())
        .singleElement()
        .returns(ProblemKind.UNEXPECTED_REPLICA, Problem::kind)
        .returns(List.of(5L), Problem::hosts)
        .returns(Step.Action.DISCARD, problem -> problem.steps().get(0).action());

    hosts.await(hosts.on(3).discardReplica(SHARD, 5));
    hosts.run(3_000);
    assertThat(hosts.running.get(5L).storedGroups()).doesNotContain(SHARD);
    assertThat(hosts.problems()).isEmpty();
  }
}
