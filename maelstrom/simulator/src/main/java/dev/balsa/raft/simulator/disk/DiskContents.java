// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.RecoveredLog;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.SnapshotStore;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a start would find of the main group on one disk.
 *
 * @param log with the original entries in place of the corrupt ones
 * @param corrupt the entries whose term and index are known, and whose data is not
 * @param unfinished those of them that a power cut tore before they were durable here
 * @param hasSnapshot whether the snapshot that the log begins with is intact, or none is needed
 */
@NullMarked
public record DiskContents(
    MemberLog log, List<EntryId> corrupt, List<EntryId> unfinished, boolean hasSnapshot) {
  /** Reads a copy of a disk, and changes it. Null if the log has lost its state, or is empty. */
  static @Nullable DiskContents read(
      SimulatedFileSystem copy, Observed member, Predicate<EntryId> wasNeverDurable) {
    try (LogEngine wal = open(copy)) {
      RecoveredLog found = wal.recover(Observed.GROUP);
      if (found == null) {
        return null;
      }
      MemberLog log = ObservedLogEngine.read(wal, member, found);
      return new DiskContents(
          log,
          wal.corruptEntries(Observed.GROUP),
          wal.tornEntries(Observed.GROUP).stream().filter(wasNeverDurable).toList(),
          isIntact(wal, found.snapshot().id()));
    } catch (IOException e) {
      return null;
    }
  }

  private static LogEngine open(SimulatedFileSystem copy) throws IOException {
    copy.crash(CrashMode.KEEP_ALL, SeededRandom.ofSeed(0));
    copy.limitCapacity(Long.MAX_VALUE);
    return Wal.open(SimulatedDisk.config(copy).withRepair(true));
  }

  private static boolean isIntact(LogEngine wal, EntryId snapshot) {
    try {
      readSnapshot(wal, Observed.GROUP, snapshot);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Empty at index 0; throws if it is missing or corrupt. */
  public static byte[] readSnapshot(LogEngine wal, long group, EntryId id) throws IOException {
    if (id.index() == 0) {
      return new byte[0];
    }
    try (SnapshotStore.Source source = wal.snapshots().open(group, id)) {
      if (source == null) {
        throw new IOException("the snapshot " + id + " is missing");
      }
      byte[] state = new byte[Math.toIntExact(source.size())];
      int at = 0;
      while (at < state.length) {
        at += source.read(at, state, at, state.length - at);
      }
      return state;
    }
  }

  /** What a start must find once this entry's data is corrupt too. */
  DiskContents withCorrupt(EntryId entry) {
    return new DiskContents(
        log, Stream.concat(corrupt.stream(), Stream.of(entry)).toList(), unfinished, hasSnapshot);
  }

  /** What a start must find once the snapshot is corrupt or missing. */
  DiskContents withoutSnapshot() {
    return new DiskContents(log, corrupt, unfinished, false);
  }

  /** Whether nothing is corrupt or missing. */
  public boolean isIntact() {
    return hasSnapshot && corrupt.isEmpty();
  }

  /** Whether it has this entry's data, or an intact snapshot that covers its index. */
  public boolean supplies(EntryId entry) {
    if (hasSnapshot && log.snapshot().index() >= entry.index()) {
      return true;
    }
    Entry held = log.entry(entry.index());
    return held != null && held.id().equals(entry) && !corrupt.contains(entry);
  }

  /** Whether its snapshot and log lead to the state at this committed entry. */
  public boolean reaches(EntryId entry) {
    return hasSnapshot
        && (log.snapshot().index() >= entry.index() || entry.equals(log.idAt(entry.index())));
  }
}
