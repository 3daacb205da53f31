// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.node.Members;
import dev.balsa.raft.simulator.network.Frame;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A machine with an address, a mounted volume, and a supervisor that restarts the host whenever it
 * ends. Member {@code n} is configured with the address of machine {@code n}.
 */
@NullMarked
final class Machine implements SimulatedNetwork.Endpoint {
  /** How the service adds a group: as a joiner, or as a founder. */
  record Placement(Members members, boolean joins) {}

  private static final long MIN_DOWN_NANOS = 10_000_000;
  private static final long MAX_DOWN_NANOS = 800_000_000;

  final long address;
  final Map<Long, Placement> groups = new TreeMap<>();
  private final Fleet fleet;
  private final SeededRandom chance;
  private @Nullable Volume volume;
  private @Nullable HostRun run;

  Machine(long address, Fleet fleet) {
    this.address = address;
    this.fleet = fleet;
    this.chance = fleet.chance.fork("machine", address);
  }

  /** The mounted volume; there must be one. */
  Volume volume() {
    return Objects.requireNonNull(volume);
  }

  /** Null while the host is down. */
  @Nullable HostRun run() {
    return run;
  }

  /** Null unless the group has started here. */
  @Nullable Replica replica(long group) {
    Replica replica = run == null ? null : run.replicas.get(group);
    return replica == null || replica.node == null ? null : replica;
  }

  /** Kills the host, which comes back with this volume; with null it stays down. */
  void mount(@Nullable Volume other) {
    fleet.trace.note("mount", address, String.valueOf(other));
    crash(CrashMode.KEEP_ALL);
    volume = other;
    startAfter(MIN_DOWN_NANOS);
  }

  void crash(CrashMode mode) {
    HostRun ended = run;
    if (ended == null) {
      return;
    }
    run = null;
    fleet.crashes++;
    fleet.trace.note("crash", address, mode.toString());
    // A supervisor waits longer after a host has exited by itself.
    long least = ended.isRunning() ? MIN_DOWN_NANOS : MAX_DOWN_NANOS / 2;
    ended.onCrashed(mode);
    startAfter(least);
  }

  private void startAfter(long leastNanos) {
    fleet.scheduler.after(chance.logUniform(leastNanos, MAX_DOWN_NANOS), this::start);
  }

  private void start() {
    if (run == null && volume != null) {
      run = new HostRun(fleet, this, volume, chance);
      run.start();
    }
  }

  @Override
  public void deliver(Frame frame) {
    HostRun receiver = run;
    if (receiver != null) {
      receiver.run(() -> receiver.transport.receive(frame));
    }
  }

  @Override
  public int boot() {
    return run == null ? 0 : run.number;
  }
}
