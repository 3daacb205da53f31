// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Two versions of the machine that {@link SimulatedPagesTest} runs on shards. */
final class LeaseMachines {
  private LeaseMachines() {}

  sealed interface Command {
    Codec<Command> CODEC = Codec.of(Command.class);
  }

  record Acquire(String name, Duration length) implements Command {}

  @Since(2)
  record Release(String name) implements Command {}

  record State(Map<String, Instant> ends) {}

  static class Leases extends TypedStateMachine<Command, Boolean, State> implements Timed {
    final Map<String, Instant> ends = new TreeMap<>();

    @Override
    protected Boolean apply(Command command, long index) {
      Acquire lease = (Acquire) command;
      return ends.putIfAbsent(lease.name(), now().plus(lease.length())) == null;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return ends.values().stream().min(Comparator.naturalOrder());
    }

    @Override
    public void onTime(Instant now) {
      ends.values().removeIf(end -> !end.isAfter(now));
    }

    Leases() {
      super(Command.CODEC, Codec.of(Boolean.class), Codec.of(State.class));
    }

    int count() {
      return ends.size();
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

  static class NewLeases extends Leases implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    protected Boolean apply(Command command, long index) {
      return command instanceof Release release
          ? ends.remove(release.name()) != null
          : super.apply(command, index);
    }
  }
}
