// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.health.DatabaseNotes;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/** Identifies a member's SQL engine, whose conversions all members must share. */
@NullMarked
final class SqlEngine {
  private SqlEngine() {}

  /** Notes the engine's name and version, and what the group's facts need. */
  static void describe(SqlDatabase database, Sql sql, DatabaseNotes notes) throws SQLException {
    if (database.isH2()) {
      notes.engine = sql.strings("SELECT 'H2 ' || H2VERSION()").get(0);
      notes.conversions = "H2";
      notes.usesTimeZone = true;
      notes.usesWeek = true;
    } else {
      notes.engine = sql.strings("SELECT 'SQLite ' || sqlite_version()").get(0);
      // Groups store this text. Most versions convert alike, and then need no step.
      notes.conversions = sql.strings("SELECT 'SQLite with 1.1 * 3 = ' || (1.1 * 3)").get(0);
    }
  }
}
