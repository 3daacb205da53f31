// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.health.DatabaseNotes;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The engine's version, and conversions that stored commands depend on. */
class SqlEngineTest {
  private static final String CHANGED =
      "A driver that changes this splits replicas in a rolling upgrade. Before you update it, list the change in CHANGELOG.md, and see upgrades.md#change-the-sql-engine";

  private static final class Empty extends JdbcMachine<String, String> {
    Empty(SqlDatabase database) {
      super(database, Codec.STRING, Codec.STRING);
    }

    @Override
    protected String apply(String command, long index) {
      return command;
    }
  }

  /** The conversions below are only samples, so every update of a driver fails here. */
  @ParameterizedTest
  @CsvSource({"false, SQLite 3.53.4", "true, H2 2.3.232"})
  void aMemberReportsItsEngine(boolean isH2, String engine) {
    SqlDatabase database = isH2 ? SqlDatabase.h2() : SqlDatabase.sqlite();
    try (var test = TestMachine.start(Codec.STRING, () -> new Empty(database))) {
      assertThat(RunningNode.of(test.node()).notes().engine()).as(CHANGED).isEqualTo(engine);
    }
  }

  /** Groups store this text, and a member with another one stops. */
  @Test
  void theFactOfSqliteIsItsConversion() throws SQLException {
    DatabaseNotes notes = new DatabaseNotes();
    try (Sql sql = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      SqlDatabase.sqlite().dialect.describe(sql, notes);
    }
    assertThat(notes.conversions).as(CHANGED).isEqualTo("SQLite with 1.1 * 3 = 3.3000000000000003");
    assertThat(notes.usesTimeZone || notes.usesWeek).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          sqlite::memory:; 1.1 * 3; 3.3000000000000003
          sqlite::memory:; 1.0 / 3; 0.33333333333333332
          sqlite::memory:; 19.99; 19.99
          sqlite::memory:; 938569.89684762; 938569.89684762002
          sqlite::memory:; 1e15; 1000000000000000.0
          sqlite::memory:; 1e-5; 1.0e-05
          sqlite::memory:; json_object('n', 1.1 * 3); {"n":3.3000000000000003}
          sqlite::memory:; quote(0.1 + 0.2); 0.30000000000000004
          sqlite::memory:; format('%.2f %g', 2.675, 0.1); 2.67 0.1
          sqlite::memory:; round(2.675, 2); 2.67
          sqlite::memory:; CAST('9007199254740993.0' AS NUMERIC); 9007199254740992.0
          sqlite::memory:; (SELECT sum(column1) FROM (VALUES (0.1), (0.2), (0.3))); 0.6
          sqlite::memory:; julianday('2030-01-02 03:04:05.678'); 2462503.6278434955
          h2:mem:; CAST(1.1 AS DOUBLE PRECISION) * 3; 3.3000000000000003
          h2:mem:; 1.10 * 3; 3.30
          h2:mem:; 1.0 / 3; 0.333333333333333333333
          h2:mem:; CAST(2.5 AS INT); 3
          h2:mem:; TIMESTAMP '2030-01-02 03:04:05.670'; 2030-01-02 03:04:05.67
          """)
  void aValueBecomesTheSameTextAsBefore(String url, String expression, String text)
      throws SQLException {
    try (Sql sql = new Sql(DriverManager.getConnection("jdbc:" + url))) {
      assertThat(sql.strings("SELECT CAST(" + expression + " AS VARCHAR)"))
          .as(CHANGED)
          .containsExactly(text);
    }
  }
}
