// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** Harm done to what lies on a disk, behind the back of whoever wrote it. */
public enum Damage {
  /** Some bits of a byte flip. */
  ROT,

  /** A sector cannot be read any more. */
  UNREADABLE,

  /** A sector holds zeros, as if the log ended there. */
  ZEROED,

  /** Somebody has removed a file; not the only segment, for then the disk would be an empty one. */
  REMOVED,

  /** What the log writes next overwrites something else, and is not where it should be. */
  ASTRAY;

  static final String SNAPSHOT_SUFFIX = ".snap";

  /** What the disk has then. */
  Ailment ailment() {
    return switch (this) {
      case ROT, UNREADABLE, ZEROED -> Ailment.DAMAGED;
      case REMOVED -> Ailment.INCOMPLETE;
      case ASTRAY -> Ailment.FORGETFUL;
    };
  }

  /** Does it to this file. */
  void befall(SimulatedFileSystem disk, Path file, SeededRandom chance) {
    switch (this) {
      case ROT -> {
        int place = place(disk, file, chance);
        for (int bits = 1 + chance.below(Byte.SIZE); bits > 0; bits--) {
          disk.flipBit(file, (long) Byte.SIZE * place + chance.below(Byte.SIZE));
        }
      }
      case UNREADABLE -> disk.makeUnreadable(file, place(disk, file, chance), 1);
      case ZEROED -> disk.zeroSector(file, place(disk, file, chance));
      case REMOVED -> {
        if (!files(disk, SimulatedDisk.SEGMENT_SUFFIX).equals(List.of(file))) {
          disk.remove(file);
        }
      }
      case ASTRAY -> {
        int sector = SimulatedFileSystem.DEFAULT_SECTOR_BYTES;
        List<Path> segments = files(disk, SimulatedDisk.SEGMENT_SUFFIX);
        Path written = segments.get(segments.size() - 1);
        disk.misdirectNextWrite(written, file, place(disk, file, chance) / sector * sector);
      }
    }
  }

  /** Does it to something that the log needs; nothing if there is no log. Returns to which file. */
  Path befall(SimulatedFileSystem disk, SeededRandom chance) {
    List<Path> segments = files(disk, SimulatedDisk.SEGMENT_SUFFIX);
    if (segments.isEmpty()) {
      return null;
    }
    List<Path> snapshots = files(disk, SNAPSHOT_SUFFIX);
    List<Path> among = snapshots.isEmpty() || chance.below(3) > 0 ? segments : snapshots;
    // Often the last: only there can damage be taken for a write that was cut short.
    Path file = among.get(chance.oneIn(2) ? among.size() - 1 : chance.below(among.size()));
    befall(disk, file, chance);
    return file;
  }

  static List<Path> files(SimulatedFileSystem disk, String suffix) {
    return disk.files().stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  /** A byte of the file: mostly one that is not zero, for most of a small batch is padding. */
  private static int place(SimulatedFileSystem disk, Path file, SeededRandom chance) {
    byte[] content = disk.bytes(file);
    int[] used = IntStream.range(0, content.length).filter(at -> content[at] != 0).toArray();
    if (used.length == 0) {
      return 0;
    }
    return chance.oneIn(4)
        ? chance.below(used[used.length - 1] + 1)
        : used[chance.below(used.length)];
  }
}
