// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import static dev.balsa.raft.model.GatedFeature.SQL_COMPLETE_HASHES;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Interrupter;
import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.StrictMode;
import dev.balsa.jdbc.dialect.TableHashes;
import dev.balsa.jdbc.dialect.Violation;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.DurableStateMachine.Checkpoint;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Durability, checkpoints and errors with SQLite. */
@NullMarked
public final class Sqlite extends Dialect {
  private static final Set<Integer> CORRUPT_CODES = Set.of(11, 26); // CORRUPT and NOTADB

  /**
   * BUSY, NOMEM, IOERR, FULL, CANTOPEN and PROTOCOL. Some can end the transaction even in a SELECT.
   */
  private static final Set<Integer> PASSING_CODES = Set.of(5, 7, 10, 13, 14, 15);

  public Sqlite() {
    super("state.sqlite");
  }

  @Override
  public boolean isH2() {
    return false;
  }

  @Override
  public void prepareLibrary(Path temporary) throws IOException, SQLException {
    SqliteLibrary.prepare(temporary);
  }

  @Override
  public void upgrade(Path file) throws IOException {
    SqliteSpace.maybeConvert(file);
  }

  @Override
  public void delete(Path file) throws IOException {
    SqliteSpace.delete(file);
  }

  @Override
  public Sql connect(Path file) throws SQLException {
    if (SqliteSpace.isNew(file)) {
      // It can be turned on only before anything else is written, even the journal mode.
      try (Sql created = SqliteSpace.open(file, "?synchronous=NORMAL")) {
        created.execute("PRAGMA auto_vacuum = INCREMENTAL");
        created.commit();
      }
    }
    Properties settings = new Properties();
    settings.setProperty("secure_delete", "true");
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
  public List<String> tables(Sql sql) throws SQLException {
    // A virtual table stands for its shadow tables, whose content depends on the batches.
    return sql.strings(
        "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'virtual') AND name NOT GLOB 'sqlite_*'");
  }

  @Override
  public boolean rollBack(Sql sql, boolean hasSavepoint) throws SQLException {
    // OR ROLLBACK and RAISE(ROLLBACK) have ended the transaction already.
    if (hasSavepoint && succeeds(sql, "ROLLBACK TO balsa", "no such savepoint")) {
      return true;
    }
    var _ = succeeds(sql, "ROLLBACK", "no transaction is active");
    sql.execute("BEGIN");
    return false;
  }

  /** Begins a transaction if SQLite has ended the last one, and returns whether it had. */
  public static boolean beginsAnew(Sql sql) throws SQLException {
    return succeeds(sql, "BEGIN", "within a transaction");
  }

  private static boolean succeeds(Sql sql, String text, String expectedError) throws SQLException {
    try {
      sql.execute(text);
      return true;
    } catch (SQLException e) {
      if (String.valueOf(e.getMessage()).contains(expectedError)) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public boolean usesClock(SqlText text) {
    return SqliteFunctions.usesClock(text);
  }

  @Override
  public @Nullable String localInput(SqlText text) {
    return SqliteFunctions.localInput(text);
  }

  @Override
  public StrictMode enterStrictMode(
      Sql sql, Journal journal, Schema schema, boolean hasRunSteps, boolean usesUtc, Path file)
      throws SQLException {
    return new SqliteStrictMode(sql, journal, schema);
  }

  @Override
  public @Nullable Violation violation(
      Sql sql, SQLException failure, SqlText statement, Schema agreed) throws SQLException {
    return failure instanceof SQLiteException error
        ? new SqliteViolations(sql, agreed).of(error, statement)
        : null;
  }

  @Override
  public @Nullable Violation invalidData(Sql sql, SQLException failure, SqlText statement)
      throws SQLException {
    return failure instanceof SQLiteException error
        ? SqliteViolations.ofData(sql, error, statement)
        : null;
  }

  @Override
  public @Nullable IOException storageFault(SQLException failure) {
    int code = failure.getErrorCode() & 0xff;
    // Ordinary SQL can put a full-text index out of step with its table, on all members at once.
    if (CORRUPT_CODES.contains(code) && !isVirtualTableError(failure)) {
      return new CorruptDataException(fileName + " is corrupt: " + failure.getMessage(), failure);
    }
    return PASSING_CODES.contains(code)
        ? new TransientStorageException(fileName + ": " + failure.getMessage(), failure)
        : null;
  }

  @Override
  public boolean isAmbiguous(SQLException failure) {
    return isVirtualTableError(failure);
  }

  /** Whether a virtual table has found its own data inconsistent. */
  private static boolean isVirtualTableError(SQLException failure) {
    return failure instanceof SQLiteException error
        && error.getResultCode() == SQLiteErrorCode.SQLITE_CORRUPT_VTAB;
  }

  /** Whether the content of the tables has caused the failure, and not the pages or the disk. */
  public static boolean isContentError(SQLException failure) {
    return isVirtualTableError(failure)
        || failure.getErrorCode() == SQLiteErrorCode.SQLITE_ERROR.code
        || failure.getErrorCode() == SQLiteErrorCode.SQLITE_TOOBIG.code;
  }

  /** A failed fsync can leave pages in the cache that no later one writes, so they are copied. */
  @Override
  public void recover(Sql sql) throws SQLException {
    sql.connection().setAutoCommit(true);
    if (!sql.strings("PRAGMA wal_checkpoint(TRUNCATE)").equals(List.of("0"))) {
      throw new SQLiteException("a reader still uses the WAL", SQLiteErrorCode.SQLITE_BUSY);
    }
    sql.connection().setAutoCommit(false);
  }

  @Override
  public void verify(Path file) throws IOException, SQLException {
    // Immutable, so that SQLite creates no WAL and no lock file beside it.
    try (Sql copy =
        new Sql(
            DriverManager.getConnection("jdbc:sqlite:" + file.toUri() + "?mode=ro&immutable=1"))) {
      copy.execute("PRAGMA ignore_check_constraints = ON"); // they could read the clock
      String finding = checkPages(copy);
      if (!finding.equals("ok")) {
        throw new CorruptDataException(finding.replaceAll("\\p{Cntrl}", " "), null);
      }
      // An empty file is a valid database.
      if (!tables(copy).contains("balsa_state")) {
        throw new CorruptDataException("it has no table balsa_state", null);
      }
    }
  }

  /** The first finding of integrity_check that is not about a virtual table, or "ok". */
  private static String checkPages(Sql sql) throws SQLException {
    try {
      // The B-trees and the free list are checked first, and reported under this heading.
      String first = sql.strings("PRAGMA integrity_check(1)").get(0);
      if (first.equals("ok") || first.startsWith("*** in database")) {
        return first;
      }
    } catch (SQLException e) {
      if (!isContentError(e)) {
        throw e;
      }
    }
    // Each module words its findings differently, so only the tables that have pages are asked.
    for (String table :
        sql.strings("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0")) {
      try {
        String finding = sql.strings("PRAGMA integrity_check(" + SqlText.quote(table) + ")").get(0);
        if (!finding.equals("ok")) {
          return finding;
        }
      } catch (SQLException e) {
        // A generated column can fail for a row. The table's pages were checked before its rows.
        if (!isContentError(e)) {
          throw e;
        }
      }
    }
    return "ok";
  }

  @Override
  public Snapshot canonicalState(Sql sql, Path file, int featureLevel, TableHashes hashes)
      throws SQLException {
    return new SqliteState(this, reader(sql, file), SQL_COMPLETE_HASHES.isOn(featureLevel), hashes);
  }

  @Override
  public void flush(Sql sql, Path file) throws IOException {
    // A commit is in the WAL, or synced in the main file. PRAGMA wal_checkpoint is no substitute:
    // it can skip the sync while a checkpoint is being read. SQLite holds no lock on this file.
    try {
      sync(file.resolveSibling(fileName + "-wal"));
    } catch (IOException e) {
      // A second fsync could report success for pages that the first one lost.
      sql.fail(new TransientStorageException("cannot sync the WAL of " + file + ": " + e, e));
      throw e;
    }
  }

  @Override
  public Checkpoint checkpoint(Sql sql, Path file, Path directory) throws SQLException {
    return new Backup(reader(sql, file), directory.resolve(fileName).toAbsolutePath());
  }

  private Sql reader(Sql writer, Path file) throws SQLException {
    Sql reader = connect(file);
    writer.addReader(reader);
    try {
      // The first read fixes what the transaction sees, so later batches stay out of it.
      var _ = tables(reader);
      return reader;
    } catch (SQLException | RuntimeException e) {
      reader.close();
      throw e;
    }
  }

  /** Copies pages. VACUUM INTO cannot run in the transaction that fixes the state. */
  private record Backup(Sql reader, Path target) implements Checkpoint {
    /** The driver reports its progress after so many. */
    private static final int PAGES_PER_STEP = 100;

    @Override
    public void write() throws IOException {
      try {
        PacedSync paced = new PacedSync(target);
        long stepBytes = PAGES_PER_STEP * SqliteSpace.number(reader, "PRAGMA page_size");
        int code =
            reader
                .connection()
                .unwrap(SQLiteConnection.class)
                .getDatabase()
                .backup("main", target.toString(), (left, all) -> paced.onWritten(stepBytes));
        paced.requireNoFailure();
        if (code != 0) {
          throw new SQLException(SQLiteErrorCode.getErrorCode(code).toString(), null, code);
        }
        reader.close(); // the WAL grows for as long as it is open
        scrub();
      } catch (SQLException e) {
        String message = "cannot write " + target + ": " + e.getMessage();
        // Pages are copied unread, so corruption shows only when the copy is verified.
        throw PASSING_CODES.contains(e.getErrorCode() & 0xff)
            ? new TransientStorageException(message, e)
            : new IOException(message, e);
      }
    }

    private void scrub() throws IOException, SQLException {
      try {
        SqliteSpace.scrub(target);
      } catch (SQLException e) {
        // The verification reports corruption.
        if (!CORRUPT_CODES.contains(e.getErrorCode() & 0xff)) {
          throw e;
        }
      } catch (IOException e) {
        throw new TransientStorageException("cannot write " + target + ": " + e, e);
      }
    }

    @Override
    public void release() {
      reader.close();
    }
  }

  @Override
  public void describe(Sql sql, DatabaseNotes notes) throws SQLException {
    notes.engine = sql.strings("SELECT 'SQLite ' || sqlite_version()").get(0);
    // Groups store this text. Most versions convert alike, and then need no step.
    notes.conversions = sql.strings("SELECT 'SQLite with 1.1 * 3 = ' || (1.1 * 3)").get(0);
  }

  @Override
  public Interrupter interrupter(Sql sql, @Nullable File growing) throws SQLException {
    return SqliteInterrupter.on(this, sql, growing);
  }

  @Override
  public Sql emptyCopy(Sql original, Path scratch) throws SQLException {
    return SqliteSchemaCopy.of(original);
  }
}
