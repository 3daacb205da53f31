// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The statements that build the tables. The database records those that it has run. */
@NullMarked
record Schema(List<String> steps) {
  /** Whether the database has run all steps. It may have more, from newer code. */
  boolean isCompleteIn(Sql sql) throws SQLException {
    return countStored(sql) >= steps.size();
  }

  void addMissingSteps(Sql sql) throws SQLException {
    sql.execute("CREATE TABLE IF NOT EXISTS balsa_state (applied_index BIGINT, owner VARCHAR)");
    sql.execute(
        "INSERT INTO balsa_state SELECT 0, '' WHERE NOT EXISTS (SELECT 1 FROM balsa_state)");
    sql.execute(
        "CREATE TABLE IF NOT EXISTS balsa_sessions (id VARBINARY PRIMARY KEY, content VARBINARY)");
    sql.execute("CREATE TABLE IF NOT EXISTS balsa_schema (step INTEGER PRIMARY KEY, ddl VARCHAR)");
    for (int i = countStored(sql); i < steps.size(); i++) {
      try {
        sql.execute(steps.get(i));
      } catch (SQLException e) {
        throw new SQLException(
            "schema step %s failed: %s: %s".formatted(i + 1, steps.get(i), e.getMessage()), e);
      }
      sql.update("INSERT INTO balsa_schema VALUES (?, ?)", i + 1, steps.get(i));
    }
  }

  private int countStored(Sql sql) throws SQLException {
    List<String> stored =
        sql.query("SELECT ddl FROM balsa_schema ORDER BY step", row -> row.getString(1));
    for (int i = 0; i < Math.min(stored.size(), steps.size()); i++) {
      // An edited step would run only on new members, which would then differ from the others.
      if (!stored.get(i).replaceAll("\\s", "").equals(steps.get(i).replaceAll("\\s", ""))) {
        throw new SQLException(
            "schema step %s is \"%s\", but the database has run \"%s\"; restore that step, and append a new one"
                .formatted(i + 1, steps.get(i), stored.get(i)));
      }
    }
    return stored.size();
  }
}
