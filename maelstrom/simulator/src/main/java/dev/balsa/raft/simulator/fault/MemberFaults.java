// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import java.util.List;

/** Harm done to processes, and what people ask of them. */
public final class MemberFaults {
  private static final int MAX_DISK_OPERATIONS = 60;
  private static final int MAX_FLOOD = 2_000;
  private static final long SHORTEST_RESTART = 20_000_000;
  private static final long LONGEST_RESTART = 1_000_000_000;
  private static final Operation[] PROBE_POINTS = {
    Operation.CREATE,
    Operation.WRITE,
    Operation.TRUNCATE,
    Operation.FORCE,
    Operation.RENAME,
    Operation.DELETE,
    Operation.SYNC_DIRECTORY,
    Operation.OPEN,
    Operation.READ
  };

  private MemberFaults() {}

  /** A state machine throws instead of applying its next commands: the member has to stop. */
  public static Runnable applyError(Cluster<?> world, SeededRandom chance) {
    Machine member = Victims.often(world, chance);
    if (!member.isUp()) {
      return null;
    }
    member.hosted().failsNextBatch = true;
    return () -> member.hosted().failsNextBatch = false;
  }

  /** What is left of what was not synced: in half of all crashes nothing. */
  private static CrashMode drawMode(SeededRandom chance) {
    CrashMode[] modes = CrashMode.values();
    return chance.oneIn(2) ? CrashMode.LOSE_ALL : modes[chance.below(modes.length)];
  }

  private static Runnable crash(Machine member, CrashMode mode) {
    if (member == null || !member.isRunning()) {
      return null;
    }
    member.crash(mode);
    return Fault.BY_ITSELF;
  }

  /** A member dies between two events: the process alone, or with it the power. */
  public static Runnable crash(Cluster<?> world, SeededRandom chance) {
    return crash(world.anyMember(chance), drawMode(chance));
  }

  public static Runnable leaderCrash(Cluster<?> world, SeededRandom chance) {
    return crash(world.leader(), drawMode(chance));
  }

  /**
   * A member dies in the midst of what it does with its disk: at one of the next I/Os, or at the
   * next one of a kind, such as a rename.
   */
  public static Runnable crashAtIo(Cluster<?> world, SeededRandom chance) {
    Machine member = Victims.often(world, chance);
    CrashMode mode = drawMode(chance);
    if (!member.isRunning()) {
      return null;
    }
    if (chance.oneIn(2)) {
      member.disk().crashAfter(1 + chance.below(MAX_DISK_OPERATIONS), mode);
    } else {
      member.disk().crashAt(PROBE_POINTS[chance.below(PROBE_POINTS.length)], mode);
    }
    return Fault.BY_ITSELF;
  }

  /** A member dies where a snapshot gets its name, or what it replaces is removed. */
  public static Runnable crashAtSnapshot(Cluster<?> world, SeededRandom chance) {
    Machine member = Victims.often(world, chance);
    if (!member.isRunning()) {
      return null;
    }
    Operation[] steps = {
      Operation.TRUNCATE, Operation.RENAME, Operation.SYNC_DIRECTORY, Operation.DELETE
    };
    member.disk().crashAt(steps[chance.below(steps.length)], drawMode(chance));
    return Fault.BY_ITSELF;
  }

  /** A member dies again and again, as soon as it runs. */
  public static Runnable killLoop(Cluster<?> world, SeededRandom chance) {
    return killLoop(world, chance, world.anyMember(chance));
  }

  public static Runnable killLoop(Cluster<?> world, SeededRandom chance, Machine member) {
    boolean[] ended = new boolean[1];
    kill(world, chance, member, ended);
    return () -> ended[0] = true;
  }

  private static void kill(Cluster<?> world, SeededRandom chance, Machine member, boolean[] ended) {
    if (ended[0]) {
      return;
    }
    member.start();
    world.schedule(
        chance.logUniform(SHORTEST_RESTART, LONGEST_RESTART),
        () -> {
          if (!ended[0]) {
            crash(member, CrashMode.KEEP_ALL);
            kill(world, chance, member, ended);
          }
        });
  }

  /** Everybody dies at once, and what was not synced is lost. */
  public static Runnable powerCut(Cluster<?> world, SeededRandom chance) {
    cutPower(world, chance, CrashMode.LOSE_ALL);
    return Fault.BY_ITSELF;
  }

  /** Everybody dies at once, and something of what was not synced is on the disks. */
  public static Runnable tornPowerCut(Cluster<?> world, SeededRandom chance) {
    if (world.repairs() && chance.fork("several disks").oneIn(2)) {
      new TornWriteFaults(world, chance).begin();
      return Fault.BY_ITSELF;
    }
    CrashMode[] modes = CrashMode.values();
    cutPower(world, chance, modes[1 + chance.below(modes.length - 1)]);
    return Fault.BY_ITSELF;
  }

  /** Half of the time in the midst of what one of them does with its disk. */
  private static void cutPower(Cluster<?> world, SeededRandom chance, CrashMode mode) {
    List<? extends Machine> members = world.members();
    Runnable all = () -> members.forEach(member -> member.crash(mode));
    if (chance.oneIn(2)) {
      all.run();
      return;
    }
    if (members.size() > 1) {
      world.marks().withhold(Withheld.ONE_DISK_AIMED);
    }
    Machine first = world.anyMember(chance);
    first.disk().crashAfter(1 + chance.below(MAX_DISK_OPERATIONS), mode);
    // Once all is healed nobody would start them again.
    first.onNextCrash(() -> world.scheduleIfOpen(0, all));
  }

  /** A member, often the leader, is shut down in an orderly way and started again. */
  public static Runnable close(Cluster<?> world, SeededRandom chance) {
    return Victims.often(world, chance).close() ? Fault.BY_ITSELF : null;
  }

  /** A member needs milliseconds for each entry, or its apply hangs. */
  public static Runnable slowApply(Cluster<?> world, SeededRandom chance) {
    if (world.options().applyOnLoop()) {
      world.marks().withhold(Withheld.SLOW_APPLY);
      return null;
    }
    Machine member = Victims.often(world, chance);
    member.slowApply(chance.oneIn(3) ? Machine.HANGS : chance.logUniform(1_000_000, 200_000_000));
    return () -> member.slowApply(0);
  }

  private static Runnable pause(Machine member) {
    if (member == null || !member.isRunning() || member.isPaused()) {
      return null;
    }
    member.pause();
    return member::resume;
  }

  /** A member does nothing for a while, and its clock goes on. */
  public static Runnable pause(Cluster<?> world, SeededRandom chance) {
    return pause(world.anyMember(chance));
  }

  public static Runnable leaderPause(Cluster<?> world, SeededRandom chance) {
    return pause(world.leader());
  }

  public static Runnable majorityPause(Cluster<?> world, SeededRandom chance) {
    List<Machine> row = Victims.shuffled(world, chance);
    List<Machine> most = row.subList(0, row.size() / 2 + 1);
    most.forEach(Machine::pause);
    return () -> most.forEach(Machine::resume);
  }

  /** Leadership is to be handed over, to somebody in particular or not, by whoever is asked. */
  public static Runnable transfer(World<?> world, SeededRandom chance) {
    SimulatedMember<?> leader = chance.oneIn(16) ? world.anyMember(chance) : world.leader();
    if (leader == null || !leader.isUp()) {
      return null;
    }
    long target = chance.oneIn(2) ? 0 : world.anyMember(chance).id();
    leader.run(() -> leader.node().transferLeadership(target));
    return Fault.BY_ITSELF;
  }

  /** A member is asked for more at once than it may take. */
  public static Runnable flood(World<?> world, SeededRandom chance) {
    long member = Victims.often(world, chance).id();
    for (long calls = chance.logUniform(1, MAX_FLOOD); calls > 0; calls--) {
      world.clients().callBesides(member);
    }
    return Fault.BY_ITSELF;
  }

  /** A member is to have its state sent anew. */
  public static Runnable snapshotRequest(World<?> world, SeededRandom chance) {
    SimulatedMember<?> member = world.anyMember(chance);
    boolean asked = member.isRunning() && member.run(() -> member.node().restoreFromLeader());
    return asked ? Fault.BY_ITSELF : null;
  }
}
