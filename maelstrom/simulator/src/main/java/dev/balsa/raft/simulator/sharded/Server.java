// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.network.Frame;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A host's disk and wall clock, and a supervisor that restarts its process. */
@NullMarked
final class Server<R> implements SimulatedNetwork.Endpoint {
  final long id;
  final SeededRandom random;

  /** By shard: the index that its database has acknowledged as durable. */
  final Map<Long, Long> flushed = new TreeMap<>();

  Set<Long> deleted = Set.of();
  SimulatedFileSystem files = new SimulatedFileSystem();

  /** What the next start runs. */
  Release<?, R, ?> release;

  @Nullable HostProcess<?, R, ?> process;
  long clockErrorMillis;
  boolean isRetired;

  /** Set while it is expected to refuse to run because its release is too old. */
  @Nullable Runnable onTooOld;

  private final Deployment<R> world;
  private int boots;
  private int disks;
  private long incarnation;
  private boolean wasReordered;

  Server(Deployment<R> world, long id, Release<?, R, ?> release) {
    this.world = world;
    this.id = id;
    this.release = release;
    this.random = world.random.fork("server", id);
  }

  Path machineDirectory() {
    return world.directory.path().resolve("host-" + id + "-disk-" + disks);
  }

  void start() {
    if (process == null && !isRetired) {
      boots++;
      process = new HostProcess<>(world, this, release);
      process.start();
    }
  }

  /**
   * A power cut that keeps a batch's trailer and not its data looks like corruption. Repair may
   * then replace the log and set the databases aside, which is no fault of the user's database.
   */
  void onLogOpened(long opened) {
    if (wasReordered && opened != incarnation) {
      flushed.clear();
      world.events.merge(
          Excuse.PREFIX + "repair replaced a log after a power cut reordered its last write",
          1L,
          Long::sum);
    }
    incarnation = opened;
  }

  /** Returns false if it was down already. */
  boolean crash(CrashMode mode, long downMillis) {
    HostProcess<?, R, ?> ended = process;
    if (ended == null) {
      return false;
    }
    process = null;
    world.crashes++;
    world.note("crash", id, mode + " for " + downMillis + " ms");
    ended.end(mode);
    files.crash(mode, random);
    wasReordered = mode == CrashMode.KEEP_SUBSET || mode == CrashMode.TEAR_SECTORS;
    world.after(downMillis, this::start);
    return true;
  }

  void emptyDisk(long downMillis) {
    crash(CrashMode.KEEP_ALL, downMillis);
    files = new SimulatedFileSystem();
    flushed.clear();
    disks++;
    wasReordered = false;
  }

  void retire() {
    isRetired = true;
    crash(CrashMode.KEEP_ALL, 0);
  }

  @Override
  public void deliver(Frame frame) {
    HostProcess<?, R, ?> receiver = process;
    if (receiver != null) {
      receiver.runOrHold(() -> receiver.transport.receive(frame));
    }
  }

  @Override
  public int boot() {
    return process == null ? 0 : boots;
  }
}
