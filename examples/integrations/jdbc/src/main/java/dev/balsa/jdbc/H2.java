// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.spi.DataFiles;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * H2 in memory, with a dump that each flush replaces atomically. H2's own file is not used: it
 * reuses space without syncing first, so every batch would need an fsync to protect flushed state.
 */
@NullMarked
final class H2 extends SqlDatabase {
  H2() {
    super("state.sql.gz");
  }

  @Override
  Sql connect(Path file) throws SQLException {
    Connection connection =
        DriverManager.getConnection("jdbc:h2:mem:;DB_CLOSE_ON_EXIT=FALSE", "sa", "");
    try {
      if (!Files.notExists(file)) {
        run(connection, "RUNSCRIPT FROM ? COMPRESSION GZIP", file);
      }
      return new Sql(connection);
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  @Override
  List<String> tables(Sql sql) {
    return sql.query(
        "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC' AND table_type = 'BASE TABLE'",
        row -> row.getString(1));
  }

  /** Sequences are not transactional, so members could generate different values. */
  @Override
  void checkSchema(Sql sql) throws SQLException {
    List<String> names =
        sql.query(
            "SELECT table_name || '.' || column_name FROM information_schema.columns WHERE is_identity = 'YES'"
                + " UNION SELECT sequence_name FROM information_schema.sequences",
            row -> row.getString(1));
    if (!names.isEmpty()) {
      throw new SQLException(
          "H2's identity columns and sequences are not transactional: "
              + names
              + "; use the command's index as an id");
    }
  }

  @Override
  void flush(Sql sql, Path file) throws IOException, SQLException {
    Path next = file.resolveSibling(fileName + ".next");
    try {
      dump(sql, next);
      sync(next);
      DataFiles.rename(next, file);
    } finally {
      Files.deleteIfExists(next);
    }
    sync(file.resolveSibling("."));
  }

  @Override
  Checkpoint checkpoint(Sql sql, Path file, Path directory) throws SQLException {
    dump(sql, directory.resolve(fileName));
    return Checkpoint.COMPLETE;
  }

  /** With gzip's checksum, a corrupt dump is refused. */
  private static void dump(Sql sql, Path file) throws SQLException {
    run(sql.connection, "SCRIPT NOPASSWORDS NOSETTINGS TO ? COMPRESSION GZIP", file);
  }

  private static void run(Connection connection, String text, Path file) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(text)) {
      statement.setString(1, file.toAbsolutePath().toString());
      statement.execute();
    }
  }
}
