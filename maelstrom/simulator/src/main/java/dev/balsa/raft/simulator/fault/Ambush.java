// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.coverage.Situation;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Attaches a fault to some marks: a member that reaches one, or its leader, fails within a few
 * events.
 */
@NullMarked
public final class Ambush {
  private static final int PICK_ONE_IN = 5;

  /** A mark that a run has reached so often fires half of the time, and ever less after that. */
  private static final long FREQUENT = 12;

  private static final long MAX_DELAY_NANOS = 10_000_000;
  private static final int MAX_DISK_OPERATIONS = 6;

  private final Cluster<?> world;
  private final SeededRandom chance;

  /** Each ends an isolation, a pause or the listening. */
  private final List<Runnable> releases = new ArrayList<>();

  /** A restart reaches further marks, so each hit is followed by a pause. */
  private long quietUntil;

  private boolean hasEnded;

  private Ambush(Cluster<?> world, SeededRandom chance) {
    this.world = world;
    this.chance = chance;
  }

  /** Picks a fifth of all marks; returns what ends it. */
  public static Runnable begin(Cluster<?> world, SeededRandom chance) {
    Ambush ambush = new Ambush(world, chance);
    ambush.releases.add(world.triggers().listen(ambush::onMark));
    return ambush::end;
  }

  private void end() {
    hasEnded = true;
    List.copyOf(releases).forEach(this::release);
  }

  private void onMark(String mark, long count, long member, @Nullable Watch replica) {
    // Healing ends the faults one by one, and a resumed member can reach a mark before this ends.
    if (!world.isOpen()) {
      return;
    }
    long now = world.scheduler().now();
    // A new mark does not wait, or frequent marks would crowd out the rare ones.
    boolean mayHit = count == 1 || (now >= quietUntil && count < FREQUENT * FREQUENT * FREQUENT);
    if (mayHit
        && chance.fork(mark).oneIn(PICK_ONE_IN)
        && chance.oneIn(1 + count * count / (FREQUENT * FREQUENT))) {
      quietUntil = now + chance.between(world.timeouts(2), world.timeouts(8));
      Machine machine = world.member(member);
      // Only this fault can land in the midst of the current event.
      boolean isAtIo = machine.isUp() && chance.oneIn(5);
      if (isAtIo) {
        machine.disk().crashAfter(1 + chance.below(MAX_DISK_OPERATIONS), drawMode());
      }
      soon(
          () -> {
            world.trace().note("ambush", 0, "m" + member + " has reached: " + mark);
            world.marks().on(Situation.AMBUSH);
            if (!isAtIo) {
              hit(machine, replica);
            }
          });
    }
  }

  private void soon(Runnable action) {
    long delay = chance.oneIn(3) ? 0 : chance.logUniform(1_000, MAX_DELAY_NANOS);
    world.schedule(delay, () -> (hasEnded ? Fault.BY_ITSELF : action).run());
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A call may fail; the checkers see what follows.
  private void hit(Machine machine, @Nullable Watch replica) {
    long leaderId = replica == null ? 0 : replica.view().leader();
    Machine leader =
        leaderId == 0 ? Victims.leaderOrAnybody(world, chance) : world.member(leaderId);
    switch (chance.below(12)) {
      case 0 ->
          List.<Machine>copyOf(world.members()).forEach(each -> each.crash(CrashMode.LOSE_ALL));
      // The change must then survive without its entry.
      case 1, 2 ->
          call(
              machine,
              replica,
              node -> node.takeSnapshot().thenRun(() -> soon(() -> machine.crash(drawMode()))));
      case 3 ->
          call(
              leader,
              replica,
              node -> node.transferLeadership(leader.equals(machine) ? 0 : machine.id()));
      // The next election depends on what the member remembers after its restart.
      case 4, 5 -> {
        disable(leader);
        if (machine.isUp()) {
          machine.crash(drawMode());
          machine.start();
        }
      }
      // The group must then do with the replica as it is.
      case 6, 7 -> disable(leader);
      default -> disable(machine);
    }
  }

  /** Calls the replica, or all of the machine if there is none. */
  private static void call(Machine machine, @Nullable Watch replica, Consumer<RaftNode<?>> call) {
    machine.run(
        () ->
            machine.nodes().stream()
                .filter(node -> replica == null || node.group() == replica.group())
                .forEach(call));
  }

  /** A kill or a power loss. */
  private CrashMode drawMode() {
    return chance.oneIn(2) ? CrashMode.KEEP_ALL : CrashMode.LOSE_ALL;
  }

  private void disable(Machine machine) {
    switch (chance.below(7)) {
      case 0, 1 -> releaseLater(NetworkFaults.isolate(world, machine));
      case 2 -> releaseLater(NetworkFaults.mute(world, machine));
      case 3 -> {
        machine.pause();
        releaseLater(machine::resume);
      }
      default -> machine.crash(drawMode());
    }
  }

  private void releaseLater(Runnable release) {
    releases.add(release);
    world.schedule(chance.between(world.timeouts(1), world.timeouts(5)), () -> release(release));
  }

  private void release(Runnable release) {
    if (releases.remove(release)) {
      release.run();
    }
  }
}
