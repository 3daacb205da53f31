// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.power;

import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import dev.balsa.raft.wal.sim.UnsyncedChange;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntPredicate;

/** Copies a disk just before the next sync of its log, so that a test can cut the power there. */
final class LastWrite {
  private SimulatedFileSystem unsynced;
  private boolean skipsSync;

  LastWrite(SimulatedFileSystem disk) {
    this(disk, false);
  }

  /**
   * @param isOfEarlierRelease for a write with two syncs: leaves out the first, as preview 14 did
   */
  LastWrite(SimulatedFileSystem disk, boolean isOfEarlierRelease) {
    skipsSync = isOfEarlierRelease;
    disk.observe(
        (operation, path, count) -> {
          if (unsynced == null && operation == Operation.FORCE && isSegment(path)) {
            disk.ignoreSyncs(skipsSync);
            unsynced = skipsSync ? null : disk.copy();
            skipsSync = false;
          }
        });
  }

  private static boolean isSegment(Path path) {
    return path.toString().endsWith(".wal");
  }

  boolean hasBegun() {
    return unsynced != null;
  }

  /** The write's sectors; the last one is its trailer, unless that has a sync of its own. */
  int sectors() {
    return changes().size();
  }

  private List<UnsyncedChange> changes() {
    return unsynced.unsynced().stream().filter(change -> isSegment(change.path())).toList();
  }

  /** The disk after a power cut that stores these sectors of the write, counted from 0. */
  SimulatedFileSystem storing(IntPredicate isStored) {
    List<UnsyncedChange> sectors = changes();
    SimulatedFileSystem disk = unsynced.copy();
    disk.crash(
        change ->
            sectors.contains(change) && isStored.test(sectors.indexOf(change))
                ? change.bytes()
                : 0);
    return disk;
  }

  /** The disk after a power cut that stores only the first bytes of the trailer's sector. */
  SimulatedFileSystem storingOfTrailer(int bytes) {
    UnsyncedChange trailer = changes().get(sectors() - 1);
    SimulatedFileSystem disk = unsynced.copy();
    disk.crash(change -> change.equals(trailer) ? bytes : 0);
    return disk;
  }

  /** The same for the trailer's sector, and of the others all but the first. */
  SimulatedFileSystem storingRecordsAndOfTrailer(int bytes) {
    List<UnsyncedChange> sectors = changes();
    SimulatedFileSystem disk = unsynced.copy();
    disk.crash(
        change -> {
          int sector = sectors.indexOf(change);
          return sector == sectors.size() - 1 ? bytes : sector > 0 ? change.bytes() : 0;
        });
    return disk;
  }

  /** A letter names what is stored: All, None, or all but the First sector or the Records. */
  SimulatedFileSystem storing(char layout) {
    return storing(
        sector ->
            switch (layout) {
              case 'A' -> true;
              case 'N' -> false;
              case 'F' -> sector != 0;
              case 'R' -> sector != sectors() - 2;
              default -> throw new IllegalArgumentException("layout " + layout);
            });
  }
}
