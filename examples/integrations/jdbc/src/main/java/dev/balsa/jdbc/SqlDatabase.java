// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.spi.DataFiles;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The embedded database of a {@link JdbcMachine}. All members must use the same. Immutable. */
@NullMarked
public abstract class SqlDatabase {
  /** The name of the database's file. */
  final String fileName;

  SqlDatabase(String fileName) {
    this.fileName = fileName;
  }

  /**
   * SQLite in WAL mode. A batch needs no fsync, and checkpoints are copied while commands go on.
   *
   * @throws IllegalStateException if {@code org.xerial:sqlite-jdbc} is not on the class path
   */
  public static SqlDatabase sqlite() {
    loadDriver("org.sqlite.JDBC", "org.xerial:sqlite-jdbc");
    return new Sqlite();
  }

  /**
   * H2, which needs no native code. The tables are on the heap, and commands wait while a flush or
   * a checkpoint writes all of them.
   *
   * @throws IllegalStateException if {@code com.h2database:h2} is not on the class path
   */
  public static SqlDatabase h2() {
    loadDriver("org.h2.Driver", "com.h2database:h2");
    return new H2();
  }

  private static void loadDriver(String driver, String artifact) {
    try {
      Class.forName(driver);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          driver + " is not on the class path; add the dependency " + artifact, e);
    }
  }

  /** Opens or creates the database. */
  abstract Sql connect(Path file) throws SQLException;

  /** The names of all tables, but for the database's internal ones. */
  abstract List<String> tables(Sql sql);

  /** Refuses a schema that this database cannot replicate. */
  void checkSchema(Sql sql) throws SQLException {}

  /** Makes the last commit durable. */
  abstract void flush(Sql sql, Path file) throws IOException, SQLException;

  /** Captures the committed state, to be written into an empty directory. */
  abstract Checkpoint checkpoint(Sql sql, Path file, Path directory) throws SQLException;

  /** Never for a file that the database has locked: closing any descriptor drops POSIX locks. */
  static void sync(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      DataFiles.syncDirectory(path);
    } else {
      DataFiles.sync(path);
    }
  }
}
