// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Runs generated commands on a replica, and each as one transaction on plain SQLite. Run more with
 * -Dseeds=N.
 */
class PlainSqliteComparisonTest {
  private static final String REJECTED = "rejected";
  private static final String HALTED = "halted";

  private static final String[] SCHEMA = {
    "CREATE TABLE pages (id INTEGER PRIMARY KEY, slug TEXT UNIQUE, body TEXT NOT NULL)",
    "CREATE VIRTUAL TABLE words USING fts5(body, content='pages', content_rowid='id')",
    "CREATE TRIGGER added AFTER INSERT ON pages BEGIN INSERT INTO words (rowid, body) VALUES (new.id, new.body); END",
    "CREATE TRIGGER removed AFTER DELETE ON pages BEGIN INSERT INTO words (words, rowid, body) VALUES ('delete', old.id, old.body); END",
    "CREATE TRIGGER changed AFTER UPDATE ON pages BEGIN INSERT INTO words (words, rowid, body) VALUES ('delete', old.id, old.body); INSERT INTO words (rowid, body) VALUES (new.id, new.body); END",
    "CREATE VIRTUAL TABLE notes USING fts5(title, body, detail=column)",
    "CREATE VIRTUAL TABLE old_notes USING fts4(body)",
    "CREATE VIRTUAL TABLE boxes USING rtree(id, low, high)",
    "CREATE TABLE links (page INT REFERENCES pages ON DELETE CASCADE, other INT REFERENCES pages DEFERRABLE INITIALLY DEFERRED)",
    "CREATE TABLE counts (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, n INT CHECK (n <> 7)) STRICT",
    "CREATE TRIGGER guard BEFORE DELETE ON counts BEGIN SELECT RAISE(ROLLBACK, 'keep') WHERE old.n = 3; SELECT RAISE(IGNORE) WHERE old.n = 4; SELECT RAISE(FAIL, 'keep') WHERE old.n = 5; END",
    "CREATE TABLE docs (id INTEGER PRIMARY KEY, doc TEXT, size INT AS (abs(doc ->> '$.n')) STORED)",
    "CREATE VIEW sizes AS SELECT id, size FROM docs",
    "CREATE TRIGGER resized INSTEAD OF UPDATE ON sizes BEGIN UPDATE docs SET doc = json_set(doc, '$.n', new.size) WHERE id = old.id; INSERT INTO notes SELECT 'found', count(*) FROM notes(new.size); END",
    "CREATE TABLE tasks (id INTEGER PRIMARY KEY, due TEXT CHECK (date(due) IS NOT NULL), made TEXT DEFAULT (date('now')), day AS (date(made)))",
    "CREATE INDEX by_month ON tasks (strftime('%m', due))",
    "CREATE TABLE days (day TEXT PRIMARY KEY, made DEFAULT (unixepoch())) WITHOUT ROWID",
    "CREATE INDEX by_second ON days (unixepoch(day))"
  };

  /** Without the columns that hold the clock. */
  private static final List<String> CONTENTS =
      List.of(
          "SELECT * FROM pages",
          "SELECT rowid, * FROM notes",
          "SELECT rowid, * FROM old_notes",
          "SELECT * FROM boxes ORDER BY id",
          "SELECT rowid, * FROM links",
          "SELECT * FROM counts",
          "SELECT * FROM sqlite_sequence",
          "SELECT * FROM docs",
          "SELECT id, due, day = made FROM tasks",
          "SELECT day FROM days ORDER BY day");

  /** The placeholders are #: a key, ~: words, ^: a search, &: JSON, @: a date, !: any of them. */
  private static final List<String> TEMPLATES =
      """
      INSERT INTO pages (slug, body) VALUES (#, ~)
      INSERT INTO pages (id, slug, body) VALUES (!, #, !)
      INSERT OR REPLACE INTO pages (slug, body) VALUES (#, ~)
      INSERT INTO pages (slug, body) VALUES (#, ~) ON CONFLICT (slug) DO UPDATE SET body = ! RETURNING id
      UPDATE pages SET body = ~ WHERE id = #
      DELETE FROM pages WHERE id = #
      DELETE FROM pages WHERE id IN (SELECT rowid FROM words(^))
      SELECT body FROM words WHERE words MATCH ^ ORDER BY rowid
      SELECT highlight(words, 0, '[', ']') FROM words(^) ORDER BY rowid
      INSERT INTO words (words) VALUES ('rebuild')
      INSERT INTO notes VALUES (~, !)
      INSERT OR ROLLBACK INTO notes (rowid, body) VALUES (#, ~), (!, ~)
      UPDATE notes SET body = ~ WHERE rowid = #
      DELETE FROM notes WHERE rowid = #
      INSERT INTO notes (notes) VALUES ('optimize')
      SELECT rowid, bm25(notes) FROM notes WHERE notes = ^ ORDER BY rank, rowid
      SELECT snippet(notes, # - 1, '[', ']', '', 2) FROM notes(^) ORDER BY rowid
      INSERT INTO old_notes VALUES (~)
      SELECT rowid FROM old_notes WHERE body MATCH ^ ORDER BY rowid
      INSERT INTO boxes VALUES (#, #, !)
      DELETE FROM boxes WHERE low > #
      INSERT INTO links VALUES (#, #)
      INSERT INTO counts (name, n) VALUES (~, #), (~, !)
      INSERT OR FAIL INTO counts (name, n) VALUES (~, #), (~, #)
      INSERT INTO counts (name, n) VALUES (~, #) ON CONFLICT DO UPDATE SET n = n + !
      UPDATE OR IGNORE counts SET n = n + 1 WHERE id > #
      DELETE FROM counts WHERE n > #
      SELECT sum(n), median(n), percentile(n, !) FROM counts
      SELECT ntile(!) OVER (ORDER BY id), sum(id) OVER (ORDER BY id ROWS ! PRECEDING) FROM counts
      SELECT name FROM counts WHERE name LIKE ~ ESCAPE ! ORDER BY id LIMIT !
      INSERT INTO docs (doc) VALUES (&)
      UPDATE docs SET doc = json_patch(doc, &) WHERE id = #
      UPDATE sizes SET size = ! WHERE id = #
      SELECT key, value FROM json_each(&, !)
      SELECT json_object(!, !), json_valid(&, #), unistr(!)
      INSERT INTO tasks (due) VALUES (@)
      INSERT INTO tasks (due) VALUES (@), (!)
      UPDATE tasks SET due = @, made = date('now', '+1 day') WHERE id = #
      DELETE FROM tasks WHERE id = # AND date('now') > '2000'
      SELECT count(*) FROM tasks WHERE day >= date('now', '-2 days')
      INSERT OR IGNORE INTO days (day) VALUES (@)
      SELECT datetime('2030-01-31', !), julianday('2030-01-02', '+1 month', 'floor'), strftime(!, 0)
      SELECT absent FROM pages
      """
          .lines()
          .toList();

  private static final List<List<Object>> VALUES =
      List.of(
          List.of(1, 2, 3, 4, 5, 6, 7, 8),
          List.of("red", "red fox", "blue fox", "blue sky", "sky", "x", "red red sky"),
          List.of(
              "red",
              "fox",
              "sky OR fox",
              "bl*",
              "red",
              "sky",
              "\"red fox\"",
              "a AND",
              "\"a",
              "a:b",
              "*",
              "",
              "NEAR(a b, x)",
              "(".repeat(200)),
          List.of("{\"n\":1}", "{\"n\":-2}", "[1]", "{", "{\"n\":-9223372036854775808}"),
          List.of("2030-01-02", "2031-05-06 07:08:09", "2032-02-29", "never", "now", "SubSec"),
          List.of(-1, 0.5, Long.MAX_VALUE / 4, "$", "\\x", "+1 day", "%Y"));

  private record Call(String sql, List<Object> parameters) {
    boolean hasRows() {
      return sql.startsWith("SELECT") || sql.contains("RETURNING");
    }
  }

  @TempDir Path root;
  private final Set<String> failures = new TreeSet<>();

  @Test
  @Tag("slow")
  void aReplicaHasTheRowsAndTheFailuresOfPlainSqlite() throws Exception {
    for (int seed = 0; seed < Integer.getInteger("seeds", 4); seed++) {
      try (Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
        execute(plain, "PRAGMA foreign_keys = ON");
        for (String step : SCHEMA) {
          execute(plain, step);
        }
        compare(seed, plain);
      }
    }
    assertThat(failures)
        .contains(
            "halted SQLITE_CORRUPT_VTAB",
            "halted SQLITE_ERROR",
            "rejected SQLITE_CONSTRAINT_CHECK",
            "rejected SQLITE_CONSTRAINT_DATATYPE",
            "rejected SQLITE_CONSTRAINT_FOREIGNKEY",
            "rejected SQLITE_CONSTRAINT_TRIGGER",
            "rejected SQLITE_CONSTRAINT_UNIQUE",
            "rejected SQLITE_ERROR",
            "rejected SQLITE_MISMATCH");
  }

  private void compare(int seed, Connection plain) throws Exception {
    Random random = new Random(seed);
    Replica.Log log = new Replica.Log();
    Replica replica =
        new Replica(SqlDatabase.sqlite(), log, root.resolve("m" + seed), true, SCHEMA).start();
    try {
      replica.batch(
          replica.settings(true), Replica.Log.level(4), Replica.Log.time(StrictContract.NOON));
      for (int round = 0; round < 60; round++) {
        List<List<Call>> commands = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        List<Call> halting = null;
        for (int left = 1 + random.nextInt(20); left > 0 && halting == null; left--) {
          List<Call> command =
              Stream.generate(() -> call(random)).limit(1 + random.nextInt(2)).toList();
          String outcome = runPlain(plain, command);
          if (outcome.equals(HALTED)) {
            halting = command;
          } else {
            commands.add(command);
            expected.add(outcome);
          }
        }
        checkBatch(replica, log, commands, expected, seed);
        if (halting != null) {
          checkHalt(replica, halting, seed);
        }
        for (String select : CONTENTS) {
          assertThat(replica.read(db -> db.map(select, PlainSqliteComparisonTest::line)))
              .as("seed %s: %s", seed, select)
              .isEqualTo(runPlain(plain, new Call(select, List.of())));
        }
        if (random.nextInt(15) == 0) {
          replica.verifyCheckpoint(replica.checkpointTo(root.resolve(seed + "-" + round)));
          assertThat(replica.hash()).isNotEmpty();
          replica = replica.restart();
        }
      }
    } finally {
      replica.close();
    }
  }

  private static void checkBatch(
      Replica replica,
      Replica.Log log,
      List<List<Call>> commands,
      List<String> expected,
      int seed) {
    if (commands.isEmpty()) {
      return;
    }
    List<String> results =
        replica.batch(commands.stream().map(c -> log.command(body(c))).toArray(byte[][]::new));
    for (int i = 0; i < results.size(); i++) {
      String result = results.get(i);
      assertThat(result.startsWith("[") ? result : REJECTED)
          .as("seed %s: %s gives %s", seed, commands.get(i), result)
          .isEqualTo(expected.get(i));
    }
  }

  /** Continues as after a skip of the command. */
  private static void checkHalt(Replica replica, List<Call> command, int seed) throws Exception {
    assertThatThrownBy(() -> replica.run(body(command)), "seed %s: %s", seed, command)
        .hasMessageContaining("cannot run")
        .satisfies(halt -> assertThat(SqlDatabase.sqlite().dialect.faultIn(halt)).isNull());
    assertThat(replica.reopenAfterFailure()).isEqualTo(replica.index);
  }

  private static Call call(Random random) {
    String template = TEMPLATES.get(random.nextInt(TEMPLATES.size()));
    List<Object> parameters = new ArrayList<>();
    for (int i = 0; i < template.length(); i++) {
      int kind = "#~^&@!".indexOf(template.charAt(i));
      if (kind >= 0) {
        // Not a date, where the time of day could show.
        List<Object> values =
            VALUES.get(kind < 5 ? kind : "001235".charAt(random.nextInt(6)) - '0');
        parameters.add(values.get(random.nextInt(values.size())));
      }
    }
    return new Call(template.replaceAll("[#~^&@!]", "?"), parameters);
  }

  private static Replica.Body body(List<Call> command) {
    return db -> {
      List<Object> results = new ArrayList<>();
      for (Call call : command) {
        Object[] parameters = call.parameters.toArray();
        results.add(
            call.hasRows()
                ? db.map(call.sql, PlainSqliteComparisonTest::line, parameters)
                : db.update(call.sql, parameters));
      }
      return results;
    };
  }

  private String runPlain(Connection plain, List<Call> command) throws SQLException {
    execute(plain, "BEGIN");
    try {
      List<Object> results = new ArrayList<>();
      for (Call call : command) {
        results.add(runPlain(plain, call));
      }
      execute(plain, "COMMIT");
      return results.toString();
    } catch (SQLiteException e) {
      try {
        execute(plain, "ROLLBACK");
      } catch (SQLiteException ended) {
        assertThat(ended.getMessage()).contains("no transaction is active");
      }
      // The halts that the manual lists.
      boolean halts =
          e.getResultCode() == SQLiteErrorCode.SQLITE_CORRUPT_VTAB
              || e.getMessage().contains("no such column: absent");
      String outcome = halts ? HALTED : REJECTED;
      failures.add(outcome + " " + e.getResultCode().name());
      return outcome;
    }
  }

  private static Object runPlain(Connection plain, Call call) throws SQLException {
    try (PreparedStatement statement = plain.prepareStatement(call.sql)) {
      for (int i = 0; i < call.parameters.size(); i++) {
        statement.setObject(i + 1, call.parameters.get(i));
      }
      if (!call.hasRows()) {
        return statement.executeUpdate();
      }
      List<String> lines = new ArrayList<>();
      try (ResultSet row = statement.executeQuery()) {
        while (row.next()) {
          lines.add(line(row));
        }
      }
      return lines;
    }
  }

  private static void execute(Connection plain, String sql) throws SQLException {
    try (Statement statement = plain.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  private static String line(ResultSet row) throws SQLException {
    List<String> values = new ArrayList<>();
    for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
      values.add(row.getString(i));
    }
    return values.toString();
  }
}
