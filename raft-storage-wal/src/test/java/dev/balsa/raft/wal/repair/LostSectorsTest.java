// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static dev.balsa.raft.wal.repair.RecordedLog.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.spi.StateLostException;
import dev.balsa.raft.wal.EarlierRelease;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.segment.DurableEnd;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A hole in the log costs only entry data, as long as a later trailer repeats its records. */
@Tag("W35")
class LostSectorsTest {
  private static final int SECTOR = 4096;
  private static final int BLOCK = 64 << 10;
  private static final Path SEGMENT = DIRECTORY.resolve("00000000000000000001.wal");

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final RecordedLog log =
      new RecordedLog(
          WalConfig.of(DIRECTORY, disk)
              .withSegmentBytes(512 << 10)
              .withSpareExecutor(task -> {})
              .withRepair(true));

  LostSectorsTest() throws IOException {
    log.create(1);
    log.vote(1, 2);
  }

  private void append(int batches) throws IOException {
    for (int i = 0; i < batches; i++) {
      log.append(1, 1, 40, true);
    }
  }

  private int sectorOf(long index) {
    return log.find(1, index).getValue() / SECTOR * SECTOR;
  }

  private void zero(Path file, int from, int length) {
    byte[] bytes = disk.bytes(file);
    Arrays.fill(bytes, from, from + length, (byte) 0);
    disk.replace(file, bytes);
  }

  /** Checks the log before and after peers have supplied the data; returns how many entries. */
  private int repair() throws IOException {
    int marked;
    try (Wal wal = Wal.open(log.config)) {
      marked = log.assertHeldBy(wal);
      log.repair(wal);
    }
    log.assertIntact(log.config);
    return marked;
  }

  private void assertStateLost() {
    assertThatThrownBy(() -> Wal.open(log.config)).isInstanceOf(StateLostException.class);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 3, 5})
  void aLostSectorCostsTheDataOfItsEntryAlsoAfterAKill(long index) throws IOException {
    append(5);
    disk.crash(CrashMode.LOSE_ALL, new Random(1));
    zero(SEGMENT, sectorOf(index), SECTOR);
    try (Wal wal = Wal.open(log.config)) {
      assertThat(wal.corruptEntries(1)).containsExactly(new EntryId(1, index));
    }
    assertThat(repair()).isEqualTo(1);
  }

  @Test
  void aLostBlockMayHoldVotesTruncationsConfigurationsStartsAndWholeGroups() throws IOException {
    append(1);
    log.create(2);
    log.vote(2, 1);
    log.append(2, 2, 40, false);
    log.restart();
    log.overwrite(2, 1);
    log.append(1, EntryType.CONFIGURATION);
    log.create(3);
    log.delete(3);
    append(1);
    log.wal.close();
    int from = sectorOf(1);
    int length = sectorOf(3) - from;
    assertThat(length).isGreaterThan(BLOCK);
    zero(SEGMENT, from, length);
    assertThat(repair()).isEqualTo(2);
  }

  @Test
  void entriesOfALargeBatchThatAreOutsideTheHoleAreKept() throws IOException {
    log.append(1, 10, 10_000, true);
    append(1);
    log.wal.close();
    // The end of entry 9, entry 10, the records and the trailer.
    int from = sectorOf(10) - SECTOR;
    zero(SEGMENT, from, sectorOf(11) - from);
    assertThat(repair()).isEqualTo(2);
  }

  @Test
  void aHoleAtTheEndOfASegmentIsFilledFromTheNext() throws IOException {
    append(70);
    log.wal.close();
    zero(SEGMENT, (512 << 10) - BLOCK, BLOCK);
    assertThat(repair()).isEqualTo(7);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aHoleMayIncludeTheHeaderAndHeadOfAnySegment(int segment) throws IOException {
    append(150);
    log.wal.close();
    zero(RecordedLog.files(disk, ".wal").get(segment), 0, BLOCK);
    assertThat(repair()).isPositive();
  }

  @Test
  void theEndFileHasASecondCopyOfTheOnlyHeader() throws IOException {
    append(10);
    log.wal.close();
    zero(SEGMENT, 0, BLOCK);
    assertThat(repair()).isEqualTo(4);
  }

  @Test
  void aHeaderFromBeforeAnOfflineRecoveryIsNotUsed() throws IOException {
    append(3);
    log.wal.close();
    Path end = DIRECTORY.resolve(DurableEnd.NAME);
    byte[] stale = disk.bytes(end);
    OfflineRecovery.of(log.config).forceMembership();
    disk.replace(end, stale);
    zero(SEGMENT, 0, SECTOR);
    assertStateLost();
  }

  @Test
  void aStartRepeatsTheLastRecordsOfAnEarlierRelease() throws IOException {
    append(5);
    log.wal.close();
    EarlierRelease.strip(disk, SECTOR);
    log.restart();
    log.wal.close();
    zero(SEGMENT, sectorOf(2), SECTOR);
    assertThat(repair()).isEqualTo(1);
  }

  @Test
  void aCorruptCopyIsNeverUsed() throws IOException {
    append(1);
    log.vote(1, 1);
    log.restart();
    log.restart();
    log.wal.close();
    int vote = sectorOf(1) + 2 * SECTOR;
    zero(SEGMENT, vote, 2 * SECTOR);
    int copies = vote + 3 * SECTOR + BlockHeader.BYTES;
    // The copies of the first start and of the vote; the second start repeats them.
    for (int at = copies; at < copies + 54; at++) {
      SimulatedFileSystem copy = disk.copy();
      copy.flipBit(SEGMENT, 8L * at);
      try (Wal wal = Wal.open(log.config.withFileSystem(copy))) {
        assertThat(log.assertHeldBy(wal)).isZero();
      }
    }
  }

  @Test
  void aCopyMustMatchTheChecksumInTheBlockOfItsBatch() throws IOException {
    log.wal.close();
    SimulatedFileSystem other = disk.copy();
    log.restart();
    append(2);
    log.wal.close();
    int first = sectorOf(1);
    // Another entry at the same place, and then a misdirected write of the trailer after it.
    log.groups.get(1L).entries.clear();
    log.wal = Wal.open(log.config.withFileSystem(other));
    append(1);
    byte[] bytes = disk.bytes(SEGMENT);
    System.arraycopy(other.bytes(SEGMENT), first + SECTOR, bytes, first + SECTOR, SECTOR);
    Arrays.fill(bytes, first + BlockHeader.BYTES, first + SECTOR, (byte) 0);
    disk.replace(SEGMENT, bytes);
    disk.remove(DIRECTORY.resolve(DurableEnd.NAME));
    assertStateLost();
  }

  @Test
  void recordsThatNoTrailerCanHoldAreLostWithTheirSector() throws IOException {
    log.append(1, 900, 8, true);
    append(1);
    log.wal.close();
    zero(SEGMENT, sectorOf(901) - 2 * SECTOR, SECTOR);
    assertStateLost();
  }
}
