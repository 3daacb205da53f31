// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import static dev.balsa.raft.checker.txn.Dependency.Kind.REAL_TIME;
import static dev.balsa.raft.checker.txn.Dependency.Kind.RW;
import static dev.balsa.raft.checker.txn.Dependency.Kind.WR;
import static dev.balsa.raft.checker.txn.Dependency.Kind.WW;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Looks for cycles and names them by the kinds of dependencies on them. Of each name it finds one
 * in each component, and a short one.
 */
final class CycleSearch {
  /**
   * What makes a cycle one of a name: it has a dependency of one kind, and the others are of some.
   *
   * @param name the name
   * @param first of which kind one dependency is
   * @param others of which kinds all others are
   * @param missed how many reads it has at least that miss an overwrite
   */
  private record Pattern(
      Anomaly.Kind name, Dependency.Kind first, EnumSet<Dependency.Kind> others, int missed) {}

  /** Patterns that only certain dependencies may match, since they bind the weakest models. */
  private static final List<Pattern> PATTERNS =
      List.of(
          new Pattern(Anomaly.Kind.G0, WW, EnumSet.of(WW), 0),
          new Pattern(Anomaly.Kind.G1C, WR, EnumSet.of(WW, WR), 0));

  private static final List<Pattern> REAL_TIME_PATTERNS =
      List.of(
          new Pattern(Anomaly.Kind.G0_REAL_TIME, WW, EnumSet.of(WW, REAL_TIME), 0),
          new Pattern(Anomaly.Kind.G1C_REAL_TIME, WR, EnumSet.of(WW, WR, REAL_TIME), 0));

  private final int size;
  private final Map<Object, Set<Integer>> unorderedWriters;
  private final Consumer<Anomaly> undecided;
  private final List<Anomaly> found = new ArrayList<>();

  /** The dependencies that rest on real time. */
  private final Set<Dependency> timed = new HashSet<>();

  /** One transaction of each reported cycle that snapshot isolation forbids. */
  private final Set<Integer> reported = new HashSet<>();

  private DependencyGraph graph;

  CycleSearch(int size, Map<Object, Set<Integer>> unorderedWriters, Consumer<Anomaly> undecided) {
    this.undecided = undecided;
    this.size = size;
    this.unorderedWriters = unorderedWriters;
  }

  List<Anomaly> found() {
    return found;
  }

  /** The {@code inferred} dependencies hold only under snapshot isolation and stronger models. */
  void withoutTime(List<Dependency> certain, List<Dependency> inferred) {
    graph = new DependencyGraph(size);
    certain.forEach(graph::add);
    PATTERNS.forEach(this::search);
    inferred.forEach(graph::add);
    search(new Pattern(Anomaly.Kind.G_SINGLE, RW, EnumSet.of(WW, WR), 1));
    searchSnapshots(Anomaly.Kind.G_SINGLE, Anomaly.Kind.G_NONADJACENT);
    search(new Pattern(Anomaly.Kind.G2, RW, EnumSet.of(WW, WR, RW), 2));
  }

  /** Finds the cycles that need real time; call it after {@link #withoutTime}. */
  void withTime(
      List<Dependency> certain,
      List<Dependency> inferred,
      List<Dependency> time,
      List<Dependency> inferredFromTime) {
    timed.addAll(time);
    timed.addAll(inferredFromTime);
    graph = new DependencyGraph(size);
    certain.forEach(graph::add);
    time.forEach(graph::add);
    REAL_TIME_PATTERNS.forEach(this::search);
    inferred.forEach(graph::add);
    inferredFromTime.forEach(graph::add);
    search(new Pattern(Anomaly.Kind.G_SINGLE_REAL_TIME, RW, EnumSet.of(WW, WR, REAL_TIME), 1));
    searchSnapshots(Anomaly.Kind.G_SINGLE_REAL_TIME, Anomaly.Kind.G_NONADJACENT_REAL_TIME);
    search(new Pattern(Anomaly.Kind.G2_REAL_TIME, RW, EnumSet.allOf(Dependency.Kind.class), 2));
  }

  /** Finds the remaining violations of snapshot isolation, in components that have none yet. */
  private void searchSnapshots(Anomaly.Kind single, Anomaly.Kind nonadjacent) {
    SnapshotGraph snapshots = new SnapshotGraph(graph, size, reported);
    for (List<Dependency> cycle : snapshots.cycles()) {
      // A cycle with an inferred overwrite can have no anti-dependency. The read behind the
      // inference supplies one if the two versions are in the other order.
      found.add(Anomaly.of(count(cycle, RW) < 2 ? single : nonadjacent, cycle));
      reported.add(cycle.get(0).from());
    }
    snapshots.orderWrites(
        unorderedWriters,
        (transaction, explanation) -> {
          found.add(Anomaly.of(nonadjacent, explanation));
          reported.add(transaction);
        },
        reason -> undecided.accept(Anomaly.of(nonadjacent, reason)));
  }

  private void search(Pattern pattern) {
    EnumSet<Dependency.Kind> kinds = EnumSet.copyOf(pattern.others);
    kinds.add(pattern.first);
    int[] component = graph.components(kinds);
    // Tarjan numbers components in reverse topological order, so no path leads to a higher number.
    // Without this bound, each search that fails would visit the rest of a long history.
    int[] order = kinds.equals(pattern.others) ? component : graph.components(pattern.others);
    TreeSet<Integer> done = new TreeSet<>();
    for (int node = 0; node < size; node++) {
      for (Dependency first : graph.from(node)) {
        boolean isInside =
            first.kind() == pattern.first && component[first.to()] == component[node];
        if (isInside && !done.contains(component[node])) {
          List<Dependency> rest =
              graph.path(
                  first.to(),
                  node,
                  pattern.others,
                  next ->
                      component[next] == component[first.from()]
                          && order[next] >= order[first.from()]);
          if (rest != null && fits(pattern, first, rest)) {
            done.add(component[node]);
            add(pattern, first, rest);
          }
        }
      }
    }
  }

  /** A cycle that has another name as well is told by the simpler one. */
  private boolean fits(Pattern pattern, Dependency first, List<Dependency> rest) {
    long missed = count(rest, RW) + (first.kind() == RW ? 1 : 0);
    boolean needsTime = pattern.others.contains(REAL_TIME);
    return missed >= pattern.missed
        && (!needsTime || timed.contains(first) || rest.stream().anyMatch(timed::contains));
  }

  private static long count(List<Dependency> dependencies, Dependency.Kind kind) {
    return dependencies.stream().filter(one -> one.kind() == kind).count();
  }

  private void add(Pattern pattern, Dependency first, List<Dependency> rest) {
    List<Dependency> cycle = new ArrayList<>(List.of(first));
    cycle.addAll(rest);
    boolean isStaleRead =
        first.kind() == RW && rest.stream().allMatch(one -> one.kind() == REAL_TIME);
    found.add(Anomaly.of(isStaleRead ? Anomaly.Kind.STALE_READ : pattern.name, cycle));
    if (pattern.missed < 2) {
      reported.add(first.from());
    }
  }
}
