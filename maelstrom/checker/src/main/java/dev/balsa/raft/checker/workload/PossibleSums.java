// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The sums of all certain amounts and any subset of the uncertain ones. That is the subset-sum
 * problem, so the answer may be unknown. A table holds the sums of the smallest amounts, and a
 * bounded search tries the others.
 */
@NullMarked
final class PossibleSums {
  /** Whether a value is one of the sums. */
  enum Answer {
    YES,
    NO,
    UNKNOWN
  }

  /** The table takes no further amount once it has this many ranges, a few megabytes. */
  private static final int MAX_RANGES = 100_000;

  /** For each value. With the table, this decides any 35 amounts. */
  private static final int MAX_STEPS = 1_000_000;

  /** Consecutive sums, both ends included. Small amounts soon merge into one range. */
  private record Range(long least, long most) {}

  /** The table and the first {@code count} searched amounts must add up to {@code sum}. */
  private record Goal(int count, long sum) {}

  private final BigInteger least;
  private final BigInteger most;
  private final TreeMap<Long, Long> table = new TreeMap<>(Map.of(0L, 0L));

  /** The amounts that are not in the table, smallest first. */
  private final List<Long> searched = new ArrayList<>();

  PossibleSums(List<Long> certain, List<Long> uncertain) {
    BigInteger base = sum(certain);
    least = base.add(sum(uncertain.stream().filter(amount -> amount < 0).toList()));
    most = base.add(sum(uncertain.stream().filter(amount -> amount > 0).toList()));
    if (!fitsInLong()) {
      return;
    }
    // Counted from the least sum, every amount is positive: to leave out -3 is to add 3.
    List<Range> ranges = List.of(new Range(0, 0));
    for (long amount : uncertain.stream().map(Math::abs).sorted().toList()) {
      if (ranges.size() < MAX_RANGES) {
        ranges = withAndWithout(ranges, amount);
      } else {
        searched.add(amount);
      }
    }
    ranges.forEach(range -> table.put(range.least, range.most));
  }

  private static BigInteger sum(List<Long> amounts) {
    return amounts.stream().map(BigInteger::valueOf).reduce(BigInteger.ZERO, BigInteger::add);
  }

  private boolean fitsInLong() {
    return most.subtract(least).bitLength() < Long.SIZE;
  }

  private static List<Range> withAndWithout(List<Range> sums, long amount) {
    List<Range> all = new ArrayList<>(sums);
    sums.forEach(range -> all.add(new Range(range.least + amount, range.most + amount)));
    all.sort(Comparator.comparingLong(Range::least));
    List<Range> merged = new ArrayList<>();
    Range open = all.get(0);
    for (Range next : all) {
      if (next.least - 1 <= open.most) {
        open = new Range(open.least, Math.max(open.most, next.most));
      } else {
        merged.add(open);
        open = next;
      }
    }
    merged.add(open);
    return merged;
  }

  Answer contains(long value) {
    BigInteger sum = BigInteger.valueOf(value);
    if (sum.compareTo(least) < 0 || sum.compareTo(most) > 0) {
      return Answer.NO;
    }
    return fitsInLong() ? search(sum.subtract(least).longValueExact()) : Answer.UNKNOWN;
  }

  private Answer search(long sum) {
    long[] highest = new long[searched.size() + 1];
    highest[0] = table.lastEntry().getValue();
    for (int i = 0; i < searched.size(); i++) {
      highest[i + 1] = highest[i] + searched.get(i);
    }
    Deque<Goal> open = new ArrayDeque<>(List.of(new Goal(searched.size(), sum)));
    for (int steps = 0; steps < MAX_STEPS && !open.isEmpty(); steps++) {
      Goal goal = open.pop();
      if (goal.sum < 0 || goal.sum > highest[goal.count]) {
        continue;
      }
      if (goal.count > 0) {
        Goal without = new Goal(goal.count - 1, goal.sum);
        Goal with = new Goal(goal.count - 1, goal.sum - searched.get(goal.count - 1));
        // Sums are densest in the middle of their range, so try first what leads there.
        boolean isHigh = goal.sum > highest[goal.count] / 2;
        open.push(isHigh ? without : with);
        open.push(isHigh ? with : without);
      } else if (table.floorEntry(goal.sum).getValue() >= goal.sum) {
        return Answer.YES;
      }
    }
    return open.isEmpty() ? Answer.NO : Answer.UNKNOWN;
  }

  /** The least and the greatest sum. */
  @Override
  public String toString() {
    return least.equals(most) ? least.toString() : least + " to " + most;
  }
}
