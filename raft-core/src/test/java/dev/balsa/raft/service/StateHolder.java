// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;

/** Gives a snapshot any state, and keeps what it is restored to. */
final class StateHolder<S> extends TypedStateMachine<Long, Long, S> {
  S state;

  StateHolder(Codec<S> codec, S state) {
    super(Codec.LONG, Codec.LONG, codec);
    this.state = state;
  }

  @Override
  protected Long apply(Long command, long index) {
    return command;
  }

  @Override
  protected S state() {
    return state;
  }

  @Override
  protected void restoreState(S restored) {
    state = restored;
  }

  byte[] bytes() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    snapshot().writeTo(out);
    return out.toByteArray();
  }

  static <S> S restored(Codec<S> codec, S state) throws IOException {
    StateHolder<S> holder = new StateHolder<>(codec, state);
    holder.restore(new ByteArrayInputStream(holder.bytes()));
    return holder.state;
  }
}
