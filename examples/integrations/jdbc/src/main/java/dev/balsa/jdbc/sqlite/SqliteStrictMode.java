// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import static dev.balsa.raft.model.GatedFeature.SQL_SHADOW_TABLE_NAMES;

import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.ParsedStatement;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StrictMode;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.Collation;
import org.sqlite.SQLiteConnection;

/** Strict mode on one SQLite connection. Not thread-safe. */
@NullMarked
public final class SqliteStrictMode implements StrictMode {
  private static final int MAX_CACHED = 256;

  /** The defaults of the pragmas that change results. */
  private static final List<String> PRAGMAS =
      List.of(
          "recursive_triggers = OFF",
          "case_sensitive_like = OFF",
          "reverse_unordered_selects = OFF",
          "ignore_check_constraints = OFF",
          "defer_foreign_keys = OFF",
          "count_changes = OFF",
          "automatic_index = ON",
          "trusted_schema = ON");

  private final Sql sql;
  private final Journal journal;
  private final Schema schema;
  private final SqliteFunctions functions;
  private final SqliteCounters counters;

  /**
   * An empty database in memory with the same schema. EXPLAIN on the real connection would reset
   * changes(), and only on a member that has not cached the statement.
   */
  public final Sql model;

  private final Map<String, String> localViews;
  private final Map<Integer, String> tablesByRootPage = new HashMap<>();
  private final Map<String, SqliteProgram> programs = new HashMap<>();

  /** Tables whose rowids are known to be far below the maximum. */
  private final Set<String> lowRowids = new HashSet<>();

  private final Map<String, String> highestRowidQueries = new HashMap<>();
  private final boolean hasDeferredKeys;
  private boolean hasUncheckedWrites = true;
  private boolean hasCompared;

  /** More than one if a row mapper runs a statement. */
  private int runningStatements;

  SqliteStrictMode(Sql sql, Journal journal, Schema schema) throws SQLException {
    this.sql = sql;
    this.journal = journal;
    this.schema = schema;
    this.localViews = schema.localViews();
    this.hasDeferredKeys = schema.mentions("DEFERRED");
    forgetConnectionSteps();
    this.counters = new SqliteCounters(journal, this);
    if (hasDeferredKeys) {
      createProbe();
    }
    journal.save();
    this.model = SqliteSchemaCopy.newDatabase();
    try {
      this.functions = new SqliteFunctions(sql.connection(), model);
    } catch (SQLException e) {
      model.close();
      throw e;
    }
  }

  @Override
  public void onFeatureLevel(int level) throws SQLException {
    model.replaceBy(
        SQL_SHADOW_TABLE_NAMES.isOn(level)
            ? SqliteSchemaCopy.of(sql)
            : SqliteSchemaCopy.newDatabase());
    if (!SQL_SHADOW_TABLE_NAMES.isOn(level)) {
      // As in earlier releases, a command halts at a table that only has a shadow table's name.
      for (String definition :
          sql.strings(
              "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT GLOB 'sqlite_*'"
                  + " AND tbl_name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid")) {
        model.execute(definition);
      }
      model.commit();
    }
    programs.clear();
    highestRowidQueries.clear();
    tablesByRootPage.clear();
    model
        .query(
            "SELECT rootpage, tbl_name FROM sqlite_master WHERE rootpage > 0",
            row -> Map.entry(row.getInt(1), row.getString(2)))
        .forEach(entry -> tablesByRootPage.put(entry.getKey(), entry.getValue()));
  }

  /** Only a member that has not restarted since such a step still has its effect. */
  private void forgetConnectionSteps() throws SQLException {
    if (schema.mentions("PRAGMA")) {
      for (String pragma : PRAGMAS) {
        sql.execute("PRAGMA " + pragma);
      }
    }
    for (String drop :
        sql.query(
            "SELECT type, name FROM sqlite_temp_master WHERE type <> 'index' AND name NOT GLOB 'sqlite_*'",
            row ->
                "DROP "
                    + row.getString(1)
                    + " IF EXISTS temp."
                    + SqlText.quote(row.getString(2)))) {
      journal.run(drop);
    }
  }

  @Override
  public void beginEntry(boolean isAfterUndo) {
    counters.beginEntry();
    if (isAfterUndo) {
      lowRowids.clear();
    }
  }

  @Override
  public void beforeRepeat(SqlClock clock) {
    functions.clock = clock;
    functions.pure = Set.of();
  }

  @Override
  public <T> T run(
      ParsedStatement statement,
      @Nullable Object[] values,
      SqlClock clock,
      Sql.Execution<T> execution)
      throws SQLException {
    String text = statement.text().source;
    if (!clock.mustAgree()) {
      return call(text, values, clock, Set.of(), execution);
    }
    SqliteProgram program = programOf(statement.text());
    if (program.localInput != null) {
      throw new Violation.Found(Violation.localInput(program.localInput));
    }
    counters.before(
        program, statement.isWrite(), runningStatements == 0 && journal.canKeep(text, values));
    Set<String> pure =
        clock.allowsSharedFunctions() ? program.onlyPureFunctions : program.pureFunctions;
    if (!statement.isWrite()) {
      return call(text, values, clock, pure, execution);
    }
    requireFreeRowids(program, values);
    journal.add(text, values, clock);
    hasUncheckedWrites = true;
    T result =
        pure.size() == program.pureFunctions.size()
            ? call(text, values, clock, pure, execution)
            : callAndCheckDates(program, text, values, clock, execution);
    if (program.setsRowids) {
      lowRowids.removeAll(program.writtenTables);
    }
    requireFreeRowids(program, values);
    return result;
  }

  private <T> T call(
      String text,
      @Nullable Object[] values,
      SqlClock clock,
      Set<String> pure,
      Sql.Execution<T> execution)
      throws SQLException {
    Set<String> outer = functions.pure; // a row mapper may run statements
    functions.clock = clock;
    functions.pure = pure;
    functions.failure = null;
    runningStatements++;
    try {
      return sql.run(text, values, execution);
    } catch (SQLException e) {
      throw Objects.requireNonNullElse(functions.failure, e);
    } finally {
      functions.pure = outer;
      runningStatements--;
    }
  }

  private <T> T callAndCheckDates(
      SqliteProgram program,
      String text,
      @Nullable Object[] values,
      SqlClock clock,
      Sql.Execution<T> execution)
      throws SQLException {
    SQLiteConnection connection = sql.connection().unwrap(SQLiteConnection.class);
    SqliteDateCheck check = new SqliteDateCheck();
    long clockReads = functions.clockReads;
    connection.addUpdateListener(check);
    try {
      T result = call(text, values, clock, program.onlyPureFunctions, execution);
      if (functions.clockReads != clockReads) {
        check.verify(sql, program);
      }
      return result;
    } finally {
      connection.removeUpdateListener(check);
    }
  }

  private SqliteProgram programOf(SqlText text) throws SQLException {
    SqliteProgram program = programs.get(text.source);
    if (program == null) {
      // It fails for an attached database, as the statement does on a member that has restarted.
      program = new SqliteProgram(model, text.source, tablesByRootPage);
      program.mayGiveNull = text.containsAny("NULL", "SELECT");
      for (Map.Entry<String, String> view : localViews.entrySet()) {
        if (text.mentions(view.getKey())) {
          program.localInput = view.getValue();
        }
      }
      // A full-text table writes its buffer with statements of its own, at times that depend on the
      // batch.
      if (program.usesChanges
          && schema.statements().stream().anyMatch(step -> step.has(0, "CREATE", "VIRTUAL"))) {
        program.localInput = "CHANGES() in a database with a virtual table";
      }
      if (programs.size() >= MAX_CACHED) {
        programs.clear();
      }
      programs.put(text.source, program);
    }
    return program;
  }

  /**
   * Once a table has the largest rowid, SQLite picks the next at random, or reports a full disk.
   */
  private void requireFreeRowids(SqliteProgram program, @Nullable Object[] values)
      throws SQLException {
    for (Map.Entry<String, Boolean> entry : program.generatedRowids.entrySet()) {
      String table = entry.getKey();
      if (lowRowids.contains(table) || !(entry.getValue() || mayHaveNull(program, values))) {
        continue;
      }
      long highest = highestRowid(table);
      if (highest == Long.MAX_VALUE) {
        throw new Violation.Found(
            Violation.refused(
                "the table "
                    + table
                    + " has reached the largest rowid, so SQLite cannot generate the next; give the id in the INSERT"));
      } else if (highest < Long.MAX_VALUE / 2) {
        lowRowids.add(table);
      }
    }
  }

  private static boolean mayHaveNull(SqliteProgram program, @Nullable Object[] values) {
    return program.mayGiveNull || Arrays.asList(values).contains(null);
  }

  private long highestRowid(String table) throws SQLException {
    String query = highestRowidQueries.get(table);
    if (query == null) {
      String rowid = Objects.requireNonNullElse(SqliteState.rowidName(sql, table), "0");
      query = "SELECT max(" + rowid + ") FROM " + SqlText.quote(table);
      if (tablesByRootPage.containsValue("sqlite_sequence")) {
        query +=
            " UNION ALL SELECT seq FROM sqlite_sequence WHERE name = '"
                + table.replace("'", "''")
                + "'";
      }
      highestRowidQueries.put(table, query);
    }
    return Collections.max(sql.query(query, row -> row.getLong(1)));
  }

  /**
   * SQLite counts the open violations of deferred keys, but the driver cannot read that counter,
   * and foreign_key_check reads whole tables. When a child row is deleted, SQLite looks up its
   * parent only if the counter is not zero, and a collation observes that lookup.
   */
  private void createProbe() throws SQLException {
    Collation.create(
        sql.connection(),
        "balsa_probe",
        new Collation() {
          @Override
          protected int xCompare(String one, String other) {
            hasCompared = true;
            return 0;
          }
        });
    journal.run("CREATE TEMP TABLE balsa_parent (id TEXT COLLATE balsa_probe PRIMARY KEY)");
    journal.run(
        "CREATE TEMP TABLE balsa_child (id TEXT REFERENCES balsa_parent DEFERRABLE INITIALLY DEFERRED)");
    journal.run("INSERT INTO temp.balsa_parent VALUES ('probe')");
  }

  @Override
  public void checkDeferred() throws SQLException {
    if (hasCount()) {
      throw new Violation.Found(new SqliteViolations(sql, schema).deferred());
    }
  }

  @Override
  public void clearMiscount() throws SQLException {
    if (hasCount()) {
      hasUncheckedWrites = true; // a count that remains must still fail the next check
      if (sql.strings("SELECT parent FROM pragma_foreign_key_check LIMIT 1").isEmpty()) {
        journal.run("PRAGMA defer_foreign_keys = OFF"); // also sets the counter to zero
      }
    }
  }

  private boolean hasCount() throws SQLException {
    if (!hasDeferredKeys || !hasUncheckedWrites) {
      return false;
    }
    hasUncheckedWrites = false;
    sql.update("INSERT INTO temp.balsa_child VALUES ('probe')");
    hasCompared = false;
    sql.update("DELETE FROM temp.balsa_child WHERE 1");
    return hasCompared;
  }

  @Override
  public void close() {
    model.close();
  }
}
