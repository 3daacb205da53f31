// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.shard.Leftover.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the catalog stores for a shard id from feature level 3, beside its {@link Placement} if it
 * has one. Its components cannot change.
 *
 * @param configuration the latest that the shard's leader has reported
 * @param empty the hosts whose replica has no entries or no state, and no leader to supply them
 * @param leftovers by host
 * @param steps the moves of a resize that have not begun
 */
@NullMarked
record Inventory(
    Configuration configuration,
    Set<Long> empty,
    Map<Long, Leftover> leftovers,
    List<Placement.Move> steps) {
  static final Inventory NONE = new Inventory(Configuration.NONE, Set.of(), Map.of(), List.of());

  Inventory with(Configuration next) {
    return new Inventory(next, empty, leftovers, steps);
  }

  Inventory withSteps(List<Placement.Move> next) {
    return new Inventory(configuration, empty, leftovers, List.copyOf(next));
  }

  Inventory withEmpty(long host, boolean isEmpty) {
    Set<Long> next = new TreeSet<>(empty);
    if (isEmpty) {
      next.add(host);
    } else {
      next.remove(host);
    }
    return new Inventory(configuration, next, leftovers, steps);
  }

  Inventory withLeftover(long host, @Nullable Leftover leftover) {
    Map<Long, Leftover> next = new TreeMap<>(leftovers);
    next.compute(host, (key, old) -> leftover);
    return new Inventory(configuration, empty, next, steps);
  }

  /** The first leftover that waits for the leader's verdict, with its host. */
  Optional<Map.Entry<Long, Leftover>> pending() {
    return leftovers.entrySet().stream()
        .filter(each -> each.getValue().verdict() == Verdict.PENDING)
        .min(Map.Entry.comparingByKey());
  }

  /** Whether this host has a leftover that only the operator can remove. */
  boolean isKeptOn(long host) {
    Leftover leftover = leftovers.get(host);
    return leftover != null && leftover.verdict().keeps();
  }
}
