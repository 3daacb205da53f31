// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first statement of a connection that reads the counters, after writes without a reset. */
class SqliteCountersTest {
  private static final String UPSERT =
      "INSERT INTO t VALUES (?, ?, 1) ON CONFLICT (id) DO UPDATE SET n = n + 1";
  private static final String LAST = "SELECT last_insert_rowid()";

  private final Replica.Log log = new Replica.Log();
  private Replica replica;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    String table = "CREATE TABLE t (id INTEGER PRIMARY KEY, content, n)";
    replica = new Replica(SqlDatabase.sqlite(), log, directory, true, table).start();
    replica.batch(replica.settings(true));
    replica.allowLongTransactions();
    replica.batch(log.write(UPSERT, 5, ""), log.write(UPSERT, 7, ""));
  }

  @AfterEach
  void stop() {
    replica.close();
  }

  private String after(long id, Replica.Body then) {
    return replica.run(
        db -> {
          db.update(UPSERT, id, "");
          return then.run(db);
        });
  }

  private List<String> counts() {
    return replica.rows("SELECT id || ':' || n FROM t ORDER BY id");
  }

  @Test
  void anUpsertThatUpdatesLeavesZero() {
    assertThat(after(5, db -> db.rows(LAST))).isEqualTo("[0]");
    assertThat(after(8, db -> db.rows(LAST))).isEqualTo("[8]");
    assertThat(after(8, db -> db.rows(LAST))).isEqualTo("[0]");
    assertThat(counts()).containsExactly("5:2", "7:1", "8:2");
  }

  @Test
  void anInsertOfTheSameRowidAsBeforeIsSeen() {
    replica.write("DELETE FROM t WHERE id = 7");
    assertThat(after(7, db -> db.rows(LAST))).isEqualTo("[7]");
  }

  @Test
  void aWriteReadsItAndIsRepeatedAlikeWhenALaterCommandIsUndone() {
    after(5, db -> db.update("UPDATE t SET n = last_insert_rowid() + 10 * changes() WHERE id = 7"));
    assertThat(after(9, db -> db.update("INSERT INTO t VALUES (5, '', 0)"))).contains("VIOLATED");
    assertThat(counts()).containsExactly("5:2", "7:10");
  }

  @Test
  void aRowMapperReadsIt() {
    assertThat(after(5, db -> db.map("SELECT id FROM t", row -> db.rows(LAST))))
        .isEqualTo("[[0], [0]]");
  }

  @Test
  void aRowMapperWritesAndReadsIt() {
    Replica.Body body =
        db ->
            db.map(
                "SELECT 5 UNION ALL SELECT 6",
                row -> db.update(UPSERT, row.getLong(1), "") + "" + db.rows(LAST));
    assertThat(replica.run(body)).isEqualTo("[1[0], 1[6]]");
    assertThat(counts()).containsExactly("5:2", "6:1", "7:1");
  }

  @Test
  void aWriteThatIsTooLargeToRepeatIsNotLost() {
    Replica.Body large = db -> db.update(UPSERT, 7, new byte[33 << 20]) + "" + db.rows(LAST);
    assertThat(after(5, large)).isEqualTo("1[0]");
    assertThat(counts()).containsExactly("5:2", "7:2");
  }
}
