// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Interrupter;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.query.QueryGuard;
import java.io.File;
import java.lang.ref.WeakReference;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Stops statements from SQLite's progress handler. {@code sqlite3_interrupt} could also hit the
 * next statement, which may be a command's.
 */
@NullMarked
public final class SqliteInterrupter extends ProgressHandler implements Interrupter {
  /** About 20 microseconds of simple work, beside which the callback costs 1 %. */
  private static final int INSTRUCTIONS = 1000;

  /** A sort writes up to 2 MB in this time. */
  private static final long DISK_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** Four segments of the Raft log, which may be on the same disk. */
  private static final long MAX_DISK_MARGIN = 256 << 20;

  /** A query meets these in temporary files and memory, or when it evicts a changed page. */
  private static final Set<SQLiteErrorCode> SHORTAGES =
      Set.of(
          SQLiteErrorCode.SQLITE_FULL,
          SQLiteErrorCode.SQLITE_IOERR_WRITE,
          SQLiteErrorCode.SQLITE_NOMEM);

  public interface Check {
    void run() throws SQLException;
  }

  private final Dialect database;
  private final Sql sql;
  private final List<File> disks;
  private @Nullable QueryGuard guard;

  /** By disk: the free bytes that the query {@code measured} must leave. */
  private final long[] margins;

  /** Weak, because a guard refers to its answer. */
  private @Nullable WeakReference<QueryGuard> measured;

  private Check extraCheck = () -> {};
  private long checkedNanos = System.nanoTime();

  private SqliteInterrupter(Dialect database, Sql sql, @Nullable File growing) throws SQLException {
    this.database = database;
    this.sql = sql;
    File temporary = SqliteLibrary.temporaryDirectory(sql);
    this.disks = growing == null ? List.of(temporary) : List.of(temporary, growing);
    this.margins = new long[disks.size()];
  }

  /** The handler stays installed, because setting it costs a fifth of a point read. */
  static Interrupter on(Dialect database, Sql sql, @Nullable File growing) throws SQLException {
    SqliteInterrupter handler = new SqliteInterrupter(database, sql, growing);
    setHandler(sql.connection(), INSTRUCTIONS, handler);
    return handler;
  }

  /** Calls back more often, because every second instruction can take megabytes. */
  public void addMemoryCheck(Check check) throws SQLException {
    extraCheck = check;
    setHandler(sql.connection(), 32, this);
  }

  @Override
  public void watch(@Nullable QueryGuard next) {
    guard = next;
  }

  @Override
  protected int progress() {
    QueryGuard query = guard;
    if (query == null) {
      return 0;
    }
    long now = System.nanoTime();
    if (now - checkedNanos > DISK_CHECK_NANOS) {
      checkedNanos = now;
      checkDisk(query);
      try {
        extraCheck.run();
      } catch (SQLException e) {
        query.stop("its memory cannot be limited: " + e.getMessage());
      }
    }
    return query.mustStop() ? 1 : 0;
  }

  /** The margin is relative, so that a query that needs no space still runs on a full disk. */
  private void checkDisk(QueryGuard query) {
    for (int i = 0; i < margins.length; i++) {
      long free = disks.get(i).getUsableSpace(); // also 0 for a directory that was deleted
      if (measured == null || !measured.refersTo(query)) {
        margins[i] = Math.min(MAX_DISK_MARGIN, free / 5);
      } else if (free < margins[i] && disks.get(i).exists()) {
        query.stop("it has left only %s bytes free on the disk".formatted(free));
      }
    }
    measured = new WeakReference<>(query);
  }

  @Override
  public void onFailure(QueryGuard query, SQLException failure) {
    if (failure instanceof SQLiteException error && SHORTAGES.contains(error.getResultCode())) {
      query.stop("its temporary data does not fit (" + error.getResultCode().name() + ")");
    }
  }

  /**
   * SQLite may have ended the transaction, so that the next command would commit without its index.
   * A full-text table can also keep the error for its next statement, until the schema is reloaded.
   */
  @Override
  public void cleanUp() throws SQLException {
    sql.closeCachedStatements();
    var _ = database.rollBack(sql, /* hasSavepoint= */ false);
    sql.execute("PRAGMA writable_schema = RESET");
  }
}
