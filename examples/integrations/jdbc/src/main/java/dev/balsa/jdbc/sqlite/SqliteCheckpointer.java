// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteWriteBuffer.Commit;
import dev.balsa.jdbc.sqlite.WalCopier.Pages;
import dev.balsa.jdbc.sqlite.WalReaders.Holder;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import java.io.File;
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
 * WAL is {@linkplain Limits#drainBytes long}, each transaction ends with the round of copying that
 * ran beside it, until few pages are left or their number stops falling. The writer then waits for
 * a last round. Before that, transactions may be {@linkplain SqliteWriteBuffer long}.
 *
 * <p>A reader holds the copying back. Its backlog is copied in the same way once it has ended. A
 * writer that outpaces the copying waits at twice the target size, or twice the backlog.
 *
 * <p><b>Threads.</b> The writer's.
 */
@NullMarked
public final class SqliteCheckpointer implements AutoCloseable {
  private static final long MIN_FILE_BYTES = 16 << 20;

  /** The WAL's target size is that of the file, up to this, unless the disk has space to spare. */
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

  /** For the Raft log and other databases. */
  private static final long SPARE_BYTES = 1 << 30;

  /**
   * The sizes for one file.
   *
   * @param targetBytes half of what the WAL may take without a reader
   * @param transactionBytes what one transaction may add to it
   */
  public record Limits(long targetBytes, long transactionBytes) {
    public static Limits of(long fileBytes, long cacheBytes, long freeBytes) {
      long needed = neededTargetBytes(fileBytes);
      // A longer WAL restarts less often. It must not take the space of a catch-up, which is twice
      // the file. The caches share a budget, so only one WAL of a process can be that long.
      boolean hasSpace = freeBytes >= 2 * fileBytes + SPARE_BYTES;
      long wanted = hasSpace ? Math.min(fileBytes, 2 * cacheBytes) : 0;
      return new Limits(Math.max(needed, wanted), Math.min(needed, cacheBytes));
    }

    /** The target that the manual's size of a volume allows for. */
    static long neededTargetBytes(long fileBytes) {
      return Math.clamp(fileBytes, MIN_FILE_BYTES, MAX_TARGET_BYTES);
    }

    /** It leaves space for a long transaction, and for half as much in the short ones after it. */
    public long drainBytes() {
      return 2 * targetBytes - Math.max(targetBytes, transactionBytes * 3 / 2);
    }
  }

  private final Sql writer;
  private final Path file;
  private final File wal;
  private final Consumer<IOException> onFailure;
  private final DatabaseNotes notes;
  private final WalReaders readers;
  private final WalShrinker shrinker;
  private final SqliteWriteBuffer buffer;
  private boolean isUnsupported;

  /** Null while SQLite checkpoints by itself. */
  private @Nullable WalCopier copier;

  /** Whether the WAL is long, and still needs a last round. */
  private boolean isDraining;

  /** The pages that the latest round of this drain had to copy. */
  private long roundPages = Long.MAX_VALUE;

  /** The pages in the WAL after the previous commit. */
  private long lastWritten;

  /** When the previous commit has written the WAL. */
  private long walModifiedMillis;

  private boolean hasMissedLastRound;
  private long retryNanos = System.nanoTime();

  public SqliteCheckpointer(
      Sql writer,
      Path file,
      Consumer<IOException> onFailure,
      BooleanSupplier hasReports,
      DatabaseNotes notes) {
    this.writer = writer;
    this.file = file;
    this.wal = SqliteSpace.sibling(file, "-wal").toFile();
    this.onFailure = onFailure;
    this.notes = notes;
    this.readers = new WalReaders(writer, file, hasReports, notes);
    this.shrinker = new WalShrinker(writer);
    this.buffer = new SqliteWriteBuffer(writer);
  }

  public static boolean isSafeIn(String version) {
    int[] parts = Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
    return Arrays.compare(parts, FIRST_SAFE_VERSION) >= 0;
  }

  /** Whether the file is large enough for them. */
  public boolean allowsLongTransactions() {
    return copier != null;
  }

  /** Whether the open transaction should end now. */
  public boolean wantsCommit() {
    // The length of a long transaction is only an estimate. If its pages no longer fit the cache,
    // SQLite writes them to the WAL, which could then outgrow the volume.
    return wantsRound()
        || (notes.longTransactionBytes > 0 && wal.lastModified() != walModifiedMillis);
  }

  /** A drain ends each transaction with a round, to leave few pages for the last one. */
  private boolean wantsRound() {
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
  public void afterCommit(Commit commit) throws SQLException {
    boolean hasReclaimed = SqliteSpace.reclaim(writer);
    if (hasReclaimed && readers.backlogPages == 0) {
      // SQLite would skip this checkpoint beside another, and an idle group starts no later one.
      if (copier != null) {
        copier.awaitRound();
      }
      writer.execute("PRAGMA wal_checkpoint(PASSIVE)");
    }
    long fileBytes = file.toFile().length();
    long walBytes = wal.length();
    // Beside a reader, only the WAL grows.
    if (copier == null && !isUnsupported && Math.max(fileBytes, walBytes) >= MIN_FILE_BYTES) {
      start();
    }
    if (copier == null) {
      return;
    }
    Limits limits = Limits.of(fileBytes, buffer.resize(fileBytes), file.toFile().getUsableSpace());
    shrinker.afterCommit(
        walBytes, Math.max(MAX_TARGET_BYTES, limits.targetBytes), readers.backlogPages > 0);
    notes.walBoundBytes = 2 * Limits.neededTargetBytes(fileBytes);
    long addedBytes = advance(copier, limits) * copier.pageBytes;
    long journalBytes = buffer.nextJournalBytes(commit, addedBytes, limits.transactionBytes);
    // On top of a long WAL, a long transaction would exceed the bound that volumes are sized by.
    notes.longTransactionBytes = isDraining ? 0 : journalBytes;
    walModifiedMillis = wal.lastModified();
    if (hasReclaimed && readers.backlogPages > 0) {
      copier.maybeStartRound();
    }
    copier.requireNoFailure();
  }

  private void start() throws SQLException {
    isUnsupported = !isSafeIn(writer.strings("SELECT sqlite_version()").get(0));
    if (!isUnsupported) {
      copier = new WalCopier(file, readers, onFailure);
      var _ = SqliteSpace.number(writer, "PRAGMA wal_autocheckpoint = 0");
    }
  }

  /** Returns the pages that the last commit has added. */
  private long advance(WalCopier copier, Limits limits) throws SQLException {
    long targetPages = limits.targetBytes / copier.pageBytes;
    // Asked first, because a round that ends in between would leave the count of pages outdated.
    boolean isIdle = copier.isIdle();
    Pages pages = WalCopier.pagesOf(writer);
    if (pages.written() < readers.backlogPages) {
      readers.backlogPages = 0;
    }
    // After a restart, the WAL can be as long as before, but nothing of it has been copied.
    boolean hasRestarted =
        pages.written() < lastWritten
            || (pages.copied() == 0 && isIdle && readers.holder == Holder.NONE);
    long added = pages.written() - (hasRestarted ? 0 : lastWritten);
    lastWritten = pages.written();
    isDraining = pages.written() * copier.pageBytes >= limits.drainBytes();
    if (!isDraining || hasRestarted || readers.holder != Holder.NONE) {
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
    } else if (isIdle && wantsRound()) {
      drain(copier, pages.left());
    } else if (pages.left() >= FEW_PAGES) {
      copier.maybeStartRound();
    }
    return added;
  }

  /** Starts the next round of a long WAL, and waits for it if it is the last. */
  private void drain(WalCopier copier, long leftPages) {
    // On a slow disk, a busy writer adds more than a few pages during every round. Further rounds
    // would only keep its transactions short, until the WAL has doubled.
    boolean hasStoppedGaining = leftPages + leftPages / 4 >= roundPages;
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
  public void beforeReport() throws SQLException {
    if (copier == null || wal.length() <= MAX_BYTES_FOR_REPORTS) {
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
    buffer.release();
    notes.longTransactionBytes = 0;
    if (copier != null) {
      copier.close();
    }
    notes.hasForeignReader = false;
  }
}
