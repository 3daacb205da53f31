// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Tombstone;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.inspect.LogReport;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Deleting groups: power cuts, segment reclamation and disk space. */
class TombstoneTest {
  private static final long DELETED = 2;
  private static final long BUSY = 1;
  private static final Tombstone LEFT = new Tombstone(1, new EntryId(1, 40));

  private SimulatedFileSystem disk = new SimulatedFileSystem();
  private Wal wal;

  /** What has been acknowledged: 1 the deletion, 2 the readmission too. */
  private int acknowledged;

  private WalConfig config() {
    return WalConfig.of(Path.of("/wal"), disk)
        .withSegmentBytes(16 << 10)
        .withSectorBytes(512)
        .withSpareExecutor(Runnable::run);
  }

  private void open() throws IOException {
    wal = Wal.openOrFormat(config(), 5, 1, new Random(77));
  }

  private static void finish(LogEngine.Submission submission) throws IOException {
    while (!submission.advance()) {
      assertThat(submission.waitsForRoom()).isFalse();
    }
  }

  private void append(long group, int count) throws IOException {
    long last = wal.recover(group).lastIndex();
    List<Entry> entries =
        LongStream.rangeClosed(last + 1, last + count)
            .mapToObj(index -> Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[1000]))
            .toList();
    wal.write(List.of(new GroupWrite(group, new Persist(null, entries, null, null, true))));
  }

  private SnapshotMetadata snapshotOf(long group) throws IOException {
    return new SnapshotMetadata(
        new EntryId(1, wal.recover(group).lastIndex()), Workload.BEGINNING.membership());
  }

  private void populate() throws IOException {
    open();
    wal.bootstrap(BUSY, Workload.BEGINNING);
    wal.bootstrap(DELETED, Workload.BEGINNING);
    append(DELETED, 40);
    try (SnapshotStore.Sink sink = wal.snapshots().create(DELETED, snapshotOf(DELETED))) {
      sink.commit();
    }
  }

  /** Writes and compacts until no earlier segment is left. */
  private void replaceSegments() throws IOException {
    Path newest =
        disk.files().stream()
            .filter(file -> file.toString().endsWith(".wal"))
            .max(Comparator.naturalOrder())
            .orElseThrow();
    append(BUSY, 18);
    SnapshotMetadata snapshot = snapshotOf(BUSY);
    Persist.Compaction all = new Persist.Compaction(snapshot, snapshot.index() + 1);
    wal.write(List.of(new GroupWrite(BUSY, new Persist(null, List.of(), null, all, true))));
    assertThat(disk.files()).doesNotContain(newest);
  }

  private void deleteAndReadmit() throws IOException {
    finish(wal.submitChanges(List.of(GroupChange.delete(DELETED))));
    acknowledged = 1;
    wal.snapshots().removeAll(DELETED);
    replaceSegments();
    finish(wal.submitChanges(List.of(GroupChange.readmit(DELETED))));
    acknowledged = 2;
    replaceSegments();
  }

  @ParameterizedTest
  @EnumSource(CrashMode.class)
  void aPowerCutAtAnyIoLeavesTheWholeLogOrItsTombstone(CrashMode mode) throws IOException {
    populate();
    wal.close();
    SimulatedFileSystem populated = disk;
    boolean hasFinished = false;
    for (int io = 1; !hasFinished; io++) {
      disk = populated.copy();
      disk.crash(CrashMode.KEEP_ALL, new Random(0));
      open();
      acknowledged = 0;
      long cutAt = disk.operations() + io;
      disk.observe(
          (kind, path, count) -> {
            if (count >= cutAt) {
              throw new SimulatedCrash(kind + " of " + path);
            }
          });
      try {
        deleteAndReadmit();
        hasFinished = true;
      } catch (SimulatedCrash e) {
        assertThat(disk.operations()).isGreaterThanOrEqualTo(cutAt);
      }
      disk.observe(null);
      disk.crash(mode, new Random(io));
      checkAfterCrash(mode);
    }
  }

  private void checkAfterCrash(CrashMode mode) throws IOException {
    try {
      open();
    } catch (WalException e) {
      // See PowerCutTest: only the end of a write has reached the disk.
      assertThat(mode).isIn(CrashMode.KEEP_SUBSET, CrashMode.TEAR_SECTORS);
      assertThat(e).hasMessageContaining("identifier");
      return;
    }
    RecoveredLog log = wal.recover(DELETED);
    boolean hasSnapshot = disk.files().stream().anyMatch(file -> file.toString().endsWith(".snap"));
    if (acknowledged == 0 && wal.tombstone(DELETED) == null) {
      assertThat(wal.read(DELETED, new IndexRange(1, 40), Integer.MAX_VALUE)).hasSize(40);
      assertThat(hasSnapshot).isTrue();
      return;
    }
    assertThat(wal.tombstone(DELETED)).isEqualTo(LEFT);
    assertThat(hasSnapshot).isFalse();
    if (acknowledged == 2 || log != null) {
      assertThat(log.hardState()).isEqualTo(LEFT.readmitted());
      assertThat(log.lastIndex()).isZero();
    }
  }

  @Test
  void deletingFreesTheGroupsSegments() throws IOException {
    populate();
    int before = wal.segmentCount();
    assertThat(before).isGreaterThan(3);
    finish(wal.submitChanges(List.of(GroupChange.delete(DELETED))));
    assertThat(wal.segmentCount()).isEqualTo(before - 2);
    finish(wal.reclaim(/* releaseUnused= */ false));
    assertThat(wal.segmentCount()).isEqualTo(1);
  }

  @Test
  void removingOneGroupsSnapshotsDoesNotListThoseOfAllGroups() throws IOException {
    populate();
    append(BUSY, 1);
    try (SnapshotStore.Sink sink = wal.snapshots().create(BUSY, snapshotOf(BUSY))) {
      sink.commit();
    }
    List<IoObserver.Operation> done = new ArrayList<>();
    disk.observe((kind, path, count) -> done.add(kind));
    wal.snapshots().removeAbove(DELETED, 39);
    assertThat(disk.files()).filteredOn(file -> file.toString().endsWith(".snap")).hasSize(1);
    wal.snapshots().retainFrom(BUSY, new EntryId(1, 2));
    assertThat(disk.files()).noneMatch(file -> file.toString().endsWith(".snap"));
    assertThat(done).doesNotContain(IoObserver.Operation.LIST);
  }

  @Test
  void aThousandTombstonesTakeOneBatchAndSixBytesEach() throws IOException {
    open();
    wal.bootstrap(BUSY, Workload.BEGINNING);
    List<IoObserver.Operation> done = new ArrayList<>();
    disk.observe((kind, path, count) -> done.add(kind));
    finish(wal.submitChanges(LongStream.range(1000, 2000).mapToObj(GroupChange::delete).toList()));
    // Their records do not fit the trailer, which therefore has a write and a sync of its own.
    assertThat(done)
        .containsExactly(
            IoObserver.Operation.WRITE,
            IoObserver.Operation.FORCE,
            IoObserver.Operation.WRITE,
            IoObserver.Operation.FORCE);
    replaceSegments();
    wal.close();
    LogReport report = new LogInspector(config()).inspect();
    assertThat(report.isClean()).isTrue();
    assertThat(report.deleted()).hasSize(1000);
    Map<Long, Long> positions = new TreeMap<>();
    new LogInspector(config())
        .forEachRecord(record -> positions.put(record.group(), record.position()));
    assertThat(positions.get(1999L) - positions.get(1000L)).isEqualTo(6 * 999);
  }
}
