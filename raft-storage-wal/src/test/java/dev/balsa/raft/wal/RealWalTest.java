// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.balsa.raft.contract.LogEngineContract;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.engine.Surroundings;
import dev.balsa.raft.wal.format.Damage;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.fs.StorageFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The contract on the operating system's files. */
class RealWalTest extends LogEngineContract {
  @TempDir Path directory;

  private volatile boolean isFull;

  private WalConfig config() {
    return WalConfig.of(directory.resolve("wal"), disk())
        .withSpareExecutor(Surroundings.spareThread())
        .withSegmentBytes(1 << 20);
  }

  /** The operating system's files, on a disk that can be made to take no new ones. */
  private FileSystem disk() {
    return (FileSystem)
        Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(),
            new Class<?>[] {FileSystem.class},
            (proxy, method, arguments) -> {
              if (isFull && method.getName().equals("create")) {
                throw new IOException("No space left on device");
              }
              try {
                return method.invoke(FileSystem.real(), arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Override
  protected boolean fillUp() {
    isFull = true;
    return true;
  }

  @Override
  protected void makeRoom() {
    isFull = false;
  }

  @Override
  protected LogEngine create() throws IOException {
    return Wal.openOrFormat(config(), 5, 1, Surroundings.chance());
  }

  @Override
  protected LogEngine reopen(LogEngine running) throws IOException {
    running.close();
    return Wal.open(config());
  }

  /** Whoever closes a log while it is read is not told that the disk is damaged. */
  @Test
  void aFileThatWasClosedIsNotDamaged() throws IOException {
    Path file = Files.writeString(directory.resolve("closed"), "text");
    StorageFile closed = FileSystem.real().openForReading(file);
    closed.close();
    assertThatThrownBy(() -> Damage.read(file, closed, ByteBuffer.allocate(1), 0))
        .isInstanceOf(ClosedChannelException.class);
  }

  /** What a member fetched in vain would otherwise stay for good, however large. */
  @Test
  void aTransferThatNobodyNeedsAnyMoreGoesWithTheSnapshotsBeforeTheLog(@TempDir Path own)
      throws IOException {
    try (Wal wal = Wal.openOrFormat(own.resolve("log"), 5, 1)) {
      SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, 4), Workload.MEMBERS);
      wal.snapshots().receive(1, snapshot, 10, 7).close();
      Path snapshots = own.resolve("log/snapshots");
      assertThat(snapshots).isNotEmptyDirectory();
      wal.snapshots().retainFrom(1, new EntryId(1, 4));
      assertThat(snapshots).isNotEmptyDirectory();
      wal.snapshots().retainFrom(1, new EntryId(1, 5));
      assertThat(snapshots).isEmptyDirectory();
    }
  }

  /** A member is not root: what a file system sets aside for that one is no room. */
  @Test
  @Tag("W16")
  void whatIsSetAsideForRootIsNotFree() throws IOException {
    // Others write to the same disk meanwhile.
    assertThat(FileSystem.real().freeBytes(directory))
        .isCloseTo(directory.toFile().getUsableSpace(), within(1L << 30));
  }

  /** There may be none when a segment has been made, and its name is to be durable. */
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory cannot be opened")
  void theSyncOfALogsDirectoryNeedsNoFileHandle(@TempDir Path own) throws Exception {
    Path locked = Files.createDirectory(own.resolve("log"));
    try (AutoCloseable lock = FileSystem.real().lock(locked.resolve("lock"))) {
      assertThat(lock).isNotNull();
      // So that to open it would fail.
      Files.move(locked, own.resolve("elsewhere"));
      FileSystem.real().syncDirectory(locked);
    }
    assertThatThrownBy(() -> FileSystem.real().syncDirectory(locked))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void aLockThatCouldNotBeTakenCanBeTakenLater(@TempDir Path own) throws Exception {
    Path file = Files.createDirectory(own.resolve("lock"));
    assertThatThrownBy(() -> FileSystem.real().lock(file)).isInstanceOf(IOException.class);
    Files.delete(file);
    AutoCloseable lock = FileSystem.real().lock(file);
    assertThat(lock).isNotNull();
    lock.close();
  }

  /** By which peers tell two copies of a directory that were started as often. */
  @Test
  @Tag("W28")
  void eachStartHasAMarkOfItsOwn(@TempDir Path own) throws IOException {
    Path directory = own.resolve("log");
    TreeSet<Long> marks = new TreeSet<>();
    for (int start = 1; start <= 3; start++) {
      try (Wal wal = Wal.openOrFormat(directory, 5, 1)) {
        assertThat(wal.identity().bootEpoch()).isEqualTo(start);
        marks.add(wal.identity().bootMark());
      }
    }
    assertThat(marks).hasSize(3).doesNotContain(0L);
  }
}
