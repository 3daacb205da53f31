// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import dev.balsa.raft.checker.Verdict;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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

  /** The search for an order of writes can be exponential. All components share these steps. */
  private static final long MAX_STEPS = 5_000_000;

  /** Each component still gets these, so that neither a hard one nor a long history starves it. */
  private static final long MIN_STEPS_PER_TRANSACTION = 5_000;

  private final DependencyGraph split;

  /** By transaction, its strongly connected component in the dependency graph. */
  private final int[] component;

  private final Set<Integer> skipped = new HashSet<>();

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
   * Reports each component in which every order of the writers closes a cycle, with one of its
   * transactions, and each in which the search gives up. Call it after {@link #cycles}. Writers in
   * different components can follow the components' order.
   */
  void orderWrites(
      Map<Object, Set<Integer>> writersByKey,
      BiConsumer<Integer, String> violated,
      Consumer<String> undecided) {
    Map<Integer, List<Integer>> members = new HashMap<>();
    for (int one = 0; one < component.length; one++) {
      members.computeIfAbsent(component[one], ignored -> new ArrayList<>()).add(one);
    }
    members.entrySet().removeIf(one -> one.getValue().size() < 2 || skipped.contains(one.getKey()));
    Map<Integer, Map<Object, List<Integer>>> byComponent = new TreeMap<>();
    writersByKey.forEach(
        (key, writers) -> {
          for (int writer : writers) {
            if (members.containsKey(component[writer])) {
              byComponent
                  .computeIfAbsent(component[writer], ignored -> new LinkedHashMap<>())
                  .computeIfAbsent(key, ignored -> new ArrayList<>())
                  .add(writer);
            }
          }
        });
    long stepsLeft = MAX_STEPS;
    for (Map.Entry<Integer, Map<Object, List<Integer>>> part : byComponent.entrySet()) {
      List<Integer> all = members.getOrDefault(part.getKey(), List.of());
      long steps = Math.max(stepsLeft, MIN_STEPS_PER_TRANSACTION * all.size());
      WriteOrderSearch search = new WriteOrderSearch(split, all, steps);
      Verdict verdict = search.run(part.getValue());
      stepsLeft -= steps - search.stepsLeft();
      if (verdict == Verdict.VIOLATION) {
        violated.accept(
            all.get(0),
            "every order of these writes closes a cycle without adjacent anti-dependencies: "
                + search.constrained());
      } else if (verdict == Verdict.UNDECIDED) {
        undecided.accept(
            "%s steps did not suffice to order the writes of %s transactions that depend on T%s"
                .formatted(steps, all.size(), all.get(0)));
      }
    }
  }
}
