// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.MembershipCodec;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.format.BatchBuffer;
import dev.balsa.raft.wal.format.BlockHeader;
import dev.balsa.raft.wal.format.Checksums;
import dev.balsa.raft.wal.format.Payloads;
import dev.balsa.raft.wal.format.RecordType;
import dev.balsa.raft.wal.format.SegmentHeader;
import dev.balsa.raft.wal.inspect.LogReport;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A newer program has written to the log, and this one is to go on: it stops, changes nothing, and
 * does not take for damage what the newer one would read.
 */
class NewerProgramTest {
  private static final Path DIRECTORY = Path.of("/wal");
  private static final int SECTOR = 512;

  private final SimulatedFileSystem disk = new SimulatedFileSystem();
  private final WalConfig config =
      WalConfig.of(DIRECTORY, disk).withSegmentBytes(16 << 10).withSectorBytes(SECTOR);

  private static Path segment(long number) {
    return DIRECTORY.resolve(Segment.fileName(number));
  }

  @BeforeEach
  void fill() throws IOException {
    Workload workload = new Workload(new Random(2), 700);
    try (Wal wal = Wal.openOrFormat(config, 0xC1, 1, new Random(3))) {
      wal.bootstrap(1, Workload.BEGINNING);
      while (wal.segmentCount() < 3) {
        List<GroupWrite> next = workload.next(ModelLog.of(wal, List.of(1L)), List.of(1L));
        if (next.stream()
            .noneMatch(w -> w.persist().compaction() != null || w.persist().reset() != null)) {
          wal.write(next);
        }
      }
    }
  }

  @Test
  @Tag("W30")
  void aNewerVersionIsNotGuessedAt() throws IOException {
    byte[] bytes = disk.bytes(segment(1));
    ByteBuffer header = ByteBuffer.wrap(bytes).putInt(8, 2);
    disk.replace(segment(1), bytes);
    assertThatThrownBy(() -> Wal.open(config))
        .as("a changed byte is damage")
        .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isTrue());
    header.putInt(88, new Checksums().of(header, 0, 88));
    disk.replace(segment(1), bytes);
    assertThatThrownBy(() -> Wal.open(config))
        .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isFalse())
        .hasMessageContaining("version 2")
        .hasMessageContaining("knows version 1");
  }

  /** The first byte of a record is its type, the fifth here the kind of its entries. */
  @Test
  @Tag("W30")
  void recordsThatANewerProgramKnowsAreNoDamage() throws IOException {
    byte[] before = disk.bytes(segment(1));
    SegmentHeader header = header(before, 1);
    int at = SECTOR + header.headBytes();
    while (before[records(before, at)] != RecordType.ENTRY.code()) {
      at += length(before, at);
    }
    for (int changed : new int[] {0, 4}) {
      byte[] newer = before.clone();
      newer[records(newer, at) + changed] = 77;
      sealRecords(newer, at, header);
      disk.replace(segment(1), newer);
      assertThatThrownBy(() -> Wal.open(config))
          .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isFalse())
          .hasMessageContaining("77, which this program does not know");
    }
  }

  /** In a record of the first segment, and in the head of the second. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  @Tag("W30")
  void aConfigurationThatANewerProgramKnowsIsNoDamage(long number) throws IOException {
    byte[] newer = disk.bytes(segment(number));
    int configuration = indexOf(newer, MembershipCodec.encode(Workload.MEMBERS));
    newer[configuration] = 2;
    int at = SECTOR;
    while (at + length(newer, at) <= configuration) {
      at += length(newer, at);
    }
    sealRecords(newer, at, header(newer, number));
    disk.replace(segment(number), newer);
    assertIsANewerPrograms(() -> Wal.open(config));
  }

  @Test
  @Tag("W30")
  void norIsOneThatABatchOfEntriesHolds() throws IOException {
    writeNewerConfigurationAndCommand();
    assertIsANewerPrograms(() -> Wal.open(config));
  }

  private void writeNewerConfigurationAndCommand() throws IOException {
    byte[] newer = MembershipCodec.encode(Workload.MEMBERS);
    newer[0] = 2;
    try (Wal wal = Wal.open(config)) {
      wal.bootstrap(2, Workload.BEGINNING);
      List<Entry> entries =
          List.of(
              Entry.of(new EntryId(1, 1), EntryType.CONFIGURATION, newer),
              Entry.of(new EntryId(1, 2), EntryType.NORMAL, new byte[1]));
      wal.write(List.of(new GroupWrite(2, new Persist(null, entries, null, null, true))));
    }
  }

  @Test
  @Tag("W30")
  void anInspectionCallsNothingDamagedAndShowsAllThatStandsBesideIt() throws IOException {
    writeNewerConfigurationAndCommand();
    LogReport report = new LogInspector(config).inspect();
    assertThat(report.damage()).isEmpty();
    assertThat(report.start().refusal()).contains("a configuration of version 2");
    List<Long> shown = new ArrayList<>();
    new LogInspector(config)
        .forEachRecord(
            record -> {
              if (record.group() == 2 && record.type().equals("ENTRY")) {
                shown.add(record.index());
              }
            });
    assertThat(shown).containsExactly(1L, 2L);
  }

  @Test
  @Tag("W30")
  void norIsASnapshotOfANewerProgram() throws IOException {
    SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, 4), Workload.MEMBERS);
    try (Wal wal = Wal.open(config)) {
      wal.snapshots().create(7, snapshot).commit();
      Path directory = DIRECTORY.resolve(DataDirectory.SNAPSHOTS);
      Path file = directory.resolve(disk.list(directory).get(0));
      byte[] newer = disk.bytes(file);
      byte[] described = Payloads.ofSnapshot(snapshot);
      int description = indexOf(newer, described);
      newer[description + 16] = described[16] = 2;
      ByteBuffer.wrap(newer).putInt(72, checksums().of(described));
      disk.replace(file, newer);
      assertIsANewerPrograms(() -> wal.snapshots().open(7, snapshot.id()));
    }
  }

  private static void assertIsANewerPrograms(ThrowingCallable opening) {
    assertThatThrownBy(opening)
        .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isFalse())
        .hasMessageContaining("a configuration of version 2")
        .hasMessageContaining("Start that program");
  }

  private static int indexOf(byte[] all, byte[] part) {
    for (int at = 0; ; at++) {
      if (Arrays.equals(all, at, at + part.length, part, 0, part.length)) {
        return at;
      }
    }
  }

  private static void sealRecords(byte[] segment, int batch, SegmentHeader header) {
    ByteBuffer bytes = ByteBuffer.wrap(segment);
    int sum = checksums().of(bytes, records(segment, batch), bytes.getInt(batch + 28));
    for (int block : new int[] {batch, batch + length(segment, batch) - SECTOR}) {
      bytes.putInt(block + 56, sum);
      seal(bytes, block, header);
    }
  }

  private static int records(byte[] segment, int batch) {
    return batch + BlockHeader.BYTES + ByteBuffer.wrap(segment).getInt(batch + 24);
  }

  private static int length(byte[] segment, int batch) {
    int end = records(segment, batch) + ByteBuffer.wrap(segment).getInt(batch + 28);
    return (int) BatchBuffer.batchBytes(end - batch - BlockHeader.BYTES, SECTOR);
  }

  private static void seal(ByteBuffer segment, int block, SegmentHeader header) {
    segment.putInt(block + 60, checksums().of(segment, block, 60) ^ header.mask());
  }

  private static SegmentHeader header(byte[] segment, long number) throws IOException {
    ByteBuffer first = ByteBuffer.wrap(segment).slice(0, SECTOR);
    return SegmentHeader.read(first, segment(number), segment.length, checksums());
  }

  /** Also in a head, of which there is another copy: it is not written over. */
  @Test
  @Tag("W30")
  void whatANewerProgramWroteStaysAsItIs() throws IOException {
    for (long number = 1; number <= 3; number++) {
      byte[] before = disk.bytes(segment(number));
      SegmentHeader header = header(before, number);
      for (int block : new int[] {SECTOR, SECTOR + header.headBytes()}) {
        byte[] newer = before.clone();
        ByteBuffer changed = ByteBuffer.wrap(newer).put(block + 4, (byte) 2);
        seal(changed, block, header);
        SimulatedFileSystem copy = disk.copy();
        copy.replace(segment(number), newer);
        assertThatThrownBy(() -> Wal.open(config.withFileSystem(copy)))
            .isInstanceOfSatisfying(WalException.class, e -> assertThat(e.isDamage()).isFalse())
            .hasMessageContaining(segment(number) + " holds at byte " + block)
            .hasMessageContaining("a block of version 2")
            .hasMessageContaining("Start that program");
        assertThat(copy.bytes(segment(number))).isEqualTo(newer);
      }
    }
  }

  private static Checksums checksums() {
    return new Checksums();
  }
}
