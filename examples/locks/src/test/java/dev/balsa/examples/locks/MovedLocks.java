// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.examples.locks.Locks.Renew;
import dev.balsa.examples.locks.Locks.Ticket;
import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** {@link Locks} in SQLite, with the same results and rejections. */
class MovedLocks extends JdbcMachine<Command, Long> implements Timed {
  MovedLocks() {
    super(
        SqlDatabase.sqlite(),
        Locks.PROTOCOL.commands(),
        Locks.PROTOCOL.results(),
        "CREATE TABLE tickets (token INTEGER PRIMARY KEY, owner TEXT UNIQUE, lock TEXT, lease INTEGER, ends INTEGER)",
        "CREATE INDEX tickets_by_lock ON tickets (lock)",
        "CREATE INDEX tickets_by_end ON tickets (ends)");
  }

  @Override
  protected void importState(DataInputStream state) throws IOException {
    Codec.of(Locks.State.class).read(state).tickets().forEach(this::insert);
  }

  private void insert(String owner, Ticket ticket) {
    update(
        "INSERT INTO tickets VALUES (?, ?, ?, ?, ?)",
        ticket.token(),
        owner,
        ticket.lock(),
        ticket.leaseSeconds(),
        ticket.end());
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Acquire acquire) {
      return acquire(acquire, index);
    }
    if (command instanceof Renew renew) {
      long token = tokenOf(renew.owner());
      require(token != 0, "expired", "the lease has ended");
      update("UPDATE tickets SET ends = ? + 1000 * lease WHERE token = ?", now(), token);
      return token;
    }
    long token = tokenOf(((Release) command).owner());
    update("DELETE FROM tickets WHERE token = ?", token);
    return token;
  }

  private long acquire(Acquire request, long token) {
    int lease = request.leaseSeconds();
    int length = request.owner().length() + request.lock().length();
    require(lease >= 1 && lease <= 3600, "lease", "use 1 to 3600 seconds, not " + lease);
    require(length <= 300, "name", "owner and lock may have 300 characters, not " + length);
    long count = number("SELECT COUNT(*) FROM tickets");
    require(count < 1000, "full", "all 1000 tickets are taken; retry later");
    require(tokenOf(request.owner()) == 0, "duplicate", "use a new owner");
    insert(request.owner(), new Ticket(request.lock(), token, lease, now()));
    return token;
  }

  private static void require(boolean condition, String code, String message) {
    if (!condition) {
      throw RejectedException.of(code, message);
    }
  }

  private long tokenOf(String owner) {
    return number("SELECT token FROM tickets WHERE owner = ?", owner);
  }

  /** The holder's token, or 0. */
  long holder(String lock) {
    return number("SELECT token FROM tickets WHERE lock = ? ORDER BY token LIMIT 1", lock);
  }

  private long number(String select, Object... parameters) {
    return queryFirst(select, row -> row.getLong(1), parameters).orElse(0L);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return queryInstant("SELECT MIN(ends) FROM tickets");
  }

  @Override
  public void onTime(Instant now) {
    update("DELETE FROM tickets WHERE ends <= ?", now);
  }
}
