// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.workload;

import dev.balsa.raft.checker.History;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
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

  private CounterCheck() {}

  /**
   * What is wrong: a final read that is not the sum of all additions that succeeded and of some
   * that may have. If that cannot be decided, the list has an entry that says so.
   */
  public static List<String> check(History<Input, Long> history) {
    List<String> all = new ArrayList<>();
    all.addAll(checkLastReads(history, all::add));
    return all;
  }

  static List<String> checkLastReads(History<Input, Long> history, Consumer<String> undecided) {
    return inspect(history, Finals.of(history, Input::isRead), undecided);
  }

  /**
   * Checks an eventually consistent counter, where only the reads that {@code isFinal} selects must
   * include every addition. Other reads may be stale, but must lie between the sum of the negative
   * and the sum of the positive amounts that were requested before they ended. If the final reads
   * cannot be decided, the list has an entry that says so.
   */
  public static List<String> check(
      History<Input, Long> history, Predicate<Operation<?, ?>> isFinal) {
    List<String> all = new ArrayList<>();
    all.addAll(check(history, isFinal, all::add));
    return all;
  }

  /**
   * Like {@link #check(History, Predicate)}, but returns only violations. If there is no final
   * read, or too many additions have an unknown outcome, the calling thread passes the reason to
   * {@code undecided}. An empty list then does not show that the history is valid.
   */
  public static List<String> check(
      History<Input, Long> history,
      Predicate<Operation<?, ?>> isFinal,
      Consumer<String> undecided) {
    List<String> wrong =
        inspect(history, Finals.selected(history, Input::isRead, isFinal), undecided);
    TreeMap<Long, long[]> bounds = new TreeMap<>(Map.of(-1L, new long[2]));
    for (Operation<Input, Long> add : history) {
      if (!add.input().isRead() && add.outcome() != Outcome.FAILED) {
        long[] range = bounds.lastEntry().getValue().clone();
        long amount = add.input().amount();
        // Saturates, because no read can lie beyond the range of a long.
        if (amount < 0) {
          range[0] = Math.max(range[0], Long.MIN_VALUE - amount) + amount;
        } else {
          range[1] = Math.min(range[1], Long.MAX_VALUE - amount) + amount;
        }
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
      History<Input, Long> history,
      List<Operation<Input, Long>> finals,
      Consumer<String> undecided) {
    List<Long> uncertain = amounts(history, Outcome.UNKNOWN);
    PossibleSums sums = new PossibleSums(amounts(history, Outcome.OK), uncertain);
    Map<Long, PossibleSums.Answer> answers = new HashMap<>();
    List<String> wrong = new ArrayList<>();
    if (finals.isEmpty()) {
      undecided.accept("no read was called when all additions had ended: nothing can be said");
    }
    for (Operation<Input, Long> read : finals) {
      switch (answers.computeIfAbsent(read.output(), sums::contains)) {
        case YES -> {}
        case NO -> wrong.add(read + ": the sum is " + sums);
        case UNKNOWN ->
            undecided.accept(
                ("the checker cannot decide whether %d additions of unknown outcome explain %s;"
                        + " use smaller amounts, or a shorter run")
                    .formatted(uncertain.size(), read));
      }
    }
    return wrong;
  }

  private static List<Long> amounts(History<Input, Long> history, Outcome outcome) {
    return history.stream()
        .filter(one -> !one.input().isRead() && one.outcome() == outcome)
        .map(add -> add.input().amount())
        .toList();
  }
}
