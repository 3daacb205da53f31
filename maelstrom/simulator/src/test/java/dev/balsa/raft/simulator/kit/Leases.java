// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.kit;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Named leases that end by themselves. A command's result is the lease's end. */
class Leases extends TypedStateMachine<Leases.Command, Instant, Leases.State> implements Timed {
  sealed interface Command {
    Codec<Command> CODEC = Codec.of(Command.class);
  }

  record Acquire(String name, Duration length) implements Command {}

  @Since(2)
  record Release(String name) implements Command {}

  record State(Map<String, Instant> ends) {}

  final Map<String, Instant> ends = new TreeMap<>();

  /** What this instance has seen; not replicated. */
  final List<Instant> timers = new ArrayList<>();

  int applied;

  Leases() {
    super(Command.CODEC, Codec.of(Instant.class), Codec.of(State.class));
  }

  @Override
  protected Instant apply(Command command, long index) {
    applied++;
    if (command instanceof Release release) {
      ends.remove(release.name());
      return now();
    }
    Acquire lease = (Acquire) command;
    if (ends.containsKey(lease.name())) {
      throw RejectedException.of("taken", lease.name() + " is taken");
    }
    ends.put(lease.name(), now().plus(lease.length()));
    return ends.get(lease.name());
  }

  int count() {
    return ends.size();
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return ends.values().stream().min(Comparator.naturalOrder());
  }

  @Override
  public void onTime(Instant now) {
    timers.add(now);
    ends.values().removeIf(end -> !end.isAfter(now));
  }

  @Override
  protected State state() {
    return new State(new TreeMap<>(ends));
  }

  @Override
  protected void restoreState(State state) {
    ends.clear();
    ends.putAll(state.ends());
  }
}
