// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Sets aside the entries after the snapshot of a log that a restore drops. A halted replica can
 * neither take a snapshot nor flush, so they may be the only copy of acknowledged writes.
 * docs/6-internals/backup-format.md describes the file.
 *
 * <p><b>Threads.</b> The group's snapshot worker, while the group does not run.
 */
@NullMarked
final class ReplacedLog {
  private ReplacedLog() {}

  static void setAside(LogEngine storage, long group, RecoveredLog log) throws IOException {
    if (log.lastIndex() <= log.snapshot().index()) {
      return;
    }
    // No log names a snapshot of term 0, so a restart never loads this file.
    EntryId id = new EntryId(0, log.lastIndex());
    SnapshotMetadata name = new SnapshotMetadata(id, log.snapshot().membership());
    try (SnapshotStore.Sink sink = storage.snapshots().create(group, name)) {
      DataOutputStream out = new DataOutputStream(sink);
      for (long index = log.snapshot().index() + 1; index <= log.lastIndex(); index++) {
        for (Entry entry : readIfIntact(storage, group, index)) {
          out.writeLong(entry.term());
          out.writeLong(entry.index());
          out.writeByte(entry.type().code());
          out.writeInt(entry.data().length);
          out.write(entry.data());
        }
      }
      sink.commit();
    }
    var _ = storage.snapshots().setAsideIntact(group, id);
  }

  private static List<Entry> readIfIntact(LogEngine storage, long group, long index)
      throws IOException {
    try {
      return storage.read(group, new IndexRange(index, index), 1);
    } catch (CorruptDataException e) {
      return List.of(); // That may be why the shard is restored.
    }
  }
}
