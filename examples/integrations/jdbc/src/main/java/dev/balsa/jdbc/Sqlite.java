// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.NullMarked;
import org.sqlite.SQLiteConnection;

/** Durability and checkpoints with SQLite. */
@NullMarked
final class Sqlite extends SqlDatabase {
  Sqlite() {
    super("state.sqlite");
  }

  @Override
  Sql connect(Path file) throws SQLException {
    Properties settings = new Properties();
    settings.setProperty("journal_mode", "WAL");
    // SQLite then syncs only when it moves pages from its WAL into the main file.
    settings.setProperty("synchronous", "NORMAL");
    settings.setProperty("fullfsync", "true"); // for macOS
    settings.setProperty("foreign_keys", "true");
    settings.setProperty("journal_size_limit", Integer.toString(8 << 20));
    settings.setProperty("jdbc.get_generated_keys", "false"); // saves a query per INSERT
    // As a URI, so that a question mark in the path starts no options.
    return new Sql(DriverManager.getConnection("jdbc:sqlite:" + file.toUri(), settings));
  }

  @Override
  List<String> tables(Sql sql) {
    return sql.query(
        "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*'",
        row -> row.getString(1));
  }

  @Override
  void flush(Sql sql, Path file) throws IOException {
    // A commit is in the WAL, or synced in the main file. PRAGMA wal_checkpoint is no substitute:
    // it can skip the sync while a checkpoint is being read. SQLite holds no lock on this file.
    try {
      sync(file.resolveSibling(fileName + "-wal"));
    } catch (IOException e) {
      // A second fsync could report success for pages that the first one lost.
      sql.fail(e);
      throw e;
    }
  }

  @Override
  Checkpoint checkpoint(Sql sql, Path file, Path directory) throws SQLException {
    Sql reader = connect(file);
    try {
      // The first read fixes what the transaction sees, so later batches stay out of the copy.
      var unused = tables(reader);
    } catch (RuntimeException e) {
      reader.close();
      throw e;
    }
    return new Backup(reader, directory.resolve(fileName).toAbsolutePath());
  }

  /** Copies pages. VACUUM INTO could renumber rowids, and the replicas would differ. */
  private record Backup(Sql reader, Path target) implements Checkpoint {
    @Override
    public void write() throws IOException {
      try {
        int code =
            reader
                .connection
                .unwrap(SQLiteConnection.class)
                .getDatabase()
                .backup("main", target.toString(), null);
        if (code != 0) {
          throw new SQLException("SQLite result code " + code);
        }
      } catch (SQLException e) {
        throw new IOException("cannot write " + target + ": " + e.getMessage(), e);
      }
    }

    @Override
    public void release() {
      reader.close();
    }
  }
}
