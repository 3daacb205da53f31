// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.Sqlite;
import dev.balsa.jdbc.sqlite.SqliteImport;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tries migrations on an empty copy of a database, in memory. It runs the DDL and only prepares the
 * writes, so it finds the mistakes that would halt a group whatever its rows are.
 *
 * @param file the database's file, beside which H2 writes a temporary one
 */
@NullMarked
record MigrationTrial(Dialect database, SchemaMistakes mistakes, Sql original, Path file) {
  /** Why the migrations fail; null if they do not. Throws if the trial itself fails. */
  @Nullable String failureOf(List<Migration> migrations) throws IOException, SQLException {
    String placeholder =
        mistakes.placeholderIn(
            migrations.stream().flatMap(it -> it.statements().stream()).toList());
    if (placeholder != null) {
      return placeholder;
    }
    try (Sql copy = database.emptyCopy(original, scratch());
        SqlMigration trial = SqlMigration.trial(database, copy)) {
      try {
        Set<String> unwritable = unwritableTables(copy).keySet();
        List<String> keys = mistakes.generatedKeysIn(copy);
        trial.run(migrations);
        database.checkSchema(copy, file);
        Map<String, String> broken = unwritableTables(copy);
        broken.keySet().removeAll(unwritable);
        Stream<String> newKeys =
            mistakes.generatedKeysIn(copy).stream().filter(key -> !keys.contains(key));
        return Stream.concat(newKeys, broken.values().stream()).findFirst().orElse(null);
      } catch (RejectedException e) {
        // CREATE TABLE AS SELECT can violate a constraint just because the tables are empty.
        return trial.hasFilledRows() ? null : e.getMessage();
      } catch (SQLException e) {
        if (database.faultIn(e) != null) {
          throw e;
        }
        return e.getMessage();
      }
    }
  }

  /**
   * Why writes fail, by table. SQLite accepts a trigger or foreign key with a wrong name in it. The
   * next command on that table would then halt the group, after a raise that cannot be undone.
   */
  private Map<String, String> unwritableTables(Sql copy) throws SQLException {
    Map<String, String> reasons = new TreeMap<>();
    if (database.isH2()) {
      return reasons;
    }
    // A pragma takes effect only outside a transaction. The migration turns foreign keys off.
    copy.connection().setAutoCommit(true);
    copy.execute("PRAGMA foreign_keys = ON");
    for (String table : database.tables(copy)) {
      try {
        SqliteImport.prepareWrites(copy, table);
      } catch (SQLException e) {
        if (!Sqlite.isContentError(e)) {
          throw e;
        }
        reasons.put(
            table,
            "after the migration, a trigger, foreign key or default makes writes to %s fail: %s"
                .formatted(table, e.getMessage()));
      }
    }
    copy.execute("PRAGMA foreign_keys = OFF");
    copy.connection().setAutoCommit(false);
    return reasons;
  }

  private Path scratch() {
    return file.resolveSibling(database.fileName + ".next");
  }
}
