// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Whether a history is linearizable: whether each operation can be thought to have taken effect at
 * one moment between its call and its end, such that a {@link Model} that did one after the other
 * would have answered the same (Herlihy and Wing, "Linearizability", 1990).
 *
 * <p>The history is split by the model's keys, and each part is searched by itself. What failed is
 * left out; what is of unknown outcome may have taken effect at any time from its call on, or
 * never.
 */
public final class Linearizability {
  /** Far above the few steps that an operation takes in a part with few concurrent clients. */
  private static final long FIRST_PASS_STEPS_PER_OPERATION = 1_000;

  /** The first pass gets a quarter of the steps, and its paused searches a quarter of the bytes. */
  private static final int FIRST_PASS_DIVISOR = 4;

  private Linearizability() {}

  /**
   * What was found.
   *
   * @param verdict the answer for the whole history
   * @param failure why not, if the verdict is {@link Verdict#VIOLATION}; null otherwise
   * @param undecided the parts that were left undecided
   * @param parts how many parts there are
   * @param steps how often an operation was tried in some place
   * @param configurations how many sets of placed operations, with their states, were looked at
   * @param <S> the model's states
   * @param <I> what is asked for
   * @param <O> what comes of it
   */
  public record Report<S, I, O>(
      Verdict verdict,
      Failure<S, I, O> failure,
      List<Object> undecided,
      int parts,
      long steps,
      long configurations) {
    /** The verdict, and the failure if there is one. */
    @Override
    public String toString() {
      String figures = " (" + parts + " parts, " + steps + " steps)";
      return verdict + figures + (failure == null ? "" : ": " + failure);
    }
  }

  /** Looks for a linearization within {@link Budget#STANDARD}. */
  public static <S, I, O> Report<S, I, O> check(Model<S, I, O> model, History<I, O> history) {
    return check(model, history, Budget.STANDARD);
  }

  /**
   * Looks for a linearization. A violation of one part is a violation of the whole, however many
   * others are undecided; small parts are searched first.
   *
   * <p>A first pass shares up to a quarter of the budget's steps among all parts, so that a hard
   * part cannot hide a plain violation in another. The second pass continues the unfinished
   * searches where they paused. The report counts the steps of both.
   */
  public static <S, I, O> Report<S, I, O> check(
      Model<S, I, O> model, History<I, O> history, Budget budget) {
    Map<Object, List<Operation<I, O>>> parts = split(model, history);
    List<Map.Entry<Object, List<Operation<I, O>>>> smallestFirst =
        new ArrayList<>(parts.entrySet());
    smallestFirst.sort(Comparator.comparingInt(part -> part.getValue().size()));
    Spending spending = new Spending(budget);
    List<Object> undecided = new ArrayList<>();
    long configurations = 0;
    double share =
        Math.min(
            FIRST_PASS_STEPS_PER_OPERATION,
            (double) budget.maxSteps() / FIRST_PASS_DIVISOR / history.size());
    Map<Object, Search<S, I, O>> paused = new LinkedHashMap<>();
    long pausedBytes = 0;
    // A part that the first pass leaves unfinished is appended, and so makes up the second pass.
    for (int i = 0; i < smallestFirst.size(); i++) {
      Map.Entry<Object, List<Operation<I, O>>> part = smallestFirst.get(i);
      Search<S, I, O> search = paused.remove(part.getKey());
      if (search == null) {
        search = new Search<>(model, part.getValue(), spending);
      }
      spending.switchTo(search.bytes());
      Verdict verdict =
          i < parts.size() && parts.size() > 1
              ? search.runUntil(spending.steps() + (long) (share * part.getValue().size()))
              : search.run();
      if (verdict == null) {
        smallestFirst.add(part);
        if (pausedBytes + search.bytes() <= budget.maxBytes() / FIRST_PASS_DIVISOR) {
          pausedBytes += search.bytes();
          paused.put(part.getKey(), search);
          continue;
        }
      }
      configurations += search.configurations();
      if (verdict == Verdict.VIOLATION) {
        Failure<S, I, O> failure = search.failure(part.getKey());
        configurations += paused.values().stream().mapToLong(Search::configurations).sum();
        return new Report<>(
            verdict, failure, undecided, parts.size(), spending.steps(), configurations);
      }
      if (verdict == Verdict.UNDECIDED) {
        undecided.add(part.getKey());
      }
    }
    Verdict verdict = undecided.isEmpty() ? Verdict.LINEARIZABLE : Verdict.UNDECIDED;
    return new Report<>(verdict, null, undecided, parts.size(), spending.steps(), configurations);
  }

  private static <S, I, O> Map<Object, List<Operation<I, O>>> split(
      Model<S, I, O> model, History<I, O> history) {
    Map<Object, List<Operation<I, O>>> parts = new LinkedHashMap<>();
    for (Operation<I, O> operation : history) {
      Object key = model.key(operation.input());
      parts.computeIfAbsent(key, ignored -> new ArrayList<>()).add(operation);
    }
    return parts;
  }

  /**
   * The smallest failure that can be found within the budget by leaving out operations; {@code
   * failure} itself if none is smaller.
   */
  public static <S, I, O> Failure<S, I, O> shrink(
      Model<S, I, O> model, Failure<S, I, O> failure, Budget budget) {
    return Shrinker.shrink(model, failure, budget);
  }
}
