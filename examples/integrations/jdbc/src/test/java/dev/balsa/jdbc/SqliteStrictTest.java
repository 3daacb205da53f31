// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.RandomAccessFile;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SqliteStrictTest extends StrictContract {
  SqliteStrictTest() {
    super(SqlDatabase.sqlite());
  }

  @Test
  void rollbackAndFailClausesAffectOnlyTheirCommand() throws Exception {
    Replica replica =
        strict(
            TABLE,
            "CREATE TRIGGER guard BEFORE DELETE ON t BEGIN SELECT RAISE(ROLLBACK, 'keep it'); END");
    List<String> results =
        replica.batch(
            log.write(INSERT, 1, "a"),
            log.write("INSERT OR FAIL INTO t VALUES (2, 'b'), (1, 'c')"),
            log.write(INSERT, 3, "c"),
            log.write("INSERT OR ROLLBACK INTO t VALUES (1, 'd')"),
            log.write("DELETE FROM t"),
            log.write(INSERT, 4, "d"));
    assertThat(results.get(4)).isEqualTo(VIOLATED + "keep it: raised by a trigger");
    assertThat(keep(replica.restart()).rows("SELECT id FROM t ORDER BY id"))
        .containsExactly("1", "3", "4");
  }

  @Test
  void deferredKeysAreCheckedPerCommand() throws Exception {
    Replica replica =
        strict(TABLE, "CREATE TABLE c (p REFERENCES t (id) DEFERRABLE INITIALLY DEFERRED)");
    String child = "INSERT INTO c VALUES (?)";
    assertThat(
            replica.batch(
                log.write(child, 1),
                log.write(INSERT, 1, "a"),
                log.command(db -> db.update(child, 2) + db.update(INSERT, 2, "b"))))
        .containsExactly(VIOLATED + "c.p: foreign key c.p to t", "1", "2");
    replica.onTime = db -> db.update(child, 3);
    assertThatThrownBy(() -> replica.batch(Replica.Log.time(NOON), log.write(INSERT, 3, "c")))
        .hasMessageContaining("foreign key c.p");
  }

  @Test
  void dataErrorsReject() throws Exception {
    Replica replica = strict("CREATE TABLE s (id INTEGER PRIMARY KEY, n INT) STRICT");
    assertThat(replica.write("INSERT INTO s (n) VALUES ('x')"))
        .isEqualTo(VIOLATED + "s.n: wrong type");
    assertThat(replica.write("INSERT INTO s (id) VALUES ('x')"))
        .startsWith(VIOLATED + "wrong type");
    assertThat(replica.select("SELECT abs(?)", Long.MIN_VALUE))
        .isEqualTo(VIOLATED + "value out of range");
    assertThat(replica.select("SELECT json(?)", "{")).isEqualTo(VIOLATED + "invalid JSON");
    assertThatThrownBy(() -> replica.write("DELETE FROM absent"))
        .hasMessageContaining("no such table");
  }

  @Test
  void anUpdateWhoseOrderANewIndexSetsIsNotRejected() throws Exception {
    Replica replica =
        keep(
            strict("CREATE TABLE q (n INT UNIQUE, k INT)", "INSERT INTO q VALUES (2, 2), (1, 1)")
                .restart("CREATE INDEX by_k ON q (k)"));
    assertThat(replica.write("UPDATE q SET n = ? WHERE k = ?", 2, 1)).startsWith(VIOLATED);
    assertThatThrownBy(() -> replica.write("UPDATE q SET n = n + 1 WHERE k BETWEEN 1 AND 2"))
        .hasMessageContaining("schema step 3");
  }

  @Test
  void eachEntryStartsWithoutALastRowidAndChanges() throws Exception {
    Replica replica = strict(TABLE);
    String counters = "SELECT last_insert_rowid() || ' ' || changes()";
    replica.onTime = db -> db.update("UPDATE t SET name = last_insert_rowid() WHERE id = 1");
    assertThat(
            replica.batch(
                log.command(db -> db.update(INSERT, 1, "a") + "" + db.rows(counters)),
                log.command(
                    db ->
                        db.update(INSERT + " ON CONFLICT DO UPDATE SET name = 'b'", 1, "a")
                            + ""
                            + db.rows(counters)),
                log.command(db -> db.rows(counters)),
                log.write(INSERT, 2, "c"),
                Replica.Log.time(NOON)))
        .containsExactly("1[1 1]", "1[0 1]", "[0 0]", "1");
    assertThat(replica.rows("SELECT name FROM t WHERE id = 1")).containsExactly("0");
    String firstUse = "UPDATE t SET name = changes() WHERE id = 3 RETURNING name";
    assertThat(replica.run(db -> db.update(INSERT, 3, "d") + "" + db.rows(firstUse)))
        .isEqualTo("1[1]");
    assertThat(strict("CREATE VIRTUAL TABLE s USING fts5(body)").select("SELECT changes()"))
        .startsWith(REFUSED);
  }

  @Test
  void nowIsReplicatedWhereverItComesFrom() throws Exception {
    Replica replica = strict("CREATE TABLE d (day TEXT)", "CREATE INDEX by_day ON d (date(day))");
    replica.batch(Replica.Log.time(NOON + 250));
    assertThat(replica.select("SELECT datetime(?, '+1 day')", "NoW"))
        .isEqualTo("2030-01-03 12:00:00");
    assertThat(replica.select("SELECT time(CAST('subsec' AS BLOB))")).isEqualTo("12:00:00.250");
    assertThat(replica.select("SELECT strftime('%s') - unixepoch('2030-01-02')"))
        .isEqualTo("43200");
    assertThat(replica.select("SELECT timediff('now', '2030-01-02')"))
        .isEqualTo("+0000-00-00 12:00:00.250");
    assertThat(
            replica.select(
                "SELECT date(0, 'unixepoch') || typeof(date('x')) || julianday('2000-01-01')"))
        .isEqualTo("1970-01-01null2451544.5");
    assertThat(replica.select("SELECT datetime('now', ?)", "localtime"))
        .startsWith(REFUSED + "the time zone");
    assertThat(replica.write("INSERT INTO d VALUES (?)", "now"))
        .startsWith(REFUSED + "'now' cannot");
    assertThat(replica.write("INSERT INTO d VALUES (datetime())")).isEqualTo("1");
  }

  @Test
  void strictModeEndsTheEffectOfConnectionSteps() throws Exception {
    Replica replica =
        strict(
            "PRAGMA recursive_triggers = ON",
            "CREATE TABLE f (id INTEGER PRIMARY KEY, parent)",
            "CREATE TRIGGER children AFTER DELETE ON f BEGIN DELETE FROM f WHERE parent = old.id; END",
            "INSERT INTO f VALUES (1, 0), (2, 1), (3, 2)",
            "CREATE TEMP TRIGGER once AFTER DELETE ON f BEGIN INSERT INTO f (parent) VALUES (9); END");
    replica.write("DELETE FROM f WHERE id = 1");
    assertThat(replica.rows("SELECT id FROM f")).containsExactly("3");
  }

  @Test
  void refusesToGenerateARowidAfterTheLargest() throws Exception {
    for (String key : List.of("", " AUTOINCREMENT")) {
      Replica replica = strict("CREATE TABLE r (id INTEGER PRIMARY KEY" + key + ", n)");
      assertThat(replica.write("INSERT INTO r (n) VALUES (1)")).isEqualTo("1");
      assertThat(replica.write("INSERT INTO r (id) VALUES (?)", Long.MAX_VALUE)).isEqualTo("1");
      assertThat(replica.write("INSERT INTO r (id) VALUES (?)", 5)).isEqualTo("1");
      assertThat(replica.write("INSERT INTO r (id) VALUES (?)", Optional.empty()))
          .contains("largest rowid");
      assertThat(replica.write("INSERT INTO r (n) VALUES (1)")).contains("largest rowid");
    }
  }

  @Test
  void numbersKeepTheirOldBindingUntilStrictMode() throws Exception {
    Replica replica = open(true, "CREATE TABLE n (v NOT NULL)");
    replica.batch(replica.settings(false));
    assertThat(replica.select("SELECT typeof(?)", new BigDecimal("100.00"))).isEqualTo("text");
    assertThat(replica.write("INSERT INTO n VALUES (?)", Double.NaN)).startsWith(VIOLATED + "n.v");
    replica.batch(replica.settings(true));
    assertThat(replica.select("SELECT ? / 8", new BigDecimal("100.00"))).isEqualTo("12.5");
    for (Object value :
        List.of(
            Float.NaN,
            BigInteger.TWO.pow(63),
            new BigDecimal("0.1234567890123456789"),
            LocalDate.MAX,
            '\ud800')) {
      assertThat(replica.select("SELECT ?", value)).startsWith("DECLINED: invalid-parameter");
    }
  }

  @Test
  void theCanonicalStateCoversTypesRowidsAndSequences() throws Exception {
    Set<String> hashes = new HashSet<>();
    List<String> rows =
        List.of(
            "(1, 1)",
            "(2, 1)",
            "(1, 1.0)",
            "(1, '1')",
            "(1, X'31')",
            "(1, NULL)",
            "(1, '')",
            "(1, X'')");
    Replica replica =
        strict("CREATE TABLE v (x)", "CREATE TABLE a (id INTEGER PRIMARY KEY AUTOINCREMENT)");
    for (String row : rows) {
      replica.run(
          db -> db.update("DELETE FROM v") + db.update("INSERT INTO v (rowid, x) VALUES " + row));
      hashes.add(replica.hash());
    }
    replica.run(db -> db.update("INSERT INTO a VALUES (NULL)") + db.update("DELETE FROM a"));
    hashes.add(replica.hash());
    assertThat(hashes).hasSize(rows.size() + 1);
  }

  @Test
  void aFullDiskIsAPassingFaultAndNoRejection() throws Exception {
    Replica replica = strict("PRAGMA max_page_count = 20", "CREATE TABLE b (v)");
    byte[] large = log.write("INSERT INTO b VALUES (zeroblob(200000))");
    assertThatThrownBy(() -> replica.batch(log.write("INSERT INTO b VALUES (1)"), large))
        .cause()
        .cause()
        .isInstanceOf(TransientStorageException.class);
    assertThat(replica.reopenAfterFailure()).isEqualTo(1);
    assertThat(replica.batch(large)).containsExactly("1");
    assertThat(replica.rows("SELECT length(v) FROM b")).containsExactly("200000");
  }

  @Test
  void reopensAfterAFailedFlush() throws Exception {
    Replica replica = strict(TABLE);
    Path wal = replica.context.directory().resolve("state.sqlite-wal");
    Path away = Files.move(wal, root.resolve("away"));
    assertThatThrownBy(replica.flush().toCompletableFuture()::join)
        .hasCauseInstanceOf(TransientStorageException.class);
    Files.move(away, wal);
    assertThat(replica.reopenAfterFailure()).isEqualTo(1);
    assertThat(replica.flush()).isCompletedWithValue(1L);
  }

  @Test
  void aReadReportsCorruption() throws Exception {
    Replica first = strict("CREATE TABLE b (v)");
    first.close();
    try (RandomAccessFile file =
        new RandomAccessFile(first.context.directory().resolve("state.sqlite").toFile(), "rw")) {
      file.seek(file.length() - 4096);
      file.write(new byte[4096]);
    }
    Replica replica =
        keep(new Replica(database, log, first.context.directory(), false, "CREATE TABLE b (v)"))
            .start();
    assertThatThrownBy(() -> replica.rows("SELECT v FROM b"))
        .hasCauseInstanceOf(CorruptDataException.class);
    assertThat(replica.context.reported()).singleElement().isInstanceOf(CorruptDataException.class);
  }

  @Test
  void anUnrecordedKeyOrTriggerDoesNotChangeAWriteSilently() throws Exception {
    for (String step :
        List.of(
            "CREATE UNIQUE INDEX one ON k (n)",
            "CREATE TRIGGER copy AFTER INSERT ON k BEGIN INSERT INTO t (name) VALUES (new.n); END")) {
      Replica replica = keep(strict(TABLE, "CREATE TABLE k (n)").restart(step));
      assertThat(replica.write("INSERT OR IGNORE INTO t VALUES (1, 'a')")).isEqualTo("1");
      assertThatThrownBy(() -> replica.write("INSERT OR IGNORE INTO k VALUES (1), (1)"))
          .hasMessageContaining("could change its effect");
    }
  }

  @Test
  void aClockDefaultWorksBesideADateCheckFromLevelFour() throws Exception {
    for (String kind : List.of("", " WITHOUT ROWID")) {
      Replica replica =
          strict(
              "CREATE TABLE d (id INT PRIMARY KEY, due CHECK (date(due) NOT NULL), made DEFAULT (date('now')))"
                  + kind,
              "CREATE INDEX by_day ON d (date(made))");
      String insert = "INSERT INTO d (id, due) VALUES (?, ?)";
      replica.batch(Replica.Log.time(NOON));
      assertThat(replica.write(insert, 1, "2031-01-01")).startsWith(REFUSED + "'now' cannot");
      replica.batch(Replica.Log.level(4));
      assertThat(replica.write(insert, 1, "2031-01-01")).isEqualTo("1");
      assertThat(replica.write("UPDATE d SET due = date('now', '+1 day')")).isEqualTo("1");
      assertThat(replica.write(insert, 2, "Now\0x")).startsWith(REFUSED + "'now' cannot");
      assertThat(replica.write("UPDATE d SET due = date(), made = 'now'")).startsWith(REFUSED);
      assertThat(
              replica.write(
                  "WITH n (i) AS (SELECT 2 UNION SELECT i + 1 FROM n WHERE i < 10100)"
                      + " INSERT INTO d (id, due) SELECT i, iif(i = 10100, 'now', 0) FROM n"))
          .startsWith(REFUSED);
      assertThat(replica.rows("SELECT due || ' ' || made FROM d"))
          .containsExactly("2030-01-03 2030-01-02");
    }
  }

  @Test
  void readsTheDatesThatSqliteWrites() throws Exception {
    Replica replica = raised(TABLE);
    Instant expected = Instant.parse("2030-01-02T12:00:00.500Z");
    for (String value :
        List.of(
            "datetime('2030-01-02 12:00:00.5', 'subsec')",
            "'2030-01-02T13:00:00.5+01:00'",
            "'2030-01-02T12:00:00.5Z'")) {
      assertThat(replica.queryInstant("SELECT " + value)).contains(expected);
    }
    assertThat(replica.map("SELECT julianday(?)", row -> row.getTimestamp(1), expected.toString()))
        .singleElement()
        .returns(expected, Timestamp::toInstant);
    assertThatThrownBy(() -> replica.queryInstant("SELECT 'never'"))
        .hasCauseInstanceOf(SQLException.class);
  }

  @Test
  void anErrorThatMayBeLocalNeverRejects() throws Exception {
    Replica replica = raised("CREATE VIRTUAL TABLE f USING fts5(body)");
    for (String sql :
        List.of("INSERT INTO f (f) VALUES ('newer')", "DELETE FROM f WHERE 'a' MATCH 'b'")) {
      replica.write("INSERT INTO f VALUES ('a')");
      assertThatThrownBy(() -> replica.write(sql)).hasMessageContaining("cannot run");
      replica.index = replica.reopenAfterFailure();
    }
  }

  private Replica withStaleIndex() throws Exception {
    Replica replica =
        raised(
            "CREATE TABLE pages (id INTEGER PRIMARY KEY, body TEXT UNIQUE)",
            "CREATE VIRTUAL TABLE words USING fts5(body, content='pages', content_rowid='id')");
    replica.write("INSERT INTO words (rowid, body) VALUES (5, 'hello')");
    return replica;
  }

  @Test
  void aStaleFullTextIndexFailsAReadAndHaltsACommandThatCatchesIt() throws Exception {
    Replica replica = withStaleIndex();
    String search = "SELECT body FROM words('hello')";
    assertThatThrownBy(() -> replica.read(db -> db.rows(search)))
        .hasMessageContaining("missing row");
    assertThat(replica.context.reported()).isEmpty();
    assertThat(replica.write("INSERT INTO pages VALUES (1, 'a')")).isEqualTo("1");
    Replica.Body catching =
        db -> {
          try {
            return db.rows(search);
          } catch (IllegalStateException e) {
            return "caught";
          }
        };
    assertThatThrownBy(() -> replica.run(catching))
        .hasMessageContaining("missing row")
        .satisfies(halt -> assertThat(database.dialect.faultIn(halt)).isNull());
  }

  @Test
  void inconsistentVirtualTablesAreNoCorruptionAndHideNone() throws Exception {
    Replica replica =
        raised(
            "CREATE VIRTUAL TABLE f USING fts5(body)",
            "CREATE VIRTUAL TABLE g USING fts4(body)",
            "CREATE VIRTUAL TABLE r USING rtree(id, low, high)",
            "CREATE TABLE k (id INTEGER PRIMARY KEY, v TEXT UNIQUE)",
            "INSERT INTO k VALUES (1, 'findable')",
            "INSERT INTO f VALUES ('a'); INSERT INTO g VALUES ('a'); INSERT INTO r VALUES (1, 1, 2)");
    replica.write("UPDATE f_content SET c0 = 'b'");
    replica.write("UPDATE g_content SET c0body = 'b'");
    String readable = replica.hash();
    replica.write("UPDATE r_node SET data = unhex('0000ffff' || substr(hex(data), 9))");
    assertThat(replica.hash()).isNotEqualTo(readable).isEqualTo(replica.hash());

    Path directory = replica.checkpointTo(root.resolve("checkpoint"));
    replica.verifyCheckpoint(directory);
    Path file = directory.resolve(database.dialect.fileName);
    byte[] bytes = Files.readAllBytes(file);
    byte[] wrongKey = bytes.clone();
    wrongKey[new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf("findable")]++;
    byte[] wrongFreeList = bytes.clone();
    wrongFreeList[39]++;
    wrongFreeList[35] = 2;
    for (byte[] corrupt : List.of(wrongKey, wrongFreeList)) {
      Files.write(file, corrupt);
      assertThatThrownBy(() -> replica.verifyCheckpoint(directory))
          .isInstanceOf(CorruptDataException.class);
    }
  }

  @Test
  void refusesPragmaTablesWhereverTheyStand() throws Exception {
    Replica replica = strict("CREATE TABLE h (pragma_header)");
    assertThat(replica.select("SELECT page_count FROM h, pragma_page_count")).startsWith(REFUSED);
    assertThat(replica.select("SELECT file FROM main.pragma_database_list")).startsWith(REFUSED);
    assertThat(replica.select("SELECT pragma_header FROM h")).isEmpty();
  }

  @Test
  void aMalformedFullTextSearchRejectsItsCommand() throws Exception {
    Replica replica =
        strict("CREATE VIRTUAL TABLE f USING fts5(body)", "INSERT INTO f VALUES ('a')");
    for (String search : List.of("a-b", "*", "")) {
      assertThat(replica.select("SELECT body FROM f WHERE f MATCH ?", search))
          .isEqualTo(VIOLATED + "invalid pattern");
    }
    assertThat(replica.write("INSERT INTO f (rowid) VALUES (1)")).startsWith(VIOLATED + "F: ");
    assertThatThrownBy(() -> replica.select("SELECT absent FROM f WHERE f MATCH 'a'"))
        .hasMessageContaining("no such column");
  }
}
