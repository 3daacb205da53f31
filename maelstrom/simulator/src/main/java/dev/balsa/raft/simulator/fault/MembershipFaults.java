// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.Operator;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.time.SeededRandom;

/** What people change of who is a member, while everything else goes wrong. */
public final class MembershipFaults {
  /** How many more members there may be than at first. */
  private static final int MAX_GROWTH = 2;

  private static final int MAX_STEPS = 4;
  private static final int MAX_ABSENT = 3;
  private static final long NOBODY = 1_000_000;

  private MembershipFaults() {}

  /** Adds steps to a plan; none if nothing of the kind can be done. */
  public interface Steps {
    void add(World<?> world, SeededRandom chance, MembershipPlan plan);
  }

  /** The fault in which the operator asks for these steps. */
  public static Fault change(Steps steps) {
    return (cluster, chance) -> {
      if (!(cluster instanceof World<?> world) || world.leader() == null) {
        return null;
      }
      MembershipPlan plan = new MembershipPlan(world.leader().view().membership());
      steps.add(world, chance, plan);
      return world.operator().carryOut(plan, chance) ? Fault.BY_ITSELF : null;
    };
  }

  /** Draws one of the five simple changes or {@code sixth}, with equal odds. */
  public static Steps draw(SeededRandom chance, Steps sixth) {
    return switch (chance.below(6)) {
      case 0 -> MembershipFaults::grow;
      case 1 -> MembershipFaults::promote;
      case 2 -> MembershipFaults::demote;
      case 3 -> MembershipFaults::remove;
      case 4 -> MembershipFaults::replace;
      default -> sixth;
    };
  }

  private static long any(IdSet ids, SeededRandom chance) {
    return ids.isEmpty() ? 0 : ids.at(chance.below(ids.size()));
  }

  /** A new member comes, as a voter or to learn first. */
  public static void grow(World<?> world, SeededRandom chance, MembershipPlan plan) {
    Operator<?> operator = world.operator();
    if (plan.size() >= world.bootstrap().addresses().size() + MAX_GROWTH) {
      return;
    }
    if (chance.oneIn(2)) {
      operator.admit(chance, plan::addVoter);
    } else {
      operator.admit(chance, member -> plan.addLearner(world.leadership().learner(member)));
    }
  }

  /** Adds a learner that is not promoted automatically, unless the group has two learners. */
  public static void addSpare(World<?> world, SeededRandom chance, MembershipPlan plan) {
    if (plan.learners().size() < MAX_GROWTH) {
      world.operator().admit(chance, plan::addLearner);
    }
  }

  /** A learner is to vote. */
  public static void promote(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long learner = any(plan.untouched(plan.learners()), chance);
    if (learner != 0) {
      plan.promote(learner);
    }
  }

  /** A cluster of one or two is worth trying; most of the time there should be more. */
  public static boolean mayShrink(World<?> world, SeededRandom chance, MembershipPlan plan) {
    int founders = world.bootstrap().addresses().size();
    boolean mayBeOne = founders <= 2 || chance.oneIn(8);
    int least = mayBeOne ? 1 : Math.max(2, founders - MAX_GROWTH);
    return plan.voters().size() > least;
  }

  private static long dispensable(World<?> world, SeededRandom chance, MembershipPlan plan) {
    return mayShrink(world, chance, plan) ? any(plan.untouched(plan.voters()), chance) : 0;
  }

  /** A voter is to learn only. */
  public static void demote(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long voter = dispensable(world, chance, plan);
    if (voter != 0) {
      plan.demote(voter);
    }
  }

  /** A member goes, the leader perhaps. */
  public static void remove(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long member =
        chance.oneIn(4)
            ? any(plan.untouched(plan.learners()), chance)
            : dispensable(world, chance, plan);
    if (member != 0) {
      plan.remove(member);
    }
  }

  /** One goes and another comes, at once. */
  public static void replace(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long old = any(plan.untouched(plan.voters()), chance);
    if (old != 0) {
      replace(chance, plan, world.operator(), old);
    }
  }

  /** Somebody comes for this one, if there is anybody. */
  public static void replace(
      SeededRandom chance, MembershipPlan plan, Operator<?> operator, long old) {
    operator.admit(chance, plan::addVoter);
    if (!plan.isEmpty()) {
      plan.remove(old);
    }
  }

  private static void describe(SeededRandom chance, MembershipPlan plan) {
    long member = any(plan.untouched(plan.voters()), chance);
    if (member != 0) {
      plan.describe(member, World.addressOf(member) + "\nrack " + chance.below(10));
    }
  }

  /** Whoever asks does not know who leads, what is in force by now, or who is a member at all. */
  public static Runnable mistake(World<?> world, SeededRandom chance) {
    SimulatedMember<?> asked = world.anyMember(chance);
    if (!asked.isUp() || asked.disk().isForeign()) {
      return null;
    }
    if (chance.oneIn(4)) {
      return world.levels().maybeRaise(asked, asked.node()) ? Fault.BY_ITSELF : null;
    }
    if (chance.oneIn(4) && asked.view().membership().voters().size() <= MAX_ABSENT) {
      return world.operator().addAbsentVoters() ? Fault.BY_ITSELF : null;
    }
    MembershipPlan plan = new MembershipPlan(asked.view().membership());
    if (chance.oneIn(4)) {
      plan.remove(NOBODY);
    } else {
      describe(chance, plan);
    }
    if (plan.isEmpty()) {
      return null;
    }
    EntryId first = world.bootstrap().membership().id();
    world.operator().ask(asked.id(), plan, chance.oneIn(2) ? first : plan.from().id());
    return Fault.BY_ITSELF;
  }

  /** Several things at once. */
  public static void reshuffle(World<?> world, SeededRandom chance, MembershipPlan plan) {
    int steps = 2 + chance.below(MAX_STEPS - 1);
    for (int i = 0; i < steps; i++) {
      draw(chance, (any, own, same) -> describe(own, same)).add(world, chance, plan);
    }
  }
}
