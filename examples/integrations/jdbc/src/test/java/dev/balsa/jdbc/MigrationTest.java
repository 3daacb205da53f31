// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.ManualCluster;
import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlClock;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.GroupSettings;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.TypedClient;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrations on a single member. {@link RollingMigrationTest} has a cluster. */
@Tag("slow")
class MigrationTest {
  private static final List<String> STEPS =
      List.of(
          "CREATE TABLE teams (id INTEGER PRIMARY KEY)",
          "CREATE TABLE users (id INTEGER PRIMARY KEY, email VARCHAR, team INTEGER REFERENCES teams (id) ON DELETE CASCADE)");
  private static final String ADD_COLUMN = "ALTER TABLE users ADD COLUMN name VARCHAR";
  private static final String UNIQUE = "CREATE UNIQUE INDEX one_email ON users (email)";

  private SqlDatabase database = SqlDatabase.sqlite();
  private TestMachine<String, Long, Scripted> test;

  @AfterEach
  void close() {
    if (test != null) {
      test.close();
    }
  }

  private Supplier<Scripted> code(Migration... migrations) {
    return () -> new Scripted(database, STEPS, migrations);
  }

  private void startWithRows(String kind) {
    database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    test = TestMachine.start(Codec.STRING, code());
    test.apply("INSERT INTO teams VALUES (1)");
    test.apply("INSERT INTO users VALUES (1, 'a', 1), (2, 'a', 1), (3, NULL, 1)");
  }

  private List<String> rows(String select) {
    return test.read(machine -> machine.rows(select));
  }

  private void assertRefused(int version, String... parts) {
    assertThatThrownBy(() -> test.raiseVersion(version))
        .hasMessageContainingAll(parts)
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.MIGRATION_REFUSED));
    assertThat(test.node().applicationVersion()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aViolationUndoesTheWholeRaiseAndACorrectedMigrationSucceeds(String kind) {
    startWithRows(kind);
    List<String> before = rows("SELECT * FROM users ORDER BY id");
    Migration second = Migration.sql(2, ADD_COLUMN, "UPDATE users SET name = 'user ' || id");
    test.restart(code(second, Migration.sql(3, "DELETE FROM users WHERE id = 3", UNIQUE)));
    assertRefused(3, "duplicate key", "version 3", UNIQUE);
    assertThat(rows("SELECT * FROM users ORDER BY id")).isEqualTo(before);
    assertThatThrownBy(() -> test.apply("INSERT INTO users VALUES (4, 'b', 9)"))
        .isInstanceOf(RejectedException.class);

    test.restart(code()); // a rollback is still possible
    assertThat(rows("SELECT * FROM users ORDER BY id")).isEqualTo(before);

    test.restart(code(second, Migration.sql(3, "DELETE FROM users WHERE id = 2; " + UNIQUE)));
    test.raiseVersion(3);
    for (int run = 0; run < 2; run++) {
      assertThat(rows("SELECT name FROM users ORDER BY id")).containsExactly("user 1", "user 3");
      assertThatThrownBy(() -> test.apply("INSERT INTO users VALUES (4, 'a', 1, '')"))
          .isInstanceOfSatisfying(
              RejectedException.class,
              e -> assertThat(e.code()).isEqualToIgnoringCase("one_email"));
      assertThatThrownBy(() -> test.apply("INSERT INTO users VALUES (4, 'b', 9, '')"))
          .hasMessageContaining("foreign key");
      test.restart();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "sqlite|DELETE FROM teams",
        "sqlite|DROP TABLE teams; CREATE TABLE teams (id INTEGER PRIMARY KEY)",
        "sqlite|ALTER TABLE users ADD COLUMN age INTEGER NOT NULL",
        "sqlite|ALTER TABLE users ADD COLUMN age INTEGER DEFAULT 0 CHECK (age > 0)",
        "sqlite|ALTER TABLE users ADD COLUMN seen TEXT DEFAULT CURRENT_TIMESTAMP",
        "sqlite|ALTER TABLE users ADD COLUMN kind TEXT AS (json_extract(email, '$.kind'))",
        "sqlite|ALTER TABLE users ADD COLUMN kind TEXT AS (email ->> 'kind') NOT NULL",
        "sqlite|ALTER TABLE users ADD COLUMN kind TEXT CHECK (kind IS email ->> 'kind')",
        "sqlite|ALTER TABLE users ADD COLUMN big BLOB AS (zeroblob(id << 40))",
        "sqlite|ALTER TABLE users ADD COLUMN twice INTEGER AS (2 * id) STORED",
        "h2|ALTER TABLE users ADD COLUMN found BOOLEAN AS (REGEXP_LIKE('a', CONCAT(email, '(')))",
        "h2|ALTER TABLE users ADD COLUMN born DATE AS (PARSEDATETIME(email, 'yyyy'))",
        "sqlite|UPDATE OR ROLLBACK users SET id = 1",
        "sqlite|UPDATE users SET email = json(email)",
        "sqlite|INSERT INTO more (rowid) VALUES (9223372036854775807); INSERT INTO more VALUES (1)",
        "sqlite|CREATE INDEX by_kind ON users (json_extract(email, '$.kind'))",
        "sqlite|UPDATE users SET email = 'now'; CREATE INDEX by_day ON users (date(email))",
        "sqlite|CREATE TABLE parts AS SELECT ntile(id - 1) OVER (ORDER BY id) FROM users",
        "sqlite|CREATE TABLE typed (n INTEGER) STRICT; INSERT INTO typed SELECT email FROM users",
        "h2|CREATE TABLE numbers AS SELECT CAST(email AS INTEGER) n FROM users",
        "h2|CREATE TABLE found AS SELECT REGEXP_LIKE('a', CONCAT(email, '(')) n FROM users",
        "h2|ALTER TABLE users ADD FOREIGN KEY (id) REFERENCES teams (id)",
        "h2|ALTER TABLE users ADD UNIQUE (email)",
        "h2|UPDATE users SET team = 9",
        "h2|ALTER TABLE users ADD COLUMN age INTEGER NOT NULL",
        "h2|ALTER TABLE users ALTER COLUMN email SET NOT NULL",
        "h2|ALTER TABLE users ALTER COLUMN email INTEGER",
        "h2|ALTER TABLE users ADD CONSTRAINT low CHECK (id < 2)"
      })
  @Tag("slow")
  void rowsThatDoNotFitRefuseTheRaise(String kind, String statement) {
    startWithRows(kind);
    test.restart(code(Migration.sql(2, "CREATE TABLE more (id INTEGER)", statement)));
    assertRefused(2, "CONSTRAINT_VIOLATED");
    assertThat(rows("SELECT id FROM users ORDER BY id")).containsExactly("1", "2", "3");
    assertThatThrownBy(() -> rows("SELECT * FROM more")).hasMessageContaining("cannot run");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aNewGroupMigratesFirstWithTheReplicatedClock(String kind) {
    database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    Migration migration =
        Migration.sql(
            2,
            "CREATE TABLE notes (id INTEGER, made VARCHAR DEFAULT CURRENT_TIMESTAMP)",
            "INSERT INTO notes (id) VALUES (1)",
            "INSERT INTO notes VALUES (2, CURRENT_TIMESTAMP)");
    test = TestMachine.start(Codec.STRING, code(migration));
    test.apply("INSERT INTO notes (id) VALUES (3)");
    assertThat(rows("SELECT made FROM notes")).hasSize(3).allMatch(t -> t.startsWith("2030-01-01"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aRefusalKeepsTheCommandsAroundItInItsBatch(String kind) {
    startWithRows(kind);
    test.restart(code(Migration.sql(2, "DELETE FROM users WHERE id = 3", UNIQUE)));
    test.apply("INSERT INTO teams VALUES (2)");
    var before = test.client().propose("INSERT INTO teams VALUES (3)");
    var raise = test.node().propose(TypedControl.find(test.node()).orElseThrow().versionEntry(2));
    var after = test.client().propose("INSERT INTO teams VALUES (4)");
    test.await(CompletableFuture.allOf(before, raise, after));
    assertThat(raise.join().index()).isBetween(before.join().index(), after.join().index());

    test.restart();
    assertThat(test.node().applicationVersion()).isEqualTo(1);
    assertThat(rows("SELECT id FROM teams ORDER BY id")).containsExactly("1", "2", "3", "4");
    assertThat(rows("SELECT id FROM users")).hasSize(3);
  }

  @Test
  void aClockDefaultWorksBesideACheckOnDates() {
    Migration migration =
        Migration.sql(
            2,
            "CREATE TABLE tasks (due TEXT CHECK (due IS datetime(due)), made DEFAULT (datetime('now')))",
            "INSERT INTO tasks (due) VALUES ('2031-01-01 00:00:00')");
    test = TestMachine.start(Codec.STRING, code(migration));
    assertThat(rows("SELECT made FROM tasks")).containsExactly("2030-01-01 00:00:00");
  }

  @Test
  void aStatementSeesTheLastRowidButNotTheChanges() {
    startWithRows("sqlite");
    String insert = "INSERT INTO teams VALUES (7)";
    test.restart(code(Migration.sql(2, insert, "UPDATE users SET email = changes()")));
    assertRefused(2, "changes() is always 0");

    test.restart(code(Migration.sql(2, insert, "UPDATE users SET email = last_insert_rowid()")));
    test.raiseVersion(2);
    assertThat(rows("SELECT email FROM users")).containsExactly("7", "7", "7");
  }

  @Test
  void aNewGroupWhoseMigrationIsRefusedDoesNotStart() {
    Migration twice = Migration.sql(2, "INSERT INTO teams VALUES (1), (1)");
    assertThatThrownBy(() -> TestMachine.start(Codec.STRING, code(twice)))
        .hasMessageContaining("duplicate key");
  }

  @Test
  void aFailureThatTheTrialCannotSeeHalts() {
    startWithRows("sqlite");
    String command = "INSERT INTO words (words) VALUES ('no such command')";
    test.restart(code(Migration.sql(2, "CREATE VIRTUAL TABLE words USING fts5(body)", command)));
    assertThatThrownBy(() -> test.raiseVersion(2)).hasMessageContainingAll("halt", command);
    assertThat(migrations().hasSqlFailedAt(test.node().haltedEntry().orElseThrow().index()))
        .isTrue();
  }

  private MigrationControl migrations() {
    return TypedControl.find(test.node()).orElseThrow().migrationControl();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "sqlite|UPDATE users SET nmae = 1|no such column: nmae",
        "sqlite|DROP TABLE missing|no such table: missing",
        "sqlite|CREATE TABEL more (id INTEGER)|syntax error",
        "sqlite|ALTER TABLE users ADD COLUMN email TEXT|duplicate column",
        "sqlite|ALTER TABLE users ADD COLUMN login TEXT UNIQUE|UNIQUE",
        "sqlite|CREATE TABLE mails (address TEXT REFERENCES users (email))|foreign key mismatch",
        "sqlite|CREATE TABLE mails (owner INTEGER REFERENCES usres (id))|writes to mails fail",
        "sqlite|CREATE TRIGGER added AFTER INSERT ON users BEGIN UPDATE users SET nmae = 1; END|nmae",
        "sqlite|CREATE VIRTUAL TABLE f USING fts5(nmae, content=users); INSERT INTO f (f) VALUES ('rebuild')|rebuild",
        "sqlite|DROP TABLE teams|writes to users fail",
        "h2|UPDATE users SET nmae = 1|NMAE",
        "h2|DROP TABLE missing|MISSING",
        "h2|DELETE FROM users WHERE id = ?|no parameters",
        "h2|TRUNCATE TABLE teams|TEAMS",
        "h2|CREATE SEQUENCE ids|not transactional"
      })
  void aWrongStatementRefusesTheRaiseBeforeItIsLogged(String kind, String statement, String error) {
    startWithRows(kind);
    test.restart(code(Migration.sql(2, ADD_COLUMN, statement)));
    test.apply("INSERT INTO teams VALUES (2)");
    long last = test.node().status().last().index();
    assertRefused(2, "trial", error);
    assertThat(test.node().status().last().index()).isEqualTo(last);
    assertThat(test.apply("INSERT INTO users VALUES (4, 'b', 2)")).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aRaiseBelowTheWrongStatementSucceeds(String kind) {
    startWithRows(kind);
    test.restart(
        code(
            Migration.sql(2, ADD_COLUMN),
            Migration.sql(3, "UPDATE users SET name = 'x'"),
            Migration.sql(5, "UPDATE users SET nmae = 'y'"),
            Migration.sql(6, "DROP TABLE users")));
    assertRefused(6, "version 5", "SET nmae");
    test.raiseVersion(2);
    test.raiseVersion(4);
    assertThatThrownBy(() -> test.raiseVersion(5)).hasMessageContainingAll("trial", "SET nmae");
    assertThat(rows("SELECT name FROM users")).containsExactly("x", "x", "x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void theTrialAcceptsWhatFailsOnlyWithoutRows(String kind) {
    startWithRows(kind);
    test.restart(
        code(
            Migration.sql(
                2,
                "INSERT INTO users VALUES (4, 'b', 1)",
                "CREATE TABLE shares AS SELECT 8 / COUNT(*) AS part FROM users",
                "UPDATE shares SET part = part + 1")));
    test.raiseVersion(2);
    assertThat(rows("SELECT part FROM shares")).containsExactly("3");
  }

  @Test
  void aTableThatWasUnwritableBeforeDoesNotRefuseTheRaise() {
    database = SqlDatabase.sqlite();
    List<String> steps = List.of("CREATE TABLE unused (owner INTEGER REFERENCES missing (id))");
    Migration migration = Migration.sql(2, "CREATE TABLE more (id INTEGER)");
    test = TestMachine.start(Codec.STRING, () -> new Scripted(database, steps, migration));
    assertThat(test.apply("INSERT INTO more VALUES (1)")).isEqualTo(1);
  }

  @Test
  void theTrialHasEveryKindOfObjectOfTheRealSchema() {
    Migration objects =
        Migration.sql(
            2,
            "CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE counted",
            "CREATE VIRTUAL TABLE words USING fts5(body)",
            "CREATE VIEW mails AS SELECT email FROM users",
            "CREATE TRIGGER added INSTEAD OF INSERT ON mails BEGIN INSERT INTO words VALUES (new.email); END",
            UNIQUE);
    test = TestMachine.start(Codec.STRING, code(objects));
    String uses =
        "DELETE FROM sqlite_sequence; INSERT INTO mails VALUES ('a'); DROP INDEX one_email";
    test.restart(code(objects, Migration.sql(3, uses, "DROP INDEX one_email")));
    assertThatThrownBy(() -> test.raiseVersion(3))
        .hasMessageContainingAll("trial", "no such index");
    test.restart(code(objects, Migration.sql(3, uses)));
    test.raiseVersion(3);
    assertThat(rows("SELECT body FROM words")).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void aSoleFounderWithAWrongStatementDoesNotStart(String kind) {
    database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    Migration typo = Migration.sql(2, "UPDATE users SET nmae = 1");
    assertThatThrownBy(() -> TestMachine.start(Codec.STRING, code(typo)))
        .hasMessageContainingAll("cannot found group", "SET nmae");
  }

  @Test
  void severalFoundersWithAWrongStatementLogNothingAndServeOnceItIsCorrected(@TempDir Path root)
      throws Exception {
    try (ManualCluster<Long> cluster =
        new ManualCluster<>(root, code(Migration.sql(2, "UPDATE users SET nmae = 1")))) {
      var early = TypedClient.of(Codec.STRING, cluster.node(1)).propose("DELETE FROM users");
      cluster.runUntil(early::isDone);
      assertThat(early).isCompletedExceptionally();
      assertThat(cluster.node(1).state()).isEqualTo(NodeState.RUNNING);
      for (long id = 1; id <= 3; id++) {
        cluster.stop(id);
        cluster.start(id, code(Migration.sql(2, ADD_COLUMN)).get());
      }
      cluster.runUntil(() -> cluster.node(1).applicationVersion() == 2);
    }
  }

  @Test
  void belowLevelFiveAGeneratedColumnIsNotComputed() throws SQLException {
    try (Sql sql = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      new Schema(database.dialect, STEPS).runFrom(0, sql);
      sql.execute("INSERT INTO users VALUES (1, 'no JSON', NULL)");
      GroupSettings levelFour = new GroupSettings(true, true, List.of(), 4);
      try (SqlMigration migration =
          new SqlMigration(database.dialect, sql, SqlClock.LOCAL, levelFour)) {
        migration.run(List.of(Migration.sql(2, "ALTER TABLE users ADD kind AS (email ->> 'a')")));
      }
      assertThatThrownBy(() -> sql.strings("SELECT kind FROM users"))
          .hasMessageContaining("malformed JSON");
    }
  }

  @Test
  void aLaterStatementMayRepairTheRowsOfAGeneratedColumn() {
    startWithRows("sqlite");
    test.restart(
        code(
            Migration.sql(
                2,
                "ALTER TABLE users ADD COLUMN kind TEXT AS (json_extract(email, '$.kind'))",
                "UPDATE users SET email = json_object('kind', id)")));
    test.raiseVersion(2);
    assertThat(rows("SELECT kind FROM users ORDER BY id")).containsExactly("1", "2", "3");
  }

  @Test
  void aStepCannotBeAppendedAfterARefusedMigration() {
    startWithRows("sqlite");
    test.restart(code(Migration.sql(2, UNIQUE)));
    assertRefused(2, "duplicate key");

    List<String> more = List.of(STEPS.get(0), STEPS.get(1), "CREATE TABLE more (id INTEGER)");
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> test.restart(() -> new Scripted(database, more)))
          .hasMessageContaining("step 3 was appended after the group refused a migration");
    }
    test.restart(code());
    assertThat(rows("SELECT id FROM users")).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void anEditOfAnAppliedMigrationIsReportedAtTheStart(String kind) {
    database = kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
    Migration second = Migration.sql(2, ADD_COLUMN, "UPDATE users SET name = 'a b'");
    Migration third = Migration.sql(3, UNIQUE);
    test = TestMachine.start(Codec.STRING, code(second, third));
    try (CapturedLog log = new CapturedLog()) {
      String formatted = ADD_COLUMN + "; -- for greetings\r\nUPDATE users\n  SET name='a b';";
      test.restart(code(Migration.sql(2, formatted), third));
      assertThat(log.text()).doesNotContain("edited");

      test.restart(code(Migration.sql(2, ADD_COLUMN, "UPDATE users SET name = 'ab'"), third));
      assertThat(log.text()).contains("version 2 was edited").doesNotContain("version 3 was");
    }
    try (CapturedLog log = new CapturedLog()) {
      test.restart(code(third));
      assertThat(log.text()).contains("version 2 was edited or removed");
    }
  }

  @Test
  void aStepCannotBeAppendedAfterAMigration() {
    startWithRows("sqlite");
    Migration migration = Migration.sql(2, ADD_COLUMN);
    test.restart(code(migration));
    test.raiseVersion(2);

    List<String> more = List.of(STEPS.get(0), STEPS.get(1), "CREATE TABLE more (id INTEGER)");
    assertThatThrownBy(() -> test.restart(() -> new Scripted(database, more, migration)))
        .hasMessageContaining("move \"CREATE TABLE more (id INTEGER)\" into a migration");
    test.restart(code(migration));
    assertThat(rows("SELECT name FROM users")).hasSize(3);
  }

  @Test
  void aMigrationThatCanDifferBetweenMembersRefusesTheStart() {
    for (String statement :
        Set.of(
            "UPDATE users SET email = random()",
            "PRAGMA recursive_triggers = ON",
            "DELETE FROM users; COMMIT",
            "CREATE TEMP TABLE copy AS SELECT * FROM users",
            "CREATE INDEX recent ON users (email) WHERE email > date('now')",
            "DELETE FROM balsa_sessions")) {
      assertThatThrownBy(() -> TestMachine.start(Codec.STRING, code(Migration.sql(2, statement))))
          .hasMessageContaining("the migration to version 2 is not deterministic");
    }
    assertThatThrownBy(() -> TestMachine.start(Codec.STRING, code(Migration.of(2, () -> {}))))
        .hasMessageContaining("use Migration.sql");
  }
}
