// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Describes this host's copy of the catalog, for diagnosis. */
@NullMarked
final class LocalViews {
  private LocalViews() {}

  /** For any thread, because a blocked state machine can hold up the dispatcher. */
  static Shards.LocalView of(Cluster cluster) {
    Catalog catalog = cluster.catalog();
    Set<Long> ids = new TreeSet<>(catalog.shards.keySet());
    ids.addAll(catalog.inventories.keySet());
    List<Shards.LocalView.Row> rows = new ArrayList<>();
    for (long id : ids) {
      try {
        rows.add(rowOf(cluster, id));
      } catch (ShardException e) {
        // A snapshot is replacing the catalog.
      }
    }
    return new Shards.LocalView(
        cluster.host(), rows, List.copyOf(catalog.draining), catalog.sizes.byGroup());
  }

  private static Shards.LocalView.Row rowOf(Cluster cluster, long id) {
    Catalog catalog = cluster.catalog();
    Inventory inventory = catalog.inventory(id);
    ShardInfo info = catalog.shards.containsKey(id) ? cluster.describe(id) : null;
    boolean hasNoJudge =
        info == null || !cluster.hasQuorum(id, info.replicas()) || cluster.isLost(id);
    return new Shards.LocalView.Row(
        id,
        info,
        inventory.configuration().founding(),
        catalog.refusals.holds(id) ? cluster.node().applicationVersion() : 0,
        cluster.unexpected(id).stream()
            .filter(copy -> inventory.isKeptOn(copy.host()) || hasNoJudge)
            .filter(copy -> copy.last().index() > 0)
            .toList());
  }
}
