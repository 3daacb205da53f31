// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.waiting.Waits;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

@Tag("slow")
class SlowStatementTest {
  private static final String SCAN = "SELECT id FROM t\nWHERE a <> '/* X.secret' AND id + 0 < 4711";

  @TempDir Path root;

  @ParameterizedTest
  @CsvSource({
    "false, slow command: java.lang.String, SCAN t",
    "false, slow command: onTime, SCAN t",
    "false, slow command: nextDeadline, SCAN t",
    "false, slow report, SCAN t",
    "true, slow query, PUBLIC.T.tableScan"
  })
  void theLineNamesTheStatementWithoutValues(boolean isH2, String call, String plan)
      throws Exception {
    var machine = new Scanning(isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite(), call);
    var group = SoleMember.start(root, machine, all -> all.slowThreshold(Duration.ofMillis(900)));
    // A slow report is logged at INFO, which is too much for the module's other tests.
    Logger host = LoggerFactory.getLogger(HostLogger.NAME);
    Field level = host.getClass().getDeclaredField("currentLogLevel");
    level.setAccessible(true);
    int before = level.getInt(host);
    level.setInt(host, Level.INFO.toInt());
    try (var log = new CapturedLog()) {
      group.execute("INSERT INTO t VALUES (1, 'a')").get();
      if (!call.contains("command")) {
        group.report(m -> m.sqlReport(reader -> reader.query(SCAN, row -> pause()))).get();
      }
      Waits.await("the line", () -> !log.lines(call).isEmpty());
      assertThat(log.lines(call).get(0))
          .contains("ran 1 time(s)")
          .endsWith("ms: SELECT id FROM t WHERE a <> ? AND id + ? < ?; plan: " + plan);
    } finally {
      level.setInt(host, before);
      group.node().close();
    }
  }

  @Test
  void theStatementOfALibraryIsNamed() throws Exception {
    var machine =
        new Scanning(SqlDatabase.sqlite(), "") {
          @Override
          protected Long apply(String statement, long index) {
            super.apply(statement, index);
            assertThat(StatementTimes.end().describeSlowest()).endsWith("id = ?; plan: SCAN t");
            return 1L;
          }
        };
    var group = SoleMember.start(root, machine, all -> {});
    try {
      assertThat(group.execute("DELETE FROM t WHERE id = 7").get().value()).isEqualTo(1L);
    } finally {
      group.node().close();
    }
  }

  @Test
  void literalsDoNotSplitAStatementAndItsPlanLeavesChangesAlone() throws Exception {
    Path file = root.resolve("db");
    try (Sql sql = SqliteSpace.open(file, "")) {
      sql.execute("CREATE TABLE t (id INT)");
      sql.commit();
      sql.update("INSERT INTO t VALUES (1), (2)");
      var explainer = new SqlExplainer(SqlDatabase.sqlite().dialect, sql, file);
      var clock = new AtomicLong();
      StatementTimes.begin(clock::get);
      StatementTimes times = StatementTimes.current();
      long outer = times.mark();
      for (int i = 0; i < 3000; i++) {
        long mark = times.mark();
        clock.addAndGet(1_000_000);
        times.add(explainer, "DELETE FROM t WHERE id = " + i, new Object[0], mark);
      }
      clock.addAndGet(2_000_000_000);
      times.add(explainer, "SELECT 1", new Object[0], outer);
      assertThat(StatementTimes.end().describeSlowest())
          .endsWith("ran 3000 time(s) in 3000 ms: DELETE FROM t WHERE id = ?; plan: SCAN t");
      assertThat(sql.strings("SELECT changes()")).containsExactly("2");
    }
  }

  private static boolean pause() {
    LockSupport.parkNanos(1); // uses up a permit that would end the next one early
    LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    return true;
  }

  /** Steps slowly through the rows of one statement, once and in one kind of call. */
  private static class Scanning extends Scripted {
    private final String call;
    private boolean isDue;

    Scanning(SqlDatabase database, String call) {
      super(database, List.of("CREATE TABLE t (id INT, a VARCHAR(9))"));
      this.call = call;
    }

    @Override
    protected Long apply(String statement, long index) {
      try (var library = replicatedConnection().prepareStatement(statement)) {
        library.executeUpdate();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
      isDue = true;
      maybeScan("String");
      return 0L;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      maybeScan("nextDeadline");
      return isDue && call.endsWith("onTime") ? Optional.of(Instant.EPOCH) : Optional.empty();
    }

    @Override
    public void onTime(Instant now) {
      maybeScan("onTime");
    }

    private void maybeScan(String kind) {
      if (isDue && call.endsWith(kind)) {
        isDue = false;
        var _ = query(SCAN, row -> pause());
      }
    }
  }
}
