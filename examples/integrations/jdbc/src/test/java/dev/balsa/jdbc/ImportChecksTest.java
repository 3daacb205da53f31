// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Migration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What an import finds in a file that Flyway and SQLite's own driver have written. */
class ImportChecksTest {
  private static final String TABLE = "CREATE TABLE t (\"the @ time\" TIMESTAMP UNIQUE, note TEXT)";

  @TempDir Path directory;
  private Path file;
  private JdbcClient plain;

  @BeforeEach
  void createFile() {
    file = directory.resolve("app.db");
    plain =
        JdbcClient.create(new DriverManagerDataSource("jdbc:sqlite:" + file + "?synchronous=off"));
    plain.sql(TABLE).update();
  }

  /** Returns what the import logs. */
  private String importInto(String name, Migration... migrations) throws IOException {
    try (Scripted machine = new Scripted(SqlDatabase.sqlite(), List.of(TABLE), migrations);
        CapturedLog output = new CapturedLog()) {
      machine.beforeImport(Optional.of(file));
      Path target = Files.createDirectories(directory.resolve(name));
      assertThat(machine.open(new Replica.Context(target, true, new ArrayList<>()))).isEqualTo(1);
      return output.text();
    }
  }

  private static Migration fromFile(int version, String name) {
    return Migration.sql(version, "DELETE\n FROM t;\n")
        .withSource(new Migration.Source(name, Map.of()));
  }

  private void record(
      String table, String version, String script, Integer checksum, boolean success) {
    plain
        .sql(
            "CREATE TABLE IF NOT EXISTS "
                + table
                + " (installed_rank INT, version TEXT, script TEXT, checksum INT, success BOOLEAN)")
        .update();
    plain
        .sql("INSERT INTO " + table + " VALUES (1, ?, ?, ?, ?)")
        .params(version, script, checksum, success)
        .update();
  }

  @ParameterizedTest
  @CsvSource({
    "flyway_schema_history, 2, V2__clear.sql,",
    "schema_version, 2, 2030/V2__clear.sql,",
    "flyway_schema_history, 1.1, V1.1__clear.sql,",
    "flyway_schema_history, 7, V7__old_name.sql, 1906563988"
  })
  void aMigrationThatHasRunRefusesTheImportUntilItIsSquashed(
      String table, String version, String script, Integer checksum) throws IOException {
    record(table, version, script, checksum, true);
    assertThatThrownBy(() -> importInto("a", fromFile(2, "V2__clear.sql")))
        .hasMessageContainingAll("cannot import", table, "V2__clear.sql", "Squash");
    assertThat(importInto("a", Migration.sql(8, "ALTER TABLE t ADD size INT"))).isEmpty();
  }

  @Test
  void aFailedScriptDoesNotCountAndAnEqualNumberIsRefused() throws IOException {
    record("flyway_schema_history", "2", "V2__other.sql", 1, true);
    record("flyway_schema_history", "3", "V3__clear.sql", 1, false);
    assertThatThrownBy(
            () -> importInto("a", fromFile(2, "V2__clear.sql"), fromFile(3, "V3__clear.sql")))
        .hasMessageContaining("lists the versions [2]");
  }

  @Test
  void aBaselineStandsForEarlierVersions() throws IOException {
    record("flyway_schema_history", "3.1", "<< Flyway Baseline >>", null, true);
    plain.sql("ALTER TABLE flyway_schema_history ADD type TEXT DEFAULT 'BASELINE'").update();
    assertThatThrownBy(
            () ->
                importInto(
                    "a", fromFile(2, "V2.sql"), fromFile(3, "V3.sql"), fromFile(4, "V4.sql")))
        .hasMessageContaining("lists the versions [2, 3]");
  }

  static Stream<List<?>> times() {
    List<String> clock = List.of("00:00", "09:30", "09:30:10", "09:30:20.5", "23:59:59.99999999");
    return Stream.of(
        clock.stream().map(LocalTime::parse).toList(),
        clock.stream().map(time -> LocalDateTime.parse("2031-05-06T" + time)).toList(),
        clock.stream().map(time -> OffsetDateTime.parse("2031-05-06T" + time + "-02:00")).toList(),
        clock.stream()
            .map(time -> OffsetDateTime.parse("2031-05-06T" + time + "Z").toInstant())
            .toList(),
        clock.stream()
            .map(time -> OffsetDateTime.parse("1960-05-06T" + time + "Z").toInstant())
            .toList(),
        Stream.of("PT0S", "P2D", "PT5M", "PT1H0.007S", "-PT1H2M3.5S")
            .map(Duration::parse)
            .toList());
  }

  @ParameterizedTest
  @MethodSource("times")
  void theUpdateInTheRefusalMakesOldRowsMatch(List<?> values) throws IOException {
    values.forEach(
        value -> plain.sql("INSERT INTO t VALUES (?, '09:30 at the gate')").param(value).update());
    String refusal = catchThrowable(() -> importInto("before")).getMessage();
    assertThat(refusal).contains("-- " + values.get(0).getClass().getSimpleName());
    String update = refusal.substring(refusal.indexOf("UPDATE "), refusal.indexOf("; -- "));
    plain.sql("CREATE TABLE keep_times_as_text (x)").update();
    assertThat(importInto("kept")).isEmpty();
    plain.sql("DROP TABLE keep_times_as_text").update();
    plain.sql(update).update();
    plain.sql(update).update();
    // It is also allowed as a migration.
    assertThat(importInto("after", Migration.sql(2, update))).isEmpty();

    try (Replica replica =
        new Replica(
                SqlDatabase.sqlite(), new Replica.Log(), directory.resolve("after"), true, TABLE)
            .start()) {
      replica.batch(replica.settings(true), Replica.Log.level(6));
      JdbcClient jdbc = JdbcClient.create(replica.replicatedDataSource());
      for (Object value : values) {
        assertThat(
                replica.run(
                    machine ->
                        jdbc.sql("DELETE FROM t WHERE \"the @ time\" = ?").param(value).update()))
            .as("%s", value)
            .isEqualTo("1");
      }
    }
  }

  @Test
  void otherValuesGiveNoWarning() throws IOException {
    for (Object value :
        List.of(
            5,
            LocalDate.EPOCH,
            "2031-05-06 09:30:00",
            "10:20:30:40:50:60",
            "PT-CRUISERS",
            "2031-05-06T09:30 late")) {
      plain.sql("INSERT INTO t VALUES (?, NULL)").param(value).update();
    }
    assertThat(importInto("a")).isEmpty();
  }
}
