// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.TableHashes;
import dev.balsa.jdbc.sqlite.SqliteSpace;
import dev.balsa.jdbc.sqlite.SqliteState;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Space, conversion, import and installation of SQLite's file. */
@Tag("slow")
class SqliteFilesTest {
  private static final String NOTES = "CREATE TABLE notes (body TEXT)";
  private static final String GAPS = "INSERT INTO notes (rowid, body) VALUES (7, 'a'), (40, 'b')";
  private static final String ROWIDS = "SELECT rowid || body FROM notes ORDER BY rowid";

  @TempDir Path directory;
  private final Replica.Log log = new Replica.Log();
  private final List<Replica> replicas = new ArrayList<>();

  @AfterEach
  void close() {
    replicas.forEach(Replica::close);
  }

  private Replica replica(String name, String... steps) throws IOException {
    Replica replica = new Replica(SqlDatabase.sqlite(), log, directory.resolve(name), true, steps);
    replicas.add(replica);
    return replica;
  }

  private Path fileOf(String name) {
    return directory.resolve(name).resolve("state.sqlite");
  }

  private static Connection plain(Path file, String... statements) throws SQLException {
    Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
    try (var statement = connection.createStatement()) {
      for (String text : statements) {
        statement.executeUpdate(text);
      }
    }
    return connection;
  }

  private static long vacuumMode(Path file) throws SQLException {
    try (Sql sql = new Sql(plain(file))) {
      return SqliteSpace.number(sql, "PRAGMA auto_vacuum");
    }
  }

  @Test
  void deletedRowsLeaveTheFileAndItsCheckpoints() throws Exception {
    Replica replica = replica("a", NOTES, "CREATE INDEX by_body ON notes (body)").start();
    // In a scattered order, so that rows move between pages.
    replica.write(
        "INSERT INTO notes (rowid, body) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20010)"
            + " SELECT i * 7919 % 20011, printf('card-%d-%.*c', i % 2, i * 31 % 200, 'x') FROM n");
    replica.write("DELETE FROM notes WHERE body LIKE 'card-1-%'");
    Path checkpoint = replica.checkpointTo(directory.resolve("half"));
    replica.verifyCheckpoint(checkpoint);
    String bytes = Files.readString(fileOf("half"), ISO_8859_1);
    assertThat(
            Pattern.compile("card-\\d-")
                .matcher(bytes)
                .results()
                .map(MatchResult::group)
                .distinct())
        .containsExactly("card-0-");
    Replica other = replica("b", NOTES).start();
    other.install(checkpoint, replica.index);
    assertThat(other.hash()).isEqualTo(replica.hash());

    assertThat(Files.size(fileOf("a"))).isGreaterThan(2 << 20);
    replica.write("DELETE FROM notes");
    assertThat(Files.size(fileOf("a"))).isLessThan(100_000);
  }

  /** Page 2 is the table's root. Offset 8 holds its last child, and offset 3 its count of cells. */
  @ParameterizedTest
  @CsvSource({"8, 2", "8, 1000000", "8, -1", "3, -1", "5, -1", "12, -1"})
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void scrubbingLeavesACorruptTreeToTheVerification(int offset, int value) throws Exception {
    Path file = directory.resolve("corrupt.sqlite");
    String fill = "INSERT INTO notes VALUES (zeroblob(3000)), (zeroblob(3000)), (zeroblob(3000))";
    plain(file, NOTES, fill, "CREATE TABLE balsa_state (id)").close();
    byte[] bytes = Files.readAllBytes(file);
    ByteBuffer.wrap(bytes).putInt(4096 + offset, value);
    Files.write(file, bytes);

    SqliteSpace.scrub(file);

    SqlDatabase sqlite = SqlDatabase.sqlite();
    assertThat(sqlite.dialect.faultIn(catchThrowable(() -> sqlite.dialect.verify(file))))
        .isInstanceOf(CorruptDataException.class);
  }

  /** Returns the hash of a database that it leaves as an earlier release would. */
  private String released(String name) throws Exception {
    Replica first = replica(name, NOTES).start();
    first.close();
    plain(
            fileOf(name),
            "PRAGMA auto_vacuum = NONE",
            "VACUUM",
            GAPS,
            "CREATE TABLE gone (id INTEGER PRIMARY KEY AUTOINCREMENT)",
            "DROP TABLE gone",
            "CREATE VIRTUAL TABLE words USING fts5(body)",
            "INSERT INTO words (rowid, body) VALUES (9, 'word')")
        .close();
    assertThat(vacuumMode(fileOf(name))).isZero();
    SqlDatabase sqlite = SqlDatabase.sqlite();
    return Replica.hash(
        new SqliteState(
            sqlite.dialect, sqlite.dialect.connect(fileOf(name)), false, TableHashes.OFF));
  }

  @Test
  void aReleasedFileIsConvertedWithItsRowidsAtAStartAndAnInstall() throws Exception {
    String hash = released("a");
    Files.copy(
        fileOf("a"), Files.createDirectory(directory.resolve("old")).resolve("state.sqlite"));
    Files.writeString(SqliteSpace.copyOf(fileOf("a")), "left by a crash");
    Replica installed = replica("b", NOTES).start();
    installed.install(directory.resolve("old"), 1);

    for (Replica replica : List.of(replica("a", NOTES).start(), installed)) {
      assertThat(replica.rows(ROWIDS)).containsExactly("7a", "40b");
      assertThat(replica.hash()).isEqualTo(hash);
      assertThat(vacuumMode(replica.context.directory().resolve("state.sqlite"))).isEqualTo(2);
    }
    assertThat(SqliteSpace.copyOf(fileOf("a"))).doesNotExist();
  }

  @Test
  void aFileIsConvertedWithItsWalButNotUnderAnotherConnection() throws Exception {
    released("a");
    Files.createDirectory(directory.resolve("killed"));
    try (Connection open = plain(fileOf("a"), "INSERT INTO notes VALUES ('c')")) {
      assertThat(open.isClosed()).isFalse();
      for (String suffix : List.of("", "-wal")) {
        Files.copy(
            SqliteSpace.sibling(fileOf("a"), suffix),
            SqliteSpace.sibling(fileOf("killed"), suffix));
      }
      assertThat(replica("a", NOTES).start().rows(ROWIDS)).containsExactly("7a", "40b", "41c");
      assertThat(vacuumMode(fileOf("a"))).isZero();
    }
    assertThat(replica("killed", NOTES).start().rows(ROWIDS)).containsExactly("7a", "40b", "41c");
    assertThat(vacuumMode(fileOf("killed"))).isEqualTo(2);
  }

  @Test
  void anInstallLeavesAStrayFolderAlone() throws Exception {
    Replica source = replica("a", NOTES).start();
    source.write(GAPS);
    Replica target = replica("b", NOTES).start();
    Path stray = Files.createDirectories(directory.resolve("b/saved/inner"));
    target.install(source.checkpointTo(directory.resolve("checkpoint")), source.index);
    assertThat(target.rows(ROWIDS)).containsExactly("7a", "40b");
    assertThat(stray).exists();
  }

  @Test
  void temporaryFilesGoToTheMachinesDirectory() throws Exception {
    assumeTrue(System.getenv("TMPDIR") == null && System.getenv("SQLITE_TMPDIR") == null);
    replica("it's", NOTES).start();
    try (Sql other = new Sql(DriverManager.getConnection("jdbc:sqlite::memory:"))) {
      assertThat(other.strings("PRAGMA temp_store_directory"))
          .containsExactly(directory.resolve("it's").toString());
      other.execute("PRAGMA temp_store_directory = '" + directory + "'");
      replica("second", NOTES).start();
      assertThat(other.strings("PRAGMA temp_store_directory"))
          .containsExactly(directory.toString());
      other.execute("PRAGMA temp_store_directory = ''");
    }
  }

  private Replica imported(Path source, String... steps) throws IOException {
    Replica replica = replica("a", steps);
    replica.beforeImport(Optional.of(source));
    return replica.start();
  }

  private Path application(String... statements) throws SQLException {
    Path file = directory.resolve("my app.db");
    plain(file, statements).close();
    return file;
  }

  @ParameterizedTest
  @ValueSource(strings = {"journal_mode = DELETE", "journal_mode = WAL", "auto_vacuum = FULL"})
  void anImportRunsOnlyTheStepsThatTheFileLacksAndLeavesItAsItIs(String mode) throws Exception {
    Path source =
        application(
            "PRAGMA " + mode,
            "create table NOTES(body text, seen int)",
            "INSERT INTO notes (rowid, body) VALUES (7, 'a'), (40, 'b')",
            "CREATE TABLE undeclared (name TEXT UNIQUE)",
            "INSERT INTO undeclared VALUES ('x')");
    byte[] before = Files.readAllBytes(source);
    String[] steps = {
      NOTES,
      GAPS,
      "ALTER TABLE notes ADD seen INT",
      "CREATE TABLE added (a)",
      "INSERT INTO added VALUES (1)"
    };
    imported(source, steps).close(); // as a crash before the log knows the group

    Replica replica = imported(source, steps);

    assertThat(replica.index).isEqualTo(1);
    assertThat(replica.rows(ROWIDS)).containsExactly("7a", "40b");
    assertThat(replica.rows("SELECT a FROM added")).containsExactly("1");
    replica.batch(replica.settings(true));
    assertThat(replica.write("INSERT INTO undeclared VALUES ('x')")).contains("undeclared.name");
    assertThat(source).hasBinaryContent(before);
    assertThat(directory).isDirectoryNotContaining("glob:**.db-*");

    replica.close();
    assertThatThrownBy(() -> imported(source, steps)).hasMessageContaining("holds other data");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ANALYZE", "VACUUM"})
  void allDefinitionsOfAFileAreASchemaForItsImportAndForNewMembers(String last) throws Exception {
    Path source =
        application(
            "CREATE TABLE notes_content (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT UNIQUE)",
            "CREATE VIRTUAL TABLE notes USING fts5(body, content = notes_content)",
            "CREATE VIRTUAL TABLE words USING fts5vocab(notes, row)",
            "CREATE TABLE old_content (body)",
            "CREATE VIRTUAL TABLE old USING fts4(content=old_content)",
            "CREATE VIRTUAL TABLE boxes USING rtree(id, low, high)",
            "INSERT INTO notes_content VALUES (7, 'a'); DELETE FROM notes_content",
            "ANALYZE");
    plain(source, last).close();
    String printed;
    try (Sql file = new Sql(plain(source))) {
      printed =
          String.join(";\n", file.strings("SELECT sql FROM sqlite_master WHERE sql NOT NULL"));
    }
    assertThat(printed).contains("sqlite_sequence", "sqlite_stat1", "notes_data");

    Replica replica = imported(source, printed);
    replica.batch(replica.settings(true), Replica.Log.level(5));
    assertThat(replica.select("INSERT INTO notes_content (body) VALUES ('b') RETURNING id"))
        .isEqualTo("8");
    Replica member = replica("b", printed).start();
    member.install(replica.checkpointTo(directory.resolve("checkpoint")), replica.index);
    assertThat(member.hash()).isEqualTo(replica.hash());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CREATE TABLE bad (n REFERENCES notes (body))|foreign key mismatch",
        "CREATE TABLE bad (n REFERENCES gone)|no such table: main.gone",
        "CREATE TABLE bad (id PRIMARY KEY, n REFERENCES bad); INSERT INTO bad VALUES (1, 2)|PRAGMA foreign_key_check",
        "CREATE TABLE bad (n); CREATE TRIGGER g AFTER UPDATE OF n ON bad BEGIN SELECT mine(); END|no such function: mine"
      })
  void anImportRefusesATableAtWhichTheGroupWouldHalt(String statements, String cause)
      throws Exception {
    Path source = application(NOTES, statements);
    assertThatThrownBy(() -> imported(source, NOTES))
        .hasMessageContainingAll("the table ", "bad", cause, "the file");
    assertThat(directory.resolve("a")).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "notes_content|fts5(body, content = 'notes_content')",
        "notes_content|fts4(body, content=notes_content)",
        "notes_docsize|fts5(body, columnsize = 0)"
      })
  void aTableWithTheNameOfAShadowTableWorksFromLevelFive(String table, String module)
      throws Exception {
    String[] steps = {
      "CREATE TABLE " + table + " (body TEXT UNIQUE, stars INTEGER)",
      "CREATE VIRTUAL TABLE notes USING " + module,
      "CREATE TRIGGER g AFTER INSERT ON "
          + table
          + " BEGIN INSERT INTO notes (rowid, body) VALUES (new.rowid, new.body); END"
    };
    String insert = "INSERT INTO " + table + " VALUES ('word', 1)";
    Replica old = replica("old", steps).start();
    old.batch(old.settings(true), Replica.Log.level(4));
    assertThatThrownBy(() -> old.write(insert)).hasMessageContaining("no such table");

    Replica replica = replica("a", steps).start();
    replica.batch(replica.settings(true), Replica.Log.level(4), log.command(machine -> 0));
    replica.batch(Replica.Log.level(5));
    assertThat(replica.write(insert)).isEqualTo("1");
    assertThat(replica.write(insert)).contains("duplicate key");
    assertThat(replica.select("SELECT rowid FROM notes WHERE notes MATCH 'word'")).isEqualTo("1");
    assertThat(replica.describeState()).contains(table + "|word|1");
    String hash = replica.hash();
    replica.write("UPDATE " + table + " SET stars = 2");
    assertThat(replica.hash()).isNotEqualTo(hash);
  }

  @Test
  void anImportIncludesTheWalOfItsSource() throws Exception {
    Path source = application("PRAGMA journal_mode = WAL", NOTES);
    try (Connection open = plain(source, GAPS)) {
      assertThat(open.isClosed()).isFalse();
      assertThat(imported(source, NOTES).rows(ROWIDS)).containsExactly("7a", "40b");
    }
  }

  @Test
  void aRefusedImportNamesTheCauseAndChangesNothing() throws Exception {
    Files.createDirectory(directory.resolve("a"));
    Path file = Files.move(application(NOTES, GAPS), fileOf("a"));
    byte[] before = Files.readAllBytes(file);
    for (String step : List.of("CREATE TABLE", "CREATE TABLE IF NOT EXISTS")) {
      assertThatThrownBy(() -> imported(file, step + " notes (body TEXT, seen INT)"))
          .hasMessageContaining("lacks [column notes.seen]");
    }
    assertThat(file).hasBinaryContent(before);
    assertThat(imported(file, NOTES).rows(ROWIDS)).containsExactly("7a", "40b");
  }

  @Test
  void anImportRefusesWhatCannotBeReplicated() throws Exception {
    assertThatThrownBy(() -> imported(directory.resolve("none")))
        .hasMessageContaining("not a file");
    assertThatThrownBy(() -> imported(Files.writeString(directory.resolve("text"), "no database")))
        .hasMessageContaining("not a database");
    assertThatThrownBy(() -> imported(application())).hasMessageContaining("has no table");
    Path deferred =
        application("CREATE TABLE t (a PRIMARY KEY, b REFERENCES t DEFERRABLE INITIALLY DEFERRED)");
    assertThatThrownBy(() -> imported(deferred)).hasMessageContaining("DEFERRED");
    Path random = application("DROP TABLE t", "CREATE TABLE t (a DEFAULT (random()))");
    assertThatThrownBy(() -> imported(random)).hasMessageContaining("not deterministic");
    assertThat(directory.resolve("a")).isEmptyDirectory();
  }
}
