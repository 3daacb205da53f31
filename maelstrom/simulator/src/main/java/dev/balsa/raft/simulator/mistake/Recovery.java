// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the cluster must do by itself once the network is healed and no host is killed any more. */
@NullMarked
record Recovery(Fleet fleet) {
  /** In election timeouts. It allows for a full disk, a proof, a restart and a replacement. */
  private static final int LIMIT = 100;

  /** In election timeouts: until hosts have restarted, added their groups and met their peers. */
  private static final int SETTLE = 20;

  /** Every member must serve the real founding of each of its groups, and be bound in it. */
  void requireServed(String when) {
    requireServed(when, () -> false);
  }

  /** If they do not, and {@code remedy} says that the operator has acted, they must serve then. */
  void requireServed(String when, BooleanSupplier remedy) {
    if (awaitServed()) {
      return;
    }
    long rolledBack = fleet.copies.rolledBackMembers();
    if (fleet.copies.isForked() || rolledBack > (fleet.options().repair() ? fleet.minority() : 0)) {
      fleet.marks().on(Excuse.COPY_BLOCKS_ORIGINAL);
    } else if (!remedy.getAsBoolean() || !awaitServed()) {
      fleet.violated(
          Property.LIVENESS, "not every member serves the data " + when + ":" + picture());
    }
  }

  private boolean awaitServed() {
    List<Probe> probes = new ArrayList<>();
    for (Site machine : fleet.members()) {
      machine.groups.keySet().forEach(group -> probes.add(new Probe(machine, group)));
    }
    return fleet.await(
        fleet.timeouts(LIMIT),
        () -> probes.stream().filter(Probe::advance).count() == probes.size());
  }

  /** A write and then a read at one replica, repeated until both have succeeded. */
  private final class Probe {
    private final Site machine;
    private final long group;
    private @Nullable Replica asked;
    private boolean isServed;

    Probe(Site machine, long group) {
      this.machine = machine;
      this.group = group;
    }

    /** Returns whether the replica has served and is a full member. */
    boolean advance() {
      Replica replica = machine.replica(group);
      if (replica != null && !replica.equals(asked)) {
        asked = replica;
        isServed = false;
        fleet.clients.write(replica, wrote -> onWritten(replica, wrote));
      }
      return replica != null && isServed && isWhole(replica);
    }

    private void onWritten(Replica replica, boolean wrote) {
      if (wrote) {
        replica.run.site.later(0, () -> fleet.clients.read(replica, this::onEnd));
      } else {
        onEnd(false);
      }
    }

    private void onEnd(boolean succeeded) {
      isServed = succeeded;
      asked = succeeded ? asked : null;
    }
  }

  private boolean isWhole(Replica replica) {
    Membership membership = replica.view.membership();
    return replica.founding().equals(fleet.foundings.real(replica.group))
        && membership.featureLevel() > 0
        && membership.id().index() <= replica.view.commit()
        && membership.binds(replica.run.host().self())
        && membership.members().stream().allMatch(each -> each.memberId().incarnation() != 0)
        && !membership.isJoint()
        && membership.members().stream()
            .noneMatch(each -> each.autoPromote() && !membership.isVoter(each.id()))
        && replica.run.host().repairs().isEmpty();
  }

  /** A second founding that was made without these members must stop now that it can reach them. */
  void requireAccidentStops(List<Site> real) {
    fleet.pass(fleet.timeouts(SETTLE));
    for (Site machine : fleet.members()) {
      for (long group : machine.groups.keySet()) {
        Replica replica = machine.replica(group);
        if (replica != null && !real.isEmpty() && isSecond(replica)) {
          fleet.marks().on(Situation.ACCIDENT_STOPS);
          Consumer<Boolean> requireRefusal =
              served -> {
                if (served) {
                  fleet.violated(
                      Property.FOUNDING,
                      replica + " still serves a second founding beside the first:" + picture());
                }
              };
          fleet.clients.write(replica, requireRefusal);
          fleet.clients.read(replica, requireRefusal);
        }
      }
    }
    fleet.pass(fleet.timeouts(1));
  }

  /** Whether this replica holds a committed founding that is not the group's first. */
  boolean isSecond(Replica replica) {
    return replica.founding().isCommittedAt(replica.view.commit())
        && !fleet.foundings.isReal(replica.founding());
  }

  String picture() {
    StringBuilder text = new StringBuilder();
    for (Site machine : fleet.members()) {
      Journals run = machine.program();
      text.append("\n  ").append(machine.volume());
      text.append(run == null ? " is down" : " " + run.host().self() + " " + run.host().repairs());
      if (run != null) {
        run.replicas.forEach(
            (group, replica) ->
                text.append("\n    group " + group + " founding " + replica.founding())
                    .append(" " + replica.view.picture())
                    .append(" voters " + replica.view.membership().voters()));
      }
    }
    return text.toString();
  }
}
