// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.host.Transitions.Kind;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Hits members within moments of a {@linkplain Kind transition}, for as long as it lasts. */
@NullMarked
public final class Ambush {
  private static final long MIN_DELAY_NANOS = 1_000;
  private static final long MAX_DELAY_NANOS = 10_000_000;

  private final Cluster<?> world;
  private final SeededRandom chance;

  /** Each ends an isolation or a pause. */
  private final List<Runnable> releases = new ArrayList<>();

  private final Set<Kind> hitKinds = EnumSet.noneOf(Kind.class);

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
    List.copyOf(releases).forEach(this::release);
  }

  private void onTransition(Kind kind, Machine machine, Watch replica) {
    // A kind that has not been hit does not wait, or frequent kinds would crowd out the rare ones.
    boolean mayHit = !hitKinds.contains(kind) || world.scheduler().now() >= quietUntil;
    if (mayHit && chance.oneIn(3)) {
      hitKinds.add(kind);
      quietUntil = world.scheduler().now() + chance.between(world.timeouts(2), world.timeouts(8));
      soon(() -> hit(kind, machine, replica));
    }
  }

  private void soon(Runnable action) {
    world
        .scheduler()
        .after(
            chance.logUniform(MIN_DELAY_NANOS, MAX_DELAY_NANOS),
            () -> {
              if (!hasEnded) {
                action.run();
              }
            });
  }

  @SuppressWarnings(
      "FutureReturnValueIgnored") // Either call may fail; the checkers see what follows.
  private void hit(Kind kind, Machine machine, Watch replica) {
    world.trace().note("ambush", machine.id(), kind + " in group " + replica.group());
    world.marks().onAmbush();
    Machine leader = replica.view().leader() == 0 ? machine : world.member(replica.view().leader());
    switch (chance.below(8)) {
      case 0 ->
          List.<Machine>copyOf(world.members()).forEach(each -> each.crash(CrashMode.LOSE_ALL));
      // The change must then survive without its entry.
      case 1, 2 ->
          call(
              machine,
              replica,
              node -> node.takeSnapshot().thenRun(() -> soon(() -> crash(machine))));
      case 3 ->
          call(
              leader,
              replica,
              node -> node.transferLeadership(leader.equals(machine) ? 0 : machine.id()));
      // The group must then do with the replica as it is.
      case 4 -> disable(leader);
      default -> disable(machine);
    }
  }

  private static void call(Machine machine, Watch replica, Consumer<RaftNode<?>> call) {
    if (machine.isUp()) {
      machine.run(() -> machine.host().find(replica.group()).ifPresent(call));
    }
  }

  private void crash(Machine machine) {
    machine.crash(chance.oneIn(2) ? CrashMode.KEEP_ALL : CrashMode.LOSE_ALL);
  }

  private void disable(Machine machine) {
    switch (chance.below(6)) {
      case 0 -> releaseLater(NetworkFaults.isolate(world, machine));
      case 1 -> releaseLater(NetworkFaults.mute(world, machine));
      case 2 -> {
        machine.pause();
        releaseLater(machine::resume);
      }
      default -> crash(machine);
    }
  }

  private void releaseLater(Runnable release) {
    releases.add(release);
    world
        .scheduler()
        .after(chance.between(world.timeouts(1), world.timeouts(5)), () -> release(release));
  }

  private void release(Runnable release) {
    if (releases.remove(release)) {
      release.run();
    }
  }
}
