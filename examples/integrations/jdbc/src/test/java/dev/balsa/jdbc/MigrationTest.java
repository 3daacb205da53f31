// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.Visit;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrations on a single member. {@link RollingMigrationTest} has a cluster. */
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
        "sqlite|DROP TABLE teams",
        "sqlite|ALTER TABLE users ADD COLUMN age INTEGER NOT NULL",
        "sqlite|ALTER TABLE users ADD COLUMN age INTEGER DEFAULT 0 CHECK (age > 0)",
        "sqlite|ALTER TABLE users ADD COLUMN seen TEXT DEFAULT CURRENT_TIMESTAMP",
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
    var raise = test.node().propose(test.node().machineControl().orElseThrow().versionEntry(2));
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

  /** The example of docs/3-build/databases.md. */
  private static final class NewVisits extends Visits implements Versioned {
    NewVisits() {
      super(SqlDatabase.sqlite());
    }

    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    public List<Migration> migrations() {
      return List.of(
          Migration.sql(
              2,
              "ALTER TABLE users ADD COLUMN login VARCHAR",
              "UPDATE users SET login = LOWER(name)",
              "CREATE UNIQUE INDEX one_login ON users (login)"));
    }

    @Override
    protected Long apply(Visit visit, long index) {
      long count = super.apply(visit, index);
      if (version() >= 2) {
        update("UPDATE users SET login = LOWER(name) WHERE name = ?", visit.user());
      }
      return count;
    }
  }

  @Test
  void theManualsExampleBackfillsAndThenEnforcesItsKey() {
    try (var visits = TestMachine.start(Visit.CODEC, () -> new Visits(SqlDatabase.sqlite()))) {
      visits.apply(new Visit("Alice", Duration.ofDays(1)));
      visits.restart(NewVisits::new);
      visits.raiseVersion(2);
      assertThatThrownBy(() -> visits.apply(new Visit("ALICE", Duration.ofDays(1))))
          .hasMessageContaining("one_login");
    }
  }

  @Test
  void aNewGroupWhoseMigrationIsRefusedDoesNotStart() {
    Migration twice = Migration.sql(2, "INSERT INTO teams VALUES (1), (1)");
    assertThatThrownBy(() -> TestMachine.start(Codec.STRING, code(twice)))
        .hasMessageContaining("duplicate key");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sqlite", "h2"})
  void anyOtherFailureHalts(String kind) {
    startWithRows(kind);
    test.restart(code(Migration.sql(2, ADD_COLUMN, "DELETE FROM users", "DROP TABLE missing")));
    assertThatThrownBy(() -> test.raiseVersion(2)).hasMessageContaining("DROP TABLE missing");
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
            "PRAGMA foreign_keys = OFF",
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
