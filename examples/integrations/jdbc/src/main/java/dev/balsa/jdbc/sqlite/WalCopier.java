// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.WalReaders.Holder;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Copies pages from SQLite's WAL into its file, in rounds on another thread and connection.
 *
 * <p><b>Threads.</b> The writer's, apart from {@link #copy}.
 */
@NullMarked
public final class WalCopier {
  private static final Executor THREADS = newThreads();

  /** The pages in the WAL, and how many of them are in the file too. */
  public record Pages(long written, long copied) {
    long left() {
      return written - copied;
    }
  }

  final long pageBytes;
  private final Sql connection;
  private final Path file;
  private final WalReaders readers;
  private final Consumer<IOException> onFailure;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private volatile @Nullable IOException failure;
  private volatile boolean hasSyncedFile;

  // Guarded by this, which each round holds.
  private boolean isClosed;
  private boolean isWatchingReader;

  WalCopier(Path file, WalReaders readers, Consumer<IOException> onFailure) throws SQLException {
    this.file = file;
    this.readers = readers;
    this.onFailure = onFailure;
    connection = SqliteSpace.open(file, "?synchronous=NORMAL&fullfsync=true");
    try {
      connection.connection().setAutoCommit(true);
      var _ = SqliteSpace.number(connection, "PRAGMA schema_version"); // opens the WAL
      pageBytes = SqliteSpace.number(connection, "PRAGMA page_size");
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** Its queue holds at most two tasks for each database. */
  private static Executor newThreads() {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            4,
            4,
            5,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread thread = new Thread(task, "balsa-sqlite-checkpoint");
              thread.setDaemon(true);
              return thread;
            });
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  boolean isIdle() {
    return running.isDone();
  }

  /** Whether the latest round has synced the file. SQLite skips that if a commit overtakes it. */
  boolean hasSyncedFile() {
    return hasSyncedFile;
  }

  void maybeStartRound() {
    if (running.isDone()) {
      running = CompletableFuture.runAsync(this::copy, THREADS);
    }
  }

  public void awaitRound() {
    running.join();
  }

  /** Returns whether the round has ended in time. */
  public boolean awaitRound(long millis) {
    return running
        .thenApply(done -> true)
        .completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
        .join();
  }

  /** After a failed round nothing bounds the WAL, so the writer must not go on. */
  void requireNoFailure() throws SQLException {
    if (failure != null) {
      throw new SQLException(failure.getMessage(), failure);
    }
  }

  private synchronized void copy() {
    try {
      if (failure == null && !isClosed) {
        Holder suspect = readers.likelyHolder();
        Pages pages = checkpoint(connection, "PASSIVE");
        if (pages.written < 0) {
          watchForeignReader(1); // another checkpoint runs, so nothing new is known
          return;
        }
        hasSyncedFile = pagesOf(connection).left() == 0;
        boolean isHeld = pages.left() > 0;
        if (isHeld) {
          readers.backlogPages = pages.written;
          syncWal();
        }
        readers.holder = isHeld ? suspect : Holder.NONE;
        watchForeignReader(pages.left() * pageBytes);
      }
    } catch (SQLException | RuntimeException e) {
      IOException fault = faultOf(file, e);
      failure = fault;
      onFailure.accept(fault);
    }
  }

  /** Repeats the round until that reader has ended, since an idle group starts none. */
  private void watchForeignReader(long heldBytes) {
    if (readers.noteForeignReader(heldBytes) && !isWatchingReader) {
      isWatchingReader = true;
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, THREADS).execute(this::copyAgain);
    }
  }

  private synchronized void copyAgain() {
    isWatchingReader = false;
    copy();
  }

  /**
   * SQLite would sync the whole backlog at once, and stall the disk. It holds no lock on this file.
   */
  private void syncWal() throws SQLiteException {
    Path wal = SqliteSpace.sibling(file, "-wal");
    try (FileChannel channel = FileChannel.open(wal, StandardOpenOption.WRITE)) {
      try {
        channel.force(false);
      } catch (IOException e) {
        // The next flush could report success for the pages that were lost.
        throw new SQLiteException(e.toString(), SQLiteErrorCode.SQLITE_IOERR_FSYNC);
      }
    } catch (IOException e) {
      throw new SQLiteException(e.toString(), SQLiteErrorCode.SQLITE_CANTOPEN);
    }
  }

  /**
   * SQLite syncs the file only in the checkpoint that reaches the end of the WAL. If that fails,
   * the pages of earlier ones may be lost, and SQLite would not copy them again.
   */
  public static IOException faultOf(Path file, Exception cause) {
    String message = "cannot copy SQLite's WAL into " + file + ": " + cause.getMessage();
    return cause instanceof SQLiteException error
            && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_FSYNC
        ? new CorruptDataException(message + "; the disk may have lost pages of it", cause)
        : new TransientStorageException(message, cause);
  }

  public static Pages pagesOf(Sql connection) throws SQLException {
    return checkpoint(connection, "NOOP");
  }

  private static Pages checkpoint(Sql connection, String mode) throws SQLException {
    return connection
        .query(
            "PRAGMA wal_checkpoint(" + mode + ")", row -> new Pages(row.getLong(2), row.getLong(3)))
        .get(0);
  }

  void close() {
    running.join();
    synchronized (this) {
      isClosed = true;
    }
    connection.close();
  }
}
