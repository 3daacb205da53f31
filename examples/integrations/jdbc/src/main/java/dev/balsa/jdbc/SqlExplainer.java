// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.raft.health.StatementTimes;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Describes the statements of one connection for the slow log. Not thread-safe.
 *
 * @param file SQLite's file, if commands use the connection. EXPLAIN would reset their {@code
 *     changes()} on this member alone, so it gets a connection of its own.
 */
@NullMarked
record SqlExplainer(Dialect database, Sql sql, @Nullable Path file)
    implements StatementTimes.Explainer {
  /**
   * H2's plan is the statement with its literals, and a comment for each table that begins with the
   * index. Only that name is taken; the other alternatives skip whatever is in quotes.
   */
  private static final Pattern H2_INDEX =
      Pattern.compile("'[^']*'|\"[^\"]*\"|/\\* (\\w+\\.(?:\"[^\"]*\"|[^\\s:'\"])++)");

  @Override
  public String withoutLiterals(String text) {
    return database.parse(text).withoutLiterals();
  }

  @Override
  public String planOf(String text, @Nullable Object[] values) {
    try (Sql own = file == null ? null : SqliteSpace.open(file, "?mode=ro&foreign_keys=true")) {
      return explain(own == null ? sql : own, text, values);
    } catch (SQLException | RuntimeException | StackOverflowError e) {
      return "unknown"; // the message can quote a value, and a log line must not fail the batch
    }
  }

  private String explain(Sql on, String text, @Nullable Object[] values) throws SQLException {
    StringJoiner steps = new StringJoiner(", ").setEmptyValue("no table is searched");
    String prefix = database.isH2() ? "EXPLAIN " : "EXPLAIN QUERY PLAN ";
    try (PreparedStatement explain = on.connection().prepareStatement(prefix + text)) {
      for (int i = 0; i < values.length; i++) {
        explain.setObject(i + 1, values[i]); // whether LIKE can use an index depends on its pattern
      }
      ResultSet row = explain.executeQuery();
      while (row.next()) {
        if (database.isH2()) {
          H2_INDEX
              .matcher(row.getString(1))
              .results()
              .filter(found -> found.group(1) != null)
              .forEach(found -> steps.add(found.group(1)));
        } else {
          steps.add(row.getString("detail"));
        }
      }
    }
    return steps.toString();
  }
}
