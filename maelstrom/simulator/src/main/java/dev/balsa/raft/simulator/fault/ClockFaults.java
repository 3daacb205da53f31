// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.MemberClock;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.time.Duration;

/** Harm done to members' clocks. The monotonic ones never go back. */
public final class ClockFaults {
  private static final int MAX_DRIFT_PER_MILLE = 100;
  private static final long LONGEST_STEP = 3_600_000_000_000L;

  private ClockFaults() {}

  /** Each clock goes at a rate of its own, up to a tenth fast or slow. */
  public static Runnable drift(Cluster<?> world, SeededRandom chance) {
    long most = chance.logUniform(1, MAX_DRIFT_PER_MILLE);
    world.members().forEach(member -> member.clock().drift((int) chance.between(-most, most)));
    return () -> world.members().forEach(member -> member.clock().drift(0));
  }

  /** A member's clock jumps ahead, as after a suspended machine wakes up. */
  public static Runnable step(Cluster<?> world, SeededRandom chance) {
    Victims.often(world, chance).clock().step(chance.logUniform(1_000_000, LONGEST_STEP));
    return Fault.BY_ITSELF;
  }

  /** A member's clock stands still while the member works on. */
  public static Runnable freeze(Cluster<?> world, SeededRandom chance) {
    MemberClock clock = Victims.often(world, chance).clock();
    clock.freeze();
    return () -> clock.drift(0);
  }

  /**
   * One wall clock is set a year ahead, a year behind or right, and stays so. It is always the same
   * one, because a majority of wrong clocks moves the replicated time.
   */
  public static Runnable wrongWallClock(Cluster<?> world, SeededRandom chance) {
    long id = world.chance().fork("wrong clock").between(1, world.bootstrap().addresses().size());
    world.member(id).clock().setWallError(chance.between(-1, 1) * Duration.ofDays(365).toMillis());
    return Fault.BY_ITSELF;
  }
}
