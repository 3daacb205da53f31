// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.remote.Protocol;
import dev.balsa.server.BalsaServer;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;

/** Version 2 of {@link Locks}, whose shards can be divided as docs/4-operate/dividing.md says. */
class DivisibleLocks extends TypedStateMachine<DivisibleLocks.Command, Long, DivisibleLocks.State>
    implements Timed, Versioned {
  sealed interface Command {}

  record Acquire(String owner, String lock, int leaseSeconds) implements Command {}

  record Renew(String owner, @Since(2) String lock) implements Command {}

  record Release(String owner, @Since(2) String lock) implements Command {}

  @Since(2)
  record Freeze(String id) implements Command {}

  @Since(2)
  record Keep(String id, Part part) implements Command {}

  @Since(2)
  record Kept(String id, int of) implements Command {}

  @Since(2)
  record Purge(String id) implements Command {}

  record Part(int number, int of) {
    static int numberOf(String lock, int parts) {
      CRC32 hash = new CRC32();
      hash.update(lock.getBytes(UTF_8));
      return (int) (hash.getValue() % parts);
    }

    boolean owns(String lock) {
      return of == 1 || (!lock.isEmpty() && numberOf(lock, of) == number);
    }

    boolean includes(Part next) {
      return next.number >= 0
          && next.number < next.of
          && next.of % of == 0
          && next.number % of == number;
    }
  }

  record Division(String id, boolean isFrozen, Part part) {
    static final Division NONE = new Division("", false, new Part(0, 1));

    Division freeze(String nextId) {
      require(!isFrozen, "frozen", "the shard is frozen with the id " + id);
      require(!id.equals(nextId), "stale", "use a fresh id");
      return new Division(nextId, true, part);
    }

    Division keep(String freezeId, Part kept) {
      Division next = new Division(freezeId, false, kept);
      if (!equals(next)) {
        require(isFrozen && id.equals(freezeId), "stale", "not frozen with " + freezeId);
        require(part.includes(kept), "part", "choose a part of " + part);
      }
      return next;
    }

    long kept(String freezeId, int of) {
      require(!isFrozen && id.equals(freezeId), "stale", "no part was kept with " + freezeId);
      require(part.of() == of, "part", "this shard has " + part);
      return part.number();
    }

    void requireOwn(String lock) {
      require(!isFrozen, "frozen", "the shard is being divided");
      require(part.owns(lock), "wrong-shard", "this shard has " + part);
    }
  }

  record Ticket(String lock, long token, int leaseSeconds, Instant renewed) {
    Instant end() {
      return renewed.plusSeconds(leaseSeconds);
    }
  }

  record State(Map<String, Ticket> tickets, @Since(2) Optional<Division> division) {}

  static final Protocol<Command, Long, String, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, String.class, Long.class);

  private Map<String, Ticket> tickets = new LinkedHashMap<>(); // by owner
  private Division division = Division.NONE;

  DivisibleLocks() {
    super(PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State.class));
    requireEqualState();
  }

  public static void main(String[] args) {
    BalsaServer.sharded(PROTOCOL, id -> new DivisibleLocks(), DivisibleLocks::holder).run(args);
  }

  @Override
  public int supportedVersion() {
    return 2;
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Freeze freeze) {
      division = division.freeze(freeze.id());
      return (long) tickets.size();
    }
    if (command instanceof Keep keep) {
      return keep(keep.id(), keep.part());
    }
    if (command instanceof Kept kept) {
      return division.kept(kept.id(), kept.of());
    }
    if (command instanceof Purge) {
      return 0L; // Keep has deleted everything
    }
    if (command instanceof Acquire acquire) {
      division.requireOwn(acquire.lock());
      return acquire(acquire, index);
    }
    if (command instanceof Renew renew) {
      division.requireOwn(renew.lock());
      return renew(renew.owner());
    }
    Release release = (Release) command;
    division.requireOwn(release.lock());
    Ticket released = tickets.remove(release.owner());
    return released == null ? 0 : released.token();
  }

  private long keep(String id, Part part) {
    division = division.keep(id, part);
    tickets.values().removeIf(ticket -> !part.owns(ticket.lock()));
    return tickets.size();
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

  static void require(boolean condition, String code, String message) {
    if (!condition) {
      throw RejectedException.of(code, message);
    }
  }

  /** The holder's token, or 0. */
  long holder(String lock) {
    division.requireOwn(lock);
    var queue = tickets.values().stream().filter(ticket -> ticket.lock().equals(lock));
    return queue.findFirst().map(Ticket::token).orElse(0L);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    if (division.isFrozen()) {
      return Optional.empty();
    }
    return tickets.values().stream().map(Ticket::end).min(Comparator.naturalOrder());
  }

  @Override
  public void onTime(Instant now) {
    tickets.values().removeIf(ticket -> !ticket.end().isAfter(now));
  }

  @Override
  protected State state() {
    return new State(
        new LinkedHashMap<>(tickets),
        Optional.of(division).filter(it -> !it.equals(Division.NONE)));
  }

  @Override
  protected void restoreState(State state) {
    tickets = state.tickets();
    division = state.division().orElse(Division.NONE);
  }
}
