// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class H2StrictTest extends StrictContract {
  H2StrictTest() {
    super(SqlDatabase.h2());
  }

  @Test
  void restoresObjectsThatTheDumpListsBeforeWhatTheyNeed() throws Exception {
    Replica replica =
        open(
            false,
            "CREATE CONSTANT one VALUE 1",
            "CREATE ALIAS reversed DETERMINISTIC FOR 'java.lang.Integer.reverseBytes'",
            "CREATE DOMAIN positive AS INT DEFAULT reversed(16777216) CHECK (VALUE > 0)",
            "CREATE TABLE jobs (id positive PRIMARY KEY, twice INT AS (id * 2), most INT, \"a;'b\" CLOB)",
            "CREATE VIEW waiting AS SELECT id, twice, most FROM jobs",
            "CREATE VIEW above AS SELECT id + twice + most AS total FROM waiting",
            "CREATE TABLE hidden (id INT, secret INT INVISIBLE DEFAULT 5, job INT REFERENCES jobs (id)); COMMENT ON TABLE hidden IS 'a;b'",
            "ALTER TABLE jobs ADD COLUMN priority INT DEFAULT 0",
            "CREATE TABLE limits (most INT); INSERT INTO limits VALUES (7)",
            "ALTER TABLE jobs ALTER COLUMN most SET DEFAULT (SELECT most FROM limits)");
    replica.write("INSERT INTO jobs (\"a;'b\") VALUES (?)", "é;'".repeat(5000));
    replica.write("INSERT INTO hidden (id, secret, job) VALUES (1, 6, 1)");
    String hash = replica.hash();
    replica = keep(replica.restart());
    assertThat(replica.rows("SELECT total FROM above")).containsExactly("10");
    assertThat(replica.rows("SELECT secret FROM hidden")).containsExactly("6");
    assertThat(replica.hash()).isEqualTo(hash);
  }

  @Test
  void valuesOfAllTypesSurviveARestore() throws Exception {
    Replica replica =
        strict(
            "CREATE TABLE v (a REAL, b DECFLOAT, c NUMERIC(30, 2), d DATE, e TIME(9), f TIMESTAMP(9), g JSON, h INT ARRAY, i ENUM('x', 'y'), j UUID, k INTERVAL DAY, l CHAR(3), m BLOB, n BIGINT, o ROW(p INT, q VARCHAR), r VARCHAR)");
    assertThat(
            replica.write(
                "INSERT INTO v VALUES (?, ?, ?, ?, ?, ?, JSON '{\"a\": 1.0}', ARRAY[1, NULL], 'y', ?, INTERVAL '3' DAY, 'a', ?, ?, ROW(1, 'a'), ?)",
                Float.NaN,
                Double.NEGATIVE_INFINITY,
                BigInteger.TWO.pow(70),
                LocalDate.MIN,
                LocalTime.MAX,
                LocalDateTime.MAX,
                new UUID(1, 2),
                new byte[9000],
                Instant.MIN,
                '\ud800'))
        .isEqualTo("1");
    String hash = replica.hash();
    assertThat(keep(replica.restart()).hash()).isEqualTo(hash);
  }

  @Test
  void refusesASchemaThatItsDumpDoesNotRestoreAndKeepsTheOldDump() throws Exception {
    for (String step :
        List.of(
            "CREATE SYNONYM other FOR t",
            "SET MODE MySQL; CREATE VIEW v AS SELECT FROM_UNIXTIME(id) AS x FROM t")) {
      Replica replica = open(false, TABLE);
      replica.write(INSERT, 1, "a");
      assertThatThrownBy(() -> replica.restart(step)).hasMessageContaining("H2 cannot restore");
      assertThat(
              keep(new Replica(database, log, replica.context.directory(), false, TABLE))
                  .start()
                  .rows("SELECT id FROM t"))
          .containsExactly("1");
    }
  }

  @Test
  void aFlushThatDoesNotReadBackKeepsTheOldDump() throws Exception {
    // A restore computes the column again, and by then divides by zero.
    Replica replica =
        open(
            false,
            "CREATE TABLE d (n INT); INSERT INTO d VALUES (1)",
            "CREATE TABLE g (id INT, share INT AS (10 / (SELECT COUNT(*) FROM d)))");
    replica.run(db -> db.update("INSERT INTO g (id) VALUES (1)") + db.update("DELETE FROM d"));
    assertThatThrownBy(replica.flush().toCompletableFuture()::join)
        .hasMessageContaining("H2 cannot restore");
    assertThat(replica.reopenAfterFailure()).isZero();
    assertThat(replica.rows("SELECT n FROM d")).containsExactly("1");
  }

  @Test
  void dataErrorsRejectAndThoseOfParametersEvenOutsideStrictMode() throws Exception {
    Replica replica = open(false, TABLE);
    replica.batch(replica.settings(false));
    assertThat(replica.write(INSERT, BigInteger.TWO.pow(70), "a"))
        .isEqualTo(VIOLATED + "value out of range");
    assertThat(replica.write(INSERT, LocalDate.EPOCH, "a")).isEqualTo(VIOLATED + "invalid value");
    assertThat(replica.write(INSERT, 1, "far too long"))
        .isEqualTo(VIOLATED + "NAME: value too long");
    replica.batch(replica.settings(true));
    assertThat(replica.select("SELECT 1 / 0")).isEqualTo(VIOLATED + "division by zero");
  }

  @Test
  void strictModeEndsTheEffectOfSetStepsAndOfTheLocalZone() throws Exception {
    Replica replica = strict("SET TIME ZONE 'Asia/Tokyo'", "SET DEFAULT_NULL_ORDERING HIGH");
    assertThat(replica.select("SELECT x FROM (VALUES 1, NULL) v (x) ORDER BY x"))
        .isEqualTo("null,1");
    assertThat(
            replica.select(
                "SELECT CAST(TIMESTAMP '2030-01-02 12:00:00' AS TIMESTAMP WITH TIME ZONE)"))
        .isEqualTo("2030-01-02 12:00:00+00");
    assertThat(replica.select("SELECT CURRENT_CATALOG")).isEqualTo("UNNAMED");
    assertThat(replica.select("SELECT FORMATDATETIME(DATE '2030-01-02', 'dd.MM.')"))
        .isEqualTo("02.01.");
    for (String value :
        List.of(
            "RANDOM_UUID()",
            "SESSION_ID()",
            "SET(@a, 1)",
            "FILE_READ('absent')",
            "_ROWID_ FROM dual",
            "EXTRACT(WEEK FROM DATE '2030-01-02')",
            "FORMATDATETIME(DATE '2030-01-02', 'MMM')",
            "1 FROM information_schema.sessions")) {
      assertThat(replica.select("SELECT " + value)).startsWith(REFUSED);
    }
  }

  @Test
  void aMemberWhoseLocaleChangesUpperStopsItself() throws Exception {
    Replica replica = strict();
    Locale usual = Locale.getDefault();
    Locale.setDefault(Locale.forLanguageTag("tr"));
    try {
      assertThatThrownBy(() -> replica.select("SELECT UPPER('i')"))
          .hasMessageContaining("-Duser.language=en");
    } finally {
      Locale.setDefault(usual);
    }
  }

  @Test
  void namesAKeyWhoseGeneratedNameAnotherSqlSchemaHasToo() throws Exception {
    Replica replica =
        strict(
            "CREATE SCHEMA s",
            "CREATE TABLE s.a (k VARCHAR PRIMARY KEY)",
            "CREATE TABLE b (x INT, y INT, PRIMARY KEY (x, y))",
            "ALTER TABLE s.a ADD z INT");
    assertThat(replica.write("INSERT INTO b VALUES (1, 2), (1, 2)"))
        .isEqualTo(VIOLATED + "B.X, B.Y: duplicate key in B.X, B.Y");
  }

  @Test
  void aMapperGetsTheSameDatesInEveryTimeZone() throws Exception {
    Replica replica = strict();
    RowMapper<String> mapper =
        row ->
            List.of(
                    row.getDate(1).toLocalDate(),
                    row.getTime(2).toLocalTime(),
                    row.getTimestamp("t").toLocalDateTime(),
                    row.getTimestamp(3).toInstant(),
                    row.getObject(3))
                .toString();
    TimeZone usual = TimeZone.getDefault();
    TimeZone.setDefault(TimeZone.getTimeZone("America/New_York"));
    try {
      assertThat(
              replica.run(
                  db ->
                      db.query(
                              "SELECT DATE '2030-01-02', TIME '12:00:00', TIMESTAMP '2030-01-02 12:00:00' AS t",
                              mapper)
                          .get(0)))
          .isEqualTo(
              "[2030-01-02, 12:00, 2030-01-02T12:00, 2030-01-02T12:00:00Z, 2030-01-02 12:00:00.0]");
    } finally {
      TimeZone.setDefault(usual);
    }
  }
}
