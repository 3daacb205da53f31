// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Why a history is not linearizable: the shortest prefix of it that is not.
 *
 * <p>Up to the event before {@link #blocked} ended there is an order; there is none in which {@code
 * blocked} has taken effect by its end. So operations called later cannot matter and are left out.
 *
 * @param key which part of the service
 * @param operations the operations on it that were called before {@code blocked} ended, in the
 *     order of their calls
 * @param prefix the longest order found
 * @param blocked the operation that has no place
 * @param dismissed the operations that might have come next, and what the service should have
 *     answered to each; {@code blocked} is among them
 * @param <S> the model's states
 * @param <I> what is asked for
 * @param <O> what comes of it
 */
public record Failure<S, I, O>(
    Object key,
    List<Operation<I, O>> operations,
    List<Placed<S, I, O>> prefix,
    Operation<I, O> blocked,
    List<Dismissed<I, O>> dismissed) {
  private static final int TOLD = 8;

  /**
   * An operation in the order.
   *
   * @param operation which
   * @param state the state after it
   * @param <S> the model's states
   * @param <I> what is asked for
   * @param <O> what comes of it
   */
  public record Placed<S, I, O>(Operation<I, O> operation, S state) {}

  /**
   * An operation that does not fit behind the order.
   *
   * @param operation which
   * @param expected what the model answers there
   * @param <I> what is asked for
   * @param <O> what comes of it
   */
  public record Dismissed<I, O>(Operation<I, O> operation, O expected) {}

  static <S, I, O> Failure<S, I, O> of(
      Model<S, I, O> model,
      Object key,
      List<Operation<I, O>> operations,
      List<Placed<S, I, O>> prefix,
      Operation<I, O> blocked) {
    S state = prefix.isEmpty() ? model.initial() : prefix.get(prefix.size() - 1).state();
    Set<Integer> placed = new HashSet<>();
    prefix.forEach(step -> placed.add(step.operation().id()));
    List<Dismissed<I, O>> dismissed = new ArrayList<>();
    for (Operation<I, O> operation : operations) {
      if (operation.outcome() == Outcome.OK && !placed.contains(operation.id())) {
        dismissed.add(new Dismissed<>(operation, model.step(state, operation.input()).output()));
      }
    }
    return new Failure<>(key, List.copyOf(operations), List.copyOf(prefix), blocked, dismissed);
  }

  /** In words: the end of the order, and why nothing can follow. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("on ").append(key).append(", there is no place for\n  ");
    text.append(blocked).append('\n');
    if (prefix.isEmpty()) {
      text.append("nothing can come first\n");
    } else {
      text.append("the longest order of the others has ").append(prefix.size());
      text.append(prefix.size() == 1 ? " operation" : " operations").append(" and ends with\n");
      for (Placed<S, I, O> step :
          prefix.subList(Math.max(0, prefix.size() - TOLD), prefix.size())) {
        text.append("  ").append(step.operation()).append("   now ").append(step.state());
        text.append('\n');
      }
    }
    text.append("then one of these would have to come next\n");
    for (Dismissed<I, O> next : dismissed) {
      text.append("  ").append(next.operation()).append("   expected ").append(next.expected());
      text.append('\n');
    }
    return text.toString();
  }
}
