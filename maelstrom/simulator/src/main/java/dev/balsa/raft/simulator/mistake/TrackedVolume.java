// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** A volume, and what the checkers know of its history. */
@NullMarked
final class TrackedVolume extends Volume {
  final int number;

  /** The runs that this content descends from. */
  final Set<Integer> runs = new TreeSet<>();

  /** By group: the founding of the commands that were applied here. */
  final Map<Long, Founding> foundings = new TreeMap<>();

  /** By founding: how many of its member's promises this content includes. */
  final Map<Founding, Long> promises = new LinkedHashMap<>();

  /** Whether it has voted or acknowledged although it lacked an earlier promise of its member. */
  boolean hasPromisedWhileOutdated;

  /** Whether a peer has refused it as another directory, or as one of another cluster. */
  boolean wasRefused;

  /** Whether its state file is corrupt, which is a finding. */
  boolean isCorrupt;

  long startedAtNanos;

  /** When it last stopped running at its member's address; negative if it has not. */
  long stoppedAtNanos = -1;

  /** An empty one. */
  TrackedVolume(int number, long member, String cluster) {
    super(member, cluster, new SimulatedFileSystem());
    this.number = number;
  }

  TrackedVolume(int number, TrackedVolume original) {
    super(original);
    this.number = number;
    runs.addAll(original.runs);
    foundings.putAll(original.foundings);
    promises.putAll(original.promises);
    startedAtNanos = original.startedAtNanos;
  }

  /** The host must be down. */
  void corruptStateFile() {
    for (Path file : files().files()) {
      if (file.endsWith(SimulatedDisk.STATE_FILE)) {
        files().replace(file, new byte[files().bytes(file).length]);
        isCorrupt = true;
      }
    }
  }

  /** Repair has set its log aside, so it holds a new incarnation. */
  void onSetAside() {
    isCorrupt = false;
    foundings.clear();
    promises.clear();
    hasPromisedWhileOutdated = false;
  }

  @Override
  public String toString() {
    return "volume " + number + " of member " + member();
  }
}
