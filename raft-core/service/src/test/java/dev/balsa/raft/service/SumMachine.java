// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

/** Adds up its commands. A test overrides the method whose behavior it needs to change. */
public class SumMachine extends TypedStateMachine<Long, Long, Long> {
  public long total;

  public SumMachine() {
    super(Codec.LONG, Codec.LONG, Codec.LONG);
  }

  public long total() {
    return total;
  }

  @Override
  protected Long apply(Long amount, long index) {
    total += amount;
    return total;
  }

  @Override
  protected Long state() {
    return total;
  }

  @Override
  protected void restoreState(Long state) {
    total = state;
  }
}
