// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteSchemaCopy;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.query.QueryGuard;
import dev.balsa.raft.query.QueryStoppedException;
import dev.balsa.raft.service.RejectedException;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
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

/** A stopped query leaves nothing that a command could notice. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StoppedQueriesTest {
  static final String ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";
  private static final String NOTES =
      "CREATE TABLE notes (id INTEGER PRIMARY KEY, body VARCHAR(99))";
  static final QueryGuard.Limits NONE =
      new QueryGuard.Limits(System::nanoTime, "", Duration.ZERO, 0);

  private static final List<String> PLAIN_READS =
      List.of(
          "SELECT a.body FROM notes a, notes b ORDER BY a.body || b.body LIMIT 50",
          "SELECT count(*) FROM notes a, notes b WHERE a.body < b.body",
          "SELECT body FROM notes");
  private static final List<String> VIRTUAL_READS =
      List.of(
          "SELECT count(*) FROM terms a, terms b",
          "SELECT term FROM terms",
          "SELECT count(*) FROM notes JOIN search ON search MATCH notes.body",
          "SELECT body FROM search WHERE search MATCH 'w*' ORDER BY rank");

  @TempDir Path root;
  private final Replica.Log log = new Replica.Log();
  private final List<Replica> replicas = new ArrayList<>();

  @AfterEach
  void close() {
    replicas.forEach(Replica::close);
  }

  private Replica start(SqlDatabase database, boolean isStrict, String... schema)
      throws IOException {
    Replica replica =
        new Replica(database, log, root.resolve("" + replicas.size()), isStrict, schema).start();
    replica.batch(replica.settings(isStrict), Replica.Log.level(RaftHost.supportedFeatureLevel()));
    replica = replica.restart(); // so that a read is the first to set up strict mode
    replicas.add(replica);
    return replica;
  }

  /** Its caller leaves at the given check. Returns the answer or the stop. */
  private static Object read(Replica replica, int checks, Supplier<Object> query) {
    AtomicInteger left = new AtomicInteger(checks);
    QueryGuard guard = new QueryGuard(NONE, String.class, () -> left.getAndDecrement() <= 0);
    return replica.read(
        any -> {
          try {
            return guard.run(query);
          } catch (QueryStoppedException e) {
            return e;
          }
        });
  }

  static List<String> throughJdbc(Replica replica, String select) {
    try (var statement = replica.replicatedConnection().createStatement();
        var row = statement.executeQuery(select)) {
      List<String> values = new ArrayList<>();
      while (row.next()) {
        values.add(row.getString(1));
      }
      return values;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @ParameterizedTest
  @CsvSource({"1,true,true", "2,false,true", "3,true,false", "4,false,false"})
  void aReplicaWithStoppedReadsEqualsOneWithoutReads(
      long seed, boolean isStrict, boolean hasVirtualTables) throws IOException {
    List<String> schema = new ArrayList<>(List.of(NOTES));
    List<String> reads = new ArrayList<>(PLAIN_READS);
    if (hasVirtualTables) {
      schema.add("CREATE VIRTUAL TABLE search USING fts5(body)");
      schema.add("CREATE VIRTUAL TABLE terms USING fts5vocab(search, row)");
      reads.addAll(VIRTUAL_READS);
    } else {
      schema.add(
          "CREATE TABLE search (body TEXT, note REFERENCES notes DEFERRABLE INITIALLY DEFERRED)");
    }
    Replica reading = start(SqlDatabase.sqlite(), isStrict, schema.toArray(String[]::new));
    Replica quiet = start(SqlDatabase.sqlite(), isStrict, schema.toArray(String[]::new));
    assertThat(read(reading, 3, () -> reading.rows(ENDLESS + "SELECT max(i) FROM n")))
        .isInstanceOf(QueryStoppedException.class);

    Random random = new Random(seed);
    int stops = 0;
    for (int round = 0; round < 400; round++) {
      byte[][] batch = {command(random), command(random)};
      assertThat(reading.batch(batch)).as("round %s", round).isEqualTo(quiet.batch(batch));
      String select = reads.get(random.nextInt(reads.size()));
      Supplier<Object> query =
          switch (random.nextInt(3)) {
            case 0 -> () -> reading.rows(select);
            case 1 -> () -> throughJdbc(reading, select);
            default -> () -> reading.map("SELECT 1", row -> reading.rows(select)).get(0);
          };
      Object answer = read(reading, random.nextInt(1 << random.nextInt(7)), query);
      if (answer instanceof QueryStoppedException) {
        stops++;
      } else {
        assertThat(answer).isEqualTo(reading.read(any -> query.get()));
      }
    }
    assertThat(stops).isBetween(200, 399);
    assertThat(reading.describeState()).isEqualTo(quiet.describeState());
    assertThat(reading.hash()).isEqualTo(quiet.hash());
    assertThat(reading.context.reported()).isEmpty();
  }

  private byte[] command(Random random) {
    String body = "w" + random.nextInt(300) + " w" + random.nextInt(20);
    boolean isRejected = random.nextInt(4) == 0;
    return log.command(
        replica -> {
          replica.update("INSERT INTO notes (body) VALUES (?)", body);
          replica.update("INSERT INTO search (body) VALUES (?)", body);
          if (isRejected) {
            throw RejectedException.of("no", body);
          }
          return replica.rows("SELECT count(*) || ' ' || last_insert_rowid() FROM search");
        });
  }

  @Test
  void aHandlerThatCatchesTheStopCanNeitherReadNorAnswer() throws IOException {
    Replica replica = start(SqlDatabase.sqlite(), true, NOTES);
    Object answer =
        read(
            replica,
            5,
            () -> {
              assertThatThrownBy(() -> replica.rows(ENDLESS + "SELECT i FROM n"))
                  .isInstanceOf(QueryStoppedException.class);
              assertThatThrownBy(() -> replica.rows("SELECT 1"))
                  .isInstanceOf(QueryStoppedException.class);
              return "partial";
            });
    assertThat(answer).isInstanceOf(QueryStoppedException.class);
  }

  @Test
  void neitherAWriteNorAReadOverUncommittedCommandsBesideAVirtualTableIsStopped()
      throws IOException {
    String search = "CREATE VIRTUAL TABLE search USING fts5(body)";
    Replica replica = start(SqlDatabase.sqlite(), false, NOTES, search);
    String fill = ENDLESS + "INSERT INTO notes (body) SELECT i FROM n LIMIT 5000";
    assertThat(read(replica, 0, () -> replica.update(fill))).isEqualTo(5000);
    replica.allowLongTransactions();
    replica.write(fill);
    assertThat(read(replica, 0, () -> replica.rows("SELECT count(body) FROM notes")))
        .isEqualTo(List.of("10000"));
  }

  @Test
  void temporaryDataThatDoesNotFitFailsOnlyItsQuery() throws IOException {
    Replica replica = start(SqlDatabase.sqlite(), true, NOTES);
    for (var code : List.of(SQLiteErrorCode.SQLITE_FULL, SQLiteErrorCode.SQLITE_IOERR_WRITE)) {
      Object answer =
          read(
              replica,
              1000,
              () ->
                  replica.map(
                      "SELECT 1",
                      row -> {
                        throw new SQLiteException("no space", code);
                      }));
      assertThat(answer).asString().contains("temporary data does not fit");
    }
    assertThat(replica.write("INSERT INTO notes VALUES (1, 'a')")).isEqualTo("1");
    assertThat(replica.context.reported()).isEmpty();
  }

  @Test
  void aStatementThatWasStoppedOnH2StillRunsInACommand() throws IOException {
    Replica replica = start(SqlDatabase.h2(), true, NOTES);
    String count = "SELECT count(*) FROM SYSTEM_RANGE(1, ?) WHERE MOD(x, 2) = 0";
    for (int round = 0; round < 20; round++) {
      assertThat(read(replica, 0, () -> replica.rows(count, 1L << 50)))
          .isInstanceOf(QueryStoppedException.class);
      assertThat(replica.select(count, 10_000)).isEqualTo("5000");
    }
  }

  @ParameterizedTest
  @CsvSource({"10,true", "0,false"})
  void onlyAQueryBesideWhichTheDiskFillsIsStopped(long bytesPerCheck, boolean isStopped)
      throws SQLException {
    AtomicLong free = new AtomicLong(100);
    @SuppressWarnings("serial")
    File disk =
        new File(root.toString()) {
          @Override
          public long getUsableSpace() {
            return free.getAndAdd(-bytesPerCheck);
          }
        };
    try (Sql sql = SqliteSchemaCopy.newDatabase()) {
      var statements = new GuardedStatements(SqlDatabase.sqlite().dialect, sql, disk);
      var limits =
          new QueryGuard.Limits(
              System::nanoTime, "limit", Duration.ofMillis(isStopped ? 0 : 200), 0);
      QueryGuard guard = new QueryGuard(limits, String.class, () -> false);
      assertThatThrownBy(
              () ->
                  statements.run(guard, false, () -> sql.strings(ENDLESS + "SELECT max(i) FROM n")))
          .hasMessageContaining(isStopped ? "only 10 bytes free" : "limit=200 ms");
    }
  }

  /** A full-text table runs statements of its own, which a stop can hit too. */
  @Test
  void aStopAtAnyPointOfAFullTextQueryLeavesTheTableUsable() throws IOException {
    Replica replica =
        start(
            SqlDatabase.sqlite(),
            true,
            "CREATE VIRTUAL TABLE search USING fts5(body)",
            "CREATE VIRTUAL TABLE terms USING fts5vocab(search, instance)");
    replica.write("INSERT INTO search (search, rank) VALUES ('pgsz', 32)");
    replica.write(ENDLESS + "INSERT INTO search SELECT 'all w' || i FROM n LIMIT 3000");
    for (int checks = 0; checks < 100; checks++) {
      for (String select :
          List.of(
              "SELECT count(*) FROM terms a, terms b",
              ENDLESS
                  + "SELECT count(*) FROM n CROSS JOIN search ON search MATCH 'w' || (i % 3000)",
              ENDLESS + "SELECT count(*) FROM n CROSS JOIN terms ON term = 'w' || (i % 3000)")) {
        assertThat(read(replica, checks, () -> replica.rows(select)))
            .isInstanceOf(QueryStoppedException.class);
        assertThat(replica.write("INSERT INTO search VALUES ('new')")).isEqualTo("1");
        assertThat(replica.select("SELECT rowid FROM search WHERE search MATCH 'w7'"))
            .isEqualTo("7");
      }
    }
  }

  @Test
  void aTransactionThatAStopHasEndedBeginsAgain() throws SQLException {
    try (Sql sql = SqliteSchemaCopy.newDatabase()) {
      var statements = new GuardedStatements(SqlDatabase.sqlite().dialect, sql, null);
      GuardedStatements.Work<?> ending =
          () -> {
            sql.execute("ROLLBACK"); // as SQLite may on a full disk
            throw new SQLiteException("no space", SQLiteErrorCode.SQLITE_FULL);
          };
      assertThatThrownBy(
              () -> statements.run(new QueryGuard(NONE, String.class, () -> false), false, ending))
          .isInstanceOf(QueryStoppedException.class);
      statements.maybeCleanUp();
      assertThatThrownBy(() -> sql.execute("BEGIN")).hasMessageContaining("within a transaction");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void stoppedReadsOverUncommittedCommandsLoseNothing(boolean isStrict) throws Exception {
    String[] schema = {NOTES, "CREATE TABLE search (body TEXT)"};
    Replica reading = start(SqlDatabase.sqlite(), isStrict, schema);
    reading.allowLongTransactions();
    Replica quiet = start(SqlDatabase.sqlite(), isStrict, schema);
    Field field = JdbcMachine.class.getDeclaredField("statements");
    field.setAccessible(true);
    Sql sql = ((Statements) field.get(reading)).sql;
    RowMapper<String> fillsDisk =
        row -> {
          sql.execute("ROLLBACK"); // as SQLite may
          throw new SQLiteException("no space", SQLiteErrorCode.SQLITE_FULL);
        };

    Random random = new Random(5);
    for (int round = 0; round < 200; round++) {
      byte[][] batch = {command(random), command(random)};
      assertThat(reading.batch(batch)).as("round %s", round).isEqualTo(quiet.batch(batch));
      Supplier<Object> query =
          random.nextInt(8) == 0
              ? () -> reading.map("SELECT 1", fillsDisk)
              : () -> reading.rows(ENDLESS + "SELECT body FROM n LEFT JOIN notes ORDER BY 1");
      assertThat(read(reading, random.nextInt(20), query))
          .isInstanceOf(QueryStoppedException.class);
      assertThat(read(reading, 1000, () -> reading.rows("SELECT body FROM notes")))
          .isEqualTo(quiet.rows("SELECT body FROM notes"));
    }
    assertThat(reading.hash()).isEqualTo(quiet.hash());
    assertThat(reading.context.reported()).isEmpty();
  }
}
