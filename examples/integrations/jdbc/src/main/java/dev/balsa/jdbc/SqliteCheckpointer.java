// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.WalCopier.Pages;
import dev.balsa.jdbc.WalReaders.Holder;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the WAL of a large file. It decides when a {@link WalCopier} runs a round, and when the
 * writer waits for one. A small file keeps SQLite's automatic checkpoints, which are short there.
 *
 * <p>SQLite restarts the WAL only if no page is left to copy when a transaction begins. So once the
 * WAL has reached its target size, each transaction ends with the round of copying that ran beside
 * it, until few pages are left. The writer then waits for a last round.
 *
 * <p>A reader holds the copying back. Its backlog is copied in the same way once it has ended. A
 * writer that outpaces the copying waits at twice the target size, or twice the backlog.
 *
 * <p><b>Threads.</b> The writer's.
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

  /**
   * The wait for a last round with much to sync. It is well below the 0.5 s that a write may take.
   */
  private static final long FIRST_WAIT_MILLIS = 150;

  /** The least time between two attempts that cannot finish, so that commands get most of it. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  /** Beyond this size of the WAL, no report begins until it has been copied. */
  private static final long MAX_BYTES_FOR_REPORTS = 4 * MAX_TARGET_BYTES;

  private final Sql writer;
  private final Path file;
  private final Consumer<IOException> onFailure;
  private final DatabaseNotes notes;
  private final WalReaders readers;
  private final WalShrinker shrinker;
  private @Nullable SqliteWriteBuffer buffer;
  private boolean isUnsupported;

  /** Null while SQLite checkpoints by itself. */
  private @Nullable WalCopier copier;

  /** Whether the WAL has reached its target size, and still needs a last round. */
  private boolean isDraining;

  /** The pages that the latest round of this drain had to copy. */
  private long roundPages = Long.MAX_VALUE;

  private boolean hasMissedLastRound;
  private long retryNanos = System.nanoTime();

  SqliteCheckpointer(
      Sql writer,
      Path file,
      Consumer<IOException> onFailure,
      BooleanSupplier hasReports,
      DatabaseNotes notes) {
    this.writer = writer;
    this.file = file;
    this.onFailure = onFailure;
    this.notes = notes;
    this.readers = new WalReaders(writer, file, hasReports, notes);
    this.shrinker = new WalShrinker(writer, MAX_TARGET_BYTES);
  }

  static boolean isSafeIn(String version) {
    int[] parts = Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    return Arrays.compare(parts, FIRST_SAFE_VERSION) >= 0;
  }

  /** Turns the write buffer on, which takes effect once the file is large. */
  void enlarge() {
    buffer = new SqliteWriteBuffer(writer);
  }

  /** Whether the open transaction should end now, to leave few pages for the last round. */
  boolean wantsCommit() {
    return isDraining
        && copier != null
        && copier.isIdle()
        && readers.holder == Holder.NONE
        && isRetryDue();
  }

  private boolean isRetryDue() {
    return System.nanoTime() - retryNanos >= 0;
  }

  /**
   * Called after each commit, before the next transaction reads anything. It also gives the space
   * of deleted rows back to the file system.
   */
  void afterCommit() throws SQLException {
    boolean hasReclaimed = SqliteSpace.reclaim(writer);
    if (hasReclaimed && readers.backlogPages == 0) {
      // SQLite would skip this checkpoint beside another, and an idle group starts no later one.
      if (copier != null) {
        copier.awaitRound();
      }
      writer.execute("PRAGMA wal_checkpoint(PASSIVE)");
    }
    long fileBytes = file.toFile().length();
    long walBytes = walBytes();
    // Beside a reader, only the WAL grows.
    if (copier == null && !isUnsupported && Math.max(fileBytes, walBytes) >= MIN_FILE_BYTES) {
      start();
    }
    if (copier == null) {
      return;
    }
    shrinker.afterCommit(walBytes, readers.backlogPages > 0);
    long targetBytes = Math.min(MAX_TARGET_BYTES, Math.max(MIN_FILE_BYTES, fileBytes));
    notes.walBoundBytes = 2 * targetBytes + (buffer == null ? 0 : buffer.resize(fileBytes));
    advance(copier, targetBytes / copier.pageBytes);
    if (hasReclaimed && readers.backlogPages > 0) {
      copier.maybeStartRound();
    }
    copier.requireNoFailure();
  }

  private long walBytes() {
    return SqliteSpace.sibling(file, "-wal").toFile().length();
  }

  private void start() throws SQLException {
    isUnsupported = !isSafeIn(writer.strings("SELECT sqlite_version()").get(0));
    if (!isUnsupported) {
      copier = new WalCopier(file, readers, onFailure);
      var _ = SqliteSpace.number(writer, "PRAGMA wal_autocheckpoint = 0");
    }
  }

  private void advance(WalCopier copier, long targetPages) throws SQLException {
    // Asked first, because a round that ends in between would leave the count of pages outdated.
    boolean isIdle = copier.isIdle();
    Pages pages = WalCopier.pagesOf(writer);
    if (pages.written() < readers.backlogPages) {
      readers.backlogPages = 0;
    }
    isDraining = pages.written() >= targetPages;
    if (!isDraining || readers.holder != Holder.NONE) {
      roundPages = Long.MAX_VALUE;
      hasMissedLastRound = false;
    }
    if (pages.written() >= 2 * Math.max(targetPages, readers.backlogPages)) {
      isDraining = false;
      copier.awaitRound();
      copier.maybeStartRound();
      copier.awaitRound();
    } else if (readers.holder != Holder.NONE) {
      if (isRetryDue()) {
        retryNanos = System.nanoTime() + RETRY_NANOS;
        copier.maybeStartRound();
      }
    } else if (isIdle && wantsCommit()) {
      drain(copier, pages.left());
    } else if (pages.left() >= FEW_PAGES) {
      copier.maybeStartRound();
    }
  }

  /** Starts the next round of a long WAL, and waits for it if it is the last. */
  private void drain(WalCopier copier, long leftPages) {
    // On a slow disk, a busy writer adds more than a few pages during every round. Its backlog must
    // not wait until it has doubled.
    boolean hasStoppedGaining = readers.backlogPages > 0 && leftPages >= roundPages;
    roundPages = leftPages;
    // A last round also syncs what earlier ones have copied, which can take seconds. So the writer
    // leaves such a round once. Leaving every time would never restart the WAL on a slow disk.
    boolean mayLeave = !copier.hasSyncedFile() && !hasMissedLastRound;
    copier.maybeStartRound();
    if (leftPages >= FEW_PAGES && !hasStoppedGaining) {
      return;
    }
    long start = System.nanoTime();
    hasMissedLastRound = mayLeave && !copier.awaitRound(FIRST_WAIT_MILLIS);
    if (!hasMissedLastRound) {
      copier.awaitRound();
      isDraining = false;
      // A reader can still keep the WAL from restarting.
      long now = System.nanoTime();
      retryNanos = now + Math.max(RETRY_NANOS, 2 * (now - start));
    }
  }

  /**
   * Refuses a report while the WAL is long. Reports that overlap or follow each other at once would
   * keep it from ever restarting, until the disk is full. Beside another reader, refusing is no
   * help. The writer must have just committed.
   */
  void beforeReport() throws SQLException {
    if (copier == null || walBytes() <= MAX_BYTES_FOR_REPORTS) {
      return;
    }
    Pages pages = WalCopier.pagesOf(writer);
    long bytes = pages.written() * copier.pageBytes;
    Holder holder = readers.holder;
    if (bytes > MAX_BYTES_FOR_REPORTS
        && pages.left() > 0
        && (holder == Holder.NONE || holder == Holder.REPORT)) {
      copier.maybeStartRound(); // an idle group has no commit that would
      String why =
          "SQLite's WAL has grown to %s MiB beside earlier readers, and reports begin only up to %s MiB; retry after it has been copied"
              .formatted(bytes >> 20, MAX_BYTES_FOR_REPORTS >> 20);
      throw new RefusedException(new Refusal(Refusal.Reason.OVERLOADED, 0, why));
    }
  }

  /** Before the writer's connection, which as the last one removes the WAL. */
  @Override
  public void close() {
    if (buffer != null) {
      buffer.release();
    }
    if (copier != null) {
      copier.close();
    }
    notes.hasForeignReader = false;
  }
}
