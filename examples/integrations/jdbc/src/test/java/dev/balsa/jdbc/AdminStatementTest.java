// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.query.AdminSql;
import dev.balsa.raft.service.TypedGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AdminStatementTest {
  @TempDir Path root;
  private TypedGroup<String, Long, Scripted> group;

  @BeforeEach
  void start() throws IOException {
    var schema = List.of("CREATE TABLE t (a)", "CREATE INDEX by_a ON t (a)");
    group = SoleMember.start(root, new Scripted(SqlDatabase.sqlite(), schema), options -> {});
    group.execute("INSERT INTO t VALUES (1)").join();
  }

  @AfterEach
  void close() {
    group.node().close();
  }

  private AdminSql.Answer run(String text) {
    return group.report(m -> AdminSql.sourceOf(m).orElseThrow().report(text, 9, 999)).join();
  }

  private void assertFails(String text, String why) {
    assertThatThrownBy(() -> run(text), text).hasMessageContaining(why);
  }

  @Test
  void onlyReads() {
    Path other = root.resolve("other");
    for (String text :
        List.of(
            "ATTACH '" + other + "' AS other",
            "VACUUM INTO '" + other + "'",
            "EXPLAIN /* SELECT */ PRAGMA soft_heap_limit = 99999999",
            "CREATE TEMP TABLE u AS SELECT 1",
            "COMMIT",
            "WITH w AS (SELECT 1) UPDATE t SET a = 2 WHERE 0",
            "DELETE FROM t RETURNING a",
            "WITH w AS (SELECT 1) DELETE FROM t RETURNING a")) {
      assertFails(text, "must only read");
    }
    assertFails("SELECT 1; DELETE FROM t", "one statement, but got 2");
    assertFails("SELECT load_extension('" + other + "')", "not authorized");
    assertFails("SELECT * FROM pragma_soft_heap_limit(99999999)", "too many arguments");
    assertFails("SELECT fts3_tokenizer('simple', ?)", "has a parameter");
    assertFails("SELECT * FROM pragma_optimize(0x10002)", "must only read");
    assertThat(other).doesNotExist();
    assertThat(run("SELECT * FROM t, pragma_soft_heap_limit; -- ;").rows()).hasToString("[[1, 0]]");
    assertThat(run("EXPLAIN QUERY PLAN DELETE FROM t WHERE a = ?").toString()).contains("by_a");
    assertThat(run("SELECT name FROM sqlite_master").toString()).contains("by_a");
    assertThat(AdminSql.sourceOf(new Scripted(SqlDatabase.h2(), List.of()))).isEmpty();
  }

  @Test
  void logsNoLiteral() {
    String text = "SELECT t.\"a\", 'x''y', x'0f', 1.5e3, \"zoe\" /* pin */ FROM \"t\" LIMIT 0x7";
    assertThat(AdminSql.sourceOf(new Scripted(SqlDatabase.sqlite(), List.of())))
        .map(source -> source.withoutLiterals(text))
        .hasValue("SELECT t.\"a\", ?, ?, ?, ? FROM \"t\" LIMIT ?");
  }

  @Test
  void limitsValuesAndRowsForThisStatementAlone() {
    assertFails("SELECT randomblob(5e6)", "limit of 4194304 bytes");
    assertFails("SELECT 1" + ", randomblob(4e6)".repeat(128), "limit of 2097152 bytes");
    assertFails("SELECT \"REPLICATE\"('x', 5000000)", "replicate() could exhaust");
    assertFails("SELECT mode(a) FROM t", "mode() could exhaust");
    assertThat(run("SELECT 'mode(1)', median(a) mode FROM t").rows()).hasSize(1);
    var answer = run("VALUES (zeroblob(300)), (zeroblob(300))");
    assertThat(answer.rows()).hasSize(1);
    assertThat(answer.isCut()).isTrue();
    String large = "SELECT length(randomblob(5e6))";
    var later = group.report(m -> m.sqlReport(sql -> sql.query(large, row -> row.getInt(1))));
    assertThat(later.join()).containsExactly(5_000_000);
  }
}
