// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.jdbc.dialect.Violation;
import dev.balsa.raft.service.RejectedException;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.sqlite.SQLiteConnection;

/** Runs a migration's statements on SQLite: deterministically, and with foreign keys off. */
@NullMarked
public final class SqliteMigration implements AutoCloseable {
  private final Sql sql;
  private final SqliteFunctions dates;

  /** Has the built-in date functions. */
  private final Sql builtIn;

  public SqliteMigration(Sql sql, SqlClock clock) throws SQLException {
    this.sql = sql;
    // Dropping a parent table would delete its children. In a transaction the pragma is ignored.
    sql.connection().setAutoCommit(true);
    sql.execute("PRAGMA foreign_keys = OFF");
    sql.connection().setAutoCommit(false);
    builtIn = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"));
    dates = new SqliteFunctions(sql.connection(), builtIn);
    dates.clock = clock;
  }

  /** Checks the statement, and runs it unless {@code onlyPrepares}. */
  public void run(SqlText statement, boolean onlyPrepares) throws SQLException {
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
    if (program.usesChanges) { // the EXPLAIN above has reset it
      throw new Violation.Found(Violation.refused("changes() is always 0 here; use count(*)"));
    }
    if (onlyPrepares && !isRebuild(statement)) {
      return;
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
      sql.executeAny(statement.toString());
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

  /** A full-text table looks for its content table and columns only when this command runs. */
  private boolean isRebuild(SqlText statement) throws SQLException {
    int values = statement.find("VALUES", "(");
    return values >= 0
        && statement.string(values + 2).equalsIgnoreCase("rebuild")
        && statement.name(values - 2).equals(statement.writtenTable())
        && !sql.strings(
                "SELECT name FROM pragma_table_list(?) WHERE type = 'virtual'",
                statement.writtenTable())
            .isEmpty();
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

  /** A query for each virtual generated column, which computes it for all rows. */
  public List<String> generatedColumns() throws SQLException {
    return sql.query(
        "SELECT t.name, c.name FROM sqlite_master t, pragma_table_xinfo(t.name) c"
            + " WHERE t.type = 'table' AND t.rootpage > 0 AND c.hidden = 2 ORDER BY 1, 2",
        row ->
            "SELECT count(%s) AS generated_values FROM %s"
                .formatted(SqlText.quote(row.getString(2)), SqlText.quote(row.getString(1))));
  }

  public void checkForeignKeys() throws SQLException {
    List<String> broken =
        sql.strings(
            "SELECT \"table\" || ' has a row without a parent in ' || parent FROM pragma_foreign_key_check LIMIT 1");
    if (!broken.isEmpty()) {
      throw RejectedException.ofConstraint("foreign key", "after the migration, " + broken.get(0));
    }
  }

  @Override
  public void close() {
    builtIn.close();
  }
}
