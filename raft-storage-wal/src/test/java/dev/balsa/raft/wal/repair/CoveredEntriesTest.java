// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.repair;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.engine.LogInspector;
import dev.balsa.raft.wal.inspect.RepairForecast;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A start with the entries 1 to 6, of which the snapshot covers five, and 4 is corrupt. */
class CoveredEntriesTest {
  private RecordedLog log;

  @BeforeEach
  void write() throws IOException {
    log = RecordedLog.simulated(8192);
    log.create(1);
    log.vote(1, 2);
    for (int i = 0; i < 6; i++) {
      log.append(1, 1, 40, true);
    }
    log.snapshot(1, 100);
  }

  private void stopAndCorruptEntry() throws IOException {
    log.wal.close();
    log.corrupt(Fault.FLIP, 1, 4);
  }

  private Path snapshotFile() {
    return RecordedLog.files(log.disk(), ".snap").get(0);
  }

  /** The first start must not leave anything behind that makes the second one drop them. */
  private void assertEarlierEntriesAreKept() throws IOException {
    for (int start = 0; start < 2; start++) {
      try (Wal wal = Wal.open(log.config)) {
        assertThat(wal.recover(1).firstIndex()).isOne();
        assertThat(wal.corruptEntries(1)).containsExactly(new EntryId(1, 4));
        assertThat(log.assertHeldBy(wal)).isOne();
      }
    }
  }

  @Test
  void anIntactSnapshotReplacesTheEarlierEntries() throws IOException {
    stopAndCorruptEntry();

    try (Wal wal = Wal.open(log.config)) {
      assertThat(wal.recover(1).firstIndex()).isEqualTo(5);
      assertThat(log.assertHeldBy(wal)).isZero();
    }
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void aCorruptSnapshotDoesNot(Fault fault) throws IOException {
    stopAndCorruptEntry();
    // In the payload, so that the header is still readable.
    fault.apply(log.disk(), snapshotFile(), 2 * RecordedLog.SECTOR);

    assertEarlierEntriesAreKept();
  }

  @Test
  void aMissingSnapshotDoesNot() throws IOException {
    stopAndCorruptEntry();
    log.disk().remove(snapshotFile());

    assertEarlierEntriesAreKept();
  }

  @Test
  void theMarkerOfADurableStateMachineDoesNot() throws IOException {
    byte[] magic = "\0balsa durable marker 1\0".getBytes(UTF_8);
    try (SnapshotStore.Sink sink = log.wal.snapshots().create(1, log.groups.get(1L).snapshot)) {
      sink.write(ByteBuffer.allocate(magic.length + Long.BYTES).put(magic).putLong(5).array());
      sink.commit();
    }
    stopAndCorruptEntry();

    assertThat(new LogInspector(log.config).forecastRepair().outcome())
        .isEqualTo(RepairForecast.Outcome.OPENS);
    assertEarlierEntriesAreKept();
  }

  @Test
  void aCopyRepairsTheEntryThatWasKept() throws IOException {
    stopAndCorruptEntry();
    log.disk().remove(snapshotFile());

    try (Wal wal = Wal.open(log.config)) {
      log.repair(wal);
      assertThat(wal.recover(1).firstIndex()).isOne();
      assertThat(log.assertHeldBy(wal)).isZero();
    }
  }
}
