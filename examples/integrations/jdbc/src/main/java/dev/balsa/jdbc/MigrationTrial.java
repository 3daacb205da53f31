// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tries migrations on an empty copy of a database, in memory. It runs the DDL and only prepares the
 * writes, so it finds the mistakes that would halt a group whatever its rows are.
 *
 * @param file the database's file, beside which H2 writes a temporary one
 */
@NullMarked
record MigrationTrial(SqlDatabase database, Sql original, Path file) {
  /** Why the migrations fail; null if they do not. Throws if the trial itself fails. */
  @Nullable String failureOf(List<Migration> migrations) throws IOException, SQLException {
    try (Sql copy = database.isH2() ? H2Dump.emptyCopy(original, scratch()) : emptySqliteCopy();
        SqlMigration trial = SqlMigration.trial(database, copy)) {
      try {
        trial.run(migrations);
        database.checkSchema(copy, file);
        return null;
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

  private Path scratch() {
    return file.resolveSibling(database.fileName + ".next");
  }

  private Sql emptySqliteCopy() throws SQLException {
    Sql copy = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"));
    try {
      if (has(original, "sqlite_sequence")) { // it outlives the tables that needed it
        copy.execute("CREATE TABLE balsa_counted (id INTEGER PRIMARY KEY AUTOINCREMENT)");
        copy.execute("DROP TABLE balsa_counted");
      }
      // A virtual table creates its shadow tables, which an imported file lists before it. A table
      // of the application can also have the name of one.
      for (List<String> object :
          original.query(
              "SELECT name, type, sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT GLOB 'sqlite_*'"
                  + " ORDER BY type <> 'table', type = 'trigger',"
                  + " name IN (SELECT name FROM pragma_table_list WHERE type = 'shadow'), rootpage = 0, rowid",
              row -> List.of(row.getString(1), row.getString(2), row.getString(3)))) {
        if (!object.get(1).equals("table") || !has(copy, object.get(0))) {
          copy.execute(object.get(2));
        }
      }
      copy.commit();
      return copy;
    } catch (SQLException e) {
      try (copy) {
        throw e;
      }
    }
  }

  private static boolean has(Sql sql, String table) throws SQLException {
    return !sql.strings("SELECT name FROM sqlite_master WHERE type = 'table' AND name = ?", table)
        .isEmpty();
  }
}
