// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.ParsedStatement;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Proves that a command's writes have changed nothing on SQLite, so that its rejection need not
 * roll back and repeat the transaction. A wrong proof would split replicas, so any doubt counts as
 * a change. Only for strict mode, in which no command sees an earlier one's counters. Not
 * thread-safe.
 */
@NullMarked
final class WriteEffects {
  /** At these, SQLite undoes the whole statement, but for conflict clauses and keys' actions. */
  private static final Set<SQLiteErrorCode> ABORTS =
      Set.of(
          SQLiteErrorCode.SQLITE_CONSTRAINT_UNIQUE,
          SQLiteErrorCode.SQLITE_CONSTRAINT_PRIMARYKEY,
          SQLiteErrorCode.SQLITE_CONSTRAINT_CHECK,
          SQLiteErrorCode.SQLITE_CONSTRAINT_NOTNULL,
          SQLiteErrorCode.SQLITE_CONSTRAINT_FOREIGNKEY);

  private final Dialect database;
  private final Sql sql;
  private final Journal journal;
  private @Nullable Traits schema;
  private boolean mayHaveChanged = true;

  /**
   * What the schema allows. It is fixed, because a migration reconnects.
   *
   * @param isPlain whether a statement changes only rows that it counts, and those that depend on
   *     them
   * @param hasSequences whether an insert that is ignored can still advance a sequence
   * @param hasKeyActions whether a foreign key has an action other than NO ACTION
   */
  private record Traits(boolean isPlain, boolean hasSequences, boolean hasKeyActions) {}

  WriteEffects(Dialect database, Sql sql, Journal journal) {
    this.database = database;
    this.sql = sql;
    this.journal = journal;
  }

  void beginEntry() {
    mayHaveChanged = database.isH2();
  }

  boolean mayHaveChanged() {
    return mayHaveChanged;
  }

  /** Runs a write that the journal records with these values. */
  <T> T watch(ParsedStatement statement, @Nullable Object[] values, GuardedStatements.Work<T> write)
      throws SQLException {
    // Beside RETURNING, a row mapper can run other statements.
    boolean isProvable =
        !mayHaveChanged && !statement.returnsChangedRows() && !statement.hasConflictClause();
    mayHaveChanged = true;
    if (!isProvable || !schema().isPlain) {
      return write.run();
    }
    try {
      T result = write.run();
      SqlText text = statement.text();
      mayHaveChanged =
          sql.connection().unwrap(SQLiteConnection.class).getDatabase().changes() != 0
              || text.containsAny("REPLACE")
              || (schema().hasSequences && text.containsAny("INSERT"));
      return result;
    } catch (SQLiteException e) {
      // SQLite expects an action to satisfy its key, and so keeps nothing to undo the statement
      // with. The key still fails if the action misses a child whose column has another type.
      if (ABORTS.contains(e.getResultCode())
          && !schema().hasKeyActions
          && !statement.text().containsAny("REPLACE")) {
        journal.forget(values); // or a later undo would fail when it repeats this write
        mayHaveChanged = false;
      }
      throw e;
    }
  }

  private Traits schema() throws SQLException {
    if (schema == null) {
      List<SqlText> texts =
          sql.query(
              "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL",
              row -> database.parse(row.getString(1)));
      schema =
          new Traits(
              texts.stream()
                  .noneMatch(
                      text -> text.containsAny("TRIGGER", "VIRTUAL", "CONFLICT", "DEFERRED")),
              texts.stream().anyMatch(text -> text.containsAny("AUTOINCREMENT")),
              // Outside triggers, SET can only begin SET NULL or SET DEFAULT.
              texts.stream().anyMatch(text -> text.containsAny("CASCADE", "RESTRICT", "SET")));
    }
    return schema;
  }
}
