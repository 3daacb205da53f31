// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.SqlScripts;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Schema steps and migrations as people and tools write them into files. */
@Tag("slow")
class SqlScriptsTest {
  private static final String TABLES =
      "CREATE TABLE t (id INTEGER PRIMARY KEY, s VARCHAR);"
          + " CREATE TABLE c (t INTEGER REFERENCES t ON DELETE CASCADE)";
  private static final String ADD = "ALTER TABLE t ADD COLUMN n INTEGER DEFAULT 5";

  private static TestMachine<String, Long, Scripted> start(
      SqlDatabase database, String step, Migration... migrations) {
    return TestMachine.start(Codec.STRING, () -> new Scripted(database, List.of(step), migrations));
  }

  private static void assertColumn(TestMachine<String, Long, Scripted> test) {
    try (test) {
      test.apply("INSERT INTO t (id) VALUES (1)");
      test.restart();
      List<String> rows = test.read(machine -> machine.rows("SELECT n FROM t"));
      assertThat(rows).containsExactly("5");
      assertThatThrownBy(() -> test.apply("INSERT INTO c VALUES (9)"))
          .hasMessageContaining("foreign key");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\uFEFF%s;\r\n",
        "\uFEFF-- comment\n\uFEFFbegin immediate transaction; %s; end transaction; -- done",
        "PRAGMA foreign_keys=OFF; BEGIN; %s; PRAGMA foreign_key_check(\"c\"); COMMIT; PRAGMA foreign_keys=ON;",
        "PRAGMA defer_foreign_keys = on; pragma main.foreign_keys(1); %s; UPDATE t SET s = 'x'",
        "BEGIN; %s; CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT 1; END; END"
      })
  void whatBalsaDoesAnywayIsAcceptedInAMigrationAndAStep(String file) {
    SqlDatabase sqlite = SqlDatabase.sqlite();
    assertColumn(start(sqlite, TABLES, Migration.sql(2, file.formatted(ADD))));
    assertColumn(start(sqlite, file.formatted(TABLES + "; " + ADD)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE jobs (trigger TEXT, begin INT); %s",
        "BEGIN; CREATE TABLE a (trigger, begin); CREATE INDEX i ON a (trigger, begin);"
            + " %s; CREATE TRIGGER g AFTER INSERT ON a BEGIN SELECT 1; SELECT 2; END; COMMIT;"
      })
  void theStatementsAfterColumnsNamedTriggerAndBeginRun(String file) {
    assertColumn(start(SqlDatabase.sqlite(), TABLES, Migration.sql(2, file.formatted(ADD))));
  }

  @Test
  void h2AcceptsATransactionAndAByteOrderMark() {
    assertColumn(
        start(
            SqlDatabase.h2(),
            "\uFEFFBEGIN; " + TABLES + "; COMMIT WORK",
            Migration.sql(2, "\uFEFFBEGIN TRANSACTION", ADD, "COMMIT;")));
  }

  private static List<String> logged(String... texts) {
    return new Scripted(SqlDatabase.sqlite(), List.of(TABLES))
        .migrationsToLog(List.of(Migration.sql(2, texts)))
        .get(0)
        .statements();
  }

  @Test
  void theLogGetsOnlyWhatEarlierReleasesRunAndOtherTextStaysAsItIs() {
    assertThat(logged("\uFEFFBEGIN;DELETE FROM t;", "COMMIT;PRAGMA foreign_keys=1"))
        .containsExactly("     ;DELETE FROM t;", " ".repeat(6) + ";" + " ".repeat(21));
    String plain = " -- BEGIN\r\nUPDATE t SET s = '\uFEFF; COMMIT' ;\n";
    assertThat(logged(plain)).containsExactly(plain);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BEGIN; DELETE FROM c",
        "BEGIN; DELETE FROM c; ROLLBACK",
        "BEGIN; DELETE FROM c; COMMIT; DELETE FROM t",
        "PRAGMA legacy_alter_table = ON",
        "PRAGMA foreign_keys = ON; DELETE FROM t",
        "PRAGMA foreign_keys = 'yes'; DROP TABLE t",
        "CREATE TABLE d (t REFERENCES t ON UPDATE SET NULL); PRAGMA foreign_keys = ON; UPDATE t SET id = 2"
      })
  void whatMeansSomethingElseRefusesTheStart(String file) {
    assertThatThrownBy(() -> start(SqlDatabase.sqlite(), TABLES, Migration.sql(2, file)))
        .hasMessageContainingAll("the migration to version 2", "remove");
  }

  @Test
  void aStepKeepsItsOwnTableThatAModuleCreatesOnlyOnDemand() {
    String step = "CREATE VIRTUAL TABLE notes USING fts3(body); CREATE TABLE notes_stat (n)";
    assertThat(SqlScripts.ofStep(SqlDatabase.sqlite().dialect, step)).isEqualTo(step);
  }

  @Test
  void aStepCannotTurnOffTheActionsOfForeignKeys() {
    String step = TABLES + "; PRAGMA foreign_keys = OFF; DELETE FROM t";
    assertThatThrownBy(() -> start(SqlDatabase.sqlite(), step))
        .hasMessageContaining("actions do run in a step");
  }
}
