// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotDigest;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.Spares;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A disk that says no: every failure is final, told, and loses nothing that was acknowledged. */
class FailingDiskTest {
  private static final List<Long> GROUPS = List.of(1L, 2L);

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig config =
      WalConfig.of(Path.of("/wal"), disk).withSegmentBytes(16 << 10).withSectorBytes(512);
  private ModelLog acknowledged = new ModelLog();
  private List<ModelLog> possible = List.of();

  private boolean fired;

  private void failAt(long operation, String message) {
    long target = disk.operations() + operation;
    disk.observe(
        (kind, path, count) -> {
          if (count == target) {
            fired = true;
            throw new IOException(message);
          }
        });
  }

  private static Entry entry(long index) {
    return Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[] {(byte) index});
  }

  private static List<GroupWrite> append(long index) {
    return List.of(new GroupWrite(1, new Persist(null, List.of(entry(index)), null, null, true)));
  }

  /**
   * Writes until something fails. Says whether it did: a spare that could not be made is no failure
   * of the log.
   */
  private boolean run(int writes) throws IOException {
    Wal wal = null;
    try {
      wal = Wal.openOrFormat(config, 5, 1, new Random(3));
      Workload workload = new Workload(new Random(5), 700);
      for (long id : GROUPS) {
        possible = List.of(acknowledged.with(id, ModelLog.fresh(Workload.BEGINNING)));
        wal.bootstrap(id, Workload.BEGINNING);
        acknowledged = possible.get(0);
      }
      for (int i = 0; i < writes; i++) {
        List<GroupWrite> next = workload.next(acknowledged, GROUPS);
        possible = acknowledged.after(next);
        wal.write(next);
        acknowledged = possible.isEmpty() ? acknowledged : possible.get(possible.size() - 1);
        possible = List.of();
      }
      return false;
    } catch (IOException e) {
      if (wal != null) {
        Wal failed = wal;
        disk.observe(null);
        // The disk is well again, and still nothing is written: who knows what is on it.
        assertThatThrownBy(() -> failed.write(workloadWrite())).isInstanceOf(WalException.class);
        assertThatThrownBy(() -> failed.bootstrap(99, Workload.BEGINNING))
            .isInstanceOf(WalException.class);
      }
      return true;
    } finally {
      if (wal != null) {
        wal.close();
      }
    }
  }

  private static List<GroupWrite> workloadWrite() {
    return append(1);
  }

  @Test
  @Tag("W13")
  @Tag("W14")
  @Tag("W15")
  void aFailedIoIsFinalAndLosesNothing() throws IOException {
    boolean fired = true;
    int runs = 0;
    int failures = 0;
    for (int at = 1; fired; at++) {
      FailingDiskTest one = new FailingDiskTest();
      one.failAt(at, "Input/output error");
      failures += one.run(40) ? 1 : 0;
      fired = one.fired;
      one.disk.observe(null);
      // The machine goes on, or the power fails as well: after a failed sync that is the same.
      one.disk.crash(at % 2 == 0 ? CrashMode.LOSE_ALL : CrashMode.KEEP_ALL, new Random(at));
      try (Wal wal = Wal.openOrFormat(one.config, 5, 1, new Random(4))) {
        ModelLog found = ModelLog.of(wal, GROUPS);
        if (!found.equals(one.acknowledged)) {
          assertThat(one.possible).as("I/O %s", at).contains(found);
        }
      }
      runs++;
    }
    assertThat(failures).isGreaterThan(100);
    assertThat(runs).isGreaterThan(failures);
  }

  @Test
  @Tag("W17")
  void shortWritesAreCompleted() throws IOException {
    for (int bytes : new int[] {1, 7, 511, 512, 513, 1000}) {
      FailingDiskTest one = new FailingDiskTest();
      one.disk.limitWrites(bytes);
      assertThat(one.run(12)).isFalse();
      try (Wal wal = Wal.open(one.config)) {
        assertThat(ModelLog.of(wal, GROUPS)).isEqualTo(one.acknowledged);
      }
    }
  }

  @Test
  @Tag("R-74")
  @Tag("W14")
  void afterAFailedSyncNothingIsAcknowledgedAndReadingGoesOn() throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3));
    wal.bootstrap(1, Workload.BEGINNING);
    wal.write(append(1));
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.FORCE) {
            throw new IOException("Input/output error");
          }
        });
    assertThatThrownBy(() -> wal.write(append(2)))
        .isInstanceOf(WalException.class)
        .hasMessageContaining(config.directory().toString())
        .hasMessageContaining("Input/output error");
    disk.observe(null);
    for (int again = 0; again < 3; again++) {
      assertThatThrownBy(() -> wal.write(append(2)))
          .isInstanceOf(WalException.class)
          .hasMessageContaining("restart the member")
          .hasRootCauseMessage("Input/output error");
    }
    // What was not synced is not given out either.
    assertThat(wal.read(1, new IndexRange(1, 2), 1000)).containsExactly(entry(1));
    wal.close();
  }

  /** The next sync would succeed, and what this one lost would be on no disk. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("W14")
  void aTransferLosesNothingToAFailedSync(boolean fileStays) throws IOException {
    SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, 4), Workload.MEMBERS);
    byte[] payload = new byte[300_000];
    new Random(7).nextBytes(payload);
    SnapshotDigest digest = new SnapshotDigest();
    digest.update(payload, 0, payload.length);
    try (Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3))) {
      SnapshotStore.Sink broken =
          wal.snapshots().receive(1, snapshot, payload.length, digest.value());
      broken.write(payload, 0, payload.length / 2);
      disk.observe(
          (kind, path, count) -> {
            if (kind == Operation.FORCE || fileStays && kind == Operation.DELETE) {
              throw new IOException("Input/output error");
            }
          });
      assertThatThrownBy(broken::close).hasMessageContaining("Input/output error");
      disk.observe(null);
      try (SnapshotStore.Sink again =
          wal.snapshots().receive(1, snapshot, payload.length, digest.value())) {
        int there = (int) again.position();
        assertThat(there > 0).isEqualTo(fileStays);
        again.write(payload, there, payload.length - there);
        again.commit();
      }
    }
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    try (Wal wal = Wal.open(config);
        SnapshotStore.Source found = wal.snapshots().open(1, snapshot.id())) {
      assertThat(found.digest()).isEqualTo(digest.value());
    }
  }

  @Test
  @Tag("W16")
  void aDiskThatIsFullSaysSoBeforeTheLogNeedsIt() throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3));
    wal.bootstrap(1, Workload.BEGINNING);
    assertThat(wal.isStorageFull()).isFalse();
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.CREATE) {
            throw new IOException("No space left on device");
          }
        });
    long index = 1;
    while (!wal.isStorageFull()) {
      wal.write(append(index++));
    }
    // The segment in use was made before, and takes what is under way.
    wal.write(append(index++));
    disk.observe(null);
    wal.retryStorage();
    assertThat(wal.isStorageFull()).isFalse();
    for (int i = 0; i < 40; i++) {
      wal.write(append(index++));
    }
    assertThat(wal.recover(1).lastIndex()).isEqualTo(index - 1);
    wal.close();
  }

  /** What is to be made ahead is made when it is needed, as if there were no thread at all. */
  @Test
  void aLogNeedsNoThreadOfItsOwn() throws IOException {
    WalConfig threadless =
        config.withSpareExecutor(
            task -> {
              throw new OutOfMemoryError("unable to create native thread");
            });
    try (Wal wal = Wal.openOrFormat(threadless, 5, 1, new Random(3))) {
      wal.bootstrap(1, Workload.BEGINNING);
      for (long index = 1; wal.segmentCount() < 4; index++) {
        wal.write(append(index));
      }
    }
  }

  /** A task that the log did not wait for comes late, while another thread is at work. */
  @Test
  void oneSpareIsMadeAtATime() throws IOException {
    disk.createDirectories(config.directory());
    List<Runnable> later = new ArrayList<>();
    Spares spares = new Spares(config.withSpareExecutor(later::add));
    spares.request();
    spares.take(config.segmentBytes()).file().close();
    spares.request();
    assertThat(later).hasSize(2);
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.CREATE && later.size() == 1) {
            later.remove(0).run();
            spares.request();
            assertThat(later).as("one is being made").isEmpty();
          }
        });
    later.remove(0).run();
    assertThat(later).isEmpty();
  }

  /** Room that is made would not help: it would be tried for ever. */
  @ParameterizedTest
  @CsvSource({
    "Input/output error, 0, false",
    "Read-only file system, 0, false",
    "Disk quota exceeded, 1000000, true",
    "No space left on device, 1000000, true",
    "Auf dem Gerät ist kein Speicherplatz mehr verfügbar, 0, true",
    "Eingabe-/Ausgabefehler, 1000000, false"
  })
  @Tag("W15")
  @Tag("W16")
  void aWriteWaitsForRoomOnlyIfThatIsWhatItLacks(String reason, long freeBytes, boolean waits)
      throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3));
    wal.bootstrap(1, Workload.BEGINNING);
    disk.limitCapacity(disk.usedBytes() + freeBytes);
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.WRITE) {
            throw new IOException(reason);
          }
        });
    LogEngine.Submission submission = wal.submit(append(1));
    if (waits) {
      assertThat(submission.advance()).isFalse();
      assertThat(submission.waitsForRoom()).isTrue();
    } else {
      assertThatThrownBy(submission::advance).hasRootCauseMessage(reason);
    }
    wal.close();
  }

  /** Segments come free while a new one is being made, in vain. */
  @Test
  @Tag("W16")
  void aDiskIsFullAsLongAsNoSegmentIsInReserve() throws IOException {
    List<Runnable> later = new ArrayList<>();
    Spares spares = new Spares(config.withSpareExecutor(later::add));
    spares.request();
    spares.add(new Spares.Kept(spares.newName(), 1, config.segmentBytes()));
    disk.observe(
        (kind, path, count) -> {
          throw new IOException("No space left on device");
        });
    later.remove(0).run();
    assertThat(spares.isFull()).isTrue();
    spares.request();
    assertThat(later).as("somebody looks again").hasSize(1);
    spares.add(new Spares.Kept(spares.newName(), 1, config.segmentBytes()));
    assertThat(spares.isFull()).isFalse();
    later.remove(0).run();
    assertThat(spares.isFull()).as("nobody would ever look again").isFalse();
    spares.request();
    assertThat(later).as("there are enough").isEmpty();
  }

  /**
   * The next start finds the head in the cache, and not on the disk. Were it left at that, no copy
   * of the hard states would be there once the segments before it have gone.
   */
  @Test
  @Tag("W12")
  @Tag("W14")
  void aHeadThatWasWrittenAnewAndNotSyncedIsWrittenOnceMore() throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3));
    wal.bootstrap(1, Workload.BEGINNING);
    long index = 1;
    while (wal.segmentCount() < 2) {
      wal.write(append(index++));
    }
    wal.close();
    Path last = config.directory().resolve(Segment.fileName(2));
    disk.flipBit(last, (512 + 100) * 8);
    disk.observe(
        (kind, path, count) -> {
          if (kind == Operation.FORCE && path.equals(last)) {
            throw new IOException("Input/output error");
          }
        });
    assertThatThrownBy(() -> Wal.open(config)).hasMessageContaining("Input/output error");
    disk.observe(null);
    wal = Wal.open(config);
    EntryId end = new EntryId(1, index - 1);
    Persist.Compaction all =
        new Persist.Compaction(new SnapshotMetadata(end, Workload.MEMBERS), index);
    wal.write(List.of(new GroupWrite(1, new Persist(null, List.of(), null, all, false))));
    assertThat(wal.segmentCount()).isEqualTo(1);
    wal.close();
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    try (Wal again = Wal.open(config)) {
      assertThat(again.recover(1).lastIndex()).isEqualTo(end.index());
    }
  }

  @Test
  void anEntryThatChangedInMemoryIsNotWritten() throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(3));
    wal.bootstrap(1, Workload.BEGINNING);
    Entry entry = entry(1);
    entry.data()[0] ^= 1;
    assertThatThrownBy(
            () ->
                wal.write(
                    List.of(
                        new GroupWrite(1, new Persist(null, List.of(entry), null, null, true)))))
        .isInstanceOf(WalException.class)
        .hasMessageContaining("checksum");
    wal.close();
  }
}
