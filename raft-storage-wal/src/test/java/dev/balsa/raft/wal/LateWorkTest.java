// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.HardState;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Background work of the log that must give way: to a compaction, and to the next owner. */
class LateWorkTest {
  private static final Membership MEMBERS = Members.of("1=a").membership();
  private static final int LARGE = 5 << 19;

  private final SimulatedFileSystem disk = new SimulatedFileSystem();

  private Wal open() throws IOException {
    WalConfig config =
        WalConfig.of(Path.of("/log"))
            .withFileSystem(disk)
            .withSegmentBytes(4 << 20)
            .withSpareExecutor(Runnable::run);
    return Wal.openOrFormat(config, 7, 1, new Random(1));
  }

  private static List<GroupWrite> largeEntry(long group, long index) {
    Entry entry = Entry.of(new EntryId(1, index), EntryType.NORMAL, new byte[LARGE]);
    Persist persist = new Persist(null, List.of(entry), new HardState(1, 0, index - 1), null, true);
    return List.of(new GroupWrite(group, persist));
  }

  @Test
  void copyingALargeEntryDoesNotBlockACompactionOnAFullDisk() throws IOException {
    disk.limitCapacity(41L << 20);
    try (Wal wal = open()) {
      wal.bootstrap(1, SnapshotMetadata.bootstrap(MEMBERS));
      wal.bootstrap(2, SnapshotMetadata.bootstrap(MEMBERS));
      wal.reserveSnapshotSpace(100);
      wal.write(largeEntry(1, 1));
      long last = 0;
      while (wal.allocate(largeEntry(2, last + 1))) {
        wal.write(largeEntry(2, ++last));
      }
      SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, last), MEMBERS);
      Persist compaction =
          new Persist(null, List.of(), null, new Persist.Compaction(snapshot, last + 1), true);
      LogEngine.Submission write = wal.submit(List.of(new GroupWrite(2, compaction)));
      while (!write.advance()) {
        assertThat(write.waitsForRoom()).isFalse();
      }
    }
  }

  @Test
  void aClosedLogLeavesTheNextOwnersSnapshotsAlone() throws IOException {
    SnapshotMetadata snapshot = new SnapshotMetadata(new EntryId(1, 5), MEMBERS);
    SnapshotStore stale;
    try (Wal first = open()) {
      stale = first.snapshots();
    }
    try (Wal second = open()) {
      try (SnapshotStore.Sink sink = second.snapshots().create(1, snapshot)) {
        sink.commit();
      }
      assertThatThrownBy(() -> stale.removeAbove(1, 0)).hasMessageContaining("closed");
      assertThatThrownBy(() -> stale.retainFrom(1, new EntryId(1, 9)))
          .hasMessageContaining("closed");
      assertThatThrownBy(() -> stale.create(1, snapshot)).hasMessageContaining("closed");
      assertThatThrownBy(() -> stale.receive(1, snapshot, 0, 0)).hasMessageContaining("closed");
      try (SnapshotStore.Source source = second.snapshots().open(1, snapshot.id())) {
        assertThat(source).isNotNull();
      }
    }
  }
}
