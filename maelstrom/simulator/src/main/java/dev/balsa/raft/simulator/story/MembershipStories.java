// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.MemberFaults;
import dev.balsa.raft.simulator.fault.MembershipFaults;
import dev.balsa.raft.simulator.fault.NetworkFaults;
import dev.balsa.raft.simulator.time.SeededRandom;

/** Changes of membership at the worst moments, as they went wrong in other systems. */
public final class MembershipStories extends Story {
  /** A step of a change takes from a write to a few messages. */
  private static final long SHORTEST_STEP = 1_000;

  private static final long LONGEST_STEP = 100_000_000;

  private SimulatedMember<?> outcast;
  private IdSet old;

  private static Runnable anyChange(World<?> world, SeededRandom chance) {
    return MembershipFaults.change(MembershipFaults.draw(chance, MembershipFaults::reshuffle))
        .begin(world, chance);
  }

  /** The leader dies before the change is appended, replicated, committed or applied. */
  public static Runnable interruptedChange(World<?> world, SeededRandom chance) {
    if (anyChange(world, chance) == null) {
      return null;
    }
    long step = chance.logUniform(SHORTEST_STEP, LONGEST_STEP);
    world.scheduleIfOpen(step, () -> MemberFaults.leaderCrash(world, chance));
    return Fault.BY_ITSELF;
  }

  /**
   * The leader dies in the midst of a change, and the next one is asked for another as soon as it
   * leads: before it knows what of the first one is in the log to stay.
   */
  public static Runnable hastyChange(World<?> world, SeededRandom chance) {
    if (interruptedChange(world, chance) == null) {
      return null;
    }
    world.operator().onNextElection(() -> anyChange(world, chance));
    return Fault.BY_ITSELF;
  }

  /** The leader itself is to go; of two, too. */
  public static void leaderRemoval(World<?> world, SeededRandom chance, MembershipPlan plan) {
    if (MembershipFaults.mayShrink(world, chance, plan)) {
      plan.remove(world.leader().id());
    }
  }

  /** A member of another cluster is to be one of this one. */
  public static void stranger(World<?> world, SeededRandom chance, MembershipPlan plan) {
    world.operator().admitStranger(plan::addLearner);
  }

  /** A member is removed, does not hear of it, and campaigns for as long as it runs. */
  public boolean outcast() {
    MembershipPlan plan = plan();
    if (plan == null || plan.voters().size() < 3) {
      return false;
    }
    long leader = world.leader().id();
    long id = any(plan.voters(), voter -> voter != leader);
    outcast = world.member(id);
    plan.remove(id);
    Runnable reconnect = NetworkFaults.isolate(world, outcast);
    repairLater(reconnect);
    if (!carryOut(plan)) {
      reconnect.run();
      return false;
    }
    world.operator().keep(id);
    repairLater(() -> world.operator().release(id));
    after(world.timeouts(SOMEDAY), () -> comeBack(reconnect));
    return true;
  }

  private void comeBack(Runnable reconnect) {
    reconnect.run();
    SimulatedMember<?> leader = world.leader();
    boolean isOut = !world.configuration().contains(outcast.id());
    if (leader != null && isOut) {
      requireSteady(leader, "m" + outcast.id() + " was removed and campaigns");
    }
  }

  /**
   * A learner is promoted, the leader falls silent, and the learner has not heard of it: the others
   * may need its vote.
   */
  public boolean unheardPromotion() {
    promote();
    return true;
  }

  private void promote() {
    MembershipPlan plan = plan();
    long learner = plan == null ? 0 : any(plan.learners(), id -> true);
    if (learner == 0) {
      if (plan != null) {
        world.operator().admit(chance, plan::addLearner);
        carryOut(plan);
      }
      after(LOOK_AGAIN, this::promote);
      return;
    }
    SimulatedMember<?> leader = world.leader();
    Runnable reconnect = NetworkFaults.cut(world, leader, world.member(learner));
    repairLater(reconnect);
    plan.promote(learner);
    if (carryOut(plan)) {
      after(chance.logUniform(SHORTEST_STEP, LONGEST_STEP), () -> silence(leader));
    } else {
      reconnect.run();
      after(LOOK_AGAIN, this::promote);
    }
  }

  private void silence(SimulatedMember<?> leader) {
    if (!leader.isRunning()) {
      return;
    }
    leader.pause();
    repairLater(leader::resume);
    requireSuccessor(leader, SOMEDAY, next -> leader.resume());
  }

  /** All who vote are replaced, one after the other. */
  public boolean succession() {
    MembershipPlan plan = plan();
    if (plan == null) {
      return false;
    }
    old = plan.voters();
    replaceNext();
    return true;
  }

  private void replaceNext() {
    MembershipPlan plan = plan();
    long next = plan == null ? 0 : any(plan.voters(), old::contains);
    if (next != 0) {
      MembershipFaults.replace(chance, plan, world.operator(), next);
      carryOut(plan);
    }
    after(chance.logUniform(LONGEST_STEP, 10 * LONGEST_STEP), this::replaceNext);
  }
}
