// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Journal;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {
  private static final String INSERT = "INSERT INTO t VALUES (1)";

  @Test
  @Tag("slow")
  void afterTheFirstUndoALongTransactionIsNotRepeatedWhole(@TempDir Path directory)
      throws Exception {
    SqlDatabase database = SqlDatabase.sqlite();
    try (Sql sql = database.dialect.connect(directory.resolve("state.sqlite"))) {
      sql.execute("CREATE TABLE t (n)");
      sql.commit();
      Journal journal = new Journal(database.dialect, sql);
      List<Long> repeated = new ArrayList<>();
      for (int transaction = 0; transaction < 2; transaction++) {
        for (int command = 0; command <= 10; command++) {
          Thread.sleep(command == 10 ? 300 : 0);
          journal.maybeSave();
          journal.mark();
          journal.run(INSERT);
        }
        long changes = SqliteSpace.number(sql, "SELECT total_changes()");
        journal.undo(null);
        repeated.add(SqliteSpace.number(sql, "SELECT total_changes()") - changes);
        sql.commit();
        journal.clear();
      }
      assertThat(repeated).containsExactly(10L, 0L);
      assertThat(sql.strings("SELECT count(*) FROM t")).containsExactly("20");
    }
  }

  @Test
  void aRollbackClauseThatDiscardsASavepointIsRememberedAfterTheCommit(@TempDir Path directory)
      throws Exception {
    SqlDatabase database = SqlDatabase.sqlite();
    try (Sql sql = database.dialect.connect(directory.resolve("state.sqlite"))) {
      sql.execute("CREATE TABLE t (n UNIQUE ON CONFLICT ROLLBACK)");
      sql.commit();
      Journal journal = new Journal(database.dialect, sql);
      journal.run(INSERT);
      journal.save();
      assertThat(journal.keepsSavepoints()).isTrue();

      journal.mark();
      assertThatThrownBy(() -> journal.run(INSERT)).hasMessageContaining("UNIQUE");
      journal.undo(null);
      sql.commit();
      journal.clear();
      assertThat(journal.keepsSavepoints()).isFalse();
      assertThat(sql.strings("SELECT n FROM t")).containsExactly("1");
    }
  }
}
