// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.model.GatedFeature.NEW_COLUMN_REFUSALS;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.jdbc.dialect.Violation;
import dev.balsa.jdbc.h2.H2Functions;
import dev.balsa.jdbc.sqlite.SqliteMigration;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the migrations of one raise on a new connection, which must be closed afterwards. It commits
 * nothing. Not thread-safe.
 */
@NullMarked
final class SqlMigration implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SqlMigration.class);
  private static final int MAX_SHOWN_LENGTH = 200;

  /** How SQLite and H2 report rows that do not fit a new or changed column. */
  private static final List<String> SQLITE_COLUMN_ERRORS =
      List.of("(Cannot add a ", " constraint failed)", "(type mismatch on DEFAULT)");

  /** From feature level 5. The second is all that SQLite says if its check of a row throws. */
  private static final List<String> SQLITE_NEW_COLUMN_ERRORS =
      List.of("(cannot add a STORED column)", "(SQL logic error)");

  private static final int H2_COLUMN_CONTAINS_NULL = 90081;

  private final Sql sql;
  private final Dialect database;
  private final SqlClock clock;
  private final boolean isStrict;

  /** Whether rows refuse it in the further ways of feature level 5. */
  private final boolean hasNewColumnRefusals;

  /** Whether writes are only prepared. */
  private final boolean isTrial;

  private @Nullable SqliteMigration sqlite;
  private boolean hasFilledRows;

  /** When the migration to each version began, in nanoseconds. */
  private final NavigableMap<Integer, Long> starts = new TreeMap<>();

  SqlMigration(Dialect database, Sql sql, SqlClock clock, GroupSettings settings) {
    this(
        database,
        sql,
        clock,
        settings.isStrict(),
        NEW_COLUMN_REFUSALS.isOn(settings.featureLevel()),
        false);
  }

  /** For a {@link MigrationTrial}. */
  static SqlMigration trial(Dialect database, Sql copy) {
    return new SqlMigration(database, copy, new SqlClock(1, true, true), false, false, true);
  }

  private SqlMigration(
      Dialect database,
      Sql sql,
      SqlClock clock,
      boolean isStrict,
      boolean hasNewColumnRefusals,
      boolean isTrial) {
    this.hasNewColumnRefusals = hasNewColumnRefusals;
    this.isTrial = isTrial;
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
    List<String> oldColumns = generatedColumns();
    for (Migration migration : migrations) {
      starts.put(migration.version(), System.nanoTime());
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
    // SQLite computes a virtual column only when it is read, and each such read would fail.
    for (String query : generatedColumns()) {
      if (!oldColumns.contains(query)) {
        run(migrations.get(migrations.size() - 1).version(), database.parse(query));
      }
    }
    if (sqlite != null) {
      sqlite.checkForeignKeys();
    }
  }

  /** Called after the commit. The last migration's time includes that, and the final checks. */
  void logDurations(long group) {
    long now = System.nanoTime();
    starts.forEach(
        (version, start) -> {
          Map.Entry<Integer, Long> next = starts.higherEntry(version);
          LOG.info(
              "group {}: the migration to application version {} took {} ms",
              group,
              version,
              TimeUnit.NANOSECONDS.toMillis((next == null ? now : next.getValue()) - start));
        });
  }

  private List<String> generatedColumns() throws SQLException {
    return sqlite != null && hasNewColumnRefusals ? sqlite.generatedColumns() : List.of();
  }

  /** Whether a CREATE TABLE has put rows into its table, or has tried to. */
  boolean hasFilledRows() {
    return hasFilledRows;
  }

  private void run(int version, SqlText statement) throws SQLException {
    String text = statement.toString();
    String where =
        "in the migration to version %s, at \"%s\""
            .formatted(version, text.substring(0, Math.min(text.length(), MAX_SHOWN_LENGTH)));
    Schema schema = Schema.storedIn(database, sql);
    boolean onlyPrepares = isTrial && StepRules.isData(statement) && !statement.has(0, "TRUNCATE");
    hasFilledRows |= StepRules.fillsRows(statement) && !StepRules.isData(statement);
    try {
      for (Map.Entry<String, String> view : schema.localViews().entrySet()) {
        if (statement.mentions(view.getKey()) && !statement.has(0, "DROP")) {
          throw new Violation.Found(Violation.localInput(view.getValue()));
        }
      }
      if (sqlite == null) {
        runOnH2(statement, onlyPrepares);
      } else {
        sqlite.run(statement, onlyPrepares);
      }
    } catch (SQLException e) {
      Violation violation = database.faultIn(e) == null ? violationIn(e, statement, schema) : null;
      if (violation == null) {
        throw new SQLException(where + ": " + e.getMessage(), e);
      }
      throw RejectedException.ofConstraint(
          violation.name(),
          violation.detail().isEmpty() ? where : violation.detail() + ", " + where);
    }
  }

  private void runOnH2(SqlText statement, boolean onlyPrepares) throws SQLException {
    if (H2Functions.needsOtherLocale(statement)) {
      throw new SQLException(
          "H2's UPPER and LOWER follow the locale; start with -Duser.language=en");
    }
    String text = statement.toString();
    if (onlyPrepares) {
      try (PreparedStatement write = sql.connection().prepareStatement(text)) {
        if (write.getParameterMetaData().getParameterCount() > 0) {
          throw new SQLException("a migration has no parameters; write the value into it");
        }
      }
      return;
    }
    sql.executeAny(isStrict ? H2Functions.withReplicatedClock(text) : text);
    Schema.recordMigrated(List.of(statement), sql); // the next one is checked against it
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
            : SQLITE_COLUMN_ERRORS.stream().anyMatch(message::contains)
                || (hasNewColumnRefusals
                    && statement.has(statement.objectAt(2) + 1, "ADD")
                    && SQLITE_NEW_COLUMN_ERRORS.stream().anyMatch(message::contains));
    if (statement.has(0, "ALTER") && isOfColumn) {
      return Violation.of(Violation.Kind.CONSTRAINT, "column", "the existing rows do not fit it");
    }
    Violation violation = database.violation(sql, failure, statement, schema);
    // SQLite's further errors are not listed, and in DDL they can depend on its version.
    boolean readsRows =
        StepRules.fillsRows(statement)
            || statement.has(0, "SELECT")
            || (hasNewColumnRefusals && database.isH2());
    return violation == null && readsRows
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
