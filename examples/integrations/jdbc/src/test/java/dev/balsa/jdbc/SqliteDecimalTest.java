// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.sqlite.SqliteDecimalCheck;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A BigDecimal that SQLite would turn into the text of another number. */
class SqliteDecimalTest {
  private static final BigDecimal LONG = new BigDecimal("938569.89684762");
  private static final String INSERT = "INSERT INTO t (txt) VALUES (?)";
  private static final String[] SCHEMA = {
    "CREATE TABLE t (id INTEGER PRIMARY KEY, num DECIMAL(20, 8), txt VARCHAR(30), untyped)",
    "CREATE TABLE s (twice REAL AS (num * 2), num REAL, txt text) STRICT",
    "CREATE TABLE w (num REAL, txt TEXT PRIMARY KEY) WITHOUT ROWID",
    "CREATE TABLE i (num REAL, txt TEXT, UNIQUE (txt, num))",
    "CREATE TRIGGER g AFTER INSERT ON i BEGIN INSERT INTO t (txt, untyped) VALUES ('a' || 1, 2); END",
    "INSERT INTO t (id) VALUES (1)"
  };

  @TempDir Path directory;

  private boolean isRejected(String write, Object value) throws IOException {
    return isRejected(9, write, value);
  }

  private boolean isRejected(int level, String write, Object value) throws IOException {
    Path data = Files.createTempDirectory(directory, "db");
    try (Replica replica =
        new Replica(SqlDatabase.sqlite(), new Replica.Log(), data, true, SCHEMA)) {
      replica.start().batch(replica.settings(true), Replica.Log.level(level));
      String result = replica.write(write, value);
      assertThat(result).matches("\\d|.*invalid-parameter.*").doesNotContain("938569");
      return !result.matches("\\d");
    }
  }

  @Test
  void aStoredCommandOfLevelEightStillApplies() throws IOException {
    assertThat(isRejected(8, INSERT, LONG)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        INSERT,
        "INSERT INTO t (txt) VALUES (?), ('a')",
        "INSERT INTO t (txt) VALUES ('a'), (?), ('b')",
        "INSERT INTO t (txt) SELECT ? WHERE 1",
        "INSERT INTO t (id) VALUES (1) ON CONFLICT DO UPDATE SET txt = ?",
        "INSERT INTO s (txt) VALUES (?)",
        "INSERT INTO w (txt) VALUES (?)",
        "INSERT INTO i (txt) VALUES (?)",
        "UPDATE t SET txt = ? WHERE id = 1",
        "UPDATE t SET txt = coalesce(?, txt)",
        "UPDATE t SET untyped = CAST(? AS TEXT)",
        "UPDATE t SET untyped = 'EUR ' || ?"
      })
  void aConversionToTextIsRejected(String write) throws IOException {
    assertThat(isRejected(write, LONG)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO t (num, txt) VALUES (?, 'a')",
        "INSERT INTO t (num, txt) VALUES (1, 'a'), (?, 'b'), (2, 'c')",
        "INSERT INTO t (untyped, txt) VALUES (?, 'a')",
        "INSERT INTO s (num, txt) VALUES (?, 'a')",
        "INSERT INTO w VALUES (?, 'a')",
        "INSERT INTO i VALUES (?, 'a')",
        "UPDATE t SET num = num + ?, txt = txt || 'a'",
        "UPDATE i SET txt = 'b' WHERE txt = 'a' AND num = ?",
        "UPDATE t SET txt = iif(num > ?, 'large', 'small')"
      })
  void aDecimalThatStaysANumberIsAccepted(String write) throws IOException {
    assertThat(isRejected(write, LONG)).isFalse();
  }

  @Test
  void onlyADecimalThatChangesIsRejected() throws IOException {
    assertThat(isRejected(INSERT, new BigDecimal("19.90"))).isFalse();
    assertThat(isRejected(INSERT, new BigDecimal("1234567890123.25"))).isFalse();
    assertThat(isRejected(INSERT, LONG.toPlainString())).isFalse();
    assertThat(isRejected(INSERT, LONG.doubleValue())).isFalse();
    assertThat(isRejected(INSERT, Optional.of(LONG))).isTrue();
  }

  @Test
  void theDecimalsThatAreNotCheckedSurvive() throws SQLException {
    Random random = new Random(1);
    int unchecked = 0;
    try (Sql sql = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      for (int i = 0; i < 30_000; i++) {
        long limit = (long) Math.pow(10, 1 + random.nextInt(15));
        BigDecimal exact = BigDecimal.valueOf(random.nextLong(-limit, limit), random.nextInt(18));
        if (SqliteDecimalCheck.alwaysSurvives(exact)) {
          unchecked++;
          String text = sql.strings("SELECT CAST(? AS TEXT)", exact.doubleValue()).get(0);
          assertThat(new BigDecimal(text)).isEqualByComparingTo(exact);
        }
      }
    }
    assertThat(unchecked).isGreaterThan(10_000);
  }

  private static final class Payments extends JdbcMachine<String, Long> {
    Payments() {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, SCHEMA);
    }

    @Override
    protected Long apply(String write, long index) {
      return (long) update(write, LONG);
    }
  }

  @Test
  void theRejectionNamesTheParameterAndTheRemedy() {
    try (var test = TestMachine.start(Codec.STRING, Payments::new)) {
      assertThatThrownBy(() -> test.apply(INSERT))
          .hasMessageContainingAll("parameter 1", "toPlainString()");
    }
  }
}
