// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.Workload;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Segments grow with their heads, so that a write costs the same with any number of groups. */
class SegmentGrowthTest {
  private static final int SEGMENT_BYTES = 16 << 10;
  private static final long BUSY = 1;
  private static final long FIRST_OTHER = 1_000;
  private static final HardState VOTE = new HardState(3, 2, 0);

  private SimulatedFileSystem disk = new SimulatedFileSystem();
  private boolean repairs;
  private final List<Runnable> background = new ArrayList<>();
  private Wal wal;

  // How many of the other groups have an acknowledged vote, and an acknowledged tombstone.
  private int voted;
  private int deleted;

  private WalConfig config() {
    return WalConfig.of(Path.of("/wal"), disk)
        .withSegmentBytes(SEGMENT_BYTES)
        .withSectorBytes(512)
        .withRepair(repairs)
        .withSpareExecutor(background::add);
  }

  private void open() throws IOException {
    background.clear();
    wal = Wal.openOrFormat(config(), 5, 1, new Random(77));
    if (wal.recover(BUSY) == null) {
      wal.bootstrap(BUSY, Workload.BEGINNING);
    }
    runBackground();
  }

  private void runBackground() {
    while (!background.isEmpty()) {
      background.remove(0).run();
    }
  }

  private void finish(LogEngine.Submission submission) throws IOException {
    while (!submission.advance()) {
      assertThat(submission.waitsForRoom()).isFalse();
    }
    runBackground();
  }

  private static <T> List<T> others(int from, int to, LongFunction<T> each) {
    return LongStream.range(FIRST_OTHER + from, FIRST_OTHER + to).mapToObj(each).toList();
  }

  private void createAndVote(int count) throws IOException {
    int to = voted + count;
    Persist vote = new Persist(null, List.of(), VOTE, null, true);
    finish(
        wal.submitChanges(others(voted, to, id -> GroupChange.bootstrap(id, Workload.BEGINNING))));
    finish(wal.submit(others(voted, to, id -> new GroupWrite(id, vote))));
    voted = to;
  }

  private void delete(int count) throws IOException {
    finish(wal.submitChanges(others(deleted, deleted + count, GroupChange::delete)));
    deleted += count;
  }

  /** Small writes as a host makes them, of which every tenth compacts the log. */
  private void write(int count) throws IOException {
    long last = wal.recover(BUSY).lastIndex();
    for (long index = last + 1; index <= last + count; index++) {
      EntryId id = new EntryId(1, index);
      Persist.Compaction compaction =
          index % 10 == 0
              ? new Persist.Compaction(new SnapshotMetadata(id, Workload.MEMBERS), index + 1)
              : null;
      List<Entry> entries = List.of(Entry.of(id, EntryType.NORMAL, new byte[8]));
      List<GroupWrite> writes =
          List.of(new GroupWrite(BUSY, new Persist(null, entries, null, compaction, true)));
      assertThat(wal.allocate(writes)).isTrue();
      finish(wal.submit(writes));
    }
  }

  private void writeSegments(int count) throws IOException {
    long target = newest().number() + count;
    while (newest().number() < target) {
      write(10);
    }
  }

  private SegmentHeader newest() {
    return ((SegmentedWal) wal).segments.newest().header();
  }

  private void assertNothingIsForgotten(int mayBeDeleted) throws IOException {
    for (int i = 0; i < Math.max(voted, deleted); i++) {
      long id = FIRST_OTHER + i;
      if (i < deleted || (i < mayBeDeleted && wal.isDeleted(id))) {
        assertThat(wal.isDeleted(id)).as("group %d is deleted", id).isTrue();
        assertThat(wal.tombstone(id).term()).isEqualTo(i < voted ? VOTE.term() : 0);
      } else {
        assertThat(wal.recover(id).hardState()).isEqualTo(VOTE);
      }
    }
  }

  /** A small write takes two sectors. The log position also counts heads and unused ends. */
  @ParameterizedTest
  @CsvSource({
    "0, 2000, false",
    "0, 3000, false",
    "0, 20000, false",
    "0, 20000, true",
    "90, 0, false",
    "1000, 0, false",
    "1000, 0, true"
  })
  void smallWritesTakeLittleMoreThanTheirOwnSectors(int live, int tombstones, boolean repair)
      throws IOException {
    repairs = repair;
    open();
    createAndVote(live);
    delete(tombstones);
    writeSegments(4);
    long before = ((SegmentedWal) wal).writer.durablePosition();
    write(4_000);
    long bytesPerWrite = (((SegmentedWal) wal).writer.durablePosition() - before) / 4_000;
    assertThat(bytesPerWrite).isLessThanOrEqualTo(repair ? 1_700 : 1_400);
    assertThat(((SegmentedWal) wal).diskBytes()).isLessThanOrEqualTo(2L * newest().segmentBytes());
    wal.close();
    open();
    assertNothingIsForgotten(0);
  }

  @Test
  void grownSegmentsArePreparedInTheBackgroundAndRecycled() throws IOException {
    open();
    delete(3_000);
    wal.close();
    open();
    writeSegments(1);
    wal.close();
    open();
    List<Operation> done = new ArrayList<>();
    disk.observe((kind, path, count) -> done.add(kind));
    long number = newest().number();
    List<Entry> entries = new ArrayList<>();
    long last = wal.recover(BUSY).lastIndex();
    for (int i = 1; i <= newest().segmentBytes() / 1_000; i++) {
      entries.add(Entry.of(new EntryId(1, last + i), EntryType.NORMAL, new byte[1_000]));
    }
    wal.write(List.of(new GroupWrite(BUSY, new Persist(null, entries, null, null, true))));
    assertThat(newest().number()).isGreaterThan(number);
    assertThat(done).as("the write made no file itself").doesNotContain(Operation.CREATE);
    writeSegments(8);
    assertThat(newest().segmentBytes()).isEqualTo(8 * SEGMENT_BYTES);
    assertThat(newest().epoch()).isGreaterThan(1);
  }

  @Test
  void sparesFromBeforeAGradualDoublingAreUsedUp() throws IOException {
    open();
    delete(700);
    writeSegments(1);
    assertThat(((SegmentedWal) wal).spares.segmentBytes()).isEqualTo(2 * SEGMENT_BYTES);
    assertThat(newest().segmentBytes()).isEqualTo(SEGMENT_BYTES);
    writeSegments(5);
    assertThat(newest().segmentBytes()).isEqualTo(2 * SEGMENT_BYTES);
  }

  @Test
  void segmentsAndSparesShrinkWhenTheGroupsAreDeleted() throws IOException {
    open();
    createAndVote(100);
    writeSegments(4);
    assertThat(newest().segmentBytes()).isEqualTo(4 * SEGMENT_BYTES);
    delete(100);
    writeSegments(2);
    assertThat(disk.files())
        .allSatisfy(file -> assertThat(disk.bytes(file).length).isLessThanOrEqualTo(SEGMENT_BYTES));
  }

  @Test
  void aSmallDiskKeepsItsSegmentSizeAndTakesWrites() throws IOException {
    disk.limitCapacity(8L * SEGMENT_BYTES);
    open();
    delete(1_800);
    writeSegments(10);
    assertThat(wal.isStorageFull()).isFalse();
    assertThat(newest().segmentBytes()).isEqualTo(SEGMENT_BYTES);
    disk.limitCapacity(Long.MAX_VALUE);
    writeSegments(2);
    assertThat(newest().segmentBytes()).isEqualTo(4 * SEGMENT_BYTES);
  }

  @Test
  void aShortSpareIsKeptForTheWriteWhenTheDiskHasFilled() throws IOException {
    open();
    delete(700);
    writeSegments(1);
    assertThat(((SegmentedWal) wal).spares.nextBytes())
        .isLessThan(((SegmentedWal) wal).spares.segmentBytes());
    disk.limitCapacity(disk.usedBytes());
    long number = newest().number();
    while (newest().number() == number) {
      // Also fails if a write waits for space.
      finish(wal.submitChanges(others(deleted, deleted + 300, GroupChange::delete)));
      deleted += 300;
    }
    assertThat(newest().headBytes()).isGreaterThan(SEGMENT_BYTES / 2);
    assertThat(newest().segmentBytes()).isEqualTo(SEGMENT_BYTES);
  }

  @Test
  void repairKeepsASecondCopyOfAGrownHead() throws IOException {
    repairs = true;
    open();
    createAndVote(200);
    delete(50);
    writeSegments(4);
    assertThat(newest().segmentBytes()).isGreaterThan(SEGMENT_BYTES);
    assertThat(wal.segmentCount()).isEqualTo(2);
    List<Segment> both =
        List.of(((SegmentedWal) wal).segments.oldest(), ((SegmentedWal) wal).segments.newest());
    wal.close();
    SimulatedFileSystem intact = disk;
    for (Segment segment : both) {
      disk = intact.copy();
      disk.crash(CrashMode.KEEP_ALL, new Random(0));
      disk.zeroSector(segment.path(), segment.header().headBytes() / 1_024 * 512L);
      open();
      assertThat(wal.drainFindings()).isNotEmpty();
      assertNothingIsForgotten(0);
    }
  }

  @ParameterizedTest
  @EnumSource(CrashMode.class)
  @Tag("slow")
  void aPowerCutAtAnyIoOfGrowingAndShrinkingKeepsVotesAndTombstones(CrashMode mode)
      throws IOException {
    boolean hasFinished = false;
    for (int io = 1; !hasFinished; io++) {
      disk = new SimulatedFileSystem();
      voted = 0;
      deleted = 0;
      open();
      long cutAt = disk.operations() + io;
      disk.observe(
          (kind, path, count) -> {
            if (count >= cutAt) {
              throw new SimulatedCrash(kind + " of " + path);
            }
          });
      try {
        createAndVote(70);
        delete(10);
        writeSegments(1);
        assertThat(newest().segmentBytes()).isGreaterThan(SEGMENT_BYTES);
        delete(60);
        writeSegments(1);
        assertThat(newest().segmentBytes()).isEqualTo(SEGMENT_BYTES);
        hasFinished = true;
      } catch (SimulatedCrash e) {
        assertThat(disk.operations()).isGreaterThanOrEqualTo(cutAt);
      }
      disk.observe(null);
      disk.crash(mode, new Random(io));
      try {
        open();
      } catch (WalException e) {
        // See PowerCutTest: only the end of a write has reached the disk.
        assertThat(mode).isIn(CrashMode.KEEP_SUBSET, CrashMode.TEAR_SECTORS);
        assertThat(e).hasMessageContaining("identifier");
        continue;
      }
      assertNothingIsForgotten(deleted == 0 ? 10 : 70);
    }
  }
}
