// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The warning of a BigDecimal that SQLite turns into the text of another number. */
class SqliteDecimalTest {
  private static final BigDecimal LONG = new BigDecimal("938569.89684762");
  private static final String WARNING = "a decimal gains digits as text";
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

  private int warningsOf(String write, Object value) throws IOException {
    try (CapturedLog log = new CapturedLog();
        Replica replica =
            new Replica(SqlDatabase.sqlite(), new Replica.Log(), directory, true, SCHEMA)) {
      replica.start().batch(replica.settings(true));
      assertThat(replica.write(write, value)).matches("\\d");
      replica.write(write, value);
      assertThat(log.text()).doesNotContain("938569");
      return log.lines(WARNING, "parameter 1", "toPlainString()").size();
    }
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
  void aConversionToTextWarnsOnce(String write) throws IOException {
    assertThat(warningsOf(write, LONG)).isOne();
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
  void aDecimalThatStaysANumberDoesNotWarn(String write) throws IOException {
    assertThat(warningsOf(write, LONG)).isZero();
  }

  @Test
  void onlyADecimalThatChangesWarns() throws IOException {
    assertThat(warningsOf(INSERT, new BigDecimal("19.90"))).isZero();
    assertThat(warningsOf(INSERT, new BigDecimal("1234567890123.25"))).isZero();
    assertThat(warningsOf(INSERT, LONG.toPlainString())).isZero();
    assertThat(warningsOf(INSERT, LONG.doubleValue())).isZero();
    assertThat(warningsOf(INSERT, Optional.of(LONG))).isOne();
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
  @Tag("slow")
  void theSimulatorAndTheTestKitWarn() {
    var simulation =
        Simulation.of(Payments::new, Codec.STRING, random -> INSERT).failOnWarnings().seeds(1);
    assertThatThrownBy(simulation::check).hasMessageContaining(WARNING);
    assertThatThrownBy(
            () -> {
              try (var test = TestMachine.start(Codec.STRING, Payments::new).failOnWarnings()) {
                test.apply(INSERT);
              }
            })
        .hasMessageContaining(WARNING);
  }
}
