// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Finds violations of snapshot isolation, which allows a dependency cycle only if two of its
 * anti-dependencies are adjacent (Cerone and Gotsman, "Analysing Snapshot Isolation", 2016).
 *
 * <p>Transaction {@code t} becomes two nodes. An anti-dependency arrives at {@code 2t + 1}, and
 * none leaves from there; all other dependencies arrive at {@code 2t}. Every cycle is then a
 * violation.
 */
@NullMarked
final class SnapshotGraph {
  private static final EnumSet<Dependency.Kind> ALL = EnumSet.allOf(Dependency.Kind.class);

  /** The search for an order of writes is exponential. Past these limits it reports nothing. */
  private static final long MAX_STEPS = 5_000_000;

  /** Each component still gets these, so that a hard one cannot hide a plain violation. */
  private static final long MIN_STEPS_PER_COMPONENT = 10_000;

  private static final int MAX_CONFLICTS = 1_000;

  /** Two transactions that write one key, so that one must commit before the other starts. */
  record Conflict(Object key, int one, int other) {
    @Override
    public String toString() {
      return "T" + one + " and T" + other + " to " + key;
    }
  }

  private final DependencyGraph split;

  /** By transaction, its strongly connected component in the dependency graph. */
  private final int[] component;

  private final Set<Integer> skipped = new HashSet<>();
  private long stepsLeft = MAX_STEPS;

  /** Leaves out the components of the {@code reported} transactions. */
  SnapshotGraph(DependencyGraph graph, int size, Set<Integer> reported) {
    component = graph.components(ALL);
    reported.forEach(one -> skipped.add(component[one]));
    split = new DependencyGraph(2 * size);
    for (int from = 0; from < size; from++) {
      for (Dependency one : graph.from(from)) {
        if (component[from] == component[one.to()] && !skipped.contains(component[from])) {
          boolean isAnti = one.kind() == Dependency.Kind.RW;
          split.add(between(2 * from, 2 * one.to() + (isAnti ? 1 : 0), one));
          if (!isAnti) {
            split.add(between(2 * from + 1, 2 * one.to(), one));
          }
        }
      }
    }
  }

  private static Dependency between(int from, int to, Dependency like) {
    return new Dependency(from, to, like.kind(), like.key(), like.before(), like.after());
  }

  /** One forbidden cycle of each component that has any. */
  List<List<Dependency>> cycles() {
    int[] parts = split.components(ALL);
    List<List<Dependency>> cycles = new ArrayList<>();
    for (int node = 0; node < parts.length; node++) {
      int part = parts[node];
      if (split.from(node).stream().anyMatch(one -> parts[one.to()] == part)
          && skipped.add(component[node / 2])) {
        cycles.add(
            split.path(node, node, ALL, next -> parts[next] == part).stream()
                .map(one -> between(one.from() / 2, one.to() / 2, one))
                .toList());
      }
    }
    return cycles;
  }

  /**
   * The conflicts of each component in which every order of the writers closes a cycle. Call it
   * after {@link #cycles}. Writers in different components can follow the components' order.
   */
  List<List<Conflict>> unorderable(Map<Object, Set<Integer>> writersByKey) {
    Map<Integer, List<Conflict>> byComponent = new TreeMap<>();
    writersByKey.forEach(
        (key, writers) -> {
          Map<Integer, List<Integer>> earlier = new HashMap<>();
          for (int writer : writers) {
            int part = component[writer];
            List<Integer> others = earlier.computeIfAbsent(part, ignored -> new ArrayList<>());
            List<Conflict> all = byComponent.computeIfAbsent(part, ignored -> new ArrayList<>());
            others.stream()
                .limit(MAX_CONFLICTS - all.size())
                .forEach(other -> all.add(new Conflict(key, other, writer)));
            others.add(writer);
          }
        });
    byComponent.keySet().removeAll(skipped);
    return byComponent.values().stream().filter(all -> !canOrder(all)).toList();
  }

  private boolean canOrder(List<Conflict> all) {
    stepsLeft = Math.max(stepsLeft, MIN_STEPS_PER_COMPONENT);
    return canOrder(all, new ArrayList<>());
  }

  /** Backtracks; {@code chosen} holds the first conflicts, each with its earlier writer first. */
  private boolean canOrder(List<Conflict> all, List<Conflict> chosen) {
    if (chosen.size() == all.size() || stepsLeft < 0) {
      return true;
    }
    Conflict next = all.get(chosen.size());
    for (Conflict order :
        List.of(next, new Conflict(next.key, /* one= */ next.other, /* other= */ next.one))) {
      if (!reaches(order.other, order.one, chosen)) {
        chosen.add(order);
        if (canOrder(all, chosen)) {
          return true;
        }
        chosen.remove(chosen.size() - 1);
      }
    }
    return false;
  }

  private boolean reaches(int from, int to, List<Conflict> chosen) {
    Set<Integer> visited = new HashSet<>();
    Deque<Integer> open = new ArrayDeque<>(List.of(2 * from));
    while (!open.isEmpty()) {
      int node = open.remove();
      if (node / 2 == to) {
        return true;
      }
      if (visited.add(node)) {
        stepsLeft -= split.from(node).size() + chosen.size() + 1L;
        split.from(node).forEach(one -> open.add(one.to()));
        for (Conflict order : chosen) {
          if (order.one == node / 2) {
            open.add(2 * order.other);
          }
        }
      }
    }
    return false;
  }
}
