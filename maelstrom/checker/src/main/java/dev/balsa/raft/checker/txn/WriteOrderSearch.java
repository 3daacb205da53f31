// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import dev.balsa.raft.checker.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order of starts and commits in which no two writers of a key overlap.
 *
 * <p>It keeps a topological order, and adds an edge only between writers that overlap in it. At a
 * dead end it retracts only the latest guess that led there (dynamic backtracking, Ginsberg 1993).
 * So a long history with local conflicts takes about linear time, though the problem is NP-hard.
 */
@NullMarked
final class WriteOrderSearch {
  /** Two transactions that write one key, so that one must commit before the other starts. */
  record Conflict(Object key, int one, int other) {
    @Override
    public String toString() {
      return "T" + one + " and T" + other + " to " + key;
    }
  }

  /** An edge holds until one of the guesses that it rests on is retracted. */
  private record Edge(int from, int to, Set<Integer> guesses) {}

  private final Map<Integer, List<Edge>> edges = new HashMap<>();
  private final List<Integer> order = new ArrayList<>();
  private final Map<Integer, Integer> positions = new HashMap<>();
  private final List<Conflict> guesses = new ArrayList<>();
  private final BitSet retracted = new BitSet();
  private final Set<Conflict> constrained = new LinkedHashSet<>();
  private long stepsLeft;

  /** In {@code split}, {@code 2t} starts and {@code 2t + 1} commits, and there is no cycle. */
  WriteOrderSearch(DependencyGraph split, List<Integer> transactions, long steps) {
    stepsLeft = steps;
    Map<Integer, Integer> predecessors = new HashMap<>();
    for (int one : transactions) {
      edges.put(2 * one, new ArrayList<>(List.of(new Edge(2 * one, 2 * one + 1, Set.of()))));
      edges.put(2 * one + 1, new ArrayList<>());
    }
    edges.forEach(
        (node, out) -> {
          split.from(node).forEach(one -> out.add(new Edge(node, one.to(), Set.of())));
          out.forEach(edge -> predecessors.merge(edge.to, 1, Integer::sum));
        });
    // Taking the lowest node first stays close to call order, in which few writers overlap.
    PriorityQueue<Integer> ready = new PriorityQueue<>();
    edges.keySet().stream().filter(node -> !predecessors.containsKey(node)).forEach(ready::add);
    while (!ready.isEmpty()) {
      int node = ready.remove();
      positions.put(node, order.size());
      order.add(node);
      for (Edge edge : edges(node)) {
        if (predecessors.merge(edge.to, -1, Integer::sum) == 0) {
          ready.add(edge.to);
        }
      }
    }
  }

  long stepsLeft() {
    return stepsLeft;
  }

  /** After a violation, conflicts that cannot all be ordered. */
  Collection<Conflict> constrained() {
    return constrained;
  }

  /** Returns {@code LINEARIZABLE} if there is an order. */
  Verdict run(Map<Object, List<Integer>> writersByKey) {
    boolean hasMoved = true;
    while (hasMoved) {
      hasMoved = false;
      for (Map.Entry<Object, List<Integer>> ofKey : writersByKey.entrySet()) {
        List<Integer> writers = ofKey.getValue();
        writers.sort(Comparator.comparingInt(writer -> position(2 * writer)));
        for (int i = 1; i < writers.size(); i++) {
          if (--stepsLeft < 0) {
            return Verdict.UNDECIDED;
          }
          int one = Math.min(writers.get(i - 1), writers.get(i));
          int other = Math.max(writers.get(i - 1), writers.get(i));
          if (position(2 * one + 1) > position(2 * other)
              && position(2 * other + 1) > position(2 * one)) {
            hasMoved = true;
            if (!separate(new Conflict(ofKey.getKey(), one, other))) {
              return Verdict.VIOLATION;
            }
          }
        }
      }
    }
    return Verdict.LINEARIZABLE;
  }

  /** Guesses call order. Returns false at a dead end that rests on no guess. */
  private boolean separate(Conflict first) {
    Set<Integer> cycle = add(first.one, first.other, Set.of(guesses.size()));
    if (cycle == null) {
      guesses.add(first);
      return true;
    }
    TreeSet<Integer> blamed = new TreeSet<>(cycle);
    Conflict conflict = first;
    while (true) {
      constrained.add(conflict);
      cycle = add(conflict.other, conflict.one, Set.copyOf(blamed));
      if (cycle == null) {
        return true;
      }
      blamed.addAll(cycle);
      Integer latest = blamed.pollLast();
      if (latest == null) {
        return false;
      }
      retracted.set(latest);
      conflict = guesses.get(latest);
    }
  }

  /**
   * Lets one transaction commit before another starts, and returns null. If that would close a
   * cycle, it changes nothing and returns the guesses on that cycle.
   */
  private @Nullable Set<Integer> add(int earlier, int later, Set<Integer> restsOn) {
    Edge added = new Edge(2 * earlier + 1, 2 * later, restsOn);
    int first = position(added.to);
    int last = position(added.from);
    Map<Integer, Edge> reached = new HashMap<>(Map.of(added.to, added));
    Deque<Integer> open = new ArrayDeque<>(List.of(added.to));
    while (!open.isEmpty() && !reached.containsKey(added.from)) {
      List<Edge> out = edges(open.remove());
      out.removeIf(edge -> edge.guesses.stream().anyMatch(retracted::get));
      for (Edge edge : out) {
        stepsLeft -= 1 + edge.guesses.size();
        if (position(edge.to) <= last && reached.putIfAbsent(edge.to, edge) == null) {
          open.add(edge.to);
        }
      }
    }
    if (reached.containsKey(added.from)) {
      Set<Integer> cycle = new TreeSet<>();
      for (Edge edge = reached.get(added.from);
          edge != null && edge.to != added.to;
          edge = reached.get(edge.from)) {
        cycle.addAll(edge.guesses);
      }
      return cycle;
    }
    edges(added.from).add(added);
    if (first < last) {
      // The sort is stable. It moves the start, and all that follows from it, behind the commit.
      order.subList(first, last + 1).sort(Comparator.comparing(reached::containsKey));
      for (int i = first; i <= last; i++) {
        positions.put(order.get(i), i);
      }
      stepsLeft -= last - first;
    }
    return null;
  }

  private List<Edge> edges(int node) {
    return Objects.requireNonNull(edges.get(node));
  }

  private int position(int node) {
    return Objects.requireNonNull(positions.get(node));
  }
}
