// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Chance;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A help desk: customers draw a ticket, and the one with the lowest is served. */
class Desk extends TypedStateMachine<Desk.Command, Desk.Ticket, Desk.State> {
  sealed interface Command {}

  record Join(String name) implements Command {}

  record Serve() implements Command {}

  @Since(2)
  record Leave(String name) implements Command {}

  /** The array makes {@code equals} and {@code toString} useless. */
  @SuppressWarnings("ArrayRecordComponent")
  record Ticket(long number, byte[] code) {
    Ticket(long number) {
      this(number, new byte[] {(byte) number});
    }
  }

  record State(Map<String, Long> waiting, long tickets) {}

  static final Codec<Command> COMMANDS = Codec.of(Command.class);

  final Map<String, Long> waiting = new TreeMap<>();
  long tickets;

  Desk() {
    this(Codec.of(Ticket.class));
  }

  Desk(Codec<Ticket> results) {
    super(COMMANDS, results, Codec.of(State.class));
  }

  static Command anyCommand(Chance chance) {
    return chance.oneIn(3) ? new Serve() : new Join("c" + chance.below(20));
  }

  @Override
  protected Ticket apply(Command command, long index) {
    if (command instanceof Join join) {
      if (waiting.containsKey(join.name())) {
        throw RejectedException.of("waiting", join.name() + " has a ticket");
      }
      long number = nextNumber();
      waiting.put(join.name(), number);
      return new Ticket(number);
    }
    String name = command instanceof Leave leave ? leave.name() : first().orElse("");
    Long number = waiting.remove(name);
    return number == null ? null : new Ticket(number);
  }

  long nextNumber() {
    return ++tickets;
  }

  Optional<String> first() {
    return waiting.entrySet().stream().min(Map.Entry.comparingByValue()).map(Map.Entry::getKey);
  }

  Map<String, Long> waiting() {
    return waiting;
  }

  @Override
  protected State state() {
    return new State(new TreeMap<>(waiting), tickets);
  }

  @Override
  protected void restoreState(State state) {
    waiting.clear();
    waiting.putAll(state.waiting());
    tickets = state.tickets();
  }

  /** A ticket's number is the time at which it expires. */
  static class Expiring extends Desk implements Timed {
    @Override
    long nextNumber() {
      return now().toEpochMilli() + 500;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return first().map(waiting::get).map(Instant::ofEpochMilli);
    }

    @Override
    public void onTime(Instant now) {
      waiting.values().removeIf(deadline -> deadline <= now.toEpochMilli());
    }
  }

  /** From version 2 on, customers can leave, and the numbers go up in tens. */
  static class Second extends Desk implements Versioned {
    static Command anyCommand(Chance chance) {
      return chance.oneIn(4) ? new Leave("c" + chance.below(20)) : Desk.anyCommand(chance);
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    long nextNumber() {
      tickets += version() >= 2 ? 10 : 1;
      return tickets;
    }
  }
}
