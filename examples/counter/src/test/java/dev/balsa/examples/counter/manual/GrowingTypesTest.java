// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs "Types that cannot grow" of docs/5-reference/state-machines.md. */
class GrowingTypesTest {
  /** An account with one record as its command, and a number as its state. */
  interface Before {
    record OldChange(long cents) {}

    class OldAccount extends TypedStateMachine<OldChange, Long, Long> {
      long balance;

      OldAccount() {
        super(Codec.of(OldChange.class), Codec.LONG, Codec.LONG);
      }

      @Override
      protected Long apply(OldChange change, long index) {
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
  }

  static final class After {
    sealed interface Command {}

    record Change(long cents) implements Command {}

    @Since(2)
    record Freeze() implements Command {}

    record State(long balance, @Since(2) boolean isFrozen) {}

    static final Codec<Command> NEW_COMMANDS = Codec.of(Command.class);
    static final Codec<Command> COMMANDS =
        Codec.of(
            (command, out) -> {
              if (command instanceof Change change) {
                out.writeByte(1); // the old format: the number of components, then each one
                out.writeLong(change.cents());
              } else {
                out.writeByte(0);
                NEW_COMMANDS.write(command, out);
              }
            },
            in -> in.readByte() == 1 ? new Change(in.readLong()) : NEW_COMMANDS.read(in));

    static final Codec<State> NEW_STATES = Codec.of(State.class);
    static final Codec<State> STATES =
        Codec.of(
            (state, out) -> {
              out.writeLong(state.balance()); // the old format ends here
              if (!state.equals(new State(state.balance(), false))) {
                out.writeByte(0);
                NEW_STATES.write(state, out);
              }
            },
            in -> {
              long balance = in.readLong();
              return in.read() < 0 ? new State(balance, false) : NEW_STATES.read(in);
            });

    static class Account extends TypedStateMachine<Command, Long, State> implements Versioned {
      State state = new State(0, false);

      Account() {
        super(COMMANDS, Codec.LONG, STATES);
      }

      @Override
      public int supportedVersion() {
        return 2;
      }

      @Override
      protected Long apply(Command command, long index) {
        if (state.isFrozen()) {
          throw RejectedException.of("frozen", "the account is frozen");
        }
        state =
            command instanceof Change change
                ? new State(state.balance() + change.cents(), false)
                : new State(state.balance(), true);
        return state.balance();
      }

      @Override
      protected State state() {
        return state;
      }

      @Override
      protected void restoreState(State restored) {
        state = restored;
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @SuppressWarnings("unchecked") // the two releases have different types
  void anAccountWithoutASealedInterfaceOrAStateRecordCanGrow(boolean takesSnapshots) {
    assertThat(After.COMMANDS.encode(new After.Change(500)))
        .isEqualTo(Codec.of(Before.OldChange.class).encode(new Before.OldChange(500)));
    Supplier<?> oldCode = Before.OldAccount::new;
    Supplier<?> newCode = After.Account::new;
    var before = (Supplier<TypedStateMachine<After.Command, Long, ?>>) oldCode;
    var after = (Supplier<TypedStateMachine<After.Command, Long, ?>>) newCode;
    try (var account = TestMachine.startWithTwin(After.COMMANDS, before).failOnWarnings()) {
      long balance = 0;
      for (var code : List.of(after, before, after)) { // with a rollback
        balance += 500;
        assertThat(account.apply(new After.Change(500))).isEqualTo(balance);
        if (takesSnapshots) {
          account.snapshot();
        }
        account.restart(code);
      }
      assertThatThrownBy(() -> account.apply(new After.Freeze()))
          .hasMessageContaining("VERSION_TOO_LOW");
      account.raiseVersion(2);
      assertThat(account.apply(new After.Freeze())).isEqualTo(1_500);
      account.snapshot();
      account.restart();
      assertThatThrownBy(() -> account.apply(new After.Change(1))).hasMessageContaining("frozen");
    }
  }
}
