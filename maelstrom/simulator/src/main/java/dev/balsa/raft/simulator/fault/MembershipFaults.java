// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.fault;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.simulator.cluster.MembershipPlan;
import dev.balsa.raft.simulator.cluster.Operator;
import dev.balsa.raft.simulator.cluster.SimulatedMember;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.function.Consumer;

/** What people change of who is a member, while everything else goes wrong. */
public final class MembershipFaults {
  /** How many more members there may be than at first. */
  private static final int MAX_GROWTH = 2;

  private static final int MAX_STEPS = 4;
  private static final int MAX_ABSENT = 3;
  private static final long NOBODY = 1_000_000;

  private MembershipFaults() {}

  /** Asks for the steps that {@code steps} adds to a plan, if it adds any. */
  public static Runnable change(
      World<?> world, SeededRandom chance, Consumer<MembershipPlan> steps) {
    SimulatedMember<?> leader = world.leader();
    if (leader == null) {
      return null;
    }
    MembershipPlan plan = new MembershipPlan(leader.view().membership());
    steps.accept(plan);
    return world.operator().carryOut(plan, chance) ? Fault.BY_ITSELF : null;
  }

  private static long any(IdSet ids, SeededRandom chance) {
    return ids.isEmpty() ? 0 : ids.at(chance.below(ids.size()));
  }

  private static void grow(World<?> world, SeededRandom chance, MembershipPlan plan) {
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

  private static void promote(SeededRandom chance, MembershipPlan plan) {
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

  private static void demote(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long voter = dispensable(world, chance, plan);
    if (voter != 0) {
      plan.demote(voter);
    }
  }

  private static void remove(World<?> world, SeededRandom chance, MembershipPlan plan) {
    long member =
        chance.oneIn(4)
            ? any(plan.untouched(plan.learners()), chance)
            : dispensable(world, chance, plan);
    if (member != 0) {
      plan.remove(member);
    }
  }

  private static void replace(SeededRandom chance, MembershipPlan plan, Operator<?> operator) {
    long old = any(plan.untouched(plan.voters()), chance);
    if (old != 0) {
      replace(chance, plan, operator, old);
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

  /** A new member comes, as a voter or to learn first. */
  public static Runnable growth(World<?> world, SeededRandom chance) {
    return change(world, chance, plan -> grow(world, chance, plan));
  }

  /** A learner is to vote. */
  public static Runnable promotion(World<?> world, SeededRandom chance) {
    return change(world, chance, plan -> promote(chance, plan));
  }

  /** A voter is to learn only. */
  public static Runnable demotion(World<?> world, SeededRandom chance) {
    return change(world, chance, plan -> demote(world, chance, plan));
  }

  /** A member goes, the leader perhaps. */
  public static Runnable removal(World<?> world, SeededRandom chance) {
    return change(world, chance, plan -> remove(world, chance, plan));
  }

  /** One goes and another comes, at once. */
  public static Runnable replacement(World<?> world, SeededRandom chance) {
    return change(world, chance, plan -> replace(chance, plan, world.operator()));
  }

  /** Whoever asks does not know who leads, what is in force by now, or who is a member at all. */
  public static Runnable mistake(World<?> world, SeededRandom chance) {
    SimulatedMember<?> asked = world.anyMember(chance);
    if (!asked.isUp() || asked.disk().isForeign()) {
      return null;
    }
    if (chance.oneIn(4)) {
      return asked.run(() -> asked.node().raiseFeatureLevel()) ? Fault.BY_ITSELF : null;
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
  public static Runnable reshuffle(World<?> world, SeededRandom chance) {
    return change(
        world,
        chance,
        plan -> {
          int steps = 2 + chance.below(MAX_STEPS - 1);
          for (int i = 0; i < steps; i++) {
            switch (chance.below(6)) {
              case 0 -> grow(world, chance, plan);
              case 1 -> promote(chance, plan);
              case 2 -> demote(world, chance, plan);
              case 3 -> remove(world, chance, plan);
              case 4 -> replace(chance, plan, world.operator());
              default -> describe(chance, plan);
            }
          }
        });
  }
}
