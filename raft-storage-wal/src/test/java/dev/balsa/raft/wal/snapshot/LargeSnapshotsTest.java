// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.Workload;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A large snapshot is synced and deleted in steps, so that the log's syncs do not wait long. */
class LargeSnapshotsTest {
  private static final int BYTES = 2 * SnapshotFileSink.SYNC_BYTES + 100;
  private static final SnapshotMetadata SNAPSHOT =
      new SnapshotMetadata(new EntryId(1, 4), Workload.MEMBERS);
  private static final EntryId LATER = new EntryId(1, 5);

  private final SimulatedFileSystem disk = new SimulatedFileSystem();

  @TempDir Path directory;

  private static SnapshotFiles open(Path root, FileSystem files) throws IOException {
    SnapshotFiles store = new SnapshotFiles(WalConfig.of(root, files));
    store.open(5);
    return store;
  }

  private Path writeRealFile(SnapshotFiles store) throws IOException {
    try (SnapshotStore.Sink sink = store.create(1, SNAPSHOT)) {
      sink.write(new byte[BYTES]);
      sink.commit();
    }
    return directory.resolve("snapshots").resolve(store.finishedAfter(""));
  }

  @Test
  void isSyncedWhileItIsWritten() throws IOException {
    List<Operation> operations = new ArrayList<>();
    try (SnapshotStore.Sink sink = open(Path.of("/wal"), disk).create(1, SNAPSHOT)) {
      disk.observe((operation, path, count) -> operations.add(operation));
      sink.write(new byte[BYTES]);
      assertThat(operations).filteredOn(Operation.FORCE::equals).hasSize(2);
    }
  }

  @Test
  void cannotBeCommittedAfterAnEarlySyncHasFailed() throws IOException {
    try (SnapshotStore.Sink sink = open(Path.of("/wal"), disk).create(1, SNAPSHOT)) {
      disk.observe(
          (operation, path, count) -> {
            if (operation == Operation.FORCE) {
              throw new IOException("injected");
            }
          });
      assertThatThrownBy(() -> sink.write(new byte[BYTES])).hasMessageContaining("injected");
      assertThatThrownBy(sink::commit).hasMessageContaining("closed for writing");
      assertThat(disk.list(Path.of("/wal/snapshots"))).isEmpty();
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void isShrunkOnlyAfterItsLastReaderHasClosedIt() throws IOException {
    SnapshotFiles store = open(directory, FileSystem.real());
    Path file = writeRealFile(store);
    try (FileChannel observer = FileChannel.open(file)) {
      SnapshotStore.Source reader = store.open(1, SNAPSHOT.id());
      store.retainFrom(1, LATER);
      assertThat(observer.size()).isGreaterThan(BYTES);
      reader.close();
      assertThat(observer.size()).isLessThan(BYTES / 2);
    }
    assertThat(file).doesNotExist();
  }

  @Test
  void aHardLinkKeepsItsContent() throws IOException {
    SnapshotFiles store = open(directory, FileSystem.real());
    Path file = writeRealFile(store);
    long size = Files.size(file);
    Path link = Files.createLink(directory.resolve("copy"), file);
    store.retainFrom(1, LATER);
    assertThat(file).doesNotExist();
    assertThat(link).hasSize(size);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void theTargetOfASymbolicLinkKeepsItsContent() throws IOException {
    Path target = Files.write(directory.resolve("target"), new byte[BYTES]);
    Path link = Files.createSymbolicLink(directory.resolve("link"), target);
    FileSystem.real().deleteGradually(link);
    assertThat(link).doesNotExist();
    assertThat(target).hasSize(BYTES);
  }
}
