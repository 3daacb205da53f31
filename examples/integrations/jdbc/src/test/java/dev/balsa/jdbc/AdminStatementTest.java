// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.sqlite.ProcessCounters;
import dev.balsa.raft.query.AdminSql;
import dev.balsa.raft.service.TypedGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AdminStatementTest {
  @TempDir Path root;
  private TypedGroup<String, Long, Scripted> group;

  @BeforeEach
  void start() throws IOException {
    var schema =
        List.of(
            "CREATE TABLE t (a)",
            "CREATE INDEX by_a ON t (a)",
            "CREATE TABLE parent (id INTEGER PRIMARY KEY)",
            "CREATE TABLE child (p REFERENCES parent)",
            "CREATE TABLE follower (p REFERENCES parent ON DELETE CASCADE)",
            "CREATE TABLE late (p REFERENCES parent DEFERRABLE INITIALLY DEFERRED)");
    group = SoleMember.start(root, new Scripted(SqlDatabase.sqlite(), schema), options -> {});
    group.execute("INSERT INTO t VALUES (1)").join();
  }

  @AfterEach
  void close() {
    group.node().close();
  }

  private AdminSql.Answer run(String text) {
    return group.report(m -> new AdminSqlSource(m).report(text, 9, 999)).join();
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
  }

  @Test
  void planShowsTheScansOfForeignKeys() {
    for (String write :
        List.of(
            "DELETE FROM parent WHERE id = ?",
            "UPDATE parent SET id = ? WHERE id = ?",
            "REPLACE INTO parent VALUES (?)")) {
      assertThat(run("EXPLAIN QUERY PLAN " + write).toString())
          .contains("SCAN child", "SCAN follower", "SCAN late");
    }
    assertThat(run("EXPLAIN QUERY PLAN INSERT INTO parent VALUES (?)").toString())
        .contains("SCAN late");
  }

  @Test
  void adviceFitsTheMistake() {
    for (String habit :
        List.of(".tables", "\\dt", "\\d t", "SHOW TABLES;", ".headers on\nSELECT 1; SELECT 2")) {
      assertFails(habit, "other SQL shells; 'SELECT name, sql FROM sqlite_master'");
    }
    assertThat(run("SELECT name, sql FROM sqlite_master").toString()).contains("TABLE t (a)");
    assertFails("SELECT * FROM information_schema.tables", "FROM sqlite_master");
    assertFails("SELCT 1", "near 'SELCT'; check the spelling");
    assertFails("EXPLAIN ANALYZE SELECT 1", "write EXPLAIN QUERY PLAN");
    assertFails("-- SELECT 1", "all of it is a comment");
  }

  private static String count(int rows) {
    return "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT %s) ".formatted(rows);
  }

  /** Unchecked, each statement would take 600 MB, and then fail for another reason or succeed. */
  @Test
  void stopsAnAggregateButNotTheApplicationsReport() {
    String value = "hex(zeroblob(50000 + i % 2))";
    for (String aggregate :
        List.of(
            "json_group_array(%s)",
            "jsonb_group_object(i, %s)",
            "json_group_array(%s) OVER (ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)")) {
      String text = count(6000) + "SELECT " + aggregate.formatted(value) + " FROM n";
      assertFails(text, OS.LINUX.isCurrentOs() ? "grew by over 256 MiB" : "limit of");
    }
    String large = count(3000) + "SELECT octet_length(json_group_array(" + value + ")) FROM n";
    var report = group.report(m -> m.sqlReport(sql -> sql.query(large, row -> row.getInt(1))));
    assertThat(report.join()).containsExactly(300_012_001);
    assertThat(run(count(3) + "SELECT json_group_array(i) FROM n").rows())
        .hasToString("[['[1,2,3]']]");
  }

  /** With SQLite's default runs of 2 MB, the merge would hold all 100 rows at once. */
  @Test
  void sortsLargeRowsInLittleMemory() {
    long before = ProcessCounters.nativeBytes();
    String rows = "SELECT zeroblob(3000000 + i) b FROM n ORDER BY -i";
    var answer = group.report(m -> new AdminSqlSource(m).report(count(100) + rows, 1, 999));
    long peak = before;
    while (!answer.isDone()) {
      peak = Math.max(peak, ProcessCounters.nativeBytes());
      LockSupport.parkNanos(1_000_000);
    }
    assertThat(answer.join().isCut()).isTrue();
    assertThat(peak - before).isLessThan(200 << 20);
  }

  /** Sixteen more temporary tables make the runs short, so that 130 MB show what 2 GB would. */
  @Test
  void lowersTheLimitOnRowsAsASortGrows() {
    String tables = " AND i NOT IN (SELECT -a FROM t)";
    String filter =
        IntStream.range(0, 16).mapToObj(i -> tables.replace("-a", "-a - " + i)).collect(joining());
    String text =
        count(100) + "SELECT zeroblob(3000000 + i) FROM n WHERE 1" + filter + " ORDER BY -i";
    if (Files.exists(Path.of("/proc/thread-self/io"))) {
      assertFails(text, "a sorted row is over this statement's limit");
    } else {
      assertThat(run(text).isCut()).isTrue();
    }
  }

  @Test
  void logsNoLiteral() {
    String text = "SELECT t.\"a\", 'x''y', x'0f', 1.5e3, \"zoe\" /* pin */ FROM \"t\" LIMIT 0x7";
    assertThat(
            new AdminSqlSource(new Scripted(SqlDatabase.sqlite(), List.of())).withoutLiterals(text))
        .isEqualTo("SELECT t.\"a\", ?, ?, ?, ? FROM \"t\" LIMIT ?");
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
