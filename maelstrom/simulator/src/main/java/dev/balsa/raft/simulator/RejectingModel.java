// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.RejectedException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/**
 * A model that also predicts which commands the state machine rejects, by {@link
 * RejectedException#of} or a violated constraint. A rejection that is missing, unexpected or has
 * another code fails the seed. Return one from {@link Service#model} or {@link
 * ShardedService#model}.
 *
 * <p><b>Threads.</b> Called by the one thread of the simulation.
 *
 * @param <S> the states
 * @param <I> the inputs
 * @param <O> the outputs of operations that are not rejected
 */
@NullMarked
public interface RejectingModel<S, I, O> extends Model<S, I, O> {
  /**
   * The {@link RejectedException#code} with which this input is rejected, or empty. A rejected
   * input leaves the state unchanged, and {@link #step} is not called for it. Reads are passed too.
   */
  Optional<String> rejection(S state, I input);

  /** The given model, with {@code rejections} as its {@link #rejection}. */
  static <S, I, O> RejectingModel<S, I, O> of(
      Model<S, I, O> model, BiFunction<? super S, ? super I, Optional<String>> rejections) {
    Objects.requireNonNull(rejections, "rejections");
    final class Rejecting extends ForwardingModel<S, I, O, O> implements RejectingModel<S, I, O> {
      Rejecting() {
        super(model);
      }

      @Override
      public Optional<String> rejection(S state, I input) {
        return rejections.apply(state, input);
      }

      @Override
      public Step<S, O> step(S state, I input) {
        return delegate.step(state, input);
      }

      @Override
      public boolean accepts(I input, O expected, O actual) {
        return delegate.accepts(input, expected, actual);
      }
    }
    return new Rejecting();
  }
}
