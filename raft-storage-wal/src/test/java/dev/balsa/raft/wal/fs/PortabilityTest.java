// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.Workload;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclFileAttributeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What takes different code on Windows. {@code .ci/windows} runs these tests there. */
class PortabilityTest {
  private static final SnapshotMetadata SNAPSHOT =
      new SnapshotMetadata(new EntryId(1, 4), Workload.MEMBERS);

  @TempDir private Path root;

  private Wal open(String name, FileSystem files) throws IOException {
    return Wal.openOrFormat(
        WalConfig.of(root.resolve(name), files).withSegmentBytes(64 << 10), 5, 1, new Random(1));
  }

  private static void snapshot(Wal wal, int value) throws IOException {
    try (SnapshotStore.Sink sink = wal.snapshots().create(1, SNAPSHOT)) {
      sink.write(value);
      sink.commit();
    }
  }

  private static int readAndClose(SnapshotStore.Source source) throws IOException {
    try (source) {
      byte[] value = new byte[1];
      assertThat(source.read(0, value, 0, 1)).isOne();
      return value[0];
    }
  }

  @Test
  void filesArePrivateAndTheLockNamesItsHolder() throws IOException {
    try (Wal wal = open("a/log", FileSystem.real())) {
      snapshot(wal, 1);
      try (var paths = Files.walk(root.resolve("a"))) {
        for (Path path : paths.toList()) {
          assertThat(DataFiles.isPrivate(path)).as("%s is private", path).isTrue();
        }
      }
      String alias = DataFiles.isWindows() ? "A/LOG" : "a/../a/log";
      assertThatIOException()
          .isThrownBy(() -> open(alias, FileSystem.real()))
          .withMessageContaining("another process");
      assertThat(Files.readString(root.resolve("a/log/lock")))
          .isEqualTo("process " + ProcessHandle.current().pid() + "\n");
    }
  }

  @Test
  void directoryThatOthersMayReadIsNotPrivate() throws IOException {
    Path shared = root.resolve("shared");
    DataFiles.createPrivateDirectories(shared);
    if (DataFiles.isWindows()) {
      var view = Files.getFileAttributeView(shared, AclFileAttributeView.class);
      var everyone =
          root.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("Everyone");
      view.setAcl(
          List.of(AclEntry.newBuilder(view.getAcl().get(0)).setPrincipal(everyone).build()));
    } else {
      assertThat(shared.toFile().setReadable(true, false)).isTrue();
    }
    assertThat(DataFiles.isPrivate(shared)).isFalse();
  }

  @Test
  void snapshotIsReplacedWhileItIsRead() throws IOException {
    try (Wal wal = open("log", FileSystem.real())) {
      List<SnapshotStore.Source> readers = new ArrayList<>();
      for (int value = 0; value < 3; value++) {
        snapshot(wal, value);
        readers.add(wal.snapshots().open(1, SNAPSHOT.id()));
      }
      for (int value = 0; value < 3; value++) {
        assertThat(readAndClose(readers.get(value))).isEqualTo(value);
      }
      assertThat(FileSystem.real().list(root.resolve("log/snapshots"))).hasSize(1);
    }
  }

  @Test
  void crashWhileAnOpenSnapshotIsReplacedLeavesOneOfTheTwo() throws IOException {
    SimulatedFileSystem disk = new SimulatedFileSystem();
    List<SimulatedFileSystem> moments = new ArrayList<>();
    AtomicInteger renames = new AtomicInteger();
    try (Wal wal = open("log", disk)) {
      snapshot(wal, 1);
      disk.observe(
          (operation, path, count) -> {
            moments.add(disk.copy());
            if (operation == Operation.RENAME && renames.incrementAndGet() == 1) {
              throw new AccessDeniedException(path.toString());
            }
          });
      snapshot(wal, 2);
    }
    assertThat(renames).hasValue(3);
    for (CrashMode mode : CrashMode.values()) {
      List<Integer> values = new ArrayList<>();
      for (SimulatedFileSystem moment : moments) {
        SimulatedFileSystem crashed = moment.copy();
        crashed.crash(mode, new Random(values.size()));
        try (Wal wal = open("log", crashed)) {
          values.add(readAndClose(wal.snapshots().open(1, SNAPSHOT.id())));
          assertThat(crashed.list(root.resolve("log/snapshots"))).hasSize(1);
        }
      }
      assertThat(values).startsWith(1).endsWith(2);
    }
  }

  @Test
  void readOnlyFileIsDeleted() throws IOException {
    Path file = Files.writeString(root.resolve("file"), "text");
    assertThat(file.toFile().setReadOnly()).isTrue();
    DataFiles.delete(file);
    assertThat(file).doesNotExist();
  }

  @Test
  void failedFlushIsNotRetried() {
    AtomicInteger calls = new AtomicInteger();
    BusyFiles.Operation flush =
        () -> {
          throw new IOException("failure " + calls.incrementAndGet());
        };
    assertThatIOException().isThrownBy(() -> BusyFiles.retry(flush)).withMessage("failure 1");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory cannot be opened")
  void failedDirectorySyncIsReported() {
    Path missing = root.resolve("missing");
    assertThatIOException().isThrownBy(() -> DataFiles.syncDirectory(missing));
    assertThatIOException().isThrownBy(() -> FileSystem.real().syncDirectory(missing));
  }

  @Test
  void replacedSnapshotsThatCannotBeDeletedFailNothingAndTheNewestIsRestored() throws IOException {
    SimulatedFileSystem disk = new SimulatedFileSystem();
    Path directory = root.resolve("log/snapshots");
    try (Wal wal = open("log", disk)) {
      snapshot(wal, 0);
    }
    for (int value = 1; value <= 11; value++) {
      try (Wal wal = open("log", disk)) {
        AtomicInteger renames = new AtomicInteger();
        disk.observe(
            (operation, path, count) -> {
              if ((operation == Operation.RENAME && renames.incrementAndGet() == 1)
                  || (operation == Operation.DELETE && path.toString().endsWith(".replaced"))) {
                throw new AccessDeniedException(path.toString());
              }
            });
        snapshot(wal, value);
        assertThat(readAndClose(wal.snapshots().open(1, SNAPSHOT.id()))).isEqualTo(value);
      }
    }
    disk.observe((operation, path, count) -> {});
    assertThat(disk.list(directory)).hasSize(12);
    disk.delete(directory.resolve(disk.list(directory).get(0)));
    try (Wal wal = open("log", disk)) {
      assertThat(readAndClose(wal.snapshots().open(1, SNAPSHOT.id()))).isEqualTo(10);
      assertThat(disk.list(directory)).hasSize(1);
    }
  }

  @Test
  void oldSnapshotIsKeptIfTheNewNameCannotBeFlushed() throws IOException {
    SimulatedFileSystem disk = new SimulatedFileSystem();
    Path directory = root.resolve("log/snapshots");
    AtomicInteger renames = new AtomicInteger();
    try (Wal wal = open("log", disk)) {
      snapshot(wal, 1);
      String name = disk.list(directory).get(0);
      disk.observe(
          (operation, path, count) -> {
            int number = operation == Operation.RENAME ? renames.incrementAndGet() : 0;
            if (number == 1) {
              throw new AccessDeniedException(path.toString());
            } else if (number == 3) {
              disk.rename(
                  directory.resolve(name.replace(".snap", ".new")), directory.resolve(name));
              throw new IOException("renamed, but not flushed");
            }
          });
      assertThatIOException()
          .isThrownBy(() -> snapshot(wal, 2))
          .withMessageContaining("not flushed");
      assertThat(disk.list(directory)).containsExactly(name, name + ".1.replaced");
    }
  }
}
