// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.IndexRange;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.simulator.disk.DiskContents;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * What a disk holds of one group.
 *
 * @param commands those in its snapshot and its log
 * @param committed those of them that it has stored as committed
 * @param firstIndex the first entry that is not compacted
 * @param commit its stored commit index
 */
@NullMarked
record StoredGroup(BitSet commands, BitSet committed, long firstIndex, long commit) {
  /** Reads all groups of a copy of a disk, and changes that copy. */
  static Map<Long, StoredGroup> readAll(SimulatedFileSystem copy) {
    copy.crash(CrashMode.KEEP_ALL, SeededRandom.ofSeed(0));
    copy.limitCapacity(Long.MAX_VALUE);
    WalConfig config = SimulatedDisk.config(copy);
    Map<Long, StoredGroup> groups = new TreeMap<>();
    try {
      if (Wal.isFormatted(config)) {
        try (Wal wal = Wal.open(config)) {
          for (long group : wal.storedGroups()) {
            groups.put(group, read(wal, group));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return groups;
  }

  private static StoredGroup read(Wal wal, long group) throws IOException {
    RecoveredLog log = wal.recover(group);
    BitSet committed = BitSet.valueOf(DiskContents.readSnapshot(wal, group, log.snapshot().id()));
    BitSet commands = (BitSet) committed.clone();
    long commit = Math.max(log.hardState().commit(), log.snapshot().index());
    long next = log.firstIndex();
    while (next <= log.lastIndex()) {
      for (Entry entry : wal.read(group, new IndexRange(next, log.lastIndex()), 1 << 20)) {
        if (entry.type() == EntryType.NORMAL) {
          int command = Journal.decode(entry.data());
          commands.set(command);
          committed.set(command, entry.index() <= commit);
        }
        next++;
      }
    }
    return new StoredGroup(commands, committed, log.firstIndex(), commit);
  }
}
