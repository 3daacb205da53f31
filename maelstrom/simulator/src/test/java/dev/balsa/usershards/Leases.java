// SPDX-License-Identifier: Apache-2.0
package dev.balsa.usershards;

import dev.balsa.raft.checker.Model;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Version 2 of a lease service, which adds {@link Revoke}. It counts the leases that expire. */
class Leases extends TypedStateMachine<Leases.Command, Long, Leases.State>
    implements Timed, Versioned {
  sealed interface Command {}

  /** Returns when the lease ends, which is unchanged if it is taken. */
  record Acquire(int lease, long millis) implements Command {}

  record CountExpired() implements Command {}

  @Since(2)
  record Revoke(int lease) implements Command {}

  record State(Map<Integer, Long> ends, long expired) {
    static final State EMPTY = new State(Map.of(), 0);

    State {
      ends = new TreeMap<>(ends);
    }

    State expire(Instant now) {
      Map<Integer, Long> left = new TreeMap<>(ends);
      left.values().removeIf(end -> end <= now.toEpochMilli());
      return new State(left, expired + ends.size() - left.size());
    }

    Model.Step<State, Long> run(Command command, Instant now) {
      Map<Integer, Long> next = new TreeMap<>(ends);
      long result = expired;
      if (command instanceof Acquire acquire) {
        result =
            next.computeIfAbsent(acquire.lease(), lease -> now.toEpochMilli() + acquire.millis());
      } else if (command instanceof Revoke revoke) {
        result = next.remove(revoke.lease()) == null ? 0 : 1;
      }
      return new Model.Step<>(new State(next, expired), result);
    }

    Optional<Instant> firstEnd() {
      return ends.values().stream().min(Long::compare).map(Instant::ofEpochMilli);
    }
  }

  static final Codec<Command> COMMANDS = Codec.of(Command.class);
  private static final Codec<State> STATES = Codec.of(State.class);

  State state = State.EMPTY;

  Leases(Codec<Command> commands) {
    super(commands, Codec.LONG, STATES);
  }

  Instant clock() {
    return now();
  }

  @Override
  public int supportedVersion() {
    return 2;
  }

  @Override
  protected Long apply(Command command, long index) {
    Model.Step<State, Long> step = state.run(command, clock());
    state = step.state();
    return step.output();
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return state.firstEnd();
  }

  @Override
  public void onTime(Instant now) {
    state = state.expire(now);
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
