// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator;

import dev.balsa.raft.checker.Model;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** A model with the states and parts of another, and outputs of type {@code P}. */
@NullMarked
abstract class ForwardingModel<S, I, O, P> implements Model<S, I, P> {
  final Model<S, I, O> delegate;

  ForwardingModel(Model<S, I, O> delegate) {
    this.delegate = Objects.requireNonNull(delegate, "model");
  }

  @Override
  public S initial() {
    return delegate.initial();
  }

  @Override
  public Object key(I input) {
    return delegate.key(input);
  }

  @Override
  public boolean isReadOnly(I input) {
    return delegate.isReadOnly(input);
  }
}
