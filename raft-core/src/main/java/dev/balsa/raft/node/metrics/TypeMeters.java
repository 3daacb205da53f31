// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.metrics;

import dev.balsa.raft.health.TypeNames;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Counts how often and for how long a host has run each type of command, or each type of query.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class TypeMeters {
  private static final int MAX_NAMES = 64;
  private static final String OTHER = "other";

  /** The totals of the types with this simple name. */
  public record Totals(String name, Meters.Count runs, Meters.Count nanos) {}

  private final Map<String, Totals> byName = new ConcurrentHashMap<>();

  /** Shared by a host's commands and queries; counts the names that are in use. */
  private final AtomicInteger names;

  TypeMeters(AtomicInteger names) {
    this.names = names;
  }

  public void add(Class<?> type, long runs, long nanos) {
    String name = TypeNames.of(type);
    Totals totals = byName.get(name);
    if (totals == null) {
      totals = addName(name);
    }
    totals.runs.add(runs);
    totals.nanos.add(nanos);
  }

  private synchronized Totals addName(String name) {
    boolean fits =
        byName.containsKey(name)
            || names.getAndUpdate(count -> Math.min(count + 1, MAX_NAMES)) < MAX_NAMES;
    return byName.computeIfAbsent(
        fits ? name : OTHER, key -> new Totals(key, new Meters.Count(), new Meters.Count()));
  }

  public Collection<Totals> all() {
    return byName.values();
  }
}
