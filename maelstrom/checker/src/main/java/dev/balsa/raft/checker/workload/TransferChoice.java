// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.workload.PossibleSums.Answer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a subset of transfers that changes each account by a given amount. That problem is
 * NP-complete, so the answer may be unknown.
 *
 * <p>The search is a branch and bound. It first lets each transfer move any part of its amount,
 * which is a flow problem. It then fixes a transfer that moves only a part to all or to nothing,
 * routes the difference through the others, and backtracks if that is impossible.
 *
 * <p>One bad choice early on can cost most of the steps, so the search starts over in another
 * order, with a growing limit. An instance is one such attempt.
 */
@NullMarked
final class TransferChoice {
  /**
   * No attempt begins once the search has looked at transfers this often, about a second's work.
   */
  private static final long MAX_STEPS = 100_000_000;

  /** The first attempt's limit. Most searches among a hundred transfers need fewer steps. */
  private static final long FIRST_STEPS = 20_000;

  /** A transfer of a positive amount, and how much of it the current flow moves. */
  private static final class Edge {
    final int from;
    final int to;
    final long amount;
    long moved;

    /** How many of its two values the search has tried on the current path. */
    int tried;

    Edge(int from, int to, long amount) {
      this.from = from;
      this.to = to;
      this.amount = amount;
    }

    int otherEnd(int account) {
      return account == from ? to : from;
    }

    /** How much more can leave this account by this edge. */
    long capacityFrom(int account) {
      if (tried > 0) {
        return 0;
      }
      return account == from ? amount - moved : moved;
    }
  }

  private final List<Edge> edges = new ArrayList<>();
  private final List<List<Edge>> edgesOf = new ArrayList<>();

  /** By account, what it has yet to pay; negative if it has yet to receive. */
  private final long[] excess;

  private long steps;

  private TransferChoice(List<String> accounts, List<BankCheck.Input> transfers, long[] changes) {
    excess = Arrays.stream(changes).map(change -> -change).toArray();
    accounts.forEach(account -> edgesOf.add(new ArrayList<>()));
    for (BankCheck.Input transfer : transfers) {
      int from = accounts.indexOf(transfer.from());
      int to = accounts.indexOf(transfer.to());
      long amount = transfer.amount();
      edges.add(amount < 0 ? new Edge(to, from, -amount) : new Edge(from, to, amount));
    }
    // Small amounts fit most differences, so paths take them first and branches take them last.
    edges.sort(Comparator.comparingLong(edge -> edge.amount));
    for (Edge edge : edges) {
      edgesOf.get(edge.from).add(edge);
      edgesOf.get(edge.to).add(edge);
    }
  }

  /**
   * Whether some of these transfers together cause these changes.
   *
   * @param accounts all that the transfers name
   * @param changes by position in {@code accounts}
   */
  static Answer explains(List<String> accounts, List<BankCheck.Input> transfers, long[] changes) {
    double volume = transfers.stream().mapToDouble(one -> Math.abs((double) one.amount())).sum();
    if (volume > 0x1p61) {
      return Answer.UNKNOWN; // An excess could overflow.
    }
    List<BankCheck.Input> order = new ArrayList<>(transfers);
    Answer answer = Answer.UNKNOWN;
    for (long spent = 0; answer == Answer.UNKNOWN && spent < MAX_STEPS; ) {
      TransferChoice attempt = new TransferChoice(accounts, order, changes);
      answer = attempt.search(FIRST_STEPS + spent / 8);
      spent += attempt.steps;
      shuffle(order, spent);
    }
    return answer;
  }

  /** A Fisher-Yates shuffle that depends on the seed alone, so that a verdict always repeats. */
  private static void shuffle(List<BankCheck.Input> order, long seed) {
    long state = seed;
    for (int i = order.size() - 1; i > 0; i--) {
      // Knuth's linear congruential generator from MMIX. Its high bits are the best.
      state = state * 6364136223846793005L + 1442695040888963407L;
      Collections.swap(order, i, (int) ((state >>> 33) % (i + 1)));
    }
  }

  private Answer search(long limit) {
    if (!route()) {
      return Answer.NO;
    }
    // The first flow is always completed. A history whose flow is costly gets as much again.
    long maxSteps = 2 * steps + limit;
    Deque<Edge> fixed = new ArrayDeque<>();
    while (steps < maxSteps) {
      if (route()) {
        Edge partial = tightestPartial();
        if (partial == null) {
          return Answer.YES;
        }
        fixed.push(partial);
        fix(partial, 2 * partial.moved > partial.amount);
        continue;
      }
      while (!fixed.isEmpty() && fixed.element().tried == 2) {
        fixed.pop().tried = 0;
      }
      if (fixed.isEmpty()) {
        return Answer.NO;
      }
      fix(fixed.element(), fixed.element().moved == 0);
    }
    return Answer.UNKNOWN;
  }

  /** Of the edges that move only a part, the one whose account has the fewest choices left. */
  private @Nullable Edge tightestPartial() {
    int[] choices = new int[excess.length];
    for (Edge edge : edges) {
      if (edge.tried == 0) {
        choices[edge.from]++;
        choices[edge.to]++;
      }
    }
    steps += edges.size();
    return edges.stream()
        .filter(edge -> edge.moved > 0 && edge.moved < edge.amount)
        .min(
            Comparator.<Edge>comparingInt(edge -> Math.min(choices[edge.from], choices[edge.to]))
                .thenComparingLong(edge -> -edge.amount))
        .orElse(null);
  }

  private void fix(Edge edge, boolean isApplied) {
    edge.tried++;
    push(edge, edge.from, (isApplied ? edge.amount : 0) - edge.moved);
  }

  private void push(Edge edge, int account, long amount) {
    edge.moved += account == edge.from ? amount : -amount;
    excess[account] -= amount;
    excess[edge.otherEnd(account)] += amount;
  }

  /** Settles every excess through the edges that are not fixed; false if that is impossible. */
  private boolean route() {
    for (int account = 0; account < excess.length; account++) {
      while (excess[account] > 0) {
        if (!augmentFrom(account)) {
          return false;
        }
      }
    }
    return Arrays.stream(excess).allMatch(rest -> rest == 0);
  }

  /** Moves money along a shortest path to an account that lacks some; false if there is none. */
  private boolean augmentFrom(int source) {
    Edge[] reachedBy = new Edge[excess.length];
    Deque<Integer> open = new ArrayDeque<>(List.of(source));
    while (!open.isEmpty()) {
      int account = open.remove();
      for (Edge edge : edgesOf.get(account)) {
        steps++;
        int next = edge.otherEnd(account);
        if (next != source && reachedBy[next] == null && edge.capacityFrom(account) > 0) {
          reachedBy[next] = edge;
          if (excess[next] < 0) {
            pushAlong(reachedBy, source, next);
            return true;
          }
          open.add(next);
        }
      }
    }
    return false;
  }

  private void pushAlong(Edge[] reachedBy, int source, int sink) {
    long amount = Math.min(excess[source], -excess[sink]);
    for (int at = sink; at != source; at = reachedBy[at].otherEnd(at)) {
      amount = Math.min(amount, reachedBy[at].capacityFrom(reachedBy[at].otherEnd(at)));
    }
    for (int at = sink; at != source; at = reachedBy[at].otherEnd(at)) {
      push(reachedBy[at], reachedBy[at].otherEnd(at), amount);
    }
  }
}
