// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The service of these tests: a total, and leases that end by replicated time. */
class Leases extends TypedStateMachine<Leases.Command, Long, Leases.State>
    implements Timed, Versioned {
  sealed interface Command {}

  record Add(long amount) implements Command {}

  /** Returns the time at which it ran. */
  record Grant(long millis) implements Command {}

  @Since(2)
  record Negate() implements Command {}

  record State(long total, List<Instant> ends, List<Instant> fired) {}

  static final Codec<Command> COMMANDS = Codec.of(Command.class);

  long total;
  boolean isBroken;
  List<Instant> fired = new ArrayList<>();
  private List<Instant> ends = new ArrayList<>();
  private final int supported;

  Leases(int supported) {
    super(COMMANDS, Codec.LONG, Codec.of(State.class));
    this.supported = supported;
  }

  @Override
  public int supportedVersion() {
    return supported;
  }

  @Override
  protected Long apply(Command command, long index) {
    if (isBroken) {
      throw new IllegalStateException("injected");
    }
    if (command instanceof Grant grant) {
      ends.add(now().plusMillis(grant.millis()));
      return now().toEpochMilli();
    }
    total = command instanceof Add add ? total + add.amount() : -total;
    return total;
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return ends.stream().min(Comparator.naturalOrder());
  }

  @Override
  public void onTime(Instant now) {
    ends.removeIf(end -> !end.isAfter(now));
    fired.add(now);
  }

  @Override
  protected State state() {
    return new State(total, List.copyOf(ends), List.copyOf(fired));
  }

  @Override
  protected void restoreState(State state) {
    total = state.total();
    ends = new ArrayList<>(state.ends());
    fired = new ArrayList<>(state.fired());
  }
}
