// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.cluster.World;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Founds a shard a second time: further hosts call {@code group} where {@code join} was meant, and
 * are then added to the real one. The operator finds the conflict in their status, and follows the
 * remedy that it names.
 */
@NullMarked
final class ShardMistake {
  private static final int LIMIT_TIMEOUTS = 50;

  private final Fleet fleet;

  private final Turbulence turbulence;
  private final long group;
  private final List<Site> founders;
  private final List<Site> latecomers;

  ShardMistake(Fleet fleet, Turbulence turbulence, long group) {
    this.fleet = fleet;

    this.turbulence = turbulence;
    this.group = group;
    this.founders = fleet.members().subList(0, fleet.minority() + 1);
    this.latecomers = fleet.members().subList(founders.size(), fleet.members().size());
  }

  void make(SeededRandom chance) {
    fleet.groups().allowSecondFoundings();
    Members real = Fleet.membersOf(founders);
    founders.forEach(machine -> place(machine, new Site.Placement(real, false), false));
    fleet.recovery.requireServed("in a new shard");
    // The second list of founders may include one of the first.
    int first = founders.size() - chance.below(2);
    Members mistaken = Fleet.membersOf(fleet.members().subList(first, fleet.members().size()));
    latecomers.forEach(machine -> place(machine, new Site.Placement(mistaken, false), false));
    turbulence.last();
    latecomers.forEach(machine -> require(() -> addLearner(machine), "a learner is not added"));
    turbulence.last();
    require(
        () -> latecomers.stream().allMatch(this::hasJoinedOrReports),
        "a host neither joins the shard nor reports the conflict");
    List<Site> wrong = latecomers.stream().filter(machine -> !hasJoined(machine)).toList();
    wrong.forEach(this::delete);
    wrong.forEach(machine -> place(machine, new Site.Placement(real, true), true));
    fleet.recovery.requireServed("after the second founding was deleted");
    fleet.members().forEach(this::delete);
  }

  private void require(BooleanSupplier condition, String otherwise) {
    if (!fleet.await(fleet.timeouts(LIMIT_TIMEOUTS), condition)) {
      fleet.violated(Property.LIVENESS, otherwise + ":" + fleet.recovery.picture());
    }
  }

  private void place(Site machine, Site.Placement placement, boolean wasDeleted) {
    machine.groups.put(group, placement);
    Journals run = machine.program();
    if (run != null) {
      run.run(() -> run.add(group, wasDeleted));
    }
  }

  /** Asks for the change unless it is made; returns whether it has committed. */
  @SuppressWarnings("FutureReturnValueIgnored") // It is repeated until it has taken effect.
  private boolean addLearner(Site machine) {
    for (Site founder : founders) {
      Replica replica = founder.replica(group);
      if (replica != null && replica.view.isLeader()) {
        Membership membership = replica.view.membership();
        if (membership.contains(machine.id())) {
          return membership.id().index() <= replica.view.commit();
        }
        Member learner = Member.of(machine.id(), World.addressOf(machine.id()));
        MembershipChange change = MembershipChange.none().addLearner(learner);
        replica.run.run(() -> Objects.requireNonNull(replica.node).changeMembership(change));
      }
    }
    return false;
  }

  private boolean hasJoined(Site machine) {
    return fleet.foundings.real(group).equals(machine.volume().foundings.get(group));
  }

  private boolean hasJoinedOrReports(Site machine) {
    Replica replica = machine.replica(group);
    return hasJoined(machine)
        || (replica != null
            && !Objects.requireNonNull(replica.node).status().foundingConflict().isEmpty());
  }

  private void delete(Site machine) {
    require(() -> machine.replica(group) != null, "a host does not start the shard");
    Journals run = machine.program();
    if (run != null) {
      machine.groups.remove(group);
      CompletableFuture<Void> deleted = run.host().forceDeleteGroup(group);
      require(() -> deleted.isDone() && run.host().isDeleted(group), "a shard is not deleted");
      run.replicas.remove(group);
      machine.volume().foundings.remove(group);
    }
  }
}
