// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Corrupts the end file, the state file or a configuration. Each method returns whether it did. */
@NullMarked
public record MetadataCorruption(SimulatedDisk disk, SeededRandom random) {
  private static final Path STATE = SimulatedDisk.DIRECTORY.resolve(SimulatedDisk.STATE_FILE);
  private static final String END_SUFFIX = ".end";

  /** A copy in the state file begins with its length, CRC, version and the member's identity. */
  private static final int USED_STATE_BYTES = 36;

  /** This must stop no member, so it has no budget and excuses nothing. */
  public boolean corruptEndFile(Damage damage) {
    List<Path> found = Damage.files(disk.files(), END_SUFFIX);
    found.forEach(file -> damage.befall(disk.files(), file, random));
    return !found.isEmpty();
  }

  /** The other copy must do, so this has no budget either. Pass the same one each time. */
  public boolean corruptStateCopy(int copy) {
    boolean exists = disk.files().files().contains(STATE);
    if (exists) {
      corruptCopy(disk.files(), copy);
    }
    return exists;
  }

  /** Corrupts both copies, after which the member cannot trust its directory. */
  public boolean loseStateFile() {
    return disk.files().files().contains(STATE)
        && disk.damage(
            Ailment.STATE_FILE_LOST,
            "both copies",
            files -> {
              corruptCopy(files, 0);
              corruptCopy(files, 1);
              return STATE;
            });
  }

  private void corruptCopy(SimulatedFileSystem files, int copy) {
    byte[] content = files.bytes(STATE);
    int start = copy * content.length / 2;
    int at = start + random.below(USED_STATE_BYTES);
    switch (random.below(3)) {
      case 0 -> files.flipBit(STATE, (long) at * Byte.SIZE + random.below(Byte.SIZE));
      case 1 -> files.zeroSector(STATE, at);
      default -> files.makeUnreadable(STATE, at, 1);
    }
  }

  /** Flips one bit, which the log may correct, or several, which can cost the member its state. */
  public boolean corruptConfiguration(Entry entry) {
    List<Place> places = Place.allOf(entry.data(), disk.files());
    return !places.isEmpty()
        && disk.damage(
            Ailment.DAMAGED,
            "configuration " + entry.id(),
            files -> {
              Place place = places.get(random.below(places.size()));
              for (long bits = random.logUniform(1, Byte.SIZE); bits > 0; bits--) {
                place.flipBit(files, random.below(entry.data().length * Byte.SIZE));
              }
              return place.segment();
            });
  }
}
