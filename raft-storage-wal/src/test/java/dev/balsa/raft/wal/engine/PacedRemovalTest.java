// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupChange;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine.Submission;
import dev.balsa.raft.wal.ModelLog;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.Workload;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments that one write frees are deleted a few at a time. */
class PacedRemovalTest {
  private static final long LAST = 100;

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig config =
      WalConfig.of(Path.of("/wal"), disk)
          .withSegmentBytes(8 << 10)
          .withSectorBytes(512)
          .withBatchBytes(2 << 10)
          .withSpareSegments(6)
          .withSpareExecutor(Runnable::run);
  private final SnapshotMetadata snapshot =
      new SnapshotMetadata(new EntryId(1, LAST), Workload.MEMBERS);
  private final Persist.Compaction all = new Persist.Compaction(snapshot, LAST + 1);
  private final List<GroupWrite> compaction =
      List.of(new GroupWrite(1, new Persist(null, List.of(), null, all, true)));
  private Wal wal;
  private int deletions;

  @BeforeEach
  void fill() throws IOException {
    wal = Wal.openOrFormat(config, 5, 1, new Random(1));
    wal.bootstrap(1, Workload.BEGINNING);
    for (long index = 1; index <= LAST; index++) {
      wal.write(append(1, index));
    }
    assertThat(wal.segmentCount()).isGreaterThan(20);
    disk.observe((operation, path, count) -> deletions += operation == Operation.DELETE ? 1 : 0);
  }

  private static List<GroupWrite> append(long term, long index) {
    Entry entry = Entry.of(new EntryId(term, index), EntryType.NORMAL, new byte[1000]);
    return List.of(new GroupWrite(1, new Persist(null, List.of(entry), null, null, true)));
  }

  private void run(Submission submission) throws IOException {
    while (!submission.advance()) {
      assertThat(submission.waitsForRoom()).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"compaction", "truncation", "deletion"})
  void noSubmissionDeletesMoreThanTwoFilesAndReclaimDeletesTheRest(String cause)
      throws IOException {
    Submission next =
        switch (cause) {
          case "compaction" -> wal.submit(compaction);
          case "truncation" -> wal.submit(append(2, 1));
          default -> wal.submitChanges(List.of(GroupChange.delete(1)));
        };
    for (; next != null; next = wal.reclaim(true)) {
      run(next);
      assertThat(deletions).isLessThanOrEqualTo(2);
      assertThat(wal.hasReclaimWork()).isEqualTo(wal.segmentCount() > 1);
      deletions = 0;
    }
    assertThat(wal.segmentCount()).isOne();
    assertThat(((SegmentedWal) wal).spares.readyBytes()).isEqualTo(2L * config.segmentBytes());
  }

  @Test
  void aBlockingWriteDeletesAllThatItFrees() throws IOException {
    wal.write(compaction);
    assertThat(wal.segmentCount()).isOne();
  }

  @Test
  void lowSpaceLiftsTheLimit() throws IOException {
    assertThat(wal.isStorageLow()).isFalse();
    disk.limitCapacity(disk.usedBytes() + (64 << 10));
    wal.reserveSnapshotSpace(1 << 20);
    assertThat(wal.isStorageLow()).isTrue();
    run(wal.submit(compaction));
    assertThat(wal.segmentCount()).isOne();
  }

  @Test
  void aCrashBetweenDeletionsLosesNothingAndTheyResume() throws IOException {
    run(wal.submit(compaction));
    run(wal.submit(append(1, LAST + 1)));
    ModelLog.Group expected = ModelLog.of(wal, List.of(1L)).group(1);
    for (int steps = 0; wal.hasReclaimWork(); steps++) {
      Submission slice = wal.reclaim(false);
      for (int i = 0; i < steps % 4; i++) {
        slice.advance();
      }
      disk.crash(CrashMode.LOSE_ALL, new Random(steps));
      wal = Wal.open(config);
      assertThat(ModelLog.of(wal, List.of(1L)).group(1)).isEqualTo(expected);
    }
    assertThat(
            ((SegmentedWal) wal)
                .usage.neededEntries(((SegmentedWal) wal).segments.oldest().header()))
        .isOne();
  }
}
