// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Injects overlapping faults of a random subset of the kinds. All but a wrong clock end by
 * themselves.
 */
@NullMarked
final class FaultInjector {
  static final long MAX_FAULT_MILLIS = 3_000;
  private static final long YEAR_MILLIS = Duration.ofDays(365).toMillis();

  private final Deployment<?> world;
  private final SeededRandom random;
  private final BooleanSupplier mayEmptyDisk;
  private final List<Event> kinds = new ArrayList<>(List.of(Event.KILL));

  /** Always the same one, because a majority of wrong clocks moves the time. */
  private final Server<?> wrongClock;

  private boolean isStopped;

  FaultInjector(Deployment<?> world, BooleanSupplier mayEmptyDisk) {
    this.world = world;
    this.mayEmptyDisk = mayEmptyDisk;
    this.random = world.random.fork("faults");
    this.wrongClock = Deployment.pick(world.servers, random);
    for (Event kind : Event.values()) {
      if (kind.isInjected() && !random.oneIn(3)) {
        kinds.add(kind);
      }
    }
  }

  void start() {
    world.after(
        random.between(1, 1_500),
        () -> {
          if (!isStopped) {
            Event kind = Deployment.pick(kinds, random);
            Server<?> victim =
                kind == Event.CLOCK_AHEAD || kind == Event.CLOCK_BEHIND
                    ? wrongClock
                    : Deployment.pick(world.active(), random);
            HostProcess<?, ?, ?> process = victim.process;
            if (process != null && inject(kind, process, random.logUniform(64, MAX_FAULT_MILLIS))) {
              world.count(kind, victim.id);
            }
            start();
          }
        });
  }

  void stop() {
    isStopped = true;
  }

  /** Returns whether the fault has taken effect. */
  private boolean inject(Event kind, HostProcess<?, ?, ?> process, long millis) {
    Server<?> victim = process.server;
    switch (kind) {
      case KILL -> victim.crash(CrashMode.KEEP_ALL, millis);
      case POWER_LOSS -> cutPower(victim, millis);
      case CLUSTER_POWER_LOSS ->
          world.servers.forEach(server -> cutPower(server, random.between(millis / 2, millis)));
      case PARTITION -> partition(List.of(victim.id, random.between(1, Deployment.HOSTS)), millis);
      case MESSAGE_LOSS ->
          degrade(world.network.conditions().withLoss(random.between(3, 20)), millis);
      case MESSAGE_DELAY ->
          degrade(
              world.network.conditions().withMaxDelay(random.logUniform(5, 150) * Deployment.MILLI),
              millis);
      case PAUSE -> process.pause(millis);
      case CLOCK_AHEAD, CLOCK_BEHIND -> {
        long error = kind == Event.CLOCK_AHEAD ? YEAR_MILLIS : -YEAR_MILLIS;
        victim.clockErrorMillis = victim.clockErrorMillis == error ? 0 : error;
        world.mayTimeLag |= error < 0;
        return victim.clockErrorMillis != 0;
      }
      case EMPTY_DISK -> {
        if (!mayEmptyDisk.getAsBoolean()) {
          return false;
        }
        // A second one could take a shard's quorum for good.
        kinds.remove(kind);
        victim.emptyDisk(millis);
      }
      case DATABASE_CRASH -> {
        process.fatalStep = Deployment.pick(List.of(DatabaseFiles.Step.values()), random);
        world.after(MAX_FAULT_MILLIS, () -> process.fatalStep = null);
        return false; // counted when a database reaches that step
      }
      default -> throw new IllegalArgumentException(kind + " is not a fault");
    }
    return true;
  }

  private void cutPower(Server<?> server, long millis) {
    server.crash(
        Deployment.pick(
            List.of(
                CrashMode.LOSE_ALL,
                CrashMode.KEEP_PREFIX,
                CrashMode.KEEP_SUBSET,
                CrashMode.TEAR_SECTORS),
            random),
        millis);
  }

  private void degrade(SimulatedNetwork.Conditions conditions, long millis) {
    world.network.become(conditions);
    world.after(millis, world.network::heal);
  }

  private void partition(List<Long> side, long millis) {
    world.note("isolate", 0, side + " for " + millis + " ms");
    for (long one : side) {
      for (Server<?> other : world.servers) {
        if (!side.contains(other.id)) {
          world.network.cut(one, other.id);
          world.network.cut(other.id, one);
          world.after(
              millis,
              () -> {
                world.network.mend(one, other.id);
                world.network.mend(other.id, one);
                world.network.reset(one, other.id);
              });
        }
      }
    }
  }
}
