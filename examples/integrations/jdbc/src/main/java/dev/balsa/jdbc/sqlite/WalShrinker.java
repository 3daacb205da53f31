// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import java.sql.SQLException;
import org.jspecify.annotations.NullMarked;

/**
 * Sets the size to which SQLite truncates its WAL. The commit that restarts the WAL does that, at
 * about a second for each gigabyte. So the file keeps its usual size, and gives a reader's backlog
 * back in steps. Not thread-safe.
 */
@NullMarked
final class WalShrinker {
  private final Sql writer;
  private long keptBytes;

  WalShrinker(Sql writer) {
    this.writer = writer;
  }

  /** The WAL's usual size is two steps. */
  void afterCommit(long walBytes, long stepBytes, boolean hasBacklog) throws SQLException {
    long stepped = stepBytes * Math.max(2, walBytes / stepBytes - 1);
    // What a large command has left goes at once, since that command may have been meant to free
    // space.
    long kept = hasBacklog || stepped <= keptBytes ? stepped : 2 * stepBytes;
    if (kept != keptBytes) {
      keptBytes = kept;
      writer.execute("PRAGMA journal_size_limit = " + kept);
    }
  }
}
