// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hits members within moments of a {@linkplain Transitions transition}, for as long as it lasts.
 */
@NullMarked
public final class Ambush {
  private static final long MIN_DELAY_NANOS = 1_000;
  private static final long MAX_DELAY_NANOS = 10_000_000;

  private final Cluster<?> world;
  private final SeededRandom chance;

  /** Ends the isolation or pause of the last victim. */
  private @Nullable Runnable release;

  /** A restart causes further transitions, so each hit is followed by some quiet. */
  private long quietUntil;

  private boolean hasEnded;

  private Ambush(Cluster<?> world, SeededRandom chance) {
    this.world = world;
    this.chance = chance;
  }

  public static Runnable begin(Cluster<?> world, SeededRandom chance) {
    Ambush ambush = new Ambush(world, chance);
    world.transitions().listen(ambush::onTransition);
    return ambush::end;
  }

  private void end() {
    hasEnded = true;
    world.transitions().listen(null);
    release();
  }

  private void onTransition(Machine machine) {
    if (world.scheduler().now() >= quietUntil && chance.oneIn(3)) {
      long length = chance.between(world.timeouts(1), world.timeouts(5));
      quietUntil = world.scheduler().now() + MAX_DELAY_NANOS + length;
      world
          .scheduler()
          .after(chance.logUniform(MIN_DELAY_NANOS, MAX_DELAY_NANOS), () -> hit(machine));
      world.scheduler().after(MAX_DELAY_NANOS + length - 1, this::release);
    }
  }

  private void hit(Machine machine) {
    if (hasEnded) {
      return;
    }
    world.trace().note("ambush", machine.id(), "");
    world.marks().onAmbush();
    switch (chance.below(6)) {
      case 0 -> machine.crash(CrashMode.KEEP_ALL);
      case 1 -> machine.crash(CrashMode.LOSE_ALL);
      case 2 ->
          List.<Machine>copyOf(world.members()).forEach(each -> each.crash(CrashMode.LOSE_ALL));
      case 3 -> release = NetworkFaults.isolate(world, machine);
      case 4 -> release = NetworkFaults.mute(world, machine);
      default -> {
        machine.pause();
        release = machine::resume;
      }
    }
  }

  private void release() {
    Runnable last = release;
    release = null;
    if (last != null) {
      last.run();
    }
  }
}
