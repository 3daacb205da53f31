// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.service.RejectedException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of the machine's JDBC connection. {@link SqlLibrariesTest} has its users. */
@ParameterizedClass
@ValueSource(strings = {"sqlite", "h2"})
class ConnectionTest {
  private static final String INSERT = "INSERT INTO t (id, name) VALUES (?, ?)";
  private static final String NAMES = "SELECT name FROM t ORDER BY id";
  private static final Instant TIME = Instant.parse("2030-01-02T03:04:05.678Z");

  @Parameter String kind;
  @TempDir Path directory;
  private final Replica.Log log = new Replica.Log();
  private final TimeZone ownZone = TimeZone.getDefault();
  private Replica replica;
  private Connection connection;

  @BeforeEach
  void start() throws IOException {
    replica =
        new Replica(
            kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite(),
            log,
            directory,
            true,
            "CREATE TABLE t (id INTEGER PRIMARY KEY, name VARCHAR CONSTRAINT one_name UNIQUE)",
            "CREATE TABLE v (seen TIMESTAMP, born DATE, price DECIMAL(9, 2), big BIGINT, flag BOOLEAN, image BLOB, story CLOB, token UUID)");
    connection = replica.replicatedConnection(); // as a constructor would
    replica.start().batch(replica.settings(true), Replica.Log.level(5));
  }

  @AfterEach
  void close() {
    TimeZone.setDefault(ownZone);
    replica.close();
  }

  private int insert(int id, String name) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(INSERT)) {
      insert.setInt(1, id);
      insert.setString(2, name);
      return insert.executeUpdate();
    }
  }

  private ResultSet select(String query) throws SQLException {
    return connection.createStatement().executeQuery(query);
  }

  private static List<String> firstColumn(ResultSet rows) throws SQLException {
    List<String> values = new ArrayList<>();
    while (rows.next()) {
      values.add(rows.getString(1));
    }
    return values;
  }

  /** Runs a command that writes a row, and then swallows whatever the action throws. */
  private String swallowing(ThrowingCallable action) {
    return replica.run(
        machine -> {
          insert(9, "first");
          assertThat(catchThrowable(action)).isInstanceOf(SQLException.class);
          return "swallowed";
        });
  }

  @Test
  void aSwallowedViolationRejectsItsCommandAlone() {
    assertThat(
            replica.batch(
                log.command(machine -> insert(1, "a")),
                log.command(
                    machine -> {
                      insert(2, "b");
                      assertThatThrownBy(() -> insert(3, "a"))
                          .hasFieldOrPropertyWithValue("SQLState", "23505");
                      return catchThrowable(connection::rollback);
                    }),
                log.command(machine -> insert(4, "c"))))
        .satisfiesExactly(
            first -> assertThat(first).isEqualTo("1"),
            second -> assertThat(second).startsWithIgnoringCase("CONSTRAINT_VIOLATED: one_name"),
            third -> assertThat(third).isEqualTo("1"));
    assertThat(replica.read(machine -> firstColumn(select(NAMES)))).isEqualTo(List.of("a", "c"));
  }

  @Test
  void statementsAndTransactionControlAreRefusedAsInUpdate() {
    String random = kind.equals("h2") ? "SELECT RAND()" : "SELECT random()";
    List<ThrowingCallable> actions =
        List.of(
            () -> select(random),
            () -> select("SELECT * FROM balsa_state"),
            () -> connection.createStatement().execute("DROP TABLE v"),
            () -> connection.createStatement().execute("DELETE FROM v; COMMIT"),
            () -> connection.prepareStatement(INSERT).execute(),
            () -> {
              PreparedStatement gap = connection.prepareStatement(INSERT);
              gap.setInt(1, 1);
              gap.setInt(3, 1);
              gap.execute();
            },
            () -> connection.getMetaData().getTables(null, null, null, null),
            connection::commit,
            connection::rollback,
            connection::setSavepoint);
    for (ThrowingCallable action : actions) {
      assertThat(swallowing(action)).startsWith("DECLINED: refused-sql");
    }
    assertThat(replica.rows(NAMES)).isEmpty();
    assertThatThrownBy(() -> replica.read(machine -> insert(1, "a")))
        .hasMessageContaining("outside apply");
  }

  @Test
  void anUnsupportedCallRejectsOnlyACommandThatFailsWithIt() {
    assertThat(replica.run(machine -> connection.prepareCall("CALL 1")))
        .contains("refused-sql", "Connection.prepareCall");
    assertThat(swallowing(() -> connection.setAutoCommit(true))).isEqualTo("swallowed");
    assertThat(replica.run(machine -> select(NAMES).unwrap(ResultSet.class))).contains("unwrap");
    assertThat(replica.run(machine -> connection.unwrap(Connection.class))).contains("unwrap");
    assertThat(replica.run(machine -> select(NAMES).getStatement().getConnection()))
        .isEqualTo("Balsa's Connection");
  }

  @Test
  void aWrappedRejectionCountsOnlyInACommandThatUsesTheConnection() {
    Exception wrapped = new IllegalStateException(RejectedException.of("sold-out", ""));
    assertThat(
            replica.run(
                machine -> {
                  insert(1, "a");
                  throw wrapped;
                }))
        .isEqualTo("DECLINED: sold-out");
    assertThat(replica.rows(NAMES)).isEmpty();
    assertThatThrownBy(
            () ->
                replica.run(
                    machine -> {
                      throw wrapped;
                    }))
        .hasMessageContaining("cannot apply");
  }

  @Test
  void aSwallowedFailureOfAWriteHalts() {
    assertThatThrownBy(
            () -> swallowing(() -> connection.createStatement().execute("DELETE FROM missing")))
        .hasMessageContaining("DELETE FROM missing");
  }

  @Test
  void itWorksOnlyInBalsasCallsOnTheirThread() throws SQLException {
    connection.close();
    connection.setAutoCommit(false);
    assertThatThrownBy(() -> select(NAMES)).hasMessageContaining("works only in apply");
    assertThatThrownBy(connection::commit).hasMessageContaining("works only in apply");
    assertThat(
            replica.run(
                machine -> {
                  Statement statement = connection.createStatement();
                  statement.setEscapeProcessing(true);
                  insert(1, "a");
                  return CompletableFuture.supplyAsync(
                          () -> catchThrowable(() -> statement.execute("DELETE FROM t")),
                          task -> new Thread(task).start())
                      .join();
                }))
        .contains("works only in apply");
    replica.onTime = machine -> insert(2, "b");
    replica.batch(Replica.Log.time(5));
    assertThat(replica.rows(NAMES)).containsExactly("a", "b");
  }

  @Test
  void aCachedStatementKeepsNothingOfAnEarlierCall() {
    PreparedStatement cached =
        (PreparedStatement) replica.read(machine -> connection.prepareStatement(INSERT));
    ResultSet rows = (ResultSet) replica.read(machine -> select(NAMES));
    Replica.Body withBoth =
        machine -> {
          cached.setInt(1, 1);
          cached.setString(2, "a");
          cached.addBatch();
          return cached.executeUpdate();
        };
    assertThat(replica.run(withBoth)).isEqualTo("1");
    assertThat(replica.run(machine -> cached.executeBatch().length)).isEqualTo("0");
    assertThat(replica.run(machine -> cached.executeUpdate())).contains("takes 2 parameters");
    assertThat(replica.run(machine -> catchThrowable(rows::next))).contains("an earlier call");
  }

  @Test
  void aBatchReturnsItsCountsAndKeys() {
    assertThat(
            replica.run(
                machine -> {
                  PreparedStatement insert =
                      connection.prepareStatement(INSERT + "; -- two", new String[] {"id"});
                  for (int id : new int[] {4, 7}) {
                    insert.setInt(1, id);
                    insert.setString(2, "n" + id);
                    insert.addBatch();
                  }
                  assertThat(insert.executeBatch()).containsExactly(1, 1);
                  return firstColumn(insert.getGeneratedKeys());
                }))
        .isEqualTo("[4, 7]");
  }

  @Test
  void valuesComeBackAsTheyWereBoundInAnyZone() {
    TimeZone.setDefault(TimeZone.getTimeZone("America/New_York"));
    LocalDateTime skipped = LocalDateTime.parse("2030-03-10T02:30:00.5");
    UUID token = new UUID(1, 2);
    Replica.Body check =
        machine -> {
          PreparedStatement insert =
              connection.prepareStatement("INSERT INTO v VALUES (?, ?, ?, ?, ?, ?, ?, ?)");
          insert.setObject(1, skipped);
          insert.setObject(2, LocalDate.of(2000, 1, 2));
          insert.setBigDecimal(3, new BigDecimal("1.25"));
          insert.setLong(4, Long.MIN_VALUE);
          insert.setBoolean(5, true);
          insert.setBinaryStream(6, new ByteArrayInputStream(new byte[] {1, 2, 3}), 2);
          Clob story = connection.createClob();
          story.setString(1, "story");
          insert.setClob(7, story);
          insert.setObject(8, token);
          insert.execute();

          ResultSet row = select("SELECT v.*, NULL AS missing FROM v");
          assertThat(row.next()).isTrue();
          assertThat(row.getObject("seen", LocalDateTime.class)).isEqualTo(skipped);
          assertThat(row.getTimestamp(1).toInstant()).isEqualTo(skipped + "Z");
          assertThat(row.getDate("born").toLocalDate()).isEqualTo("2000-01-02");
          assertThat(row.getBigDecimal(3)).isEqualTo("1.25");
          assertThat(row.getString(3)).isEqualTo("1.25");
          assertThat(row.getLong(4)).isEqualTo(Long.MIN_VALUE);
          assertThat(row.getBoolean(5)).isTrue();
          assertThat(row.getBinaryStream(6)).hasBinaryContent(new byte[] {1, 2});
          assertThat(row.getClob(7).getSubString(1, 5)).isEqualTo("story");
          assertThat(row.getObject(8, UUID.class)).isEqualTo(token);
          assertThat(row.getInt("missing")).isZero();
          assertThat(row.wasNull()).isTrue();
          return row.next();
        };
    assertThat(replica.run(check)).isEqualTo("false");
  }

  private Instant roundTrip(Instant time, Calendar calendar) throws SQLException {
    PreparedStatement insert = connection.prepareStatement("INSERT INTO v (seen) VALUES (?)");
    insert.setTimestamp(1, Timestamp.from(time), calendar);
    insert.execute();
    ResultSet row = select("SELECT seen FROM v");
    assertThat(row.next()).isTrue();
    replica.update("DELETE FROM v");
    return row.getTimestamp(1, calendar).toInstant();
  }

  @Test
  void aTimestampWithoutACalendarRejectsItsCommandInEveryZone() {
    Calendar paris = Calendar.getInstance(TimeZone.getTimeZone("Europe/Paris"));
    List<String> results = new ArrayList<>();
    for (String zone : List.of("UTC", "Asia/Tokyo")) {
      TimeZone.setDefault(TimeZone.getTimeZone(zone));
      assertThat(replica.run(machine -> roundTrip(TIME, paris))).isEqualTo(TIME.toString());
      results.add(swallowing(() -> roundTrip(TIME, null)));
    }
    assertThat(results.get(0)).contains("refused-sql", "allowJdbcDates").isEqualTo(results.get(1));
    assertThat(replica.rows(NAMES)).isEmpty();
  }

  @Test
  void onlyAMemberInUtcCanAllowTimestampsWithoutACalendar() {
    TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
    assertThatThrownBy(replica::allowJdbcDates).hasMessageContaining("-Duser.timezone=UTC");
    TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
    replica.allowJdbcDates();
    assertThat(replica.run(machine -> roundTrip(TIME, null))).isEqualTo(TIME.toString());
    TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
    assertThatThrownBy(() -> swallowing(() -> roundTrip(TIME, null)))
        .hasMessageContaining("-Duser.timezone=UTC");
  }

  @Test
  void aRefusedCallRejectsItsCommandWithoutThePresetToo() throws IOException {
    replica.close();
    SqlDatabase database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    String table = "CREATE TABLE t (id INTEGER, name VARCHAR)";
    replica = new Replica(database, log, directory.resolve("plain"), false, table).start();
    replica.batch(replica.settings(false), Replica.Log.level(5));
    connection = replica.replicatedConnection();
    assertThat(swallowing(connection::rollback)).startsWith("DECLINED: refused-sql");
    assertThat(replica.run(machine -> connection.getMetaData().getSchemas()))
        .startsWith("DECLINED: refused-sql");
    assertThat(replica.rows(NAMES)).isEmpty();
  }

  @Test
  void updateCountsTheRowsThatAWriteReturnsFromLevelFive() throws IOException {
    String write =
        kind.equals("h2")
            ? "SELECT id FROM FINAL TABLE (INSERT INTO t VALUES (1, 'a'), (2, 'b'))"
            : "INSERT INTO t VALUES (1, 'a'), (2, 'b') RETURNING id";
    assertThat(replica.write(write)).isEqualTo("2");
    assertThat(replica.write(write)).contains("duplicate key");
    assertThat(replica.rows(NAMES)).containsExactly("a", "b");

    SqlDatabase database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    String table = "CREATE TABLE t (id INTEGER, name VARCHAR)";
    try (Replica old = new Replica(database, log, directory.resolve("old"), true, table).start()) {
      old.batch(old.settings(true), Replica.Log.level(4));
      assertThatThrownBy(() -> old.write(write)).hasMessageContaining("cannot run");
    }
  }
}
