// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.visits;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.remote.Protocol;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The SQL example of docs/3-build/databases.md. */
class Visits extends JdbcMachine<Visits.Command, Long> implements Timed {
  sealed interface Command {}

  record Visit(String user, Duration stay) implements Command {}

  record Forget(String user) implements Command {}

  static final Protocol<Command, Long, String, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, String.class, Long.class);

  Visits() {
    super(
        SqlDatabase.sqlite(),
        PROTOCOL.commands(),
        PROTOCOL.results(),
        "CREATE TABLE users (name VARCHAR PRIMARY KEY, visits BIGINT, leaves BIGINT)",
        "CREATE INDEX users_by_time ON users (leaves)");
  }

  @Override
  protected Long apply(Command command, long index) {
    return switch (command) {
      case Visit visit -> count(visit);
      case Forget forget -> {
        update("DELETE FROM users WHERE name = ?", forget.user());
        yield 0L;
      }
    };
  }

  long count(Visit visit) {
    if (visit.stay().isNegative() || visit.stay().toDays() >= 30) {
      throw RejectedException.of("stay", "stay 0 to 29 days, not " + visit.stay());
    }
    long count = visits(visit.user()) + 1;
    Instant leaves = now().plus(visit.stay());
    if (count == 1) {
      update("INSERT INTO users (name) VALUES (?)", visit.user());
    }
    update("UPDATE users SET visits = ?, leaves = ? WHERE name = ?", count, leaves, visit.user());
    return count;
  }

  long visits(String user) {
    return queryFirst("SELECT visits FROM users WHERE name = ?", row -> row.getLong(1), user)
        .orElse(0L);
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return queryInstant("SELECT MIN(leaves) FROM users");
  }

  @Override
  public void onTime(Instant now) {
    update("UPDATE users SET leaves = NULL WHERE leaves <= ?", now);
  }
}
