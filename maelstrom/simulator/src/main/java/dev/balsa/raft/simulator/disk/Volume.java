// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.disk;

import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A data directory, mounted or not, and what the simulator knows of it. */
@NullMarked
public class Volume {
  /** The token of the simulated cluster. */
  public static final String CLUSTER = "simulation";

  /** Why it may not hold what was written. Beside a quorum whose volumes have none. */
  final Set<Ailment> ailments = EnumSet.noneOf(Ailment.class);

  /** The log's files with writes that were not synced, in this run or an earlier one. */
  final Set<Path> unsynced = new LinkedHashSet<>();

  /** By group: what its log has promised. */
  final Map<Long, Observed> logs = new TreeMap<>();

  /** Whether a power cut has ever reordered a write here, with repair on. */
  boolean wasReordered;

  String cluster;

  /** The id for which an empty one is formatted; 0 if it follows from the founders. */
  long clusterId;

  /** The number of its latest start. */
  long lastStart;

  long incarnation;

  private final long member;
  private final SimulatedFileSystem files;

  /** If the files are empty, the first start formats them for this member and cluster. */
  public Volume(long member, String cluster, SimulatedFileSystem files) {
    this.member = member;
    this.cluster = cluster;
    this.files = files;
  }

  /** A copy of the original, as a power cut now would leave it. */
  public Volume(Volume original) {
    this(original.member, original.cluster, original.image());
    this.incarnation = original.incarnation;
  }

  public static Volume empty(long member) {
    return new Volume(member, CLUSTER, new SimulatedFileSystem());
  }

  /** An empty one whose member joins the cluster with this id. */
  public static Volume joining(long member, long clusterId) {
    Volume volume = empty(member);
    volume.clusterId = clusterId;
    return volume;
  }

  public final long member() {
    return member;
  }

  public final boolean wasReordered() {
    return wasReordered;
  }

  public final String cluster() {
    return cluster;
  }

  public final SimulatedFileSystem files() {
    return files;
  }

  /** What its log of this group has promised; null if no replica has run on it. */
  public final @Nullable Observed log(long group) {
    return logs.get(group);
  }

  /** That of the log that was opened last; 0 before the first start. */
  public final long incarnation() {
    return incarnation;
  }

  /** What a power cut now would leave, as a snapshot of the volume does. */
  public final SimulatedFileSystem image() {
    SimulatedFileSystem image = files.copy();
    image.crash(CrashMode.LOSE_ALL, SeededRandom.ofSeed(0));
    return image;
  }
}
