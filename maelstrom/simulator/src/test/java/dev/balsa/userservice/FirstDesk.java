// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedStateMachine;
import java.util.HashMap;
import java.util.Map;

/** The release before {@link Desk.Second}, with records of its own, as a user would keep it. */
final class FirstDesk
    extends TypedStateMachine<FirstDesk.Command, FirstDesk.Ticket, FirstDesk.State> {
  sealed interface Command {}

  record Join(String name) implements Command {}

  record Serve() implements Command {}

  @SuppressWarnings("ArrayRecordComponent")
  record Ticket(long number, byte[] code) {}

  record State(Map<String, Long> waiting, long tickets) {}

  private Map<String, Long> waiting = new HashMap<>();
  private long tickets;

  FirstDesk() {
    super(Codec.of(Command.class), Codec.of(Ticket.class), Codec.of(State.class));
  }

  @Override
  protected Ticket apply(Command command, long index) {
    if (command instanceof Join join) {
      if (waiting.containsKey(join.name())) {
        throw RejectedException.of("waiting", "in other words");
      }
      waiting.put(join.name(), ++tickets);
      return ticket(tickets);
    }
    return waiting.entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .map(first -> ticket(waiting.remove(first.getKey())))
        .orElse(null);
  }

  private static Ticket ticket(long number) {
    return new Ticket(number, new byte[] {(byte) number});
  }

  @Override
  protected State state() {
    return new State(Map.copyOf(waiting), tickets);
  }

  @Override
  protected void restoreState(State state) {
    waiting = new HashMap<>(state.waiting());
    tickets = state.tickets();
  }
}
