// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.jdbc.sqlite.SqliteWriteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqliteWriteBufferTest {
  @TempDir Path directory;

  @Test
  void changedPagesAndTwoSortsFitIntoTheShareAndAreNotWrittenBeforeTheCommit() throws Exception {
    Path file = directory.resolve("state.sqlite");
    try (Sql sql = SqlDatabase.sqlite().dialect.connect(file)) {
      SqliteWriteBuffer buffer = new SqliteWriteBuffer(sql);
      try {
        long changedBytes = buffer.resize(8 << 20);

        long sortBytes = -SqliteSpace.number(sql, "PRAGMA cache_size") << 10;
        assertThat(changedBytes + 2 * sortBytes).isEqualTo(16 << 20);
        sql.execute("CREATE TABLE t AS SELECT zeroblob(7000000)");
        assertThat(SqliteSpace.sibling(file, "-wal").toFile().length()).isZero();
        sql.execute("INSERT INTO t VALUES (zeroblob(3000000))");
        assertThat(SqliteSpace.sibling(file, "-wal").toFile().length()).isGreaterThan(1_000_000);
      } finally {
        buffer.release();
      }
    }
  }

  @Test
  void theJournalsLimitFollowsThePagesAndTheTimeOfACommit() {
    SqliteWriteBuffer buffer = new SqliteWriteBuffer(null);
    assertThat(next(buffer, 4, 32, 10)).as("with pages to spare").isEqualTo(7);
    assertThat(next(buffer, 1, 4, 10)).as("after an early commit").isEqualTo(7);
    assertThat(next(buffer, 5, 70, 10)).as("with too many pages").isEqualTo(4);
    assertThat(next(buffer, 4, 1, 1)).as("it at most doubles").isEqualTo(8);
    assertThat(next(buffer, 8, 32, 300)).as("after a slow commit").isEqualTo(4);
    assertThat(next(buffer, 4, 32, 900)).as("not long any more").isZero();
    assertThat(next(buffer, 1, 8, 100)).as("while commits stay slow").isZero();
    assertThat(next(buffer, 1, 8, 30)).as("once a short one is quick").isEqualTo(4);
  }

  @Test
  void noTransactionIsLongOnceSavepointsAreLost() {
    var commit = new SqliteWriteBuffer.Commit(4 << 20, 1_000_000, false);
    assertThat(new SqliteWriteBuffer(null).nextJournalBytes(commit, 1 << 20, 64 << 20)).isZero();
  }

  /** Sizes are in MiB, and the cache has 64. */
  private static long next(SqliteWriteBuffer buffer, long journal, long pages, long millis) {
    var commit = new SqliteWriteBuffer.Commit(journal << 20, millis * 1_000_000, true);
    return buffer.nextJournalBytes(commit, pages << 20, 64 << 20) >> 20;
  }
}
