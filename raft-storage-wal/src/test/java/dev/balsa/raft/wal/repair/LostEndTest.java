// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static dev.balsa.raft.wal.repair.RecordedLog.DIRECTORY;
import static dev.balsa.raft.wal.repair.RecordedLog.SECTOR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.inspect.LogReport;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A log that has lost its end never passes for a shorter one, and an intact one always opens. */
@Tag("W34")
class LostEndTest {
  private static final Path END = DIRECTORY.resolve(DurableEnd.NAME);
  private static final Path SEGMENT = DIRECTORY.resolve("00000000000000000001.wal");
  private static final String LOSS = "the end of the log is corrupt or missing";

  private final RecordedLog log = RecordedLog.simulated(65_536);
  private final SimulatedFileSystem disk = log.disk();
  private final WalConfig strict = log.config.withRepair(false);

  LostEndTest() throws IOException {
    log.create(1);
    log.vote(1, 2);
    append(5);
  }

  private void append(int batches) throws IOException {
    for (int i = 0; i < batches; i++) {
      log.append(1, 1, 40, true);
    }
  }

  private int batchOf(long index) {
    return log.find(1, index).getValue() / SECTOR * SECTOR;
  }

  private void zeroFrom(int offset) {
    byte[] bytes = disk.bytes(SEGMENT);
    Arrays.fill(bytes, offset, bytes.length, (byte) 0);
    disk.replace(SEGMENT, bytes);
  }

  private void kill() {
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
  }

  private void assertRefused() {
    byte[] before = disk.bytes(SEGMENT);
    assertThatThrownBy(() -> Wal.open(strict))
        .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isTrue())
        .hasMessageContaining(LOSS)
        .hasMessageContaining("Restore this directory's disk");
    assertThat(disk.bytes(SEGMENT)).isEqualTo(before);
  }

  private void assertStateLost() {
    assertThatThrownBy(() -> Wal.open(log.config)).isInstanceOf(StateLostException.class);
  }

  @Test
  void aZeroedEndIsRefusedAndReportedWithItsRange() throws IOException {
    log.wal.close();
    int from = batchOf(3);
    zeroFrom(from);
    assertRefused();
    LogReport report = new LogInspector(strict).inspect();
    assertThat(report.isClean()).isFalse();
    assertThat(report.damage()).hasSize(1);
    assertThat(report.damage().get(0).reason()).contains(LOSS);
    assertThat(report.damage().get(0).from()).isEqualTo(from);
    assertThat(report.damage().get(0).to()).isEqualTo(from + 6 * SECTOR);
  }

  @Test
  void aLastBatchThatWasDurableIsNotTrimmedAsTorn() throws IOException {
    log.wal.close();
    zeroFrom(batchOf(5) + 70);
    assertRefused();
    try (Wal wal = Wal.open(log.config)) {
      assertThat(log.assertHeldBy(wal)).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"zeroed", "truncated", "unreadable"})
  void afterACleanStopRepairKnowsEveryLostVoteAndEntry(String fault) throws IOException {
    log.vote(1, 1);
    log.wal.close();
    int from = batchOf(4);
    switch (fault) {
      case "zeroed" -> zeroFrom(from);
      case "truncated" -> disk.replace(SEGMENT, Arrays.copyOf(disk.bytes(SEGMENT), from));
      default -> disk.makeUnreadable(SEGMENT, from, 16 * SECTOR);
    }
    assertThatThrownBy(() -> Wal.open(strict)).isInstanceOf(WalException.class);
    // The second start finds the records in the log: the first has overwritten the end file.
    for (int start = 0; start < 2; start++) {
      log.wal = Wal.open(log.config);
      log.assertHeldBy(log.wal);
      assertThat(log.wal.corruptEntries(1)).containsExactly(new EntryId(1, 4), new EntryId(1, 5));
      kill();
    }
    try (Wal wal = Wal.open(log.config)) {
      log.repair(wal);
    }
    log.assertIntact(log.config);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostEndMayBeginInsideABatch(boolean isTruncated) throws IOException {
    log.append(1, 3, SECTOR, true);
    log.wal.close();
    int from = batchOf(7);
    if (isTruncated) {
      disk.replace(SEGMENT, Arrays.copyOf(disk.bytes(SEGMENT), from));
    } else {
      disk.makeUnreadable(SEGMENT, from, 16 * SECTOR);
    }
    try (Wal wal = Wal.open(log.config)) {
      assertThat(log.assertHeldBy(wal)).isEqualTo(3);
      log.repair(wal);
    }
    log.assertIntact(log.config);
  }

  @Test
  void anEndThatOneStartRestoredIsRestoredByTheNext() throws IOException {
    append(25);
    log.wal.close();
    byte[] intact = disk.bytes(SEGMENT);
    int restored = 0;
    for (long index = 1; index <= 30; index++) {
      byte[] bytes = intact.clone();
      Arrays.fill(bytes, batchOf(index), bytes.length, (byte) 0);
      SimulatedFileSystem copy = disk.copy();
      copy.replace(SEGMENT, bytes);
      WalConfig config = log.config.withFileSystem(copy);
      try {
        Wal.open(config).close();
      } catch (StateLostException e) {
        continue;
      }
      restored++;
      try (Wal wal = Wal.open(config)) {
        assertThat(log.assertHeldBy(wal)).isEqualTo(31 - index);
      }
    }
    assertThat(restored).isGreaterThanOrEqualTo(8);
  }

  @ParameterizedTest
  @EnumSource(CrashMode.class)
  void aRestoredEndSurvivesACrashAtAnyStepOfTheStart(CrashMode mode) throws IOException {
    log.vote(1, 1);
    log.wal.close();
    zeroFrom(batchOf(2));
    boolean isFinished = false;
    for (int step = 0; !isFinished; step++) {
      SimulatedFileSystem copy = disk.copy();
      WalConfig config = log.config.withFileSystem(copy);
      int[] left = {step};
      copy.observe(
          (operation, path, count) -> {
            if (operation.isChange() && left[0]-- <= 0) {
              throw new SimulatedCrash("in " + path);
            }
          });
      try {
        Wal.open(config).close();
        isFinished = true;
      } catch (SimulatedCrash e) {
        copy.crash(mode, new Random(step));
      }
      copy.observe(null);
      try (Wal wal = Wal.open(config)) {
        assertThat(log.assertHeldBy(wal)).isEqualTo(4);
      }
    }
  }

  @Test
  void aCleanStopOnAFullDiskKeepsTheLastRecords() throws IOException {
    disk.limitCapacity(disk.usedBytes());
    log.wal.close();
    disk.limitCapacity(Long.MAX_VALUE);
    zeroFrom(batchOf(4));
    try (Wal wal = Wal.open(log.config)) {
      assertThat(log.assertHeldBy(wal)).isEqualTo(2);
    }
  }

  @Test
  void afterAKillTheRecordedEndIsOnlyALowerBound() throws IOException {
    log.wal.recordDurableEnd();
    log.vote(1, 1);
    kill();
    zeroFrom(batchOf(5));
    assertRefused();
    assertStateLost();
  }

  @Test
  void anEndThatIsLongerThanTheCopiesLosesTheState() throws IOException {
    log.append(1, 900, 4, true);
    log.wal.close();
    zeroFrom(batchOf(5));
    assertRefused();
    assertStateLost();
  }

  @Test
  void aLastSegmentThatVanishedWithTheFooterBeforeItIsMissed() throws IOException {
    while (log.wal.segmentCount() == 1) {
      append(1);
    }
    log.wal.close();
    int footer = batchOf(log.groups.get(1L).last() - 1) + 2 * SECTOR;
    disk.remove(RecordedLog.files(disk, ".wal").get(1));
    zeroFrom(footer);
    assertRefused();
    assertStateLost();
  }

  @Test
  void aDirectoryWithOnlyTheEndFileIsNotFormatted() {
    SimulatedFileSystem other = new SimulatedFileSystem();
    other.plant(END, disk.bytes(END));
    assertThatThrownBy(() -> Wal.isFormatted(strict.withFileSystem(other)))
        .hasMessageContaining("its segments (*.wal) are gone");
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void aCorruptEndFileIsIgnoredAndRewritten(Fault fault) throws IOException {
    log.wal.close();
    // The flip makes the position larger.
    fault.apply(disk, END, 98);
    log.assertIntact(strict);
    zeroFrom(batchOf(5));
    assertRefused();
  }

  @Test
  void anEndFileThatCannotBeWrittenHarmsNothing() throws IOException {
    log.wal.close();
    disk.observe(
        (operation, path, count) -> {
          if (path.equals(END) && operation.isChange()) {
            throw new IOException("No space left on device");
          }
        });
    log.wal = Wal.open(log.config);
    append(1);
    log.wal.recordDurableEnd();
    append(1);
    log.wal.close();
    log.assertIntact(strict);
  }

  @Test
  void aCleanStopIsNotTrustedAfterAStartThatCouldNotRecordItself() throws IOException {
    log.wal.close();
    disk.observe(
        (operation, path, count) -> {
          if (path.equals(END) && operation == Operation.WRITE) {
            throw new IOException("Input/output error");
          }
        });
    log.wal = Wal.open(log.config);
    assertThat(disk.exists(END)).isFalse();
  }

  @Test
  void aCleanStopIsNotTrustedAfterAStartOfAnEarlierRelease() throws IOException {
    log.wal.close();
    byte[] stale = disk.bytes(END);
    log.restart();
    log.wal.store(DirectoryState.NEW.started(Map.of(log.identity.bootEpoch(), 7L)));
    log.vote(1, 1);
    log.wal.close();
    disk.replace(END, stale);
    log.assertIntact(strict.withFileSystem(disk.copy()));
    zeroFrom(batchOf(5));
    assertStateLost();
  }

  @Test
  void theEndOfAnEarlierRunSaysNothingOnceAnEarlierReleaseWentOnWithoutIt() throws IOException {
    log.wal.close();
    byte[] stale = disk.bytes(END);
    zeroFrom(batchOf(2));
    disk.remove(END);
    Wal.open(strict).close();
    disk.replace(END, stale);
    try (Wal wal = Wal.open(strict)) {
      assertThat(wal.recover(1).lastIndex()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theEndFileOfAnotherClusterOrIncarnationIsIgnored(boolean isSameCluster) throws IOException {
    log.wal.close();
    SimulatedFileSystem other = new SimulatedFileSystem();
    WalConfig config = strict.withFileSystem(other);
    Wal.format(
        config, isSameCluster ? RecordedLog.CLUSTER : 9, 1, new Random(isSameCluster ? 2 : 1));
    other.plant(END, disk.bytes(END));
    try (Wal wal = Wal.open(config)) {
      assertThat(wal.identity().member().equals(log.identity.member())).isNotEqualTo(isSameCluster);
    }
  }

  @Test
  void theLastRecordsOfAnotherHistoryAreNotAppended() throws IOException {
    SimulatedFileSystem before = disk.copy();
    log.restart();
    append(2);
    log.wal.close();
    // The same start and as many batches, from a copy of the directory.
    log.groups.get(1L).entries.tailMap(6L).clear();
    log.wal = Wal.open(log.config.withFileSystem(before));
    append(1);
    disk.replace(SEGMENT, before.bytes(SEGMENT));
    assertThatThrownBy(() -> Wal.open(log.config))
        .isInstanceOf(StateLostException.class)
        .hasMessageContaining("not those that the log held when it was closed");
  }

  @Test
  void aForcedRecoveryNamesTheLossAndResetsTheEnd() throws IOException {
    log.wal.recordDurableEnd();
    kill();
    zeroFrom(batchOf(4));
    OfflineRecovery recovery = OfflineRecovery.of(strict);
    assertThatThrownBy(recovery::forceMembership).hasMessageContaining("--accept-data-loss");
    recovery.withDataLossAccepted(true).forceMembership();
    assertThat(disk.exists(DIRECTORY.resolve("before-recovery-1").resolve(DurableEnd.NAME)))
        .isTrue();
    try (LogEngine wal = Wal.open(strict)) {
      assertThat(wal.recover(1).lastIndex()).isEqualTo(3);
    }
  }

  @Test
  void aCopyInNameOrderOfARunningLogOpens() throws IOException {
    SimulatedFileSystem copy = new SimulatedFileSystem();
    for (String name : disk.list(DIRECTORY)) {
      if (name.endsWith(".wal") || name.equals(DurableEnd.NAME)) {
        copy.plant(DIRECTORY.resolve(name), disk.bytes(DIRECTORY.resolve(name)));
        append(1);
        log.wal.recordDurableEnd();
      }
    }
    try (Wal wal = Wal.open(strict.withFileSystem(copy))) {
      assertThat(wal.recover(1).lastIndex()).isEqualTo(6);
    }
  }

  @Test
  void theEndIsWrittenByTheExecutorAndNeverAfterTheClose() throws IOException {
    log.wal.close();
    List<Runnable> tasks = new ArrayList<>();
    log.wal = Wal.open(log.config.withSpareExecutor(tasks::add));
    assertThat(log.wal.canRecordDurableEnd()).isTrue();
    byte[] atStart = disk.bytes(END);
    append(1);
    log.wal.recordDurableEnd();
    assertThat(disk.bytes(END)).isEqualTo(atStart);
    log.wal.close();
    byte[] atClose = disk.bytes(END);
    tasks.forEach(Runnable::run);
    assertThat(disk.bytes(END)).isEqualTo(atClose).isNotEqualTo(atStart);
  }

  @ParameterizedTest
  @EnumSource(CrashMode.class)
  void aCrashAtAnyStepRaisesNoFalseAlarm(CrashMode mode) throws IOException {
    // Until the next write but one begins a segment.
    while (batchOf(log.groups.get(1L).last()) < 65_536 - 9 * SECTOR) {
      append(1);
    }
    log.wal.close();
    long acknowledged = log.groups.get(1L).last();
    boolean isFinished = false;
    for (int step = 0; !isFinished; step++) {
      SimulatedFileSystem copy = disk.copy();
      WalConfig config = log.config.withFileSystem(copy);
      int[] left = {step};
      copy.observe(
          (operation, path, count) -> {
            if (operation.isChange() && left[0]-- <= 0) {
              throw new SimulatedCrash("in " + path);
            }
          });
      try {
        log.wal = Wal.open(config);
        for (int i = 0; i < 4; i++) {
          append(1);
          log.wal.recordDurableEnd();
        }
        assertThat(log.wal.segmentCount()).isEqualTo(2);
        log.wal.close();
        isFinished = true;
      } catch (SimulatedCrash e) {
        copy.crash(mode, new Random(step));
      }
      copy.observe(null);
      try (Wal wal = Wal.open(config)) {
        assertThat(wal.recover(1).lastIndex()).isGreaterThanOrEqualTo(log.groups.get(1L).last());
      }
      log.groups.get(1L).entries.tailMap(acknowledged, false).clear();
    }
  }
}
