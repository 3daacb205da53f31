// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.contract.Visit;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Timed;
import java.time.Instant;
import java.util.Optional;

/** Counts visits on SQLite or H2, for the tests that every database must pass. */
class Visits extends JdbcMachine<Visit, Long> implements Timed {
  Visits(SqlDatabase database) {
    super(
        database,
        Visit.CODEC,
        Codec.LONG,
        "CREATE TABLE users (name VARCHAR PRIMARY KEY, visits BIGINT, leaves BIGINT)",
        "CREATE INDEX users_by_time ON users (leaves)");
  }

  @Override
  protected Long apply(Visit visit, long index) {
    long count = visits(visit.user()) + 1;
    Instant leaves = now().plus(visit.stay());
    if (count == 1) {
      update("INSERT INTO users (name) VALUES (?)", visit.user());
    }
    update("UPDATE users SET visits = ?, leaves = ? WHERE name = ?", count, leaves, visit.user());
    return count;
  }

  public long visits(String user) {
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
