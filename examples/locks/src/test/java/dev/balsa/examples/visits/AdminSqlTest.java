// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.visits;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.server.BalsaServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code balsa-admin sql} as a process, against a server on SQLite. */
@Tag("slow")
@Timeout(300)
class AdminSqlTest {
  private static final String ENDLESS = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";
  private String address;

  @Test
  void printsRowsAndStopsWithTheTool(@TempDir Path directory) throws Exception {
    try (var server =
        BalsaServer.of(Visits.PROTOCOL, new Visits(), Visits::visits).start(settings(directory))) {
      address = server.remoteAddress();
      awaitSettled(server.group().node());
      long index =
          server.group().execute(new Visits.Visit("a\nb", Duration.ofDays(1))).get().index();

      String select = "SELECT name, NULL a, 'NULL' a, x'0f' b, 9e999 c FROM users";
      String table = output(select);
      assertThat(table).containsIgnoringWhitespaces("a\\u000ab NULL 'NULL' x'0f' 9e999");
      assertThat(Long.valueOf(table.replaceAll("(?s).*index: (\\d+).*", "$1")))
          .isBetween(index, server.group().node().readIndex().get());
      assertThat(output(select, "--json", "--member", "1"))
          .contains(
              "[{'name':'a\\nb','a':null,'a:2':'NULL','b':{'blob':'0f'},'c':9E+999}]"
                  .replace('\'', '"'));
      assertThat(output(ENDLESS + "SELECT i FROM n")).contains("cut after 1000 rows");
      assertThat(output("SELECT * FROM nothing_here")).contains("QUERY_FAILED", "no such table");

      String file = "\ufeff-- who?\r\nSELECT 6 * 7, 'é'\r\nFROM users; -- all\r\n";
      assertThat(piped(file.getBytes(UTF_8))).containsIgnoringWhitespaces("42 é");
      assertThat(piped("-- a\rSELECT 6 -- b\r* 7".getBytes(UTF_8), "-")).contains("42");
      assertThat(piped(file.getBytes(UTF_16))).contains("save the file as UTF-8");
      assertThat(piped(new byte[0])).contains("expected a STATEMENT");
      assertThat(output("-- who?\nSELECT 6 * 7")).contains("42");

      Process tool = start(ENDLESS + "SELECT max(i) FROM n", "--timeout", "10m");
      try {
        await("the statement runs", AdminSqlTest::isRunning);
      } finally {
        tool.destroy();
      }
      await("the statement has stopped", () -> !isRunning());
    }
  }

  @Test
  void refusalOfAHaltedGroupLeadsToTheRows(@TempDir Path directory) throws Exception {
    Visits failing =
        new Visits() {
          @Override
          long count(Visit visit) {
            long count = super.count(visit);
            if (visit.user().equals("poison")) {
              throw new IllegalStateException("a bug after a write");
            }
            return count;
          }
        };
    try (var server =
        BalsaServer.of(Visits.PROTOCOL, failing, Visits::visits).start(settings(directory))) {
      address = server.remoteAddress();
      awaitSettled(server.group().node());
      // One burst, so that the failing command shares its transaction with earlier ones.
      for (int i = 0; i <= 200; i++) {
        var visit = new Visits.Visit(i < 200 ? "user" + i : "poison", Duration.ofDays(1));
        var _ = server.group().execute(visit);
      }
      await("the group halts", () -> server.group().node().haltedEntry().isPresent());

      String refusal = output("SELECT name FROM users");
      assertThat(refusal).contains("halted", "sqlite3 -readonly DATA_DIR/");
      Path file = directory.resolve(refusal.replaceAll("(?s).*DATA_DIR/(\\S+).*", "$1"));
      long last = server.group().node().haltedEntry().orElseThrow().index() - 1;
      await("the replay ends", () -> read(file, "SELECT applied_index FROM balsa_state") == last);
      assertThat(read(file, "SELECT count(*) FROM users")).isEqualTo(200);
    }
  }

  private static long read(Path file, String query) {
    try (var reader = DriverManager.getConnection("jdbc:sqlite:" + file.toUri() + "?mode=ro");
        var row = reader.createStatement().executeQuery(query)) {
      return row.getLong(1);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Map<String, Object> settings(Path directory) {
    return Map.of(
        "id",
        1,
        "data-dir",
        directory,
        "members",
        "1=127.0.0.1:0",
        "remote.bind",
        "127.0.0.1:0",
        "remote.allow-any-admin",
        true,
        "wal.segment-bytes",
        "1MB");
  }

  private static boolean isRunning() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getClassName().endsWith(".AdminStatement"));
  }

  private Process start(String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of("dev.balsa.admin.AdminTool", "--endpoints", address, "sql"));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  private String output(String... arguments) throws IOException {
    return piped(new byte[0], arguments);
  }

  private String piped(byte[] input, String... arguments) throws IOException {
    Process tool = start(arguments);
    try (var in = tool.getOutputStream()) {
      in.write(input);
    }
    try (var output = tool.getInputStream()) {
      return new String(output.readAllBytes(), UTF_8);
    }
  }
}
