// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A counter to which is added and that is read, at last the same everywhere. */
public final class CounterCheck {
  /**
   * What is asked for.
   *
   * @param amount what is added; null for a read
   */
  public record Input(Long amount) {
    /** Reads the counter. */
    public static final Input READ = new Input(null);

    boolean isRead() {
      return amount == null;
    }

    @Override
    public String toString() {
      return isRead() ? "read" : "add " + amount;
    }
  }

  /** Above so many separate ranges of sums, only the least and the greatest sum are looked at. */
  private static final int MOST_RANGES = 100_000;

  /** Consecutive sums, both ends included. Small amounts soon merge into one range. */
  private record Range(long least, long most) {}

  private CounterCheck() {}

  /**
   * What is wrong: a final read that is not the sum of all additions that succeeded and of some
   * that may have.
   */
  public static List<String> check(History<Input, Long> history) {
    return inspect(history, Finals.of(history, Input::isRead));
  }

  /**
   * Checks an eventually consistent counter, where only the reads that {@code isFinal} selects must
   * include every addition. Other reads may be stale, but must lie between the sum of the negative
   * and the sum of the positive amounts that were requested before they ended.
   */
  public static List<String> check(
      History<Input, Long> history, Predicate<Operation<?, ?>> isFinal) {
    List<String> wrong = inspect(history, Finals.selected(history, Input::isRead, isFinal));
    TreeMap<Long, long[]> bounds = new TreeMap<>(Map.of(-1L, new long[2]));
    for (Operation<Input, Long> add : history) {
      if (!add.input().isRead() && add.outcome() != Outcome.FAILED) {
        long[] range = bounds.lastEntry().getValue().clone();
        range[add.input().amount() < 0 ? 0 : 1] += add.input().amount();
        bounds.put(add.call().event(), range);
      }
    }
    for (var read : Finals.selected(history, Input::isRead, isFinal.negate())) {
      long[] range = bounds.floorEntry(read.deadline()).getValue();
      if (read.output() < range[0] || read.output() > range[1]) {
        wrong.add(read + ": the additions so far allow " + range[0] + " to " + range[1]);
      }
    }
    return wrong;
  }

  private static List<String> inspect(
      History<Input, Long> history, List<Operation<Input, Long>> finals) {
    TreeMap<Long, Long> sums = new TreeMap<>();
    sums(history).forEach(range -> sums.put(range.least, range.most));
    List<String> wrong = new ArrayList<>();
    if (finals.isEmpty()) {
      wrong.add("no read was called when all additions had ended: nothing can be said");
    }
    for (Operation<Input, Long> read : finals) {
      Map.Entry<Long, Long> below = sums.floorEntry(read.output());
      if (below == null || below.getValue() < read.output()) {
        long most = sums.lastEntry().getValue();
        String range = sums.firstKey() + (sums.firstKey() == most ? "" : " to " + most);
        wrong.add(read + ": the sum is " + range);
      }
    }
    return wrong;
  }

  private static List<Range> sums(History<Input, Long> history) {
    long acknowledged =
        history.stream()
            .filter(one -> !one.input().isRead() && one.outcome() == Outcome.OK)
            .mapToLong(add -> add.input().amount())
            .sum();
    List<Range> sums = List.of(new Range(acknowledged, acknowledged));
    for (Operation<Input, Long> add : history) {
      if (!add.input().isRead() && add.outcome() == Outcome.UNKNOWN) {
        sums = withAndWithout(sums, add.input().amount());
      }
    }
    return sums;
  }

  private static List<Range> withAndWithout(List<Range> sums, long amount) {
    List<Range> all = new ArrayList<>(sums);
    sums.forEach(range -> all.add(new Range(range.least + amount, range.most + amount)));
    all.sort(Comparator.comparingLong(Range::least));
    List<Range> merged = new ArrayList<>();
    Range open = all.get(0);
    for (Range next : all) {
      if (next.least <= open.most || next.least - 1 == open.most || sums.size() >= MOST_RANGES) {
        open = new Range(open.least, Math.max(open.most, next.most));
      } else {
        merged.add(open);
        open = next;
      }
    }
    merged.add(open);
    return merged;
  }
}
