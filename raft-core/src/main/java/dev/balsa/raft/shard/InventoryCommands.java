// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.shard.Leftover.Verdict;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Applies the catalog's commands that use an {@link Inventory}.
 *
 * <p><b>Threads.</b> As {@link Catalog}.
 */
@NullMarked
record InventoryCommands(Catalog catalog) {
  void apply(Change.OfInventory change, long index) {
    long id = change.shard();
    Placement shard = catalog.shards.get(id);
    long operation = shard == null ? 0 : shard.operation();
    Inventory inventory = catalog.inventory(id);
    if (change instanceof Change.Resize resize) {
      resize(resize, index);
    } else if (change instanceof Change.Configured report && report.operation() == operation) {
      catalog.put(id, inventory.with(report.configuration()));
    } else if (change instanceof Change.Corrected correction) {
      if (correction.operation() != operation) {
        throw changedMeanwhile(id);
      }
      place(id, correction.configuration(), correction.replicas(), index);
    } else if (change instanceof Change.Recovered recovery) {
      Configuration old = inventory.configuration();
      if (old.founding().isNone() || recovery.configuration().supersedes(old)) {
        place(id, recovery.configuration(), recovery.replicas(), index);
      }
    } else if (change instanceof Change.Restore restore) {
      // A replica may have returned, or an earlier restore may have begun to take writes.
      if (restore.operation() != operation
          || !restore.recorded().equals(inventory.configuration())
          || !inventory.empty().containsAll(restore.empty())) {
        throw changedMeanwhile(id);
      }
      place(id, Configuration.announced(restore.founding()), restore.replicas(), index);
    } else if (change instanceof Change.Replace replace) {
      replace(replace, index);
    } else if (change instanceof Change.Stopped stopped
        && stopped.operation() == operation
        && catalog.restorerOf(id) != 0) {
      catalog.put(id, inventory.withEmpty(stopped.host(), true));
    } else if (change instanceof Change.SetEmpty set
        // Otherwise a late report could count as the confirmation that a replica has stopped.
        && (catalog.restorerOf(id) == 0 || catalog.restorerOf(id) == set.host())
        && catalog.live(id).hosts().contains(set.host())) {
      catalog.put(id, inventory.withEmpty(set.host(), set.isEmpty()));
    } else if (change instanceof Change.Stored stored) {
      store(stored, inventory, index);
    } else if (change instanceof Change.Decided decided) {
      decide(decided, inventory);
    }
  }

  private void replace(Change.Replace replace, long index) {
    long id = replace.shard();
    Placement shard = catalog.known(id);
    if (replace.operation() != shard.operation()
        || !replace.recorded().equals(catalog.inventory(id).configuration())) {
      throw changedMeanwhile(id);
    }
    replace.replicas().forEach(catalog::requireNotRemoved);
    catalog.put(id, shard.in(Phase.READY));
    place(id, Configuration.announced(replace.founding()), replace.replicas(), index);
    catalog.put(
        id,
        catalog
            .known(id)
            .with(index, Phase.READY, new Placement.Move(replace.host(), replace.host(), 0)));
  }

  private void resize(Change.Resize resize, long index) {
    long id = resize.shard();
    catalog.requireIdle(id);
    if (!catalog.live(id).replicas().equals(resize.replicas())) {
      throw changedMeanwhile(id);
    }
    resize.steps().forEach(step -> catalog.requireTarget(id, step.to()));
    catalog.put(id, catalog.inventory(id).withSteps(resize.steps()));
    catalog.maybeContinueResize(id, index);
  }

  /** Marks no replica as obsolete: the hosts that drop out report theirs as leftovers. */
  private void place(long id, Configuration configuration, List<Long> replicas, long index) {
    Placement old = catalog.shards.containsKey(id) ? catalog.live(id) : null;
    List<Long> hosts = replicas.stream().sorted().toList();
    // The version is confirmed again, because this history may not have the last raise.
    catalog.refusals = catalog.refusals.without(id, Integer.MAX_VALUE);
    catalog.put(
        id,
        new Placement(
            index,
            Phase.READY,
            hosts,
            Placement.Move.NONE,
            Map.of(),
            old != null && old.isAdopted(),
            new TreeSet<>(hosts),
            1,
            ""));
    // A verdict holds only for the history that it was compared with.
    Map<Long, Leftover> leftovers = new TreeMap<>(catalog.inventory(id).leftovers());
    hosts.forEach(leftovers::remove);
    leftovers.replaceAll((host, each) -> new Leftover(each.copy(), index, Verdict.PENDING));
    catalog.put(id, new Inventory(configuration, Set.of(), leftovers, List.of()));
  }

  private void store(Change.Stored stored, Inventory inventory, long index) {
    catalog.requireNotRemoved(stored.host());
    Leftover old = inventory.leftovers().get(stored.host());
    // The operator's decision outlasts a restart, but does not cover a copy that has changed.
    boolean isDiscarded =
        old != null
            && old.verdict() == Verdict.DISCARDED
            && stored.copy().equals(Optional.of(old.copy()));
    Verdict verdict = isDiscarded ? Verdict.DISCARDED : Verdict.PENDING;
    Leftover next = stored.copy().map(copy -> new Leftover(copy, index, verdict)).orElse(null);
    catalog.put(stored.shard(), inventory.withLeftover(stored.host(), next));
  }

  private void decide(Change.Decided decided, Inventory inventory) {
    long id = decided.shard();
    Leftover leftover = inventory.leftovers().get(decided.host());
    if (leftover == null
        || leftover.report() != decided.report()
        || (leftover.verdict() != Verdict.PENDING && decided.verdict() != Verdict.DISCARDED)) {
      throw changedMeanwhile(id);
    }
    catalog.put(id, inventory.withLeftover(decided.host(), leftover.with(decided.verdict())));
    if (decided.verdict().keeps()) {
      Placement shard = catalog.known(id);
      if (shard.phase() == Phase.JOINING && shard.move().to() == decided.host()) {
        catalog.cancel(id);
      }
      if (catalog.known(id).obsolete().containsKey(decided.host())) {
        catalog.put(id, catalog.known(id).withoutObsolete(decided.host()));
      }
    }
  }

  private static ShardException changedMeanwhile(long id) {
    return new ShardException(
        Reason.BUSY, "shard " + id + " has changed during the call; check it and try again");
  }
}
