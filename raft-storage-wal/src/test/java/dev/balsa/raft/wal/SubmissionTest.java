// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine.Submission;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A write step by step: what each step does, what is seen in between, and what a crash leaves. */
class SubmissionTest {
  private static final List<Long> GROUPS = List.of(1L);

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final List<Operation> done = new ArrayList<>();
  private final WalConfig config =
      WalConfig.of(Path.of("/wal"), disk)
          .withSegmentBytes(8 << 10)
          .withSectorBytes(512)
          .withBatchBytes(2 << 10)
          .withDiscardTornWrite(true) // for one sync in each write, as under a host with repair
          .withSpareExecutor(task -> {});
  private Wal wal;
  private long next = 1;

  @BeforeEach
  void open() throws IOException {
    wal = Wal.openOrFormat(config, 5, 1, new Random(1));
    wal.bootstrap(1, Workload.BEGINNING);
    disk.observe(
        (operation, path, count) -> {
          if (operation.isChange()) {
            done.add(operation);
          }
        });
  }

  private List<GroupWrite> append(int count, int bytes) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      EntryId id = new EntryId(1, next++);
      entries.add(Entry.of(id, EntryType.NORMAL, new byte[bytes]));
    }
    return List.of(new GroupWrite(1, new Persist(null, entries, null, null, true)));
  }

  private int readable() throws IOException {
    return next == 1 ? 0 : wal.read(1, new IndexRange(1, next - 1), 1 << 20).size();
  }

  @Test
  void aWriteIsAWriteAndThenASync() throws IOException {
    Submission submission = wal.submit(append(3, 100));
    assertThat(done).isEmpty();
    assertThat(readable()).isZero();
    assertThat(submission.advance()).isFalse();
    assertThat(done).containsExactly(Operation.WRITE);
    assertThat(readable()).as("written is not durable").isZero();
    assertThat(submission.advance()).isTrue();
    assertThat(done).containsExactly(Operation.WRITE, Operation.FORCE);
    assertThat(readable()).isEqualTo(3);
  }

  @Test
  void eachStepIsOneIoAndANewSegmentIsMadeInOrder() throws IOException {
    wal.write(append(5, 1000));
    done.clear();
    Submission submission = wal.submit(append(2, 1000));
    List<List<Operation>> steps = new ArrayList<>();
    boolean ended = false;
    while (!ended) {
      ended = submission.advance();
      steps.add(List.copyOf(done));
      done.clear();
    }
    List<Operation> making = List.of(Operation.CREATE, Operation.WRITE, Operation.FORCE);
    assertThat(steps)
        .containsExactly(
            making,
            List.of(Operation.WRITE),
            List.of(Operation.WRITE),
            List.of(Operation.FORCE),
            List.of(Operation.RENAME),
            List.of(Operation.SYNC_DIRECTORY),
            List.of(Operation.WRITE),
            List.of(Operation.FORCE),
            List.of(Operation.WRITE),
            List.of(Operation.FORCE),
            List.of(Operation.WRITE),
            List.of(Operation.FORCE));
  }

  /** A spare cannot be made: nothing is done until one can, and then all of it. */
  @Test
  @Tag("W16")
  void aWriteWithoutRoomWaitsAndGoesOn() throws IOException {
    wal.write(append(5, 1000));
    boolean[] full = {true};
    disk.observe(
        (operation, path, count) -> {
          if (operation == Operation.CREATE && full[0]) {
            throw new IOException("No space left on device");
          }
        });
    Submission submission = wal.submit(append(2, 1000));
    for (int i = 0; i < 3; i++) {
      assertThat(submission.advance()).isFalse();
      assertThat(submission.waitsForRoom()).isTrue();
      assertThat(wal.isStorageFull()).isTrue();
      assertThat(readable()).isEqualTo(5);
    }
    full[0] = false;
    boolean ended = false;
    while (!ended) {
      ended = submission.advance();
      assertThat(submission.waitsForRoom()).isFalse();
    }
    assertThat(wal.isStorageFull()).isFalse();
    assertThat(readable()).isEqualTo(7);
    wal.close();
    disk.observe(null);
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    wal = Wal.open(config);
    assertThat(ModelLog.of(wal, GROUPS).group(1).entries()).hasSize(7);
  }

  private void finish(Submission submission) throws IOException {
    boolean ended = false;
    while (!ended) {
      ended = submission.advance();
      assertThat(submission.waitsForRoom()).isFalse();
    }
  }

  /** A file system that copies what is written needs room for blocks that exist. */
  @Test
  @Tag("W16")
  void aWriteWithoutRoomForItsCopyIsDoneAgainFromItsBeginning() throws IOException {
    wal.write(append(1, 1000));
    disk.limitCapacity(disk.usedBytes());
    disk.limitWrites(700);
    int[] writes = {0};
    disk.observe(
        (operation, path, count) -> {
          if (operation == Operation.WRITE && writes[0]++ % 2 == 1) {
            throw new IOException("No space left on device");
          }
        });
    Submission submission = wal.submit(append(1, 1000));
    for (int i = 0; i < 3; i++) {
      assertThat(submission.advance()).isFalse();
      assertThat(submission.waitsForRoom()).isTrue();
      assertThat(wal.isStorageFull()).isTrue();
    }
    disk.observe(null);
    finish(submission);
    assertThat(wal.isStorageFull()).isFalse();
    assertThat(readable()).isEqualTo(2);
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    disk.limitCapacity(Long.MAX_VALUE);
    wal = Wal.open(config);
    assertThat(ModelLog.of(wal, GROUPS).group(1).entries()).hasSize(2);
  }

  /** The next segment stands ready, and the process has too many files open to write to it. */
  @Test
  @Tag("W16")
  void aWriteWaitsForAFileHandle() throws IOException {
    wal.close();
    wal = Wal.open(config.withSpareExecutor(Runnable::run));
    boolean[] none = {true};
    disk.observe(
        (operation, path, count) -> {
          if (operation == Operation.OPEN && path.toString().endsWith(".tmp") && none[0]) {
            throw new IOException("Too many open files");
          }
        });
    Submission submission = wal.submit(append(9, 1000));
    while (!submission.waitsForRoom()) {
      assertThat(submission.advance()).isFalse();
    }
    assertThat(wal.isStorageFull()).isTrue();
    none[0] = false;
    finish(submission);
    assertThat(wal.isStorageFull()).isFalse();
    assertThat(readable()).isEqualTo(9);
  }

  /** Who has no steps cannot wait: then it is a failure as any other. */
  @Test
  @Tag("W16")
  void aWriteInOneGoFailsWithoutRoom() throws IOException {
    wal.write(append(5, 1000));
    disk.observe(
        (operation, path, count) -> {
          if (operation == Operation.CREATE) {
            throw new IOException("No space left on device");
          }
        });
    assertThatThrownBy(() -> wal.write(append(2, 1000)))
        .isInstanceOf(WalException.class)
        .hasRootCauseMessage("No space left on device");
    disk.observe(null);
    assertThatThrownBy(() -> wal.submit(append(1, 10))).hasMessageContaining("restart the member");
  }

  /** Cut off while it waits, it was never there. */
  @Test
  @Tag("W16")
  void aWriteThatWaitsForRoomIsNotThereAfterTheClose() throws IOException {
    wal.write(append(5, 1000));
    disk.limitCapacity(disk.usedBytes());
    Submission submission = wal.submit(append(2, 1000));
    submission.advance();
    assertThat(submission.waitsForRoom()).isTrue();
    wal.close();
    disk.limitCapacity(Long.MAX_VALUE);
    wal = Wal.open(config);
    assertThat(ModelLog.of(wal, GROUPS).group(1).entries()).hasSize(5);
  }

  @Test
  void aCommitIndexAloneNeedsNoStep() throws IOException {
    assertThat(wal.submit(List.of()).advance()).isTrue();
    assertThat(done).isEmpty();
  }

  @Test
  void oneAtATime() throws IOException {
    Submission submission = wal.submit(append(1, 10));
    assertThatThrownBy(() -> wal.submit(append(1, 10))).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> wal.bootstrap(2, Workload.BEGINNING))
        .isInstanceOf(IllegalStateException.class);
    while (!submission.advance()) {
      assertThat(readable()).isZero();
    }
    assertThat(readable()).isEqualTo(1);
  }

  /**
   * Whatever the step at which it fails: nothing of it counts, and nothing follows. The first one
   * merely makes a file, and that can be tried again.
   */
  @Test
  void aFailedStepIsFinal() throws IOException {
    wal.write(append(5, 1000));
    for (int step = 1; ; step++) {
      SubmissionTest one = new SubmissionTest();
      one.open();
      one.wal.write(one.append(5, 1000));
      Submission submission = one.wal.submit(one.append(2, 1000));
      boolean ended = false;
      for (int i = 0; i < step && !ended; i++) {
        ended = submission.advance();
      }
      if (ended) {
        assertThat(step).isEqualTo(12);
        return;
      }
      int readable = one.readable();
      one.disk.observe(
          (operation, path, count) -> {
            throw new IOException("Input/output error");
          });
      assertThatThrownBy(submission::advance).isInstanceOf(WalException.class);
      one.disk.observe(null);
      assertThatThrownBy(submission::advance).hasMessageContaining("restart the member");
      assertThatThrownBy(() -> one.wal.submit(one.append(1, 10)))
          .hasMessageContaining("restart the member");
      one.next = 8;
      assertThat(one.readable()).isEqualTo(readable);
      one.wal.close();
    }
  }

  /** A log that is closed between two steps is what a crash there would leave. */
  @Test
  void whatHasNotEndedIsNotWrittenAtTheClose() throws IOException {
    Submission submission = wal.submit(append(1, 10));
    submission.advance();
    wal.close();
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    wal = Wal.open(config);
    assertThat(ModelLog.of(wal, GROUPS).group(1).entries()).isEmpty();
  }
}
