// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.Versioned;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Any release of a service that never asks for the version. Each row and result shows which
 * release's code has made it. Release 3 has a migration, and release 2 changes only Java.
 */
class Stamps extends JdbcMachine<String, Long> implements Timed, Versioned {
  static final String TABLE = "CREATE TABLE stamps (name VARCHAR, made_by INT, due BIGINT)";
  static final Migration TO_3 = Migration.sql(3, "ALTER TABLE stamps ADD COLUMN extra INT");

  final int release;
  int closes;

  /** Without a line for earlier releases. */
  Stamps(SqlDatabase database, int release) {
    this(database, release, TABLE);
  }

  private Stamps(SqlDatabase database, int release, String... schema) {
    super(database, Codec.STRING, Codec.LONG, schema);
    this.release = release;
  }

  /** With the copies of all releases from {@code oldest} on. */
  static Stamps chain(SqlDatabase database, int oldest, int release) {
    return chain(database, oldest, release, TABLE);
  }

  private static Stamps chain(SqlDatabase database, int oldest, int release, String... schema) {
    Stamps machine = new Stamps(database, release, schema);
    if (release > oldest) {
      machine.runUntil(release, chain(database, oldest, release - 1, schema));
    } else if (release > 1) {
      machine.runsFrom(release);
    }
    return machine;
  }

  static Stamps chain(int oldest, int release) {
    return chain(SqlDatabase.sqlite(), oldest, release);
  }

  /** A chain whose schema has a row with a deadline that is due at once. */
  static Stamps seeded(int oldest, int release) {
    String seed = "INSERT INTO stamps VALUES ('seed', 0, 0)";
    return chain(SqlDatabase.sqlite(), oldest, release, TABLE, seed);
  }

  Stamps until(int version, JdbcMachine<?, ?> copy) {
    runUntil(version, copy);
    return this;
  }

  @Override
  public int supportedVersion() {
    return release;
  }

  @Override
  public List<Migration> migrations() {
    return release < 3 ? List.of() : List.of(TO_3);
  }

  @Override
  protected Long apply(String name, long index) throws Exception {
    if (name.equals("count timers")) {
      return query("SELECT COUNT(due) FROM stamps", row -> row.getLong(1)).get(0);
    }
    Instant due = name.equals("timer") ? now().plusSeconds(10L * release) : null;
    due = name.equals("overdue") ? now() : due;
    update("INSERT INTO stamps (name, made_by, due) VALUES (?, ?, ?)", name, release, due);
    if (release == 3) {
      update("UPDATE stamps SET extra = 1");
    }
    if (name.equals("reject")) {
      throw RejectedException.of("by-" + release, "after a write");
    }
    return name.equals("null") ? null : (Long) (long) release;
  }

  @Override
  public Optional<Instant> nextDeadline() {
    return queryInstant("SELECT MIN(due) FROM stamps" + (release == 3 ? " WHERE extra = 1" : ""));
  }

  @Override
  public void onTime(Instant now) {
    update("UPDATE stamps SET name = ?, due = NULL WHERE due <= ?", "fired by " + release, now);
  }

  List<String> rows() {
    return query(
        "SELECT name, made_by FROM stamps ORDER BY _rowid_",
        row -> row.getString(1) + ":" + row.getInt(2));
  }

  @Override
  public void close() {
    closes++;
    super.close();
  }
}
