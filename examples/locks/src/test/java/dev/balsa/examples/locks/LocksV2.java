// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.remote.Protocol;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The next release of {@link Locks}, for docs/3-build/changing-records.md. It shares no class with
 * it.
 */
class LocksV2 extends TypedStateMachine<LocksV2.Command, Long, LocksV2.State>
    implements Timed, Versioned {
  @Override
  public int supportedVersion() {
    return 2;
  }

  sealed interface Command {}

  record Acquire(String owner, String lock, int leaseSeconds, @Since(2) Optional<String> purpose)
      implements Command {}

  record Renew(String owner) implements Command {}

  record Release(String owner) implements Command {}

  @Since(2)
  record ReleaseAll(List<String> owners) implements Command {}

  record Ticket(
      String lock,
      long token,
      int leaseSeconds,
      Instant renewed,
      @Since(2) Optional<String> purpose) {
    Instant end() {
      return renewed.plusSeconds(leaseSeconds);
    }

    Ticket withLease(int seconds) {
      return new Ticket(lock, token, seconds, renewed, purpose);
    }
  }

  record State(Map<String, Ticket> tickets) {}

  static final Protocol<Command, Long, String, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, String.class, Long.class);

  private Map<String, Ticket> tickets = new LinkedHashMap<>(); // by owner

  LocksV2() {
    super(PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State.class));
    requireEqualState();
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Acquire acquire) {
      return acquire(acquire, index);
    }
    if (command instanceof Renew renew) {
      return renew(renew.owner());
    }
    if (command instanceof ReleaseAll all) {
      return releaseAll(all.owners());
    }
    Ticket released = tickets.remove(((Release) command).owner());
    return released == null ? 0 : released.token();
  }

  private long acquire(Acquire request, long token) {
    int lease = request.leaseSeconds();
    int length = request.owner().length() + request.lock().length();
    int purpose = request.purpose().orElse("").length();
    require(lease >= 1 && lease <= 3600, "lease", "use 1 to 3600 seconds, not " + lease);
    require(length <= 300, "name", "owner and lock may have 300 characters, not " + length);
    require(purpose <= 300, "purpose", "the purpose may have 300 characters, not " + purpose);
    require(tickets.size() < 1000, "full", "all 1000 tickets are taken; retry later");
    require(!tickets.containsKey(request.owner()), "duplicate", "use a new owner");
    int seconds = version() >= 2 ? Math.max(lease, 10) : lease;
    Ticket ticket = new Ticket(request.lock(), token, seconds, now(), request.purpose());
    tickets.put(request.owner(), ticket);
    return token;
  }

  private long renew(String owner) {
    Ticket old = tickets.get(owner);
    if (old == null) {
      throw RejectedException.of("expired", "the lease has ended");
    }
    tickets.put(
        owner, new Ticket(old.lock(), old.token(), old.leaseSeconds(), now(), old.purpose()));
    return old.token();
  }

  /** Returns how many of the owners had a ticket. */
  private long releaseAll(List<String> owners) {
    int before = tickets.size();
    owners.forEach(tickets::remove);
    return (long) before - tickets.size();
  }

  private static void require(boolean condition, String code, String message) {
    if (!condition) {
      throw RejectedException.of(code, message);
    }
  }

  @Override
  public List<Migration> migrations() {
    return List.of(Migration.of(2, this::lengthenLeases));
  }

  private void lengthenLeases() {
    tickets.replaceAll((owner, ticket) -> ticket.withLease(Math.max(ticket.leaseSeconds(), 10)));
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
