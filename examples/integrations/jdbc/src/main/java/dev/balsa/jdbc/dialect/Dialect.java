// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import dev.balsa.raft.spi.TransientStorageException;
import dev.balsa.raft.util.DataFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What differs between SQLite and H2: how a database is opened, checked, flushed and copied, and
 * what its SQL and its errors mean. Immutable.
 */
@NullMarked
public abstract class Dialect {
  /** The name of the one logger of this module, which operators set the level of. */
  public static final String LOGGER = "dev.balsa.jdbc.JdbcMachine";

  /** The name of the database's file. */
  public final String fileName;

  protected Dialect(String fileName) {
    this.fileName = fileName;
  }

  public abstract boolean isH2();

  public SqlText parse(String text) {
    return SqlText.of(text, isH2());
  }

  /** Called before the process first uses the database, with a directory for temporary files. */
  public void prepareLibrary(Path temporary) throws IOException, SQLException {}

  /** Brings a closed file of an earlier release up to date, with the same content. */
  public void upgrade(Path file) throws IOException {}

  /** Deletes a closed database, and nothing else in its directory. */
  public void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
  }

  /** Opens or creates the database. */
  public abstract Sql connect(Path file) throws IOException, SQLException;

  /** The names of all tables, but for the database's internal ones. */
  public abstract List<String> tables(Sql sql) throws SQLException;

  /** Refuses a schema that this database cannot replicate. */
  public void checkSchema(Sql sql, Path file) throws IOException, SQLException {}

  /** Makes sure that a later flush covers what an earlier, failed one may have lost. */
  public void recover(Sql sql) throws SQLException {}

  /** Returns whether it could stop at the savepoint; if not, the transaction is new and empty. */
  public abstract boolean rollBack(Sql sql, boolean hasSavepoint) throws SQLException;

  /** Whether the text reads the current time. */
  public abstract boolean usesClock(SqlText text);

  /** The first function or table in the text whose value is not replicated, but for the clock. */
  public abstract @Nullable String localInput(SqlText text);

  /** Makes this connection behave like that of every other member, whatever steps ran on it. */
  public abstract StrictMode enterStrictMode(
      Sql sql, Journal journal, Schema schema, boolean hasRunSteps, boolean usesUtc, Path file)
      throws IOException, SQLException;

  /**
   * What the statement has violated; null for any other failure. Names come from {@code agreed}.
   */
  public abstract @Nullable Violation violation(
      Sql sql, SQLException failure, SqlText statement, Schema agreed) throws SQLException;

  /**
   * From feature level 4: a further failure that only the statement and the values cause, or null.
   */
  public abstract @Nullable Violation invalidData(Sql sql, SQLException failure, SqlText statement)
      throws SQLException;

  /** The corruption or passing fault that the driver reports, if any. */
  public abstract @Nullable IOException storageFault(SQLException failure);

  /** Whether the failure can come from ordinary SQL, but also from this member's storage. */
  public boolean isAmbiguous(SQLException failure) {
    return false;
  }

  /** As {@link #storageFault}, for a chain of causes. An I/O error counts as one that can pass. */
  public @Nullable IOException faultIn(Throwable failure) {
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
  public abstract void verify(Path file) throws IOException, SQLException;

  /** A view of the committed rows that later commits do not change. */
  public abstract Snapshot canonicalState(Sql sql, Path file, int featureLevel, TableHashes hashes)
      throws SQLException;

  /** Whether the library owns this table. Its rows depend on the batches, or on the member. */
  public static boolean isInternal(String table) {
    return Set.of("BALSA_STATE", "BALSA_SESSIONS", "BALSA_SCHEMA").contains(SqlText.upper(table));
  }

  /** Makes the last commit durable. */
  public abstract void flush(Sql sql, Path file) throws IOException, SQLException;

  /** Captures the committed state, to be written into an empty directory. */
  public abstract Checkpoint checkpoint(Sql sql, Path file, Path directory)
      throws IOException, SQLException;

  /** Never for a file that the database has locked: closing any descriptor drops POSIX locks. */
  public static void sync(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      DataFiles.syncDirectory(path);
    } else {
      DataFiles.sync(path);
    }
  }

  /** Notes the engine's name and version, and how it converts values, which all members share. */
  public abstract void describe(Sql sql, DatabaseNotes notes) throws SQLException;

  /**
   * What stops a statement of this connection.
   *
   * @param growing the directory whose free space a statement can use up; null if there is none
   */
  public abstract Interrupter interrupter(Sql sql, @Nullable File growing) throws SQLException;

  /** A new database with the same schema and no rows. It may use the scratch file meanwhile. */
  public abstract Sql emptyCopy(Sql original, Path scratch) throws IOException, SQLException;

  /** Whether this connection's time zone is not the JVM's, in which schema steps must run. */
  public boolean isInForeignZone(Sql sql) throws SQLException {
    return false;
  }

  /** Runs a schema step in the JVM's time zone, if {@link #isInForeignZone}. */
  public void runInLocalZone(Sql sql, String step) throws SQLException {
    sql.execute(step);
  }
}
