// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.service.*;
import dev.balsa.remote.Protocol;
import java.time.*;
import java.util.*;

/** Each client has a ticket. The oldest ticket for a lock holds it. */
class Locks extends TypedStateMachine<Locks.Command, Long, Locks.State> implements Timed {
  sealed interface Command {}

  record Acquire(String owner, String lock, int leaseSeconds) implements Command {}

  record Renew(String owner) implements Command {}

  record Release(String owner) implements Command {}

  record Ticket(String lock, long token, int leaseSeconds, Instant renewed) {
    Instant end() {
      return renewed.plusSeconds(leaseSeconds);
    }
  }

  record State(Map<String, Ticket> tickets) {}

  static final Protocol<Command, Long, String, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, String.class, Long.class);

  private Map<String, Ticket> tickets = new LinkedHashMap<>(); // by owner

  Locks() {
    super(PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State.class));
    requireEqualState();
  }

  @Override
  protected Long apply(Command command, long index) {
    return switch (command) {
      case Acquire acquire -> acquire(acquire, index);
      case Renew renew -> renew(renew.owner());
      case Release release -> {
        Ticket released = tickets.remove(release.owner());
        yield released == null ? 0L : released.token();
      }
    };
  }

  private long acquire(Acquire request, long token) {
    int lease = request.leaseSeconds();
    int length = request.owner().length() + request.lock().length();
    require(lease >= 1 && lease <= 3600, "lease", "use 1 to 3600 seconds, not " + lease);
    require(length <= 300, "name", "owner and lock may have 300 characters, not " + length);
    require(tickets.size() < 1000, "full", "all 1000 tickets are taken; retry later");
    require(!tickets.containsKey(request.owner()), "duplicate", "use a new owner");
    tickets.put(request.owner(), new Ticket(request.lock(), token, lease, now()));
    return token;
  }

  private long renew(String owner) {
    Ticket old = tickets.get(owner);
    if (old == null) {
      throw RejectedException.of("expired", "the lease has ended");
    }
    tickets.put(owner, new Ticket(old.lock(), old.token(), old.leaseSeconds(), now()));
    return old.token();
  }

  private static void require(boolean condition, String code, String message) {
    if (!condition) {
      throw RejectedException.of(code, message);
    }
  }

  /** The holder's token, or 0. */
  long holder(String lock) {
    var queue = tickets.values().stream().filter(ticket -> ticket.lock().equals(lock));
    return queue.findFirst().map(Ticket::token).orElse(0L);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return tickets.values().stream().map(Ticket::end).min(Comparator.naturalOrder());
  }

  @Override
  public void onTime(Instant now) {
    tickets.values().removeIf(ticket -> !ticket.end().isAfter(now));
  }

  @Override
  protected State state() {
    return new State(new LinkedHashMap<>(tickets));
  }

  @Override
  protected void restoreState(State state) {
    tickets = state.tickets();
  }
}
