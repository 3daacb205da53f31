// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static dev.balsa.jdbc.StoppedQueriesTest.ENDLESS;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedGroup;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ManualShards;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.spi.MachineContext;
import dev.balsa.raft.spi.Report;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Reports on real threads. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReportsTest {
  private static final String TABLE = "CREATE TABLE t (content VARBINARY)";
  private static final String INSERT = "INSERT INTO t VALUES (NULL)";
  private static final String COUNT = "SELECT count(*) FROM t";
  private static final String RUNAWAY = ENDLESS + "SELECT max(i) FROM n";

  @TempDir Path root;
  private final Semaphore begun = new Semaphore(0);
  private final CompletableFuture<Boolean> mayGoOn = new CompletableFuture<>();
  private TypedGroup<String, Long, Scripted> group;

  @AfterEach
  void close() {
    mayGoOn.complete(true);
    if (group != null) {
      group.node().close();
    }
  }

  private void start(Consumer<NodeOptions.Builder> options) throws IOException {
    group = SoleMember.start(root, new Scripted(SqlDatabase.sqlite(), List.of(TABLE)), options);
    group.execute(INSERT).join();
  }

  private static long number(SqlReader reader, String select) {
    return reader.queryFirst(select, row -> row.getLong(1)).orElseThrow();
  }

  private <T> CompletableFuture<T> report(Function<SqlReader, T> handler) {
    return group.report(
        machine ->
            machine.sqlReport(
                reader -> {
                  begun.release();
                  return handler.apply(reader);
                }));
  }

  private CompletableFuture<Long> heldCount() {
    return report(reader -> mayGoOn.join() ? number(reader, COUNT) : 0);
  }

  private static RaftException failureOf(Future<?> call) {
    return RaftException.from(catchThrowable(call::get));
  }

  @Test
  void aReportSeesTheStateAndTimeOfItsReadWhileCommandsGoOn() throws Exception {
    start(options -> {});
    var count = heldCount();
    var drift =
        report(
            reader ->
                mayGoOn.join()
                    ? reader.now().toEpochMilli()
                        - number(reader, "SELECT round(unixepoch('subsec') * 1000)")
                    : -1);
    begun.acquire(2);
    long index = group.execute(INSERT).get().index();
    mayGoOn.complete(true);
    assertThat(count.get()).isOne();
    assertThat(drift.get()).isZero();
    assertThat(
            group
                .reportAtLeast(
                    index, machine -> machine.<Long>sqlReport(reader -> number(reader, COUNT)))
                .get())
        .isEqualTo(2);
  }

  @Test
  void aReportCanNeitherWriteNorUseItsMachine() throws Exception {
    start(options -> {});
    Function<Scripted, Report<Object>> sharing =
        machine -> machine.sqlReport(reader -> machine.rows(COUNT));
    assertThat(failureOf(group.report(sharing))).hasMessageContaining("must not use its machine");
    assertThat(failureOf(group.read(machine -> sharing.apply(machine).run())))
        .hasMessageContaining("must not use its machine");
    for (var use : List.<Function<Scripted, Object>>of(Scripted::now, Scripted::version)) {
      assertThat(
              failureOf(group.report(machine -> machine.sqlReport(reader -> use.apply(machine)))))
          .hasMessageContaining("must not use its machine");
    }
    for (String text : List.of("DELETE FROM t RETURNING 1", "COMMIT")) {
      assertThat(failureOf(report(reader -> number(reader, text))))
          .hasMessageContaining("one SELECT");
    }
    SqlReader leaked =
        group.read(machine -> machine.<SqlReader>sqlReport(reader -> reader).run()).get();
    assertThat(failureOf(group.read(machine -> number(leaked, COUNT))))
        .hasMessageContaining("only inside its report");
    assertThat(report(reader -> number(reader, COUNT)).get()).isOne();
  }

  @Test
  void aReportHasItsOwnTimeLimit() throws Exception {
    start(
        options ->
            options
                .maxQueryTime(Duration.ofMillis(1))
                .maxReportTime(Duration.ofSeconds(3))
                .maxQueryRows(5));
    assertThat(failureOf(report(reader -> number(reader, RUNAWAY))))
        .hasMessageContaining("maxReportTime=3000 ms");
    assertThat(failureOf(heldCount())).hasMessageContaining("maxReportTime=3000 ms");
    assertThat(failureOf(report(reader -> reader.query(ENDLESS + "SELECT i FROM n", row -> 1))))
        .hasMessageContaining("maxQueryRows=5");
  }

  @Test
  void openReportsAreBoundedAndACancelledOneFreesItsPlace() throws Exception {
    start(options -> {});
    var open = new ArrayList<>(Stream.generate(this::heldCount).limit(32).toList());
    assertThat(failureOf(heldCount()))
        .hasMessageContaining("32 open reports")
        .matches(RaftException::isRetryable);
    open.remove(31).cancel(false);
    open.add(heldCount());
    group.read(machine -> true).get();
    mayGoOn.complete(true);
    assertThat(open).map(CompletableFuture::join).containsOnly(1L);
  }

  @Test
  void aCloseRefusesReportsWithoutWaitingForThem() throws Exception {
    start(options -> {});
    var reports = List.of(heldCount(), report(reader -> number(reader, RUNAWAY)), heldCount());
    begun.acquire(2);
    group.read(machine -> true).get();
    group.node().close();
    assertThat(reports)
        .map(ReportsTest::failureOf)
        .allMatch(failure -> failure.isRetryable() && !failure.mayHaveEffect());
    assertThat(root.resolve("machine/group-1/data/state.sqlite")).exists();
    assertThat(root.resolve("machine/group-1/data/state.sqlite-wal")).doesNotExist();
  }

  @Test
  void overlappingReportsCannotKeepTheWalGrowing() throws Exception {
    start(options -> options.requestTimeout(Duration.ofMinutes(2)));
    var first = heldCount();
    begun.acquire();
    for (int i = 0; i < 28; i++) {
      group.execute("INSERT INTO t VALUES (zeroblob(10000000))").get();
    }
    assertThat(failureOf(report(reader -> 0)))
        .hasMessageContaining("WAL has grown")
        .matches(RaftException::isRetryable);
    mayGoOn.complete(true);
    assertThat(first.get()).isOne();
    assertThat(awaitSuccess(() -> heldCount().get(), e -> RaftException.from(e).isRetryable()))
        .isEqualTo(29);

    group.execute(INSERT).get();
    group.read(machine -> true).get();
    long walBytes = Files.size(root.resolve("machine/group-1/data/state.sqlite-wal"));
    assertThat(walBytes).as("it shrinks in steps").isGreaterThanOrEqualTo(192L << 20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHostThatIsRunByHandStartsNoThread(boolean isH2) {
    try (ManualShards cluster = new ManualShards(root)) {
      SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
      List<Shards<String, Long, Scripted>> hosts = new ArrayList<>();
      for (long id = 1; id <= 3; id++) {
        hosts.add(
            cluster.start(
                id,
                (host, founders) ->
                    Shards.<String, Long, Scripted>on(
                            host, Codec.STRING, shard -> new Scripted(database, List.of(TABLE)))
                        .founders(founders)
                        .start()));
      }
      cluster.await(hosts.get(0).create(7, Set.of(1L, 2L)));
      cluster.await(hosts.get(0).client(7).execute(INSERT));
      Thread test = Thread.currentThread();
      CompletableFuture<Long> count =
          hosts
              .get(1)
              .report(
                  7,
                  machine ->
                      machine.sqlReport(
                          reader ->
                              Thread.currentThread().equals(test) ? number(reader, COUNT) : -1));
      assertThat(cluster.await(count)).isOne();
    }
  }

  @Test
  void readsAndReportsSeeEveryAnsweredCommand() throws Exception {
    Scripted machine = new Scripted(SqlDatabase.sqlite(), List.of(TABLE));
    group = SoleMember.start(root, machine, options -> {});
    var open = TypedControl.find(machine).orElseThrow().transactions().orElseThrow();
    int uncommittedReads = 0;
    for (long rows = 1; rows <= 50; rows++) {
      group.execute(INSERT).get();
      assertThat(group.read(any -> machine.rows(COUNT)).get()).containsExactly("" + rows);
      uncommittedReads += group.read(any -> Long.signum(open.uncommittedBytes())).get();
      assertThat(report(reader -> number(reader, COUNT)).get()).isEqualTo(rows);
    }
    assertThat(uncommittedReads).isPositive();
  }

  @Test
  void aReportWhoseCommitMeetsAFullDiskIsRefusedAndCanBeRetried() throws Exception {
    Scripted machine = new Scripted(SqlDatabase.sqlite(), List.of(TABLE));
    group = SoleMember.start(root, machine, options -> {});
    var open = TypedControl.find(machine).orElseThrow().transactions().orElseThrow();
    Sql sql = connectionOf(machine);
    Function<Scripted, Report<Long>> onFullDisk =
        any -> {
          if (open.uncommittedBytes() > 0) {
            failCommits(sql);
          }
          return machine.sqlReport(reader -> number(reader, COUNT));
        };

    long rows = 0;
    Throwable failure;
    do { // the host may have committed before the report
      group.execute(INSERT).get();
      rows++;
      failure = catchThrowable(group.node().report(() -> onFullDisk.apply(machine))::get);
    } while (failure == null);

    assertThat(RaftException.from(failure).reasonName()).isEqualTo("RESTORING");
    assertThat(
            awaitSuccess(
                () -> report(reader -> number(reader, COUNT)).get(),
                e -> RaftException.from(e).isRetryable()))
        .isEqualTo(rows);
  }

  /** SQLite gives the same error for a sort that is too large, and for evicting a changed page. */
  @ParameterizedTest
  @CsvSource({"true,RESTORING", "false,QUERY_FAILED"})
  void aQueryThatLacksSpaceIsRefusedOnlyIfTheCommandsDoNotFitEither(boolean isFull, String reason)
      throws Exception {
    Scripted machine = new Scripted(SqlDatabase.sqlite(), List.of(TABLE));
    group = SoleMember.start(root, machine, options -> {});
    var open = TypedControl.find(machine).orElseThrow().transactions().orElseThrow();
    Sql sql = connectionOf(machine);
    RowMapper<String> lacksSpace =
        row -> {
          if (open.uncommittedBytes() == 0) {
            return "the host has committed before the query";
          }
          sql.execute("ROLLBACK"); // as SQLite does
          if (isFull) {
            failCommits(sql);
          }
          throw new SQLiteException("no space", SQLiteErrorCode.SQLITE_FULL);
        };

    long rows = 0;
    Throwable failure;
    do {
      group.execute(INSERT).get();
      rows++;
      failure = catchThrowable(group.read(any -> machine.query("SELECT 1", lacksSpace))::get);
    } while (failure == null);

    assertThat(RaftException.from(failure).reasonName()).isEqualTo(reason);
    assertThat(
            awaitSuccess(
                () -> group.read(any -> machine.rows(COUNT)).get(),
                e -> RaftException.from(e).isRetryable()))
        .containsExactly(String.valueOf(rows));
    assertThat(connectionOf(machine) != sql).as("has reopened").isEqualTo(isFull);
    assertThat(DatabaseNotes.of((MachineContext) fieldOf(machine, "context")).readsOpenTransaction)
        .as("later reads need no commit")
        .isTrue();
  }

  private static Sql connectionOf(Scripted machine) throws ReflectiveOperationException {
    return ((Statements) fieldOf(machine, "statements")).sql;
  }

  private static Object fieldOf(Scripted machine, String name) throws ReflectiveOperationException {
    Field field = JdbcMachine.class.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(machine);
  }

  /** SQLite reports a full disk when a commit needs more pages than this limit. */
  private static void failCommits(Sql sql) {
    try {
      sql.execute(
          "CREATE TEMP TRIGGER filling AFTER UPDATE ON balsa_state BEGIN INSERT INTO t VALUES (zeroblob(1000000)); END");
      var _ = SqliteSpace.number(sql, "PRAGMA max_page_count = 100");
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
