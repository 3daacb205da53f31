// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SqliteWriteBufferTest {
  @TempDir Path directory;

  @Test
  void changedPagesAndTwoSortsFitIntoTheShareAndAreNotWrittenBeforeTheCommit() throws Exception {
    Path file = directory.resolve("state.sqlite");
    try (Sql sql = SqlDatabase.sqlite().connect(file)) {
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
}
