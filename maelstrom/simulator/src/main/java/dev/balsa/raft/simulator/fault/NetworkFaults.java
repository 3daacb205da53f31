// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.network.SimulatedNetwork;
import dev.balsa.raft.simulator.network.SimulatedNetwork.Mishap;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/** Harm done to messages and wires. */
public final class NetworkFaults {
  private static final long LONGEST_DELAY = 50_000_000;
  private static final int MAX_OLD_MESSAGES = 1_000;

  private NetworkFaults() {}

  // ---------------------------------------------------------------- single messages

  /** One in n frames meets this mishap, with an n between these two. */
  public static Fault mishap(Mishap mishap, long minOneIn, long maxOneIn) {
    return (world, chance) -> {
      world.network().set(mishap, chance.logUniform(minOneIn, maxOneIn));
      return () -> world.network().set(mishap, 0);
    };
  }

  public static Runnable delay(Cluster<?> world, SeededRandom chance) {
    world.network().setMaxDelay(chance.logUniform(1_000_000, LONGEST_DELAY));
    return () -> world.network().setMaxDelay(SimulatedNetwork.HEALTHY_DELAY_NANOS);
  }

  public static Runnable reordering(Cluster<?> world, SeededRandom chance) {
    world.network().setOrdered(false);
    return () -> world.network().setOrdered(true);
  }

  /** Half of all gets lost, half arrives twice, and nothing in order. */
  public static Runnable storm(Cluster<?> world, SeededRandom chance) {
    world.network().set(Mishap.LOSS, 2);
    world.network().set(Mishap.DUPLICATE, 2);
    world.network().setOrdered(false);
    return world.network()::resetConditions;
  }

  /** What went over the wires long ago arrives again, whoever runs at their ends by now. */
  public static Runnable oldMessages(Cluster<?> world, SeededRandom chance) {
    world.network().replay(chance, (int) chance.logUniform(1, MAX_OLD_MESSAGES));
    return Fault.BY_ITSELF;
  }

  /** Requests are also answered by replies of an earlier term or run. */
  public static Runnable staleReplies(Cluster<?> world, SeededRandom chance) {
    world.network().staleReplies().set(true);
    return () -> world.network().staleReplies().set(false);
  }

  /** Forwarded requests, their replies and offers to sleep arrive up to seconds late. */
  public static Runnable lateRequests(Cluster<?> world, SeededRandom chance) {
    world.network().staleReplies().holdBack(true);
    return () -> world.network().staleReplies().holdBack(false);
  }

  /** Snapshots take long enough for stops and elections to fall into their transfer. */
  public static Runnable slowSnapshots(Cluster<?> world, SeededRandom chance) {
    world.network().slowTransfers(true);
    return () -> world.network().slowTransfers(false);
  }

  /** One member's links carry 4 KiB to 1 MiB per second. */
  public static Runnable lowBandwidth(Cluster<?> world, SeededRandom chance) {
    return throttle(world, Victims.often(world, chance), chance.logUniform(4 << 10, 1 << 20), 0);
  }

  /** One member's messages take up to three seconds. */
  public static Runnable longDelay(Cluster<?> world, SeededRandom chance) {
    return throttle(
        world, Victims.often(world, chance), 0, chance.logUniform(LONGEST_DELAY, 3_000_000_000L));
  }

  /** Limits each of a member's links; 0 bytes per second is no limit. */
  public static Runnable throttle(
      Cluster<?> world, Machine one, long bytesPerSecond, long latencyNanos) {
    List<Machine> others = List.copyOf(world.members());
    others.forEach(
        other -> world.network().throttle(one.id(), other.id(), bytesPerSecond, latencyNanos));
    return () -> others.forEach(other -> world.network().throttle(one.id(), other.id(), 0, 0));
  }

  /** The member falls silent and closes no connection. */
  public static Runnable silence(Cluster<?> world, Machine one) {
    Runnable mend = isolate(world, one);
    world.network().setSilent(one.id(), true);
    return () -> {
      world.network().setSilent(one.id(), false);
      mend.run();
    };
  }

  /** A connection ends: what is on its way is lost, and whoever sends has to connect anew. */
  public static Runnable connectionReset(Cluster<?> world, SeededRandom chance) {
    Machine one = world.anyMember(chance);
    Machine other = world.anyMember(chance);
    if (one == other) {
      return null;
    }
    world.network().reset(one.id(), other.id());
    return Fault.BY_ITSELF;
  }

  // ---------------------------------------------------------------- partitions

  /** Whether messages between these two, by their places in a row, get through. */
  private interface Layout {
    boolean connects(int one, int other);
  }

  private static Runnable partition(Cluster<?> world, SeededRandom chance, Layout layout) {
    List<Machine> row = Victims.shuffled(world, chance);
    return allow(world, (one, other) -> layout.connects(row.indexOf(one), row.indexOf(other)));
  }

  /** Messages get through where this says so, and nowhere else. */
  public static <M extends Machine> Runnable allow(
      Cluster<? extends M> world, BiPredicate<M, M> connects) {
    return allow(world, world.members(), connects);
  }

  private static <M extends Machine> Runnable allow(
      Cluster<?> world, List<? extends M> machines, BiPredicate<M, M> connects) {
    List<Runnable> mends = new ArrayList<>();
    for (M one : machines) {
      for (M other : machines) {
        if (!connects.test(one, other) && one != other) {
          world.network().cut(one.id(), other.id());
          mends.add(() -> world.mend(one.id(), other.id()));
        }
      }
    }
    return () -> {
      mends.forEach(Runnable::run);
      mends.clear();
    };
  }

  /** Cuts all links of this machine, also if it or a peer is stopped now and starts later. */
  public static Runnable isolate(Cluster<?> world, Machine one) {
    return NetworkFaults.<Machine>allow(
        world, world.allMachines(), (from, to) -> from != one && to != one);
  }

  /** Nothing gets from one to the other. */
  public static Runnable cut(Cluster<?> world, Machine from, Machine to) {
    return allow(world, (one, other) -> one != from || other != to);
  }

  /** The member sends and hears nothing. */
  public static Runnable deafen(Cluster<?> world, Machine one) {
    return allow(world, (from, to) -> to != one);
  }

  /** The member hears and is not heard. */
  public static Runnable mute(Cluster<?> world, Machine one) {
    return allow(world, (from, to) -> from != one);
  }

  public static Runnable halves(Cluster<?> world, SeededRandom chance) {
    int size = world.members().size();
    int border = 1 + chance.below(Math.max(1, size - 1));
    return partition(world, chance, (one, other) -> one < border == other < border);
  }

  public static Runnable randomCuts(Cluster<?> world, SeededRandom chance) {
    SeededRandom own = chance.fork("cuts");
    return partition(world, chance, (one, other) -> !own.oneIn(3));
  }

  /** Each member reaches a majority, and no two the same one. */
  public static Runnable majorityRing(Cluster<?> world, SeededRandom chance) {
    int size = world.members().size();
    // A majority is half of the others, and those are on both sides.
    int reach = (size / 2 + 1) / 2;
    return partition(
        world,
        chance,
        (one, other) -> {
          int distance = Math.floorMod(one - other, size);
          return Math.min(distance, size - distance) <= reach;
        });
  }

  /** Two groups that reach each other through one member only. */
  public static Runnable bridge(Cluster<?> world, SeededRandom chance) {
    int middle = world.members().size() / 2;
    return partition(
        world,
        chance,
        (one, other) -> one == middle || other == middle || one < middle == other < middle);
  }

  /** Each member reaches its two neighbours only. */
  public static Runnable chain(Cluster<?> world, SeededRandom chance) {
    return partition(world, chance, (one, other) -> Math.abs(one - other) <= 1);
  }

  /** One member reaches all, and nobody else reaches anybody but it. */
  public static Runnable hub(Cluster<?> world, SeededRandom chance) {
    return partition(world, chance, (one, other) -> one == 0 || other == 0);
  }

  /** One member's wires lose half of everything. */
  public static Runnable flapping(Cluster<?> world, SeededRandom chance) {
    Machine one = Victims.often(world, chance);
    world.network().flap(one.id(), true);
    return () -> world.network().flap(one.id(), false);
  }

  /**
   * The wires of several members are stopped up one after the other, and freed in another order;
   * what was held up arrives late and all at once.
   */
  public static Runnable swizzleClog(Cluster<?> world, SeededRandom chance) {
    List<Machine> row = Victims.shuffled(world, chance);
    int count = 1 + chance.below(row.size());
    long step = chance.logUniform(1_000_000, 200_000_000);
    for (int i = 0; i < count; i++) {
      long id = row.get(i).id();
      // Not once all is healed: nobody would free it again.
      world.scheduleIfOpen(i * step, () -> world.network().clog(id, true));
    }
    List<Machine> order = Victims.shuffled(world, chance);
    return () -> {
      for (int i = 0; i < order.size(); i++) {
        long id = order.get(i).id();
        // After the last that is to be clogged, however soon this ends.
        world.schedule((count + i) * step, () -> world.network().clog(id, false));
      }
    };
  }
}
