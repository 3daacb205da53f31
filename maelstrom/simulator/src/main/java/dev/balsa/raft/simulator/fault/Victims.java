// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.host.Machine;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiFunction;

/** Whom a fault befalls. */
public final class Victims {
  private Victims() {}

  static <M extends Machine> M leaderOrAnybody(Cluster<? extends M> world, SeededRandom chance) {
    M anybody = world.anyMember(chance);
    M leader = world.leader();
    return leader == null ? anybody : leader;
  }

  /** The leader half of the time. */
  public static <M extends Machine> M often(Cluster<? extends M> world, SeededRandom chance) {
    return chance.oneIn(2) ? leaderOrAnybody(world, chance) : world.anyMember(chance);
  }

  /** All of them, in an order by chance. */
  public static <M extends Machine> List<M> shuffled(
      Cluster<? extends M> world, SeededRandom chance) {
    List<M> all = new ArrayList<>(world.members());
    for (int i = all.size() - 1; i > 0; i--) {
      Collections.swap(all, i, chance.below(i + 1));
    }
    return all;
  }

  /** The fault that does this to one member, often the leader. */
  public static Fault oftenLeader(BiFunction<Cluster<?>, Machine, Runnable> fault) {
    return (world, chance) -> fault.apply(world, often(world, chance));
  }
}
