// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Arrays;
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
 * Copies pages from SQLite's WAL into a large file on another thread, so that commits do not wait
 * for that. A small file keeps SQLite's automatic checkpoints, which are short there.
 *
 * <p>SQLite restarts the WAL only if no page is left to copy when a transaction begins, so a busy
 * writer must copy the last ones itself. Once the WAL has reached its target size, each transaction
 * ends with the background checkpoint that ran beside it, until few pages are left. At twice that
 * size the writer waits.
 *
 * <p><b>Threads.</b> The writer's, apart from {@link #copy}.
 */
@NullMarked
final class SqliteCheckpointer implements AutoCloseable {
  private static final long MIN_FILE_BYTES = 16 << 20;

  /** The WAL's target size is that of the file, up to this. */
  private static final long MAX_TARGET_BYTES = 64 << 20;

  /** SQLite's own threshold. */
  private static final long FEW_PAGES = 1000;

  /** Earlier versions can lose commits if a second connection checkpoints: the WAL-reset bug. */
  private static final int[] FIRST_SAFE_VERSION = {3, 51, 3};

  private static final Executor THREADS = newThreads();

  private final Sql writer;
  private final Path file;
  private final Consumer<IOException> onFailure;
  private boolean isUnsupported;

  /** Null while SQLite checkpoints by itself. */
  private @Nullable Sql background;

  private long pageBytes;
  private boolean isDraining;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private volatile @Nullable IOException failure;

  private record Pages(long written, long copied) {}

  SqliteCheckpointer(Sql writer, Path file, Consumer<IOException> onFailure) {
    this.writer = writer;
    this.file = file;
    this.onFailure = onFailure;
  }

  /** Its queue holds at most one task for each database. */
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

  static boolean isSafeIn(String version) {
    int[] parts = Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    return Arrays.compare(parts, FIRST_SAFE_VERSION) >= 0;
  }

  /** Whether the open transaction should end now, to leave few pages for the writer to copy. */
  boolean wantsCommit() {
    return isDraining && running.isDone();
  }

  /**
   * Called after each commit, before the next transaction reads anything. It also gives the space
   * of deleted rows back to the file system.
   */
  void afterCommit() throws SQLException {
    if (SqliteSpace.reclaim(writer)) {
      // SQLite would skip this checkpoint beside another, and an idle group starts no later one.
      running.join();
      writer.execute("PRAGMA wal_checkpoint(PASSIVE)");
    }
    long fileBytes = file.toFile().length();
    if (background == null && !isUnsupported && fileBytes >= MIN_FILE_BYTES) {
      start();
    }
    Sql connection = background;
    if (connection == null) {
      return;
    }
    Pages pages = checkpoint(writer, "NOOP");
    long target = Math.min(MAX_TARGET_BYTES, Math.max(MIN_FILE_BYTES, fileBytes)) / pageBytes;
    boolean areFewLeft = pages.written - pages.copied < FEW_PAGES;
    isDraining = pages.written >= target;
    if (pages.written >= 2 * target || (isDraining && areFewLeft && running.isDone())) {
      isDraining = false;
      running.join();
      copy(writer);
    } else if (!areFewLeft && running.isDone()) {
      running = CompletableFuture.runAsync(() -> copy(connection), THREADS);
    }
    // Nothing bounds the WAL any more, so the connection must not go on.
    if (failure != null) {
      throw new SQLException(failure.getMessage(), failure);
    }
  }

  private void start() throws SQLException {
    isUnsupported = !isSafeIn(writer.strings("SELECT sqlite_version()").get(0));
    if (!isUnsupported) {
      Sql connection = SqliteSpace.open(file, "?synchronous=NORMAL&fullfsync=true");
      background = connection;
      connection.connection().setAutoCommit(true);
      var unused = SqliteSpace.number(connection, "PRAGMA schema_version"); // opens the WAL
      pageBytes = SqliteSpace.number(connection, "PRAGMA page_size");
      // Shortening and extending the WAL at each restart would block the writer again.
      unused = SqliteSpace.number(writer, "PRAGMA journal_size_limit = " + 2 * MAX_TARGET_BYTES);
      unused = SqliteSpace.number(writer, "PRAGMA wal_autocheckpoint = 0");
    }
  }

  private void copy(Sql connection) {
    try {
      if (failure == null) {
        var unused = checkpoint(connection, "PASSIVE");
      }
    } catch (SQLException | RuntimeException e) {
      IOException fault = faultOf(file, e);
      failure = fault;
      onFailure.accept(fault);
    }
  }

  /**
   * SQLite syncs the file only in the checkpoint that reaches the end of the WAL. If that fails,
   * the pages of earlier ones may be lost, and SQLite would not copy them again.
   */
  static IOException faultOf(Path file, Exception cause) {
    String message = "cannot copy SQLite's WAL into " + file + ": " + cause.getMessage();
    return cause instanceof SQLiteException error
            && error.getResultCode() == SQLiteErrorCode.SQLITE_IOERR_FSYNC
        ? new CorruptDataException(message + "; the disk may have lost pages of it", cause)
        : new TransientStorageException(message, cause);
  }

  private static Pages checkpoint(Sql connection, String mode) throws SQLException {
    return connection
        .query(
            "PRAGMA wal_checkpoint(" + mode + ")", row -> new Pages(row.getLong(2), row.getLong(3)))
        .get(0);
  }

  /** Before the writer's connection, which as the last one removes the WAL. */
  @Override
  public void close() {
    running.join();
    if (background != null) {
      background.close();
    }
  }
}
