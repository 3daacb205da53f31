// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.txn;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;

/** Which transactions come before which. */
final class DependencyGraph {
  private final List<List<Dependency>> out = new ArrayList<>();
  private final Set<Edge> known = new HashSet<>();

  private record Edge(int from, int to, Dependency.Kind kind) {}

  DependencyGraph(int size) {
    for (int i = 0; i < size; i++) {
      out.add(new ArrayList<>());
    }
  }

  /** Adds a dependency, unless it is a transaction's on itself or there is one of its kind. */
  void add(Dependency dependency) {
    if (dependency.from() != dependency.to()
        && known.add(new Edge(dependency.from(), dependency.to(), dependency.kind()))) {
      out.get(dependency.from()).add(dependency);
    }
  }

  List<Dependency> from(int node) {
    return out.get(node);
  }

  /**
   * For each node the number of its strongly connected component, by dependencies of these kinds
   * (Tarjan, 1972; as a loop, so that long chains do no harm).
   */
  int[] components(Set<Dependency.Kind> kinds) {
    return new Tarjan(kinds).run();
  }

  private final class Tarjan {
    private final Set<Dependency.Kind> kinds;
    private final int[] index = new int[out.size()];
    private final int[] low = new int[out.size()];
    private final int[] component = new int[out.size()];
    private final int[] next = new int[out.size()];
    private final Deque<Integer> calls = new ArrayDeque<>();
    private final Deque<Integer> open = new ArrayDeque<>();
    private int visited;
    private int components;

    Tarjan(Set<Dependency.Kind> kinds) {
      this.kinds = kinds;
    }

    int[] run() {
      Arrays.fill(component, -1);
      for (int root = 0; root < out.size(); root++) {
        if (index[root] == 0) {
          enter(root);
          while (!calls.isEmpty()) {
            goOn(calls.peek());
          }
        }
      }
      return component;
    }

    private void enter(int node) {
      index[node] = ++visited;
      low[node] = index[node];
      open.push(node);
      calls.push(node);
    }

    private void goOn(int node) {
      while (next[node] < out.get(node).size()) {
        Dependency dependency = out.get(node).get(next[node]++);
        int to = dependency.to();
        if (!kinds.contains(dependency.kind())) {
          continue;
        }
        if (index[to] == 0) {
          enter(to);
          return;
        }
        if (component[to] < 0) {
          low[node] = Math.min(low[node], index[to]);
        }
      }
      leave(node);
    }

    private void leave(int node) {
      calls.pop();
      if (!calls.isEmpty()) {
        low[calls.peek()] = Math.min(low[calls.peek()], low[node]);
      }
      if (low[node] == index[node]) {
        int member;
        do {
          member = open.pop();
          component[member] = components;
        } while (member != node);
        components++;
      }
    }
  }

  /** A shortest way from one node to another over allowed nodes; null if there is none. */
  List<Dependency> path(int from, int to, EnumSet<Dependency.Kind> kinds, IntPredicate isAllowed) {
    Map<Integer, Dependency> came = new HashMap<>();
    Deque<Integer> queue = new ArrayDeque<>(List.of(from));
    while (!queue.isEmpty()) {
      int node = queue.remove();
      for (Dependency dependency : out.get(node)) {
        int next = dependency.to();
        if (kinds.contains(dependency.kind())
            && isAllowed.test(next)
            && came.putIfAbsent(next, dependency) == null) {
          if (next == to) {
            return way(came, from, to);
          }
          queue.add(next);
        }
      }
    }
    return null;
  }

  private static List<Dependency> way(Map<Integer, Dependency> came, int from, int to) {
    List<Dependency> way = new ArrayList<>();
    int node = to;
    do {
      way.add(came.get(node));
      node = came.get(node).from();
    } while (node != from);
    Collections.reverse(way);
    return way;
  }
}
