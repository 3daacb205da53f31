// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Removes the operations that a failure does not need, in ever smaller chunks (delta debugging).
 *
 * <p>It is not enough that the rest is not linearizable: a correct read becomes a violation when
 * its write is removed. So the rest must fail at the same operation, and must not become
 * linearizable whichever of the removed operations are put back.
 */
@NullMarked
final class Shrinker<S, I, O> {
  private static final int BYTES_PER_STATE = 64;

  private final Model<S, I, O> model;
  private final Failure<S, I, O> original;
  private final Budget budget;
  private final int sourceId;
  private Failure<S, I, O> best;
  private long stepsLeft;

  private Shrinker(Model<S, I, O> model, Failure<S, I, O> original, Budget budget) {
    this.model = model;
    this.original = original;
    this.budget = budget;
    this.best = original;
    this.stepsLeft = budget.maxSteps();
    this.sourceId = sourceId(model, original);
  }

  /** The smallest failure found within the budget; {@code failure} itself if none is smaller. */
  static <S, I, O> Failure<S, I, O> shrink(
      Model<S, I, O> model, Failure<S, I, O> failure, Budget budget) {
    Shrinker<S, I, O> shrinker = new Shrinker<>(model, failure, budget);
    // Reads go first, because removing them is cheap to verify.
    shrinker.removeChunks(one -> model.isReadOnly(one.input()));
    int before;
    do {
      before = shrinker.best.operations().size();
      shrinker.removeChunks(one -> true);
    } while (shrinker.best.operations().size() < before);
    return shrinker.best;
  }

  /**
   * The last operation that made the blocked one's result right, or -1 if none is needed or found.
   * It is kept, so that a stale value does not look like an invented one.
   */
  private static <S, I, O> int sourceId(Model<S, I, O> model, Failure<S, I, O> failure) {
    Operation<I, O> blocked = failure.blocked();
    Predicate<S> explains = state -> fits(model, blocked, model.step(state, blocked.input()));
    if (explains.test(model.initial())) {
      return -1;
    }
    int source = -1;
    boolean wasRight = false;
    for (Failure.Placed<S, I, O> placed : failure.prefix()) {
      boolean isRight = explains.test(placed.state());
      if (isRight && !wasRight) {
        source = placed.operation().id();
      }
      wasRight = isRight;
    }
    return source;
  }

  private static <S, I, O> boolean fits(
      Model<S, I, O> model, Operation<I, O> one, Model.Step<S, O> step) {
    return one.outcome() != Outcome.OK || model.accepts(one.input(), step.output(), one.output());
  }

  private void removeChunks(Predicate<Operation<I, O>> isEligible) {
    List<Integer> ids =
        new ArrayList<>(best.operations().stream().filter(isEligible).map(Operation::id).toList());
    ids.removeAll(List.of(original.blocked().id(), sourceId));
    for (int size = ids.size(); size > 0; size /= 2) {
      int from = 0;
      while (from < ids.size() && stepsLeft > 0 && !budget.isOver().getAsBoolean()) {
        List<Integer> chunk = ids.subList(from, Math.min(ids.size(), from + size));
        if (tryToRemove(new HashSet<>(chunk))) {
          chunk.clear();
        } else {
          from += size;
        }
      }
    }
  }

  private boolean tryToRemove(Set<Integer> ids) {
    List<Operation<I, O>> rest =
        best.operations().stream().filter(one -> !ids.contains(one.id())).toList();
    // One hard attempt must leave steps for the others.
    Spending spending = new Spending(budget.steps(Math.max(1, stepsLeft / 4)));
    spending.work(rest.size());
    Failure<S, I, O> smaller = sameFailure(new Search<>(model, rest, spending));
    boolean isRemoved = false;
    if (smaller != null && failsWithAnyPutBack(rest, spending)) {
      best = smaller;
      isRemoved = true;
    }
    stepsLeft -= spending.steps();
    return isRemoved;
  }

  private <T, A, R> @Nullable Failure<T, A, R> sameFailure(Search<T, A, R> search) {
    if (search.run() != Verdict.VIOLATION) {
      return null;
    }
    Failure<T, A, R> failure = search.failure(original.key());
    return failure.blocked().id() == original.blocked().id() ? failure : null;
  }

  /** Searches all choices of removed operations at once, by tracking sets of possible states. */
  private boolean failsWithAnyPutBack(List<Operation<I, O>> rest, Spending spending) {
    Set<Integer> kept = new HashSet<>();
    rest.forEach(one -> kept.add(one.id()));
    spending.work(original.operations().size());
    // A read that is put back only adds a constraint.
    List<Operation<Operation<I, O>, Boolean>> all =
        original.operations().stream()
            .filter(one -> kept.contains(one.id()) || !model.isReadOnly(one.input()))
            .map(this::asInput)
            .toList();
    if (all.size() == rest.size()) {
      return true;
    }
    Set<S> initial = new HashSet<>();
    initial.add(model.initial());
    Model<Set<S>, Operation<I, O>, Boolean> choices =
        Model.of(
            initial,
            (states, one) -> {
              Set<S> next = kept.contains(one.id()) ? new HashSet<>() : new HashSet<>(states);
              for (S state : states) {
                Model.Step<S, O> step = model.step(state, one.input());
                if (fits(model, one, step)) {
                  next.add(step.state());
                }
              }
              spending.work(states.size());
              spending.use((long) BYTES_PER_STATE * next.size());
              return new Model.Step<>(next, !next.isEmpty());
            });
    return sameFailure(new Search<>(choices, all, spending)) != null;
  }

  /** An operation over the same interval, whose result is that {@code one} was possible. */
  private Operation<Operation<I, O>, Boolean> asInput(Operation<I, O> one) {
    Boolean result = one.outcome() == Outcome.OK ? true : null;
    return new Operation<>(
        one.id(), one.process(), one, one.call(), one.end(), one.outcome(), result);
  }
}
