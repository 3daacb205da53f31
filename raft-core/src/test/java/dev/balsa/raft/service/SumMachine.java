// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

/** Adds up its commands. A test overrides the method whose behavior it needs to change. */
public class SumMachine extends TypedStateMachine<Long, Long, Long> {
  public volatile long total;

  public SumMachine() {
    this(Codec.LONG);
  }

  public SumMachine(Codec<Long> commands) {
    super(commands, Codec.LONG, Codec.LONG);
  }

  public long total() {
    return total;
  }

  @Override
  protected Long apply(Long amount, long index) {
    long sum = total + amount;
    total = sum;
    return sum;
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
