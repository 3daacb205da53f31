// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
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
    try (Sql copy =
            database.isH2()
                ? H2Dump.emptyCopy(original, scratch())
                : SqliteSchemaCopy.of(original);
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
}
