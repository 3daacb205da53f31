// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;

/** A machine whose commands are SQL statements. It supports the version of its last migration. */
class Scripted extends JdbcMachine<String, Long> implements Timed, Versioned {
  private final List<Migration> migrations;

  Scripted(SqlDatabase database, List<String> steps, Migration... migrations) {
    super(database, Codec.STRING, Codec.LONG, steps.toArray(String[]::new));
    this.migrations = List.of(migrations);
  }

  @Override
  public int supportedVersion() {
    return migrations.stream().mapToInt(Migration::version).max().orElse(1);
  }

  @Override
  public List<Migration> migrations() {
    return migrations;
  }

  @Override
  protected Long apply(String statement, long index) {
    return (long) update(statement);
  }

  /** Each row's columns, joined by commas. */
  List<String> rows(String select) {
    return query(
        select,
        row -> {
          StringJoiner columns = new StringJoiner(",");
          for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
            columns.add(row.getString(i));
          }
          return columns.toString();
        });
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return Optional.empty();
  }

  @Override
  public void onTime(Instant now) {}
}
