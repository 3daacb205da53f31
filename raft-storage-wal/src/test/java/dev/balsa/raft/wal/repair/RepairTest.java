// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.spi.StorageFinding;
import dev.balsa.raft.wal.EarlierRelease;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.inspect.LogRecord;
import dev.balsa.raft.wal.inspect.RepairForecast;
import dev.balsa.raft.wal.sim.IoObserver;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Single cases of repair: what opens, what is marked, and what must be reported as lost. */
@Tag("W33")
class RepairTest {
  private static RecordedLog log(int segmentBytes) throws IOException {
    RecordedLog log = RecordedLog.simulated(segmentBytes);
    log.create(1);
    log.vote(1, 2);
    return log;
  }

  private static RecordedLog log(int segmentBytes, int entries) throws IOException {
    RecordedLog log = log(segmentBytes);
    for (int i = 0; i < entries; i++) {
      log.append(1, 1, 40, true);
    }
    return log;
  }

  /** What a start finds in this log if no copy of the lost records is left. */
  private static StateLostException lost(RecordedLog log) throws IOException {
    log.wal.close();
    EarlierRelease.strip(log.disk(), RecordedLog.SECTOR);
    Map<Path, Integer> before = new TreeMap<>();
    RecordedLog.files(log.disk(), ".wal")
        .forEach(file -> before.put(file, Arrays.hashCode(log.disk().bytes(file))));
    StateLostException lost =
        catchThrowableOfType(StateLostException.class, () -> Wal.open(log.config));
    assertThat(lost).isNotNull();
    before.forEach(
        (file, hash) -> assertThat(Arrays.hashCode(log.disk().bytes(file))).isEqualTo(hash));
    return lost;
  }

  private static List<StorageFinding.Kind> findings(Wal wal) {
    return wal.drainFindings().stream().map(StorageFinding::kind).toList();
  }

  private static void scrubOnce(Wal wal) throws IOException {
    for (long bytes = 1024; bytes >= 1024; ) {
      bytes = wal.scrub(1024);
      assertThat(bytes).isLessThan(8192);
    }
  }

  @Test
  void corruptionBelowTheSnapshotIsSetAsideOnRealFiles(@TempDir Path directory) throws IOException {
    RecordedLog log =
        new RecordedLog(WalConfig.of(directory).withSegmentBytes(1 << 17).withRepair(true));
    log.create(1);
    log.vote(1, 2);
    for (int i = 0; i < 6; i++) {
      log.append(1, 1, 40, true);
    }
    log.snapshot(1, 100);
    log.wal.close();
    Path segment = directory.resolve("00000000000000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    // The header, and the third entry's batch.
    Arrays.fill(bytes, 0, 4096, (byte) 0);
    Arrays.fill(bytes, 13 * 4096, 14 * 4096, (byte) 0);
    Files.write(segment, bytes);
    assertThatThrownBy(() -> Wal.open(directory)).isInstanceOf(WalException.class);

    try (Wal wal = (Wal) Wal.in(log.config.withRepair(false)).withRepair().open()) {
      assertThat(log.assertHeldBy(wal)).isZero();
      assertThat(wal.recover(1).firstIndex()).isEqualTo(4);
      assertThat(findings(wal))
          .startsWith(StorageFinding.Kind.REPAIRED_LOCALLY)
          .endsWith(StorageFinding.Kind.SET_ASIDE);
    }
    assertThat(directory.resolve(segment.getFileName() + ".corrupt")).exists();
    log.assertIntact(log.config);
  }

  @Test
  void missingSegmentsMatterOnlyIfTheyHoldNeededEntriesOrTheEnd() throws IOException {
    RecordedLog log = log(8192, 20);
    log.snapshot(1, 100);
    for (int i = 0; i < 8; i++) {
      log.append(1, 1, 40, true);
    }
    log.wal.close();
    Path firstNeeded = log.find(1, 20).getKey();
    for (Path file : RecordedLog.files(log.disk(), ".wal")) {
      for (boolean isEmptied : List.of(false, true)) {
        SimulatedFileSystem disk = log.disk().copy();
        disk.replace(file, new byte[0]);
        if (!isEmptied) {
          disk.remove(file);
        }
        WalConfig config = log.config.withFileSystem(disk);
        if (file.compareTo(firstNeeded) < 0) {
          Wal.open(config).close();
          log.assertIntact(config);
        } else {
          assertThatThrownBy(() -> Wal.open(config)).isInstanceOf(StateLostException.class);
        }
      }
    }
  }

  @Test
  void aTruncatedLastSegmentLosesTheState() throws IOException {
    RecordedLog log = log(32_768, 3);
    Map.Entry<Path, Integer> last = log.find(1, 3);
    log.disk()
        .replace(
            last.getKey(), Arrays.copyOf(log.disk().bytes(last.getKey()), last.getValue() - 64));
    assertThat(lost(log)).hasMessageContaining("the end of " + last.getKey() + " is unreadable");
  }

  @Test
  void anIdleGroupMayHaveVotedInALostBatch() throws IOException {
    RecordedLog log = log(32_768);
    log.create(2);
    log.vote(2, 1);
    log.create(3);
    log.vote(3, 1);
    log.delete(3);
    for (int i = 0; i < 3; i++) {
      log.append(1, 1, 40, true);
    }
    log.snapshotWithoutCopy(1);
    log.corrupt(Fault.ZEROS, 1, 1);

    StateLostException lost = lost(log);

    assertThat(lost).hasMessageContaining("group 2: no later record repeats its term and vote");
    assertThat(lost.clusterId()).isEqualTo(RecordedLog.CLUSTER);
    assertThat(lost.member()).isEqualTo(log.identity.member());
    assertThat(lost.terms()).isEqualTo(Map.of(1L, 1L, 2L, 1L));
    assertThat(lost.tombstones()).isEqualTo(log.tombstones);
    assertThat(lost.configurations().get(2L).membership()).isEqualTo(log.members);
  }

  @Test
  void entriesThatALostBatchReplacedDoNotComeBack() throws IOException {
    RecordedLog log = log(32_768);
    log.append(1, 2, 40, false);
    log.overwrite(1, 2);
    log.append(1, 1, 40, false);
    // A second gap, after which entry 3 is confirmed. That says nothing of the old 1 and 2.
    log.create(2);
    log.vote(2, 1);
    log.append(2, 1, 40, false);
    log.append(2, 1, 40, true);
    log.append(1, 1, 40, true);
    log.snapshotWithoutCopy(2);
    log.corrupt(Fault.ZEROS, 1, 1);
    log.corrupt(Fault.ZEROS, 2, 1);
    assertThat(lost(log)).hasMessageContaining("group 1: entry 2 is above its snapshot");
  }

  @Test
  void aGroupThatExistsOnlyInLostBatchesIsNotForgotten() throws IOException {
    RecordedLog log = log(32_768, 1);
    log.create(2);
    log.vote(2, 1);
    log.append(1, 1, 40, true);
    Map.Entry<Path, Integer> before = log.find(1, 1);
    for (int sector = 2; sector < 6; sector++) {
      Fault.ZEROS.apply(
          log.disk(), before.getKey(), before.getValue() + sector * RecordedLog.SECTOR);
    }
    assertThat(lost(log)).hasMessageContaining("a group that no later record names");
  }

  @Test
  void theCopyAfterACompactionCoversIdleGroupsAndLongGaps() throws IOException {
    RecordedLog log = log(32_768);
    log.create(2);
    log.vote(2, 1);
    log.create(3);
    log.delete(3);
    log.append(1, 3, 40, true);
    log.commit(1);
    log.snapshot(1, 100);
    log.wal.close();
    EarlierRelease.strip(log.disk(), RecordedLog.SECTOR);
    Map.Entry<Path, Integer> last = log.find(1, 3);
    for (int at = 5 * RecordedLog.SECTOR; at < last.getValue(); at += RecordedLog.SECTOR) {
      Fault.GARBAGE.apply(log.disk(), last.getKey(), at);
    }
    Wal.open(log.config).close();
    log.assertIntact(log.config);
  }

  @Test
  void withOnlySnapshotsLeftTheStateIsLost() throws IOException {
    RecordedLog log = log(32_768, 3);
    log.snapshot(1, 0);
    RecordedLog.files(log.disk(), ".wal").forEach(log.disk()::remove);
    StateLostException lost = lost(log);
    assertThat(lost.clusterId()).isEqualTo(RecordedLog.CLUSTER);
    assertThat(lost.configurations()).isEqualTo(Map.of(1L, log.groups.get(1L).snapshot));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOverwrittenConfigurationIsTakenFromItsCopy(boolean isWrittenWithRepair)
      throws IOException {
    RecordedLog log = log(32_768, 1);
    log.wal.close();
    log.wal = Wal.open(log.config.withRepair(isWrittenWithRepair));
    log.append(1, 1, 40, true);
    log.append(1, EntryType.CONFIGURATION);
    if (!isWrittenWithRepair) {
      log.restart();
    }
    // The second round hits the entry where the first repair has moved it.
    for (int round = 0; round < 2; round++) {
      log.wal.close();
      byte[] data = log.groups.get(1L).entries.get(3L).data();
      List<LogRecord> records = new ArrayList<>();
      new LogInspector(log.config).forEachRecord(records::add);
      LogRecord entry =
          records.stream().filter(each -> each.kind().equals("CONFIGURATION")).findFirst().get();
      byte[] bytes = log.disk().bytes(entry.file());
      Arrays.fill(bytes, (int) entry.offset(), (int) entry.offset() + data.length, (byte) 'x');
      log.disk().replace(entry.file(), bytes);
      log.wal = Wal.open(log.config);
      assertThat(log.assertHeldBy(log.wal)).isZero();
      assertThat(findings(log.wal)).contains(StorageFinding.Kind.SET_ASIDE);
    }
    log.wal.close();
    log.assertIntact(log.config);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBitInLongRecordsIsCorrectedOnlyIfEntryChecksumsConfirmIt(boolean hasVotes)
      throws IOException {
    RecordedLog log = log(1 << 18);
    List<GroupWrite> votes = new ArrayList<>();
    for (long id = 2; id <= 80; id++) {
      log.create(id);
      votes.add(
          new GroupWrite(id, new Persist(null, List.of(), new HardState(1, 2, 0), null, true)));
    }
    if (hasVotes) {
      log.wal.write(votes);
    } else {
      log.append(1, 300, 200, true);
    }
    log.wal.close();
    List<LogRecord> records = new ArrayList<>();
    new LogInspector(log.config).forEachRecord(records::add);
    LogRecord last = records.get(records.size() - 1);
    // In the last vote, or in the records that follow the last entry's data.
    Fault.FLIP.apply(log.disk(), last.file(), (int) last.offset() + (hasVotes ? 7 : 300));
    if (hasVotes) {
      assertThat(lost(log)).hasMessageContaining("no later record repeats its term and vote");
    } else {
      Wal.open(log.config).close();
      log.assertIntact(log.config);
    }
  }

  @Test
  void everyCorruptFileOfADiskThatKeepsFailingIsKept() throws IOException {
    RecordedLog log = log(8192);
    for (int round = 0; round < 20; round++) {
      log.append(1, 2, 40, true);
      log.snapshot(1, 0);
      log.corrupt(Fault.FLIP, 1, log.groups.get(1L).last());
      if (round > 0) {
        Fault.FLIP.apply(log.disk(), RecordedLog.files(log.disk(), ".snap").get(0), 700);
      }
      scrubOnce(log.wal);
      log.repair(log.wal);
    }
    assertThat(RecordedLog.files(log.disk(), ".wal.corrupt")).hasSize(20);
    // The last corrupt snapshot is still current; it is set aside when another replaces it.
    assertThat(RecordedLog.files(log.disk(), ".snap.corrupt")).hasSize(18);
  }

  @Test
  void aCompactedLogKeepsASecondHead() throws IOException {
    RecordedLog log = log(8192, 20);
    log.commit(1);
    log.snapshot(1, 0);
    log.wal.close();
    List<Path> files = RecordedLog.files(log.disk(), ".wal");
    assertThat(files).hasSize(2);
    Fault.ZEROS.apply(log.disk(), files.get(0), RecordedLog.SECTOR);
    Wal.open(log.config).close();
    log.assertIntact(log.config);
  }

  @Test
  void onlyTheAcknowledgedEntryReplacesAMarkedOne() throws IOException {
    RecordedLog log = log(32_768, 3);
    log.corrupt(Fault.FLIP, 1, 2);
    log.restart();
    log.restart();
    Entry right = log.groups.get(1L).entries.get(2L);
    assertThat(findings(log.wal)).containsExactly(StorageFinding.Kind.CORRUPT_ENTRY);
    assertThat(log.wal.read(1, new IndexRange(1, 3), 1 << 20)).hasSize(1);
    assertThatThrownBy(() -> log.wal.read(1, new IndexRange(2, 3), 1 << 20))
        .isInstanceOf(CorruptDataException.class);

    for (Entry wrong :
        List.of(
            Entry.of(new EntryId(2, 2), right.type(), right.data()),
            Entry.of(right.id(), EntryType.CONFIGURATION, right.data()),
            Entry.of(right.id(), right.type(), new byte[40]),
            new Entry(right.id(), right.type(), new byte[40], right.crc()))) {
      RecordedLog.finish(log.wal.repairEntries(1, List.of(wrong)));
      assertThat(log.wal.corruptEntries(1)).containsExactly(right.id());
    }
    log.repair(log.wal);

    assertThat(findings(log.wal)).containsExactly(StorageFinding.Kind.SET_ASIDE);
    log.wal.close();
    log.assertIntact(log.config);
  }

  @ParameterizedTest
  @ValueSource(strings = {"truncation", "reset", "compaction"})
  void aMarkGoesWithItsEntry(String removal) throws IOException {
    RecordedLog log = log(32_768, 3);
    log.corrupt(Fault.FLIP, 1, 3);
    log.restart();
    assertThat(log.wal.corruptEntries(1)).hasSize(1);
    switch (removal) {
      case "truncation" -> log.overwrite(1, 1);
      case "reset" -> log.install(1);
      default -> {
        log.commit(1);
        log.snapshot(1, 0);
      }
    }
    assertThat(log.wal.corruptEntries(1)).isEmpty();
    log.wal.close();
    log.assertIntact(log.config);
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void aReadMarksWhatItFindsAndTheLogGoesOn(Fault fault) throws IOException {
    RecordedLog log = log(8192, 12);
    log.corrupt(fault, 1, 2);
    assertThat(log.wal.read(1, new IndexRange(1, 12), 1 << 20)).hasSize(1);
    assertThat(log.wal.corruptEntries(1)).containsExactly(new EntryId(1, 2));
    assertThat(log.wal.hasRepairWork()).isTrue();
    log.append(1, 1, 40, true);
    log.repair(log.wal);
    log.wal.close();
    log.assertIntact(log.config);
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  @Tag("slow")
  void theScrubFindsEveryBadSectorAndARunningLogLosesNothing(Fault fault) throws IOException {
    // Two segments: the first is full, and the second has a head and two batches.
    for (int sector = 0; sector < 16 + 7; sector++) {
      RecordedLog log = log(8192, 4);
      log.append(1, EntryType.CONFIGURATION);
      List<Path> files = RecordedLog.files(log.disk(), ".wal");
      scrubOnce(log.wal);
      assertThat(findings(log.wal)).isEmpty();
      fault.apply(log.disk(), files.get(sector / 16), sector % 16 * RecordedLog.SECTOR + 9);

      scrubOnce(log.wal);

      assertThat(findings(log.wal)).as("sector %d", sector).isNotEmpty();
      log.repair(log.wal);
      log.wal.close();
      log.assertIntact(log.config);
    }
  }

  @Test
  void theScrubIgnoresASegmentThatIsReusedWhileItReads() throws IOException {
    RecordedLog log = log(8192, 12);
    AtomicBoolean isArmed = new AtomicBoolean(true);
    log.disk()
        .observe(
            (operation, path, count) -> {
              if (operation == IoObserver.Operation.READ && isArmed.getAndSet(false)) {
                for (int i = 0; i < 60; i++) {
                  log.append(1, 1, 40, true);
                  log.snapshot(1, 0);
                }
              }
            });
    scrubOnce(log.wal);
    assertThat(isArmed).isFalse();
    assertThat(findings(log.wal)).isEmpty();
    assertThat(log.wal.hasRepairWork()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 700, 1700})
  void aCorruptSnapshotIsFoundSetAsideAndReplaced(int offset) throws IOException {
    RecordedLog log = log(32_768, 3);
    log.snapshot(1, 0);
    SnapshotMetadata snapshot = log.groups.get(1L).snapshot;
    SnapshotStore store = log.wal.snapshots();
    for (int round = 1; round <= 2; round++) {
      assertThat(store.setAside(1, snapshot.id())).isFalse();
      Fault.FLIP.apply(log.disk(), RecordedLog.files(log.disk(), ".snap").get(0), offset);

      scrubOnce(log.wal);
      scrubOnce(log.wal);

      assertThat(findings(log.wal)).containsExactly(StorageFinding.Kind.CORRUPT_SNAPSHOT);
      assertThatThrownBy(() -> store.open(1, snapshot.id()))
          .isInstanceOf(CorruptDataException.class);
      if (round == 1) {
        assertThat(store.setAside(1, snapshot.id())).isTrue();
        assertThat(store.open(1, snapshot.id())).isNull();
      }
      log.store(1, snapshot);
      store.open(1, snapshot.id()).close();
      assertThat(findings(log.wal)).containsExactly(StorageFinding.Kind.SET_ASIDE);
    }
    log.restart();
    log.delete(1);
    assertThat(RecordedLog.files(log.disk(), ".corrupt")).hasSize(2);
  }

  @Test
  void anIntactSnapshotCanBeSetAsideUntilAnotherIsStored() throws IOException {
    RecordedLog log = log(32_768, 4);
    log.snapshot(1, 100);
    SnapshotMetadata snapshot = log.groups.get(1L).snapshot;
    assertThat(log.wal.snapshots().isSetAside(1, snapshot.id())).isFalse();
    assertThat(log.wal.snapshots().setAsideIntact(1, snapshot.id())).isTrue();
    log.restart();
    assertThat(log.wal.snapshots().isSetAside(1, snapshot.id())).isTrue();
    assertThat(log.wal.snapshots().open(1, snapshot.id())).isNull();
    log.store(1, snapshot);
    assertThat(log.wal.snapshots().isSetAside(1, snapshot.id())).isFalse();
    assertThat(RecordedLog.files(log.disk(), ".corrupt")).hasSize(1);
  }

  @Test
  void theForecastSaysWhatARepairNeedsAndChangesNothing() throws IOException {
    RecordedLog log = log(32_768, 4);
    log.snapshot(1, 100);
    log.wal.close();
    LogInspector inspector = new LogInspector(log.config);
    log.corrupt(Fault.FLIP, 1, 2);
    assertThat(inspector.forecastRepair().outcome()).isEqualTo(RepairForecast.Outcome.OPENS);
    Map.Entry<Path, Integer> last = log.find(1, 4);
    log.corrupt(Fault.FLIP, 1, 4);
    log.disk().remove(RecordedLog.files(log.disk(), ".snap").get(0));
    assertThat(inspector.forecastRepair().details())
        .containsExactly(
            "group 1: corrupt entries: 1, from index 4 to 4",
            "group 1: the snapshot at index 3 is missing");
    Fault.ZEROS.apply(log.disk(), last.getKey(), last.getValue());
    assertThat(inspector.forecastRepair().outcome()).isEqualTo(RepairForecast.Outcome.NEEDS_PEERS);
    EarlierRelease.strip(log.disk(), RecordedLog.SECTOR);
    assertThat(inspector.forecastRepair().outcome()).isEqualTo(RepairForecast.Outcome.STATE_LOST);
    assertThat(RecordedLog.files(log.disk(), ".wal")).containsExactly(last.getKey());
  }
}
