// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.fault.Victims;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Those whom the end of a run leaves with their faults: as many as the cluster can do without. To
 * heal everybody would hide whatever gets stuck until one certain member is back.
 *
 * <p>Each stays down, paused or with a stalled disk if it is so; any other gets a fault by chance.
 */
final class Minority<R> {
  /** What a member is left with. */
  private enum Fate {
    DOWN,
    PAUSED,
    STALLED,
    CUT_OFF,
    DEAF,
    MUTE
  }

  private final World<R> world;
  private final Nemesis nemesis;
  private final SeededRandom chance;
  private final Map<SimulatedMember<R>, Fate> fates = new LinkedHashMap<>();
  private final List<Runnable> repairs = new ArrayList<>();

  /** Chooses them, by how things stand before anything is healed. */
  Minority(World<R> world, Nemesis nemesis) {
    this.world = world;
    this.nemesis = nemesis;
    this.chance = world.chance().fork("minority");
    if (nemesis.strikes().isEmpty()) {
      // Who has asked for no faults gets none.
      return;
    }
    if (world.needsAllFounders()) {
      world.marks().on(Excuse.FOUNDER_SPARED);
      return;
    }
    for (SimulatedMember<?> any : Victims.shuffled(world, chance)) {
      SimulatedMember<R> member = world.member(any.id());
      if (world.isSound(member.id())
          && world.operator().canGoOn(id -> id != member.id() && isHealed(id))) {
        fates.put(member, fateOf(member));
      } else if (world.isSound(member.id())
          && world.operator().keepsQuorums(id -> id != member.id() && isHealed(id))) {
        world.marks().withhold(Withheld.LAST_COPY_LEFT_OUT);
      }
    }
  }

  private boolean isHealed(long id) {
    return world.isSound(id) && !fates.containsKey(world.member(id));
  }

  private Fate fateOf(SimulatedMember<R> member) {
    if (!member.isUp()) {
      return Fate.DOWN;
    }
    if (member.isPaused()) {
      return Fate.PAUSED;
    }
    Fate fate =
        member.disk().isStalled()
            ? Fate.STALLED
            : Fate.values()[chance.below(Fate.values().length)];
    if (fate == Fate.STALLED && world.members().stream().anyMatch(Minority::awaitsRestore)) {
      // It may have the only intact state. While it answers, a leader with a corrupt one is right
      // to wait for it.
      world.marks().withhold(Withheld.STALL_IN_RESTORE);
      return Fate.PAUSED;
    }
    // Without these two, whoever is heard and does not hear may disturb the others for ever.
    boolean isGuarded = world.options().preVote() && world.options().checkQuorum();
    return fate == Fate.DEAF && !world.marks().allows(isGuarded, Withheld.ONE_WAY_CUT)
        ? Fate.CUT_OFF
        : fate;
  }

  private static boolean awaitsRestore(SimulatedMember<?> member) {
    return member.isUp() && member.view().awaitsRestore();
  }

  boolean contains(SimulatedMember<R> member) {
    return fates.containsKey(member);
  }

  /** Heals the others. */
  void leaveBehind() {
    nemesis.healAllBut(List.copyOf(fates.keySet()));
    fates.forEach(
        (member, fate) -> {
          world.trace().note("left", member.id(), fate.toString());
          repairs.add(inflict(member, fate));
        });
  }

  private Runnable inflict(SimulatedMember<R> member, Fate fate) {
    return switch (fate) {
      case DOWN -> {
        member.crash(CrashMode.LOSE_ALL);
        yield member::start;
      }
      case PAUSED -> {
        member.pause();
        yield member::resume;
      }
      case STALLED -> {
        member.disk().stall(true);
        yield () -> member.disk().stall(false);
      }
      case CUT_OFF -> NetworkFaults.isolate(world, member);
      case DEAF -> NetworkFaults.deafen(world, member);
      case MUTE -> NetworkFaults.mute(world, member);
    };
  }

  /** Heals them, too. */
  void heal() {
    world.trace().note("heal", 0, "all");
    repairs.forEach(Runnable::run);
    fates.keySet().forEach(SimulatedMember::heal);
  }
}
