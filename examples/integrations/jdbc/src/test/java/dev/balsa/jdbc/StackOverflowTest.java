// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.query.QueryGuard;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A JVM initializes each class once, so each case has a JVM of its own. */
@Tag("slow")
@Timeout(300)
class StackOverflowTest {
  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({"sqlite,query", "sqlite,report", "sqlite,connection", "sqlite,mapper", "h2,query"})
  void aQueryThatOverflowsItsStackAtAnyPointFailsAlone(String database, String way)
      throws Exception {
    Path output = root.resolve("output");
    Process member =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xss256k",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                root.resolve("data").toString(),
                database,
                way)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(member.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(member.exitValue()).as(Files.readString(output)).isZero();
    } finally {
      member.destroyForcibly();
    }
  }

  /** Arguments: a directory, the database, and the way to read. */
  public static void main(String[] args) throws Exception {
    boolean isH2 = args[1].equals("h2");
    String select = isH2 ? "SELECT DATE '2020-01-01' FROM t" : "SELECT date('2020-01-01') FROM t";
    try (Replica replica =
        new Replica(
            isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite(),
            new Replica.Log(),
            Path.of(args[0]),
            true,
            "CREATE TABLE t (id INTEGER PRIMARY KEY)")) {
      replica.start();
      replica.batch(replica.settings(true), Replica.Log.level(RaftHost.supportedFeatureLevel()));
      replica.write("INSERT INTO t VALUES (1)");
      QueryGuard guard = new QueryGuard(StoppedQueriesTest.NONE, String.class, () -> false);

      Object rows = replica.read(any -> guard.run(() -> read(replica, args[2], select)));

      assertThat(rows).isEqualTo(List.of("2020-01-01"));
      assertThat(replica.write("INSERT INTO t VALUES (1)")).startsWith("CONSTRAINT_VIOLATED");
      assertThat(replica.select(select)).isEqualTo("2020-01-01");
    }
  }

  private static Object read(Replica replica, String way, String select) {
    RowMapper<String> text = row -> row.getString(1);
    return switch (way) {
      case "query" -> atEachDepth(() -> replica.map(select, text));
      case "mapper" -> replica.map(select, StackOverflowTest::textAfterAFailure);
      case "connection" -> atEachDepth(() -> StoppedQueriesTest.throughJdbc(replica, select));
      default -> {
        var report = replica.sqlReport(reader -> atEachDepth(() -> reader.query(select, text)));
        yield report.detach(() -> {}).orElseThrow().answer().get();
      }
    };
  }

  /** The first getter overflows at each point of its failure. */
  private static String textAfterAFailure(ResultSet row) throws SQLException {
    var _ =
        fromFullStack(
            () -> {
              try {
                return row.getString("missing");
              } catch (SQLException expected) {
                return expected;
              }
            });
    return row.getString(1);
  }

  private static Object atEachDepth(Supplier<Object> query) {
    Object answer = fromFullStack(query);
    assertThatThrownBy(() -> untilFullStack(query)).isInstanceOf(StackOverflowError.class);
    return answer;
  }

  private static int untilFullStack(Supplier<Object> query) {
    return query.get() == null ? 0 : 1 + untilFullStack(query);
  }

  /** Fills the stack, and then tries the query with one frame less each time. */
  @SuppressWarnings("InfiniteRecursion") // the overflow ends it
  private static Object fromFullStack(Supplier<Object> query) {
    try {
      return fromFullStack(query);
    } catch (StackOverflowError e) {
      return query.get();
    }
  }
}
