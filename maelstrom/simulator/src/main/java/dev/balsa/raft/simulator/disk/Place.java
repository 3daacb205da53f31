// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Where some bytes begin in a segment. They are found by searching, without the log's own code. */
@NullMarked
record Place(Path segment, int offset) {
  /** Each occurrence of this data, which must not be empty, from the oldest to the newest. */
  static List<Place> allOf(byte[] data, SimulatedFileSystem files) {
    List<Place> places = new ArrayList<>();
    for (Path segment : Damage.files(files, SimulatedDisk.SEGMENT_SUFFIX)) {
      byte[] file = files.bytes(segment);
      for (int at = 0; at + data.length <= file.length; at++) {
        if (file[at] == data[0]
            && Arrays.equals(file, at, at + data.length, data, 0, data.length)) {
          places.add(new Place(segment, at));
        }
      }
    }
    return places;
  }

  /** Flips the bit with this number, counted from here. */
  void flipBit(SimulatedFileSystem files, int bit) {
    files.flipBit(segment, (long) offset * Byte.SIZE + bit);
  }
}
