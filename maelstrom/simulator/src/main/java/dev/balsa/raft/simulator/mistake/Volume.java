// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** A data directory, mounted or not, and what the checkers know of its history. */
@NullMarked
final class Volume {
  final int number;
  final long member;

  /** The token of the cluster for which it is formatted. */
  final String cluster;

  final SimulatedFileSystem files;

  /** That of the log that was opened last; 0 before the first start. */
  long incarnation;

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

  Volume(int number, long member, String cluster, SimulatedFileSystem files) {
    this.number = number;
    this.member = member;
    this.cluster = cluster;
    this.files = files;
  }

  /** What a power cut now would leave, as a snapshot of the volume does. */
  SimulatedFileSystem image() {
    SimulatedFileSystem image = files.copy();
    image.crash(CrashMode.LOSE_ALL, SeededRandom.ofSeed(0));
    return image;
  }

  Volume copy(int copyNumber) {
    Volume copy = new Volume(copyNumber, member, cluster, image());
    copy.incarnation = incarnation;
    copy.runs.addAll(runs);
    copy.foundings.putAll(foundings);
    copy.promises.putAll(promises);
    copy.startedAtNanos = startedAtNanos;
    return copy;
  }

  /** The host must be down. */
  void corruptStateFile() {
    for (Path file : files.files()) {
      if (file.endsWith(SimulatedDisk.STATE_FILE)) {
        files.replace(file, new byte[files.bytes(file).length]);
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
    return "volume " + number + " of member " + member;
  }
}
