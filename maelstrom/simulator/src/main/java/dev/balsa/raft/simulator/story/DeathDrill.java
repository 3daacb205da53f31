// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.story;

import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.fault.MembershipFaults;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** The voters of one group die one after another, and no operator acts after the first death. */
@NullMarked
public final class DeathDrill {
  private static final int SPARES = 2;

  private final World<?> world;
  private final SeededRandom random;
  private final long replaceAfterNanos;

  /** By member: what brings it back. */
  private final TreeMap<Long, Runnable> dead = new TreeMap<>();

  private DeathDrill(World<?> world, SeededRandom random) {
    this.world = world;
    this.random = random;
    this.replaceAfterNanos = world.options().replaceAfter().toNanos();
  }

  /** Lets time pass until the drill has ended. */
  public static Runnable run(World<?> world, SeededRandom random) {
    new DeathDrill(world, random).run();
    return Fault.BY_ITSELF;
  }

  private void run() {
    require("the group does not get its spares", this::addSpares);
    IdSet voters = world.configuration().voters();
    for (int i = 0; i < SPARES; i++) {
      killVoter();
      requireTolerance(voters.size());
    }
    killVoter();
    voters = world.configuration().voters();
    world.pass(2 * replaceAfterNanos);
    if (!world.configuration().voters().equals(voters)) {
      violated("the voters have changed although no spare is left");
    }
    // A replaced member still votes in its own configuration, and must become the spare.
    long replaced = world.configuration().learners().at(random.below(SPARES));
    dead.getOrDefault(replaced, () -> {}).run();
    dead.remove(replaced);
    requireTolerance(voters.size());
    dead.values().forEach(Runnable::run);
  }

  private boolean addSpares() {
    if (world.configuration().learners().size() == SPARES) {
      return !world.needsAllFounders();
    }
    if (world.configuration().isBound()
        && world.checkers().configurations().uncommitted().isEmpty()) {
      MembershipFaults.change(MembershipFaults::addSpare).begin(world, random);
    }
    world.pass(world.timeouts(4));
    return false;
  }

  private void killVoter() {
    world.pass(random.between(0, replaceAfterNanos));
    IdSet voters = world.configuration().voters();
    long victim = voters.at(random.below(voters.size()));
    dead.put(victim, world.member(victim).keepDown());
  }

  private void requireTolerance(int voters) {
    require(
        "the group does not get " + voters + " running voters again",
        () -> {
          Membership now = world.configuration();
          return !now.isJoint()
              && now.voters().size() == voters
              && dead.keySet().stream().noneMatch(now::isVoter);
        });
  }

  private void require(String problem, BooleanSupplier condition) {
    if (!world.await(2 * replaceAfterNanos + world.timeouts(Story.SOMEDAY), condition)) {
      violated(problem);
    }
  }

  private void violated(String problem) {
    world.violated(
        Property.REPLACEMENT,
        "%s: members %s are dead in %s".formatted(problem, dead.keySet(), world.configuration()));
  }
}
