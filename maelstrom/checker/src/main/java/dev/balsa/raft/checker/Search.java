// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Looks for a linearization of one part's operations: the search of Wing and Gong (1993) with the
 * memory of configurations that Lowe added ("Testing for linearizability", 2017).
 *
 * <p>One operation after the other is placed in the order that is built, each before the deadline
 * of all that are not placed yet, and each only where the model answers as the service did. Where
 * nothing can be placed, the last one is taken back. The search is a loop over a stack of its own,
 * so that the length of a history is bounded by memory alone.
 *
 * <p>Operations that failed are left out. Those of unknown outcome may be placed anywhere behind
 * their call, or not at all. They are tried where no certain operation fits, first one of them,
 * then two, and so on: {@link Visited} then knows most larger sets before they are looked at.
 */
final class Search<S, I, O> {
  private static final int NONE = -1;

  /**
   * A state that the certain operations placed so far can lead to.
   *
   * @param state the state
   * @param unknown the operations of unknown outcome that are placed, a bit each
   * @param placed the last one of them; {@link #NONE} if none was placed since the last certain one
   * @param before the state before that one; null if there was none
   */
  private record Point<S>(S state, long[] unknown, int placed, Point<S> before) {}

  /** A set of certain operations that are placed, and what may come next. */
  private final class Frame {
    private final int placed;
    private final int[] candidates = readsFirst(remaining.candidates());
    private final int unknownLimit;

    /** The frame before this one, and its point from which this was placed; null in the first. */
    private final Frame parent;

    private final Point<S> origin;

    /** The highest certain operation placed so far. */
    private final int highest;

    /** The states that the unknown operations lead to; those with fewer of them come first. */
    private final Deque<Point<S>> points = new ArrayDeque<>();

    private int tried;

    /**
     * Whether an order from the current point, if there is any, begins with what was tried last.
     */
    private boolean isSettled;

    Frame(Frame parent, int placed, int highest, Point<S> first) {
      this.placed = placed;
      this.highest = highest;
      this.parent = parent;
      this.origin = parent == null ? null : parent.points.element();
      this.unknownLimit =
          unknownBefore(remaining.deadline(), parent == null ? 0 : parent.unknownLimit);
      points.add(first);
    }
  }

  private final Model<S, I, O> model;
  private final Spending spending;
  private final List<Operation<I, O>> certain = new ArrayList<>();
  private final List<Operation<I, O>> unknown = new ArrayList<>();
  private final Remaining remaining;
  private final Visited<S> visited;
  private final List<Frame> path = new ArrayList<>();
  private final long[] placed;

  /** The deepest dead end: the latest deadline that no order gets past. */
  private long furthestDeadline = -1;

  private int furthestLength;
  private Frame furthest;

  Search(Model<S, I, O> model, List<Operation<I, O>> operations, Spending spending) {
    this.model = model;
    this.spending = spending;
    for (Operation<I, O> operation : operations) {
      switch (operation.outcome()) {
        case OK -> certain.add(operation);
        case UNKNOWN -> addUnknown(operation);
        case FAILED -> {}
      }
    }
    this.remaining = new Remaining(certain);
    this.visited = new Visited<>(spending);
    this.placed = new long[words(certain.size())];
  }

  private void addUnknown(Operation<I, O> operation) {
    // A read that nobody saw the result of says nothing.
    if (!model.isReadOnly(operation.input())) {
      unknown.add(operation);
    }
  }

  private static int words(int bits) {
    return (bits + Long.SIZE - 1) / Long.SIZE;
  }

  Verdict run() {
    return runUntil(Long.MAX_VALUE);
  }

  /** Returns null if it paused at this total of spent steps. The next call continues from there. */
  Verdict runUntil(long pauseAtSteps) {
    Verdict verdict = search(pauseAtSteps);
    if (verdict != null) {
      visited.clear();
    }
    return verdict;
  }

  /** About how much memory the search holds. */
  long bytes() {
    return visited.bytes();
  }

  private Verdict search(long pauseAtSteps) {
    if (path.isEmpty()) {
      Point<S> begin = new Point<>(model.initial(), new long[words(unknown.size())], NONE, null);
      path.add(new Frame(null, NONE, NONE, begin));
    }
    while (!remaining.isEmpty()) {
      // An exhausted budget may have cut placeUnknown short. Continuing would miss those orders.
      if (spending.steps() >= pauseAtSteps && !spending.isExhausted()) {
        return null;
      }
      if (!spending.step()) {
        return Verdict.UNDECIDED;
      }
      Frame top = path.get(path.size() - 1);
      Point<S> point = top.points.peek();
      if (point == null) {
        noteDeadEnd(top);
        if (top.placed == NONE) {
          return Verdict.VIOLATION;
        }
        path.remove(path.size() - 1);
        takeBack(top.placed);
      } else if (top.tried < top.candidates.length) {
        tryToPlace(top.candidates[top.tried++], top, point);
      } else {
        if (!top.isSettled) {
          placeUnknown(top, point);
        }
        nextPoint(top);
      }
    }
    return Verdict.LINEARIZABLE;
  }

  private void nextPoint(Frame frame) {
    frame.points.remove();
    frame.tried = 0;
    frame.isSettled = false;
  }

  private void tryToPlace(int candidate, Frame top, Point<S> point) {
    Operation<I, O> operation = certain.get(candidate);
    Model.Step<S, O> step = model.step(point.state, operation.input());
    if (!model.accepts(operation.input(), step.output(), operation.output())) {
      return;
    }
    place(candidate);
    int highest = Math.max(top.highest, candidate);
    Point<S> next = new Point<>(step.state(), point.unknown, NONE, null);
    boolean isNew = remaining.isEmpty() || isNew(next, highest);
    if (isNew) {
      path.add(new Frame(top, candidate, highest, next));
    } else {
      takeBack(candidate);
    }
    if (model.isReadOnly(operation.input())) {
      // What fits here and changes nothing can stay here: an order that has it later is as good
      // with
      // it moved to this place. So nothing else need be tried instead, and no unknown operation.
      top.tried = top.candidates.length;
      top.isSettled = true;
    }
  }

  private void placeUnknown(Frame top, Point<S> point) {
    for (int i = 0; i < top.unknownLimit && spending.step(); i++) {
      if ((point.unknown[i / Long.SIZE] & 1L << i) == 0) {
        long[] more = point.unknown.clone();
        more[i / Long.SIZE] |= 1L << i;
        S state = model.step(point.state, unknown.get(i).input()).state();
        Point<S> next = new Point<>(state, more, i, point);
        if (isNew(next, top.highest)) {
          top.points.add(next);
        }
      }
    }
  }

  private boolean isNew(Point<S> point, int highest) {
    int firstWord = remaining.first() / Long.SIZE;
    return visited.add(placed, firstWord, highest / Long.SIZE, point.unknown, point.state);
  }

  private int unknownBefore(long deadline, int atLeast) {
    int count = atLeast;
    while (count < unknown.size() && unknown.get(count).call().event() < deadline) {
      count++;
    }
    return count;
  }

  /** In place, and otherwise in the same order: a read that fits saves the other candidates. */
  private int[] readsFirst(int[] candidates) {
    int reads = 0;
    for (int i = 0; i < candidates.length; i++) {
      int candidate = candidates[i];
      if (model.isReadOnly(certain.get(candidate).input())) {
        System.arraycopy(candidates, reads, candidates, reads + 1, i - reads);
        candidates[reads++] = candidate;
      }
    }
    return candidates;
  }

  private void place(int candidate) {
    remaining.take(candidate);
    placed[candidate / Long.SIZE] |= 1L << candidate;
  }

  private void takeBack(int candidate) {
    remaining.giveBack(candidate);
    placed[candidate / Long.SIZE] &= ~(1L << candidate);
  }

  private void noteDeadEnd(Frame top) {
    long deadline = remaining.deadline();
    boolean isFurther =
        deadline > furthestDeadline || deadline == furthestDeadline && path.size() > furthestLength;
    if (isFurther) {
      furthestDeadline = deadline;
      furthestLength = path.size();
      furthest = top;
    }
  }

  /** What is placed, with no unknown operation behind the last certain one. */
  private Deque<Operation<I, O>> order(Frame top) {
    Deque<Operation<I, O>> order = new ArrayDeque<>();
    for (Frame frame = top; frame.parent != null; frame = frame.parent) {
      order.push(certain.get(frame.placed));
      for (Point<S> point = frame.origin; point.placed != NONE; point = point.before) {
        order.push(unknown.get(point.placed));
      }
    }
    return order;
  }

  /** How many configurations the search came to. */
  long configurations() {
    return visited.count();
  }

  /** What was found out, after the search ended with {@link Verdict#VIOLATION}. */
  Failure<S, I, O> failure(Object key) {
    List<Failure.Placed<S, I, O>> prefix = new ArrayList<>();
    S state = model.initial();
    for (Operation<I, O> operation : order(furthest)) {
      state = model.step(state, operation.input()).state();
      prefix.add(new Failure.Placed<>(operation, state));
    }
    Operation<I, O> blocked =
        certain.stream()
            .filter(operation -> operation.deadline() == furthestDeadline)
            .findFirst()
            .orElseThrow();
    List<Operation<I, O>> part = new ArrayList<>(certain);
    part.addAll(unknown);
    part.removeIf(operation -> operation.call().event() > furthestDeadline);
    part.sort((one, other) -> Long.compare(one.call().event(), other.call().event()));
    return Failure.of(model, key, part, prefix, blocked);
  }
}
