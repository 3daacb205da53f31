// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;

/** {@link ServiceProgram}'s in-memory machine: it adds up amounts. */
public final class MemoryTotal extends TypedStateMachine<Amount, Long, Amount> {
  private Amount total = Amount.ZERO;

  public MemoryTotal() {
    super(Amount.CODEC, Codec.LONG, Amount.CODEC);
  }

  @Override
  protected Long apply(Amount amount, long index) {
    total = total.plus(amount);
    return total.value();
  }

  @Override
  protected Amount state() {
    return total;
  }

  @Override
  protected void restoreState(Amount state) {
    total = state;
  }
}
