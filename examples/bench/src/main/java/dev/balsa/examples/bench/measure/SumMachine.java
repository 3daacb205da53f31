// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.measure;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import org.jspecify.annotations.NullMarked;

/** Adds up its commands, for benchmarks in which the state machine should cost nothing. */
@NullMarked
public final class SumMachine extends TypedStateMachine<Long, Long, Long> {
  private long total;

  public SumMachine() {
    super(Codec.LONG, Codec.LONG, Codec.LONG);
  }

  @Override
  protected Long apply(Long amount, long index) {
    total += amount;
    return total;
  }

  @Override
  public Long state() {
    return total;
  }

  @Override
  protected void restoreState(Long state) {
    total = state;
  }
}
