// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.http;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.Protocol;
import org.jspecify.annotations.NullMarked;

/** An account like the README's. Its state has a fixed size, so whatever grows is Balsa's. */
@NullMarked
final class Account extends TypedStateMachine<Account.Change, Long, Long> {
  record Change(long cents) {}

  record Balance() {}

  static final Protocol<Change, Long, Balance, Long> PROTOCOL =
      Protocol.of(Change.class, Long.class, Balance.class, Long.class);

  private long balance;

  Account() {
    super(PROTOCOL.commands(), PROTOCOL.results(), Codec.LONG);
  }

  @Override
  protected Long apply(Change change, long index) {
    balance += change.cents();
    return balance;
  }

  @Override
  protected Long state() {
    return balance;
  }

  @Override
  protected void restoreState(Long state) {
    balance = state;
  }
}
