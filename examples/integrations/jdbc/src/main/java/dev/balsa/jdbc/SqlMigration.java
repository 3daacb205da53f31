// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the migrations of one raise on a new connection, which must be closed afterwards. It commits
 * nothing. Not thread-safe.
 */
@NullMarked
final class SqlMigration implements AutoCloseable {
  private static final int MAX_SHOWN_LENGTH = 200;

  /** How SQLite and H2 report rows that do not fit a new or changed column. */
  private static final List<String> SQLITE_COLUMN_ERRORS =
      List.of("(Cannot add a ", " constraint failed)", "(type mismatch on DEFAULT)");

  private static final int H2_COLUMN_CONTAINS_NULL = 90081;

  private final Sql sql;
  private final SqlDatabase database;
  private final SqlClock clock;
  private final boolean isStrict;

  private @Nullable SqliteMigration sqlite;

  SqlMigration(SqlDatabase database, Sql sql, SqlClock clock, boolean isStrict) {
    this.database = database;
    this.sql = sql;
    this.clock = clock;
    this.isStrict = isStrict;
  }

  /** Throws {@link RejectedException} if the rows violate a constraint. */
  void run(List<Migration> migrations) throws SQLException {
    if (database.isH2()) {
      H2Functions.setClock(sql, clock.read());
    } else {
      sqlite = new SqliteMigration(sql, clock);
    }
    for (Migration migration : migrations) {
      List<SqlText> statements =
          migration.statements().stream()
              .flatMap(text -> database.parse(text).statements().stream())
              .toList();
      // Not between the statements, where it would set last_insert_rowid().
      if (sqlite != null) {
        Schema.recordMigrated(statements, sql);
      }
      for (SqlText statement : statements) {
        run(migration.version(), statement);
      }
    }
    if (sqlite != null) {
      sqlite.checkForeignKeys();
    }
  }

  private void run(int version, SqlText statement) throws SQLException {
    String text = statement.toString();
    String where =
        "in the migration to version %s, at \"%s\""
            .formatted(version, text.substring(0, Math.min(text.length(), MAX_SHOWN_LENGTH)));
    Schema schema = Schema.storedIn(database, sql);
    try {
      for (Map.Entry<String, String> view : schema.localViews().entrySet()) {
        if (statement.mentions(view.getKey()) && !statement.has(0, "DROP")) {
          throw new Violation.Found(Violation.localInput(view.getValue()));
        }
      }
      if (sqlite == null) {
        runOnH2(statement);
      } else {
        sqlite.run(statement);
      }
    } catch (SQLException e) {
      Violation violation = database.faultIn(e) == null ? violationIn(e, statement, schema) : null;
      if (violation == null) {
        throw new SQLException(where + ": " + e.getMessage(), e);
      }
      throw RejectedException.ofConstraint(violation.name(), violation.detail() + ", " + where);
    }
  }

  private void runOnH2(SqlText statement) throws SQLException {
    if (H2Functions.needsOtherLocale(statement)) {
      throw new SQLException(
          "H2's UPPER and LOWER follow the locale; start with -Duser.language=en");
    }
    String text = statement.toString();
    execute(sql, isStrict ? H2Functions.withReplicatedClock(text) : text);
    Schema.recordMigrated(List.of(statement), sql); // the next one is checked against it
  }

  static void execute(Sql sql, String text) throws SQLException {
    try (Statement statement = sql.connection().createStatement()) {
      // ADD COLUMN checks the existing rows in a query, which has a result.
      statement.execute(text);
    }
  }

  private @Nullable Violation violationIn(SQLException failure, SqlText statement, Schema schema)
      throws SQLException {
    if (failure instanceof Violation.Found found) {
      return found.violation;
    }
    String message = String.valueOf(failure.getMessage());
    boolean isOfColumn =
        database.isH2()
            ? failure.getErrorCode() == H2_COLUMN_CONTAINS_NULL
            : SQLITE_COLUMN_ERRORS.stream().anyMatch(message::contains);
    if (statement.has(0, "ALTER") && isOfColumn) {
      return Violation.of(Violation.Kind.CONSTRAINT, "column", "the existing rows do not fit it");
    }
    Violation violation = database.violation(sql, failure, statement, schema);
    return violation == null && StepRules.fillsRows(statement)
        ? database.invalidData(sql, failure, statement)
        : violation;
  }

  @Override
  public void close() {
    if (sqlite != null) {
      sqlite.close();
    }
  }
}
