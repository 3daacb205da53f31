// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A lock that ends with a lease, and whose holders are numbered, so that what it protects can tell
 * an old one: the number is the holder's fence.
 */
public final class LockCheck {
  /** What can be done. */
  public enum Input {
    /** Waits for the lock. */
    LOCK,
    /** Writes what the lock protects, if the fence is still good. */
    WRITE,
    /** Gives the lock back. */
    UNLOCK
  }

  /**
   * What came of it.
   *
   * @param fence the holder's number
   * @param revision of a write: its place among all writes
   * @param ttlNanos of a lock: how long its lease lasts at least, from when the lock was asked for
   */
  public record Output(long fence, long revision, long ttlNanos) {}

  private LockCheck() {}

  /**
   * What is wrong: a later holder with a lower fence, or with the same; a write with a fence that
   * is lower than that of a write before it, or of a holder that there was when it was asked for;
   * and a holder at a time at which the last one's lease lasts and nobody has given the lock back.
   */
  public static List<String> check(History<Input, Output> history) {
    List<String> wrong = new ArrayList<>();
    List<Operation<Input, Output>> holders = done(history, Input.LOCK);
    List<Operation<Input, Output>> writes = new ArrayList<>(done(history, Input.WRITE));
    writes.sort(Comparator.comparingLong(write -> write.output().revision()));
    TreeMap<Long, Operation<Input, Output>> byEnd = new TreeMap<>();
    holders.forEach(holder -> byEnd.put(holder.deadline(), holder));
    // By the end of each lock request, the holder with the highest fence until then.
    TreeMap<Long, Operation<Input, Output>> highest = new TreeMap<>();
    for (Operation<Input, Output> holder : byEnd.values()) {
      if (highest.isEmpty() || fence(highest.lastEntry().getValue()) < fence(holder)) {
        highest.put(holder.deadline(), holder);
      }
    }
    Map<Long, Operation<Input, Output>> byFence = new HashMap<>();
    for (Operation<Input, Output> then : holders) {
      Operation<Input, Output> same = byFence.putIfAbsent(fence(then), then);
      var before = highest.lowerEntry(then.call().event());
      if (same != null || (before != null && fence(before.getValue()) > fence(then))) {
        wrong.add(
            "fences do not rise: " + (same != null ? same : before.getValue()) + ", then " + then);
      }
    }
    findOverlaps(history, byEnd, wrong);
    for (Operation<Input, Output> write : writes) {
      var before = highest.lowerEntry(write.call().event());
      if (before != null && fence(write) < fence(before.getValue())) {
        wrong.add("a write with an old fence: " + write + " after " + before.getValue());
      }
    }
    for (int i = 1; i < writes.size(); i++) {
      if (writes.get(i).output().fence() < writes.get(i - 1).output().fence()) {
        wrong.add("a write with an old fence: " + writes.get(i) + " after " + writes.get(i - 1));
      }
    }
    return wrong;
  }

  private static List<Operation<Input, Output>> done(History<Input, Output> history, Input kind) {
    return history.stream()
        .filter(one -> one.input() == kind && one.outcome() == Outcome.OK)
        .toList();
  }

  private static long fence(Operation<Input, Output> one) {
    return one.output().fence();
  }

  /** Compares each holder with those that got the lock before it can have been given back. */
  private static void findOverlaps(
      History<Input, Output> history,
      TreeMap<Long, Operation<Input, Output>> byEnd,
      List<String> wrong) {
    // The calls of unlocks by fence. One of unknown outcome has none, and may be any holder's.
    Map<Long, TreeSet<Long>> unlocks = new HashMap<>();
    for (Operation<Input, Output> one : history) {
      if (one.input() == Input.UNLOCK && one.outcome() != Outcome.FAILED) {
        Long fence = one.outcome() == Outcome.OK ? fence(one) : null;
        unlocks.computeIfAbsent(fence, ignored -> new TreeSet<>()).add(one.call().event());
      }
    }
    for (Operation<Input, Output> first : byEnd.values()) {
      long call = first.call().event();
      long givenBack =
          Math.min(next(unlocks.get(null), call), next(unlocks.get(fence(first)), call));
      for (Operation<Input, Output> then : byEnd.subMap(call, givenBack).values()) {
        if (then.call().nanos() - first.call().nanos() >= first.output().ttlNanos()) {
          break;
        }
        if (fence(first) < fence(then)
            && then.end().nanos() - first.call().nanos() < first.output().ttlNanos()) {
          wrong.add("two holders at once: " + first + " and " + then);
        }
      }
    }
  }

  private static long next(TreeSet<Long> events, long after) {
    Long next = events == null ? null : events.higher(after);
    return next == null ? Long.MAX_VALUE : next;
  }
}
