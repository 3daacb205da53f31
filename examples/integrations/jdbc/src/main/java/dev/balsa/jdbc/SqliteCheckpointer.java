// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Copies pages from SQLite's WAL into a large file on another thread, so that commits do not wait
 * for that. A small file keeps SQLite's automatic checkpoints, which are short there.
 *
 * <p>SQLite restarts the WAL only if no page is left to copy when a transaction begins. So once the
 * WAL has reached its target size, each transaction ends with the round of copying that ran beside
 * it, until few pages are left. The writer then waits briefly for a last round. Only such a round
 * syncs the file; if that takes long, the writer goes on, and tries again later.
 *
 * <p>A reader holds the copying back. Its backlog is copied in the same way once it has ended. The
 * writer waits without a limit only if it outpaces the copying: at twice the target size, or twice
 * the backlog.
 *
 * <p><b>Threads.</b> The writer's, apart from {@link #copy}.
 */
@NullMarked
final class SqliteCheckpointer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JdbcMachine.class);

  private static final long MIN_FILE_BYTES = 16 << 20;

  /** The WAL's target size is that of the file, up to this. */
  private static final long MAX_TARGET_BYTES = 64 << 20;

  /** SQLite's own threshold. */
  private static final long FEW_PAGES = 1000;

  /** Earlier versions can lose commits if a second connection checkpoints: the WAL-reset bug. */
  private static final int[] FIRST_SAFE_VERSION = {3, 51, 3};

  /** The writer's wait for a last round. It is well below the 0.5 s that a write may take. */
  private static final long LAST_ROUND_MILLIS = 150;

  /** The time between two attempts that cannot finish, so that commands get most of it. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  /** Beyond this size of the WAL, no report begins until it has been copied. */
  private static final long MAX_BYTES_FOR_REPORTS = 4 * MAX_TARGET_BYTES;

  private static final Executor THREADS = newThreads();

  /**
   * What write buffers add to the page caches. The generated container has as much memory beside
   * the heap as in it.
   */
  private static final SharedBudget CACHES =
      new SharedBudget(Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 4));

  private static final long DEFAULT_CACHE_KIB = 2000;

  private final Sql writer;
  private final Path file;
  private final Consumer<IOException> onFailure;
  private final BooleanSupplier hasReports;
  private final DatabaseNotes notes;

  private boolean isUnsupported;
  private boolean isEnlarged;
  private long cacheKib = DEFAULT_CACHE_KIB;

  /** Null while SQLite checkpoints by itself. */
  private @Nullable Sql background;

  private long pageBytes;
  private long keptWalBytes;
  private boolean isDraining;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private volatile @Nullable IOException failure;

  private long retryNanos = System.nanoTime();

  /** What has kept the last round from the end of the WAL. */
  private volatile Holder holder = Holder.NONE;

  /** The length of the WAL when a reader last held it back; 0 if none has since its restart. */
  private volatile long backlogPages;

  // Guarded by this, which each round holds.
  private boolean isClosed;
  private boolean isWatchingReader;

  private enum Holder {
    NONE,
    REPORT,
    CHECK_OR_BACKUP,
    ANOTHER_PROGRAM
  }

  private record Pages(long written, long copied) {}

  SqliteCheckpointer(
      Sql writer,
      Path file,
      Consumer<IOException> onFailure,
      BooleanSupplier hasReports,
      DatabaseNotes notes) {
    this.notes = notes;
    this.hasReports = hasReports;
    this.writer = writer;
    this.file = file;
    this.onFailure = onFailure;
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

  static boolean isSafeIn(String version) {
    int[] parts = Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    return Arrays.compare(parts, FIRST_SAFE_VERSION) >= 0;
  }

  /** Gives a large file a larger page cache. */
  void enlarge() {
    isEnlarged = true;
  }

  /**
   * A transaction that outgrows the cache writes pages twice, and reads them again at its commit.
   */
  private void sizeCache(long fileBytes) throws SQLException {
    long kib = DEFAULT_CACHE_KIB + (CACHES.take(this, fileBytes) >> 10);
    if (kib != cacheKib) {
      cacheKib = kib;
      writer.execute("PRAGMA cache_size = -" + kib);
    }
  }

  /** Whether the open transaction should end now, to leave few pages for the last round. */
  boolean wantsCommit() {
    return isDraining && running.isDone();
  }

  /**
   * Called after each commit, before the next transaction reads anything. It also gives the space
   * of deleted rows back to the file system.
   */
  void afterCommit() throws SQLException {
    boolean hasReclaimed = SqliteSpace.reclaim(writer);
    if (hasReclaimed && backlogPages == 0) {
      // SQLite would skip this checkpoint beside another, and an idle group starts no later one.
      running.join();
      writer.execute("PRAGMA wal_checkpoint(PASSIVE)");
    }
    long fileBytes = file.toFile().length();
    long walBytes = SqliteSpace.sibling(file, "-wal").toFile().length();
    // Beside a reader, only the WAL grows.
    if (background == null && !isUnsupported && Math.max(fileBytes, walBytes) >= MIN_FILE_BYTES) {
      start();
    }
    if (background == null) {
      return;
    }
    if (isEnlarged) {
      sizeCache(fileBytes);
    }
    limitShrinking(walBytes);
    long targetBytes = Math.min(MAX_TARGET_BYTES, Math.max(MIN_FILE_BYTES, fileBytes));
    notes.walBoundBytes = 2 * targetBytes + ((cacheKib - DEFAULT_CACHE_KIB) << 10);
    advance(targetBytes / pageBytes);
    if (hasReclaimed && backlogPages > 0) {
      maybeStartRound();
    }
    // Nothing bounds the WAL any more, so the connection must not go on.
    if (failure != null) {
      throw new SQLException(failure.getMessage(), failure);
    }
  }

  /**
   * The commit that restarts the WAL also truncates it, at about a second for each gigabyte. So it
   * keeps its usual size, and gives a reader's backlog back in steps.
   */
  private void limitShrinking(long walBytes) throws SQLException {
    long kept = MAX_TARGET_BYTES * Math.max(2, walBytes / MAX_TARGET_BYTES - 1);
    // What a large command has left goes at once, since that command may have been meant to free
    // space.
    boolean isBacklog = backlogPages > 0 || kept <= keptWalBytes;
    kept = isBacklog ? kept : 2 * MAX_TARGET_BYTES;
    if (kept != keptWalBytes) {
      keptWalBytes = kept;
      writer.execute("PRAGMA journal_size_limit = " + kept);
    }
  }

  private void advance(long targetPages) throws SQLException {
    Pages pages = checkpoint(writer, "NOOP");
    if (pages.written < backlogPages) {
      backlogPages = 0;
    }
    boolean isRetryDue = System.nanoTime() - retryNanos >= 0;
    isDraining = pages.written >= targetPages && holder == Holder.NONE && isRetryDue;
    if (pages.written >= 2 * Math.max(targetPages, backlogPages)) {
      isDraining = false;
      running.join();
      maybeStartRound();
      running.join();
    } else if (holder != Holder.NONE) {
      if (isRetryDue) {
        retryNanos = System.nanoTime() + RETRY_NANOS;
        maybeStartRound();
      }
    } else if (pages.written - pages.copied >= FEW_PAGES) {
      maybeStartRound();
    } else if (isDraining && running.isDone()) {
      isDraining = false;
      awaitLastRound();
    }
  }

  private void awaitLastRound() {
    maybeStartRound();
    running
        .thenApply(done -> true)
        .completeOnTimeout(false, LAST_ROUND_MILLIS, TimeUnit.MILLISECONDS)
        .join();
    retryNanos = System.nanoTime() + RETRY_NANOS;
  }

  private void maybeStartRound() {
    Sql connection = background;
    if (connection != null && running.isDone()) {
      running = CompletableFuture.runAsync(() -> copy(connection), THREADS);
    }
  }

  /**
   * Refuses a report while the WAL is long. Reports that overlap or follow each other at once would
   * keep it from ever restarting, until the disk is full. Beside another reader, refusing is no
   * help. The writer must have just committed.
   */
  void beforeReport() throws SQLException {
    if (background == null
        || SqliteSpace.sibling(file, "-wal").toFile().length() <= MAX_BYTES_FOR_REPORTS) {
      return;
    }

    Pages pages = checkpoint(writer, "NOOP");
    long bytes = pages.written * pageBytes;
    if (bytes > MAX_BYTES_FOR_REPORTS
        && pages.copied < pages.written
        && (holder == Holder.NONE || holder == Holder.REPORT)) {
      maybeStartRound(); // an idle group has no commit that would
      String why =
          "SQLite's WAL has grown to %s MiB beside earlier readers, and reports begin only up to %s MiB; retry after it has been copied"
              .formatted(bytes >> 20, MAX_BYTES_FOR_REPORTS >> 20);
      throw new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why));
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
      unused = SqliteSpace.number(writer, "PRAGMA wal_autocheckpoint = 0");
    }
  }

  private synchronized void copy(Sql connection) {
    try {
      if (failure == null && !isClosed) {
        Holder suspect = likelyReader();
        Pages pages = checkpoint(connection, "PASSIVE");
        if (pages.written < 0) {
          watchForeignReader(connection, 1); // another checkpoint runs, so nothing new is known
          return;
        }
        boolean isHeld = pages.copied < pages.written;
        if (isHeld) {
          backlogPages = pages.written;
          syncWal();
        }
        holder = isHeld ? suspect : Holder.NONE;
        watchForeignReader(connection, (pages.written - pages.copied) * pageBytes);
      }
    } catch (SQLException | RuntimeException e) {
      IOException fault = faultOf(file, e);
      failure = fault;
      onFailure.accept(fault);
    }
  }

  private Holder likelyReader() {
    if (hasReports.getAsBoolean()) {
      return Holder.REPORT;
    }
    return writer.hasReaders() ? Holder.CHECK_OR_BACKUP : Holder.ANOTHER_PROGRAM;
  }

  /** Repeats the round until that reader has ended, since an idle group starts none. */
  private void watchForeignReader(Sql connection, long heldBytes) {
    boolean isForeign = holder == Holder.ANOTHER_PROGRAM;
    boolean isHarmful = isForeign && heldBytes >= MIN_FILE_BYTES;
    if (isHarmful && !notes.hasForeignReader) {
      LOG.warn(
          "another program or connection holds a read transaction on {}, so its WAL grows without bound; end that reader",
          file);
    }
    notes.hasForeignReader = isHarmful || (notes.hasForeignReader && heldBytes > 0);
    if ((isForeign || notes.hasForeignReader) && !isWatchingReader) {
      isWatchingReader = true;
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, THREADS)
          .execute(() -> copyAgain(connection));
    }
  }

  private synchronized void copyAgain(Sql connection) {
    isWatchingReader = false;
    copy(connection);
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
    CACHES.release(this);

    running.join();
    synchronized (this) {
      isClosed = true;
      notes.hasForeignReader = false;
    }
    if (background != null) {
      background.close();
    }
  }
}
