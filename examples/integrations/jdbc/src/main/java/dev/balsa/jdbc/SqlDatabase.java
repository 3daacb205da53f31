// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DataFiles;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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
   * <p>Deleted rows are overwritten. Once 256 pages (1 MiB) are free, a commit returns them to the
   * file system, up to 65,536 at a time.
   *
   * <p>A file of an earlier release is rewritten once, to drop deleted rows. If the disk lacks
   * twice its size, the member logs a warning and keeps the old file.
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
   * <p>Synonyms are refused. A member whose default locale is Turkish, Azerbaijani or Lithuanian
   * stops at {@code UPPER} and {@code LOWER}.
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

  abstract boolean isH2();

  SqlText parse(String text) {
    return SqlText.of(text, isH2());
  }

  /** Called before the process first uses the database, with a directory for temporary files. */
  void prepareLibrary(Path temporary) throws IOException, SQLException {}

  /** Brings a closed file of an earlier release up to date, with the same content. */
  void upgrade(Path file) throws IOException {}

  /** Deletes a closed database, and nothing else in its directory. */
  void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  /** Opens or creates the database. */
  abstract Sql connect(Path file) throws IOException, SQLException;

  /** The names of all tables, but for the database's internal ones. */
  abstract List<String> tables(Sql sql) throws SQLException;

  /** Refuses a schema that this database cannot replicate. */
  void checkSchema(Sql sql, Path file) throws IOException, SQLException {}

  /** Makes sure that a later flush covers what an earlier, failed one may have lost. */
  void recover(Sql sql) throws SQLException {}

  /** Returns whether it could stop at the savepoint; if not, the transaction is new and empty. */
  abstract boolean rollBack(Sql sql, boolean hasSavepoint) throws SQLException;

  /** Whether the text reads the current time. */
  abstract boolean usesClock(SqlText text);

  /** The first function or table in the text whose value is not replicated, but for the clock. */
  abstract @Nullable String localInput(SqlText text);

  /** Makes this connection behave like that of every other member, whatever steps ran on it. */
  abstract StrictMode enterStrictMode(
      Sql sql, Journal journal, Schema schema, boolean hasRunSteps, boolean usesUtc, Path file)
      throws IOException, SQLException;

  /**
   * What the statement has violated; null for any other failure. Names come from {@code agreed}.
   */
  abstract @Nullable Violation violation(
      Sql sql, SQLException failure, SqlText statement, Schema agreed) throws SQLException;

  /**
   * From feature level 4: a further failure that only the statement and the values cause, or null.
   */
  abstract @Nullable Violation invalidData(Sql sql, SQLException failure, SqlText statement)
      throws SQLException;

  /** The corruption or passing fault that the driver reports, if any. */
  abstract @Nullable IOException storageFault(SQLException failure);

  /** Whether the failure can come from ordinary SQL, but also from this member's storage. */
  boolean isAmbiguous(SQLException failure) {
    return false;
  }

  /** As {@link #storageFault}, for a chain of causes. An I/O error counts as one that can pass. */
  @Nullable IOException faultIn(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CorruptDataException || cause instanceof TransientStorageException) {
        return (IOException) cause;
      }
      IOException fault = cause instanceof SQLException driver ? storageFault(driver) : null;
      if (fault != null) {
        return fault;
      }
    }
    return failure instanceof IOException
        ? new TransientStorageException("cannot access " + fileName + ": " + failure, failure)
        : null;
  }

  /** Checks a checkpoint's file without changing it. */
  abstract void verify(Path file) throws IOException, SQLException;

  /** A view of the committed rows that later commits do not change. */
  abstract Snapshot canonicalState(Sql sql, Path file, int featureLevel, TableHashes hashes)
      throws SQLException;

  /** Whether the library owns this table. Its rows depend on the batches, or on the member. */
  static boolean isInternal(String table) {
    return Set.of("BALSA_STATE", "BALSA_SESSIONS", "BALSA_SCHEMA").contains(SqlText.upper(table));
  }

  /** Makes the last commit durable. */
  abstract void flush(Sql sql, Path file) throws IOException, SQLException;

  /** Captures the committed state, to be written into an empty directory. */
  abstract Checkpoint checkpoint(Sql sql, Path file, Path directory)
      throws IOException, SQLException;

  /** Never for a file that the database has locked: closing any descriptor drops POSIX locks. */
  static void sync(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      DataFiles.syncDirectory(path);
    } else {
      DataFiles.sync(path);
    }
  }
}
