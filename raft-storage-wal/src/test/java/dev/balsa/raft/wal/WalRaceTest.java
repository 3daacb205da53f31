// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.Preemption;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.Spares;
import dev.balsa.raft.wal.sim.IoObserver;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A reader or the background writer is preempted in a system call, and the log worker goes on. */
@Timeout(120)
class WalRaceTest {
  private static final int ENTRY_BYTES = 3_000;

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig config =
      WalConfig.of(Path.of("/wal"), disk)
          .withSegmentBytes(8 << 10)
          .withSectorBytes(512)
          .withSpareSegments(2)
          .withRepair(true);
  private final Preemption preemption = new Preemption();

  @AfterEach
  void release() {
    preemption.close();
  }

  private static Wal open(WalConfig config, int entries) throws IOException {
    Wal wal = Wal.openOrFormat(config, 5, 1, new Random(1));
    wal.bootstrap(1, Workload.BEGINNING);
    for (int index = 1; index <= entries; index++) {
      append(wal, entry(1, index));
    }
    return wal;
  }

  private static Entry entry(long term, long index) {
    byte[] data = new byte[ENTRY_BYTES];
    new Random(100 * term + index).nextBytes(data);
    return Entry.of(new EntryId(term, index), EntryType.NORMAL, data);
  }

  private static void append(Wal wal, Entry entry) throws IOException {
    HardState state = new HardState(entry.term(), 0, 0);
    wal.write(List.of(new GroupWrite(1, new Persist(null, List.of(entry), state, null, true))));
  }

  private static List<Entry> read(Wal wal, long index) throws IOException {
    return wal.read(1, new IndexRange(index, index), Integer.MAX_VALUE);
  }

  private void preemptAt(IoObserver.Operation point) {
    disk.observe(
        (operation, path, count) -> {
          if (operation == point) {
            preemption.point();
          }
        });
  }

  @Test
  void aSegmentIsNotRecycledUnderItsReader() throws Exception {
    try (Wal wal = open(config, 10)) {
      preemptAt(IoObserver.Operation.READ);
      preemption.runToPoint(() -> assertThat(read(wal, 1)).containsExactly(entry(1, 1)));

      preemption.runUntilBlocked(
          () -> {
            SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, 10), Workload.MEMBERS);
            Persist.Compaction compaction = new Persist.Compaction(snapshot, 11);
            wal.write(
                List.of(new GroupWrite(1, new Persist(null, List.of(), null, compaction, true))));
            for (int index = 11; index <= 20; index++) {
              append(wal, entry(1, index));
            }
          });
      preemption.resume();

      assertThat(disk.exists(Path.of("/wal", Segment.fileName(1)))).isFalse();
      assertThat(wal.drainFindings()).isEmpty();
    }
  }

  @Test
  void twoReadersDoNotShareABuffer() throws Exception {
    try (Wal wal = open(config.withRepair(false), 10)) {
      read(wal, 1); // leaves a buffer for the next reader
      preemptAt(IoObserver.Operation.READ);
      preemption.runToPoint(() -> assertThat(read(wal, 1)).containsExactly(entry(1, 1)));

      assertThat(read(wal, 10)).containsExactly(entry(1, 10));

      preemption.resume();
    }
  }

  @Test
  void aFailedReadDoesNotMarkTheEntryThatHasReplacedItsOwn() throws Exception {
    try (Wal wal = open(config, 10)) {
      disk.observe(
          (operation, path, count) -> {
            if (operation == IoObserver.Operation.READ && preemption.isPreemptedThread()) {
              preemption.point();
              throw new IOException("Input/output error");
            }
          });
      preemption.runToPoint(() -> assertThat(read(wal, 5)).isEmpty());

      append(wal, entry(2, 5));
      preemption.resume();

      assertThat(wal.corruptEntries(1)).isEmpty();
      assertThat(read(wal, 5)).containsExactly(entry(2, 5));
    }
  }

  @Test
  void theDurableEndIsNotWrittenAfterTheLogIsClosed() throws Exception {
    Queue<Runnable> background = new ConcurrentLinkedQueue<>();
    Wal wal = open(config.withSpareExecutor(background::add), 1);
    wal.recordDurableEnd();
    List<String> events = new CopyOnWriteArrayList<>();
    disk.observe(
        (operation, path, count) -> {
          if (operation == IoObserver.Operation.WRITE && path.endsWith(DurableEnd.NAME)) {
            preemption.point();
            events.add(preemption.isPreemptedThread() ? "running" : "clean stop");
          }
        });
    preemption.runToPoint(() -> List.copyOf(background).forEach(Runnable::run));

    preemption.runUntilBlocked(
        () -> {
          wal.close();
          events.add("closed");
        });
    preemption.resume();

    assertThat(events).containsExactly("running", "clean stop", "closed");
  }

  @Test
  void anEntryIsNotReadBeforeItsFsyncHasReturned() throws Exception {
    try (Wal wal = open(config.withSegmentBytes(64 << 10), 1)) {
      preemptAt(IoObserver.Operation.FORCE);
      preemption.runToPoint(() -> append(wal, entry(1, 2)));

      assertThat(read(wal, 2)).isEmpty();
      preemption.resume();

      assertThat(read(wal, 2)).containsExactly(entry(1, 2));
    }
  }

  @Test
  void aSpareThatIsBeingFilledWithZerosIsNotUsed() throws Exception {
    Queue<Runnable> background = new ConcurrentLinkedQueue<>();
    disk.createDirectories(config.directory());
    Spares spares = new Spares(config.withSpareExecutor(background::add));
    spares.request();
    preemptAt(IoObserver.Operation.FORCE);
    preemption.runToPoint(background.remove()::run);

    assertThat(spares.readyBytes()).isZero();
    assertThat(spares.lend(true)).isFalse();
    preemption.resume();

    assertThat(spares.readyBytes()).isEqualTo(2L * config.segmentBytes());
  }
}
