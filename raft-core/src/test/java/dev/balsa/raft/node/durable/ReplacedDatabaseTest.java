// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.durable.DurableCluster.Peer;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A database that a restore has replaced stays set aside. */
class ReplacedDatabaseTest {
  @TempDir Path root;
  private DurableCluster cluster;
  private Peer peer;
  private Path replaced;

  /** The backup has two commands, and the replaced database has three. */
  @BeforeEach
  void restore() throws IOException {
    cluster = new DurableCluster(root, 1).start(FileTally::new);
    peer = cluster.leader();
    cluster.write(2);
    Path file = root.resolve("backup.tar");
    try (BackupWriter writer = BackupWriter.to(file);
        GroupImage image = cluster.await(RunningNode.of(peer.node).capture())) {
      writer.add(image);
      writer.finish();
    }
    cluster.write(1);
    Founding next = peer.node.status().membership().founding().successor(peer.compact(), 1);
    cluster.await(peer.host.stopGroup(1));
    cluster.await(RunningHost.of(peer.host).restoreGroup(1, Backup.open(file), next));
    peer.crash();
    peer.start();
    cluster.tickUntil(() -> peer.machine.commands.size() == 2);
    replaced = peer.directory().resolveSibling("lost-replaced-1-group-1");
  }

  private void renameAsEarlierReleasesDid() throws IOException {
    replaced = Files.move(replaced, replaced.resolveSibling("lost-1-group-1"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatIsDeletedAndReturnsStartsEmpty(boolean hasOldName) throws IOException {
    if (hasOldName) {
      renameAsEarlierReleasesDid();
    }
    cluster.await(peer.host.forceDeleteGroup(1));

    FileTally returned = new FileTally();
    cluster.await(peer.host.rejoinAsync(1, returned, Members.of("2=m2")));

    assertThat(returned.commands).isEmpty();
    assertThat(replaced).isNotEmptyDirectory();
  }

  @Test
  void itDoesNotTakeThePlaceOfALostDatabase() throws IOException {
    peer.crash();
    FileTrees.delete(peer.directory());

    assertThatThrownBy(peer::start).hasMessageContaining("is at index 0");
    assertThat(replaced).isNotEmptyDirectory();
  }

  @Test
  void aLogThatWasMissingGetsTheRestoredDatabaseBack() throws IOException {
    renameAsEarlierReleasesDid();
    peer.crash();
    new MachineDirectory(peer.directory().getParent(), 1).setAside();

    peer.start();

    assertThat(peer.machine.commands).hasSize(2);
    assertThat(replaced).isNotEmptyDirectory();
  }
}
