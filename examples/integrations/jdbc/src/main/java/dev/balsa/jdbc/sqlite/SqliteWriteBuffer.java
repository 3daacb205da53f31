// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.Sql;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Enlarges one connection's page cache from a budget for the whole process, and finds how long a
 * transaction can be until its pages fill that cache. Random keys change the same page twice only
 * in a long transaction, but one that outgrows the cache writes pages twice, and reads them again
 * at its commit. Not thread-safe.
 */
@NullMarked
public final class SqliteWriteBuffer {
  /** The generated container has as much memory beside the heap as in it. */
  private static final SharedBudget BUDGET =
      new SharedBudget(Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 4));

  private static final long DEFAULT_CACHE_KIB = 2000;

  /** The range of a transaction's {@link Journal}. The lower end is the host's usual bound. */
  private static final long MIN_JOURNAL_BYTES = 2 << 20;

  private static final long MAX_JOURNAL_BYTES = 12 << 20;

  /** Commands wait for a commit. This is about as long as they wait for a restart of the WAL. */
  private static final long MAX_COMMIT_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  private final Sql writer;
  private long shareKib;
  private long journalBytes = 2 * MIN_JOURNAL_BYTES;

  public SqliteWriteBuffer(Sql writer) {
    this.writer = writer;
  }

  /**
   * SQLite lets each sort take as much memory as cache_size, beside the cache. So pages get half of
   * the share, of which only changed ones may exceed cache_size, and two sorts fit into the rest.
   *
   * @return the bytes of changed pages that the cache holds
   */
  public long resize(long fileBytes) throws SQLException {
    long kib = BUDGET.take(this, 2 * fileBytes) >> 10;
    if (kib != shareKib) {
      shareKib = kib;
      writer.execute("PRAGMA cache_size = -" + Math.max(DEFAULT_CACHE_KIB, kib / 4));
      writer.execute("PRAGMA cache_spill = -" + Math.max(DEFAULT_CACHE_KIB, kib / 2));
    }
    return (kib / 2) << 10;
  }

  /**
   * A transaction that has just been committed.
   *
   * @param journalBytes the size of its {@link Journal}
   * @param nanos the time of the commit itself
   * @param keepsSavepoints see {@link Journal#keepsSavepoints}
   */
  public record Commit(long journalBytes, long nanos, boolean keepsSavepoints) {}

  /**
   * SQLite does not report its changed pages before a commit, so this scales the last transaction.
   *
   * @param pageBytes what that one has added to the WAL
   * @param maxPageBytes what the next one may add
   * @return the journal's size at which the next one should commit; 0 if it should not be long
   */
  public long nextJournalBytes(Commit last, long pageBytes, long maxPageBytes) {
    if (!last.keepsSavepoints) {
      return 0; // each rejection could repeat a whole long transaction
    }
    // An eighth stays free, because a batch ends somewhat beyond the limit.
    double load =
        Math.max(pageBytes / (0.875 * maxPageBytes), (double) last.nanos / MAX_COMMIT_NANOS);
    long lastBytes = Math.min(last.journalBytes, journalBytes);
    // A transaction that has ended early shares few pages, and says little about a long one.
    // But at the lower end the host's usual time ends it early, so nothing else would show that
    // commits have become quick again.
    long fittingBytes = (long) (lastBytes / load);
    boolean mayResume = journalBytes == MIN_JOURNAL_BYTES && fittingBytes > MIN_JOURNAL_BYTES;
    if (load > 1 || lastBytes >= journalBytes * 3 / 4 || mayResume) {
      long scaled = Math.clamp(fittingBytes, journalBytes / 2, 2 * journalBytes);
      journalBytes = Math.clamp(scaled, MIN_JOURNAL_BYTES, MAX_JOURNAL_BYTES);
    }
    return journalBytes > MIN_JOURNAL_BYTES ? journalBytes : 0;
  }

  public void release() {
    BUDGET.release(this);
  }
}
