// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.simulator.client.Rejection;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A user's model whose outputs are either its own or a {@link Rejection}. */
@NullMarked
final class ResultModel<S, I, O> extends ForwardingModel<S, I, O, Object> {
  /** The output of a step that changes nothing, and so may stand for any rejection. */
  private record NoChange(Object output) {
    @Override
    public String toString() {
      return String.valueOf(output);
    }
  }

  private final boolean acceptsAnyCode;

  /**
   * With {@code acceptsAnyCode}, any rejection is accepted where the model's step changes nothing.
   */
  ResultModel(Model<S, I, O> model, boolean acceptsAnyCode) {
    super(model);
    this.acceptsAnyCode = acceptsAnyCode;
  }

  @Override
  public Step<S, Object> step(S state, I input) {
    if (delegate instanceof RejectingModel<S, I, O> rejecting) {
      Optional<String> code = rejecting.rejection(state, input);
      if (code.isPresent()) {
        return new Step<>(state, new Rejection(code.get()));
      }
    }
    Step<S, O> step = delegate.step(state, input);
    boolean isNoChange = acceptsAnyCode && Objects.equals(state, step.state());
    return new Step<>(step.state(), isNoChange ? new NoChange(step.output()) : step.output());
  }

  @Override
  @SuppressWarnings("unchecked") // anything else is an output of the user's model or service
  public boolean accepts(I input, Object expected, Object actual) {
    if (expected instanceof NoChange same) {
      return actual instanceof Rejection || accepts(input, same.output(), actual);
    }
    return (expected instanceof Rejection || actual instanceof Rejection)
        ? Objects.equals(expected, actual)
        : delegate.accepts(input, (O) expected, (O) actual);
  }
}
