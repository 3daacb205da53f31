// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One group's parked waiters by key, and the order in which their queries run. A change of the
 * state costs constant time, however many wait.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class WaiterQueue {
  /** The waiters that have one key. */
  private static final class Query {
    final Set<Waiter<?>> waiters = new LinkedHashSet<>(2);

    /** The value of {@link WaiterQueue#changes} at its last run. */
    long seenChanges;
  }

  private final Map<Object, Query> byKey = new HashMap<>();

  /** All queries, starting with the one whose last run is the oldest. */
  private final Set<Query> rotation = new LinkedHashSet<>();

  /** Those with a new or an expired waiter, which need not wait for a whole rotation. */
  private final Set<Query> urgent = new LinkedHashSet<>();

  private long changes;
  private boolean wasUrgent;

  void add(Waiter<?> waiter) {
    Query query = byKey.computeIfAbsent(waiter.key, key -> new Query());
    query.waiters.add(waiter);
    rotation.add(query);
    urgent.add(query);
  }

  void remove(Waiter<?> waiter) {
    Query query = byKey.get(waiter.key);
    if (query != null && query.waiters.remove(waiter) && query.waiters.isEmpty()) {
      byKey.remove(waiter.key);
      rotation.remove(query);
      urgent.remove(query);
    }
  }

  /** Makes this waiter's query due, even if the state has not changed. */
  void expedite(Waiter<?> waiter) {
    Query query = byKey.get(waiter.key);
    if (query != null) {
      urgent.add(query);
    }
  }

  /** Makes every query due. */
  void onStateChanged() {
    changes++;
  }

  boolean isEmpty() {
    return byKey.isEmpty();
  }

  boolean hasDue() {
    return !urgent.isEmpty() || oldestOutdated() != null;
  }

  /** The waiters of the next due query, which then counts as run. Needs {@link #hasDue}. */
  List<Waiter<?>> takeDue() {
    // The two kinds alternate, so that a stream of new waiters cannot starve the parked ones.
    Query outdated = oldestOutdated();
    Query query =
        outdated != null && (wasUrgent || urgent.isEmpty()) ? outdated : urgent.iterator().next();
    wasUrgent = urgent.remove(query);
    query.seenChanges = changes;
    rotation.remove(query);
    rotation.add(query);
    return List.copyOf(query.waiters);
  }

  private @Nullable Query oldestOutdated() {
    Query oldest = rotation.isEmpty() ? null : rotation.iterator().next();
    return oldest != null && oldest.seenChanges < changes ? oldest : null;
  }
}
