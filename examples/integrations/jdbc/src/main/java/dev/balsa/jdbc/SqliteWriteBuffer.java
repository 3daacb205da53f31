// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * Enlarges one connection's page cache from a budget for the whole process. A transaction that
 * outgrows the cache writes pages twice, and reads them again at its commit. Not thread-safe.
 */
@NullMarked
final class SqliteWriteBuffer {
  /** The generated container has as much memory beside the heap as in it. */
  private static final SharedBudget BUDGET =
      new SharedBudget(Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 4));

  private static final long DEFAULT_CACHE_KIB = 2000;

  private final Sql writer;
  private long shareKib;

  SqliteWriteBuffer(Sql writer) {
    this.writer = writer;
  }

  /**
   * SQLite lets each sort take as much memory as cache_size, beside the cache. So pages get half of
   * the share, of which only changed ones may exceed cache_size, and two sorts fit into the rest.
   *
   * @return the bytes that a commit can add to the WAL
   */
  long resize(long fileBytes) throws SQLException {
    long kib = BUDGET.take(this, 2 * fileBytes) >> 10;
    if (kib != shareKib) {
      shareKib = kib;
      writer.execute("PRAGMA cache_size = -" + Math.max(DEFAULT_CACHE_KIB, kib / 4));
      writer.execute("PRAGMA cache_spill = -" + Math.max(DEFAULT_CACHE_KIB, kib / 2));
    }
    return (kib / 2) << 10;
  }

  void release() {
    BUDGET.release(this);
  }
}
