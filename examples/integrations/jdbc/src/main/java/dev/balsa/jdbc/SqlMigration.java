// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;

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

  /** Only for SQLite: its date functions, and the connection that has the built-in ones. */
  private @Nullable SqliteFunctions functions;

  private @Nullable Sql builtIn;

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
      // Dropping a parent table would delete its children. In a transaction the pragma is ignored.
      sql.connection().setAutoCommit(true);
      sql.execute("PRAGMA foreign_keys = OFF");
      sql.connection().setAutoCommit(false);
      builtIn = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"));
      functions = new SqliteFunctions(sql.connection(), builtIn);
      functions.clock = clock;
    }
    for (Migration migration : migrations) {
      for (String text : migration.statements()) {
        for (SqlText statement : database.parse(text).statements()) {
          run(migration.version(), statement);
        }
      }
    }
    if (!database.isH2()) {
      checkForeignKeys();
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
      if (functions == null) {
        runOnH2(statement);
      } else {
        runOnSqlite(statement, functions);
      }
    } catch (SQLException e) {
      Violation violation = database.faultIn(e) == null ? violationIn(e, statement, schema) : null;
      if (violation == null) {
        throw new SQLException(where + ": " + e.getMessage(), e);
      }
      throw RejectedException.ofConstraint(violation.name(), violation.detail() + ", " + where);
    }
    Schema.recordMigrated(text, sql);
  }

  private void runOnH2(SqlText statement) throws SQLException {
    if (H2Functions.needsOtherLocale(statement)) {
      throw new SQLException(
          "H2's UPPER and LOWER follow the locale; start with -Duser.language=en");
    }
    String text = statement.toString();
    execute(isStrict ? H2Functions.withReplicatedClock(text) : text);
  }

  private void runOnSqlite(SqlText statement, SqliteFunctions dates) throws SQLException {
    Map<Integer, String> tables = new HashMap<>();
    sql.query(
            "SELECT rootpage, tbl_name FROM sqlite_master WHERE rootpage > 0",
            row -> Map.entry(row.getInt(1), row.getString(2)))
        .forEach(table -> tables.put(table.getKey(), table.getValue()));
    SqliteProgram program = new SqliteProgram(sql, statement.toString(), tables);
    // The text was checked at the start, but not the defaults and triggers that it reaches.
    boolean isData = StepRules.isData(statement);
    if (isData && program.localInput != null) {
      throw new Violation.Found(Violation.localInput(program.localInput));
    }
    dates.pure = isData ? program.onlyPureFunctions : program.pureFunctions;
    dates.failure = null;
    long clockReads = dates.clockReads;
    boolean sharesFunctions = dates.pure.size() < program.pureFunctions.size();
    SqliteDateCheck check = new SqliteDateCheck();
    SQLiteConnection connection = sql.connection().unwrap(SQLiteConnection.class);
    if (sharesFunctions) {
      connection.addUpdateListener(check);
    }
    try {
      execute(statement.toString());
      if (sharesFunctions && dates.clockReads != clockReads) {
        check.verify(sql, program);
      }
    } catch (SQLException e) {
      throw dates.failure == null ? e : dates.failure;
    } finally {
      connection.removeUpdateListener(check);
    }
    requireOrderedRowids(program);
  }

  /** Once a table has the largest rowid, SQLite picks the next at random. */
  private void requireOrderedRowids(SqliteProgram program) throws SQLException {
    for (Map.Entry<String, Boolean> table : program.generatedRowids.entrySet()) {
      String rowid = table.getValue() ? SqliteState.rowidName(sql, table.getKey()) : null;
      String select =
          "SELECT 1 FROM %s WHERE %s = ?".formatted(SqlText.quote(table.getKey()), rowid);
      if (rowid != null && !sql.strings(select, Long.MAX_VALUE).isEmpty()) {
        throw new Violation.Found(
            Violation.refused(
                table.getKey() + " has the largest rowid; give the id in the INSERT"));
      }
    }
  }

  private void execute(String text) throws SQLException {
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
    return violation == null && StepRules.isData(statement)
        ? database.invalidData(sql, failure, statement)
        : violation;
  }

  private void checkForeignKeys() throws SQLException {
    List<String> broken =
        sql.strings(
            "SELECT \"table\" || ' has a row without a parent in ' || parent FROM pragma_foreign_key_check LIMIT 1");
    if (!broken.isEmpty()) {
      throw RejectedException.ofConstraint("foreign key", "after the migration, " + broken.get(0));
    }
  }

  @Override
  public void close() {
    if (builtIn != null) {
      builtIn.close();
    }
  }
}
