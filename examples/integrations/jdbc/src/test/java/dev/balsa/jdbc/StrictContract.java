// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.StepRules;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.spi.CorruptDataException;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Rejections, determinism, parameters and the hooks for the host, on both SQL databases. */
@Timeout(300)
abstract class StrictContract {
  static final String TABLE = "CREATE TABLE t (id BIGINT PRIMARY KEY, name VARCHAR(9) UNIQUE)";
  static final String INSERT = "INSERT INTO t (id, name) VALUES (?, ?)";
  static final String VIOLATED = "CONSTRAINT_VIOLATED: ";
  static final String REFUSED = "DECLINED: refused-sql: ";
  static final long NOON = Instant.parse("2030-01-02T12:00:00Z").toEpochMilli();

  @TempDir Path root;
  final SqlDatabase database;
  final Replica.Log log = new Replica.Log();
  private final List<Replica> replicas = new ArrayList<>();

  StrictContract(SqlDatabase database) {
    this.database = database;
  }

  @AfterEach
  void closeReplicas() {
    replicas.forEach(Replica::close);
  }

  /** A new member, in a group without settings. */
  Replica open(boolean isStrict, String... steps) throws IOException {
    return keep(new Replica(database, log, root.resolve("m" + replicas.size()), isStrict, steps))
        .start();
  }

  /** A member without the preset, in a strict group. */
  Replica strict(String... steps) throws IOException {
    Replica replica = open(false, steps);
    replica.batch(replica.settings(true));
    return replica;
  }

  /** As {@link #strict}, at feature level 4. */
  Replica raised(String... steps) throws IOException {
    Replica replica = strict(steps);
    replica.batch(Replica.Log.level(4));
    return replica;
  }

  Replica keep(Replica replica) {
    replicas.add(replica);
    return replica;
  }

  @Test
  void aViolationUndoesItsCommandAloneAndARetryGetsTheSameAnswer() throws Exception {
    Replica replica = strict(TABLE);
    byte[] twice = log.keyed('k', db -> db.update(INSERT, 2, "b") + db.update(INSERT, 3, "a"));
    List<String> results =
        replica.batch(
            log.write(INSERT, 1, "a"),
            twice,
            log.write(INSERT, 4, "b"),
            log.write(INSERT, 4, "c"),
            log.write("DELETE FROM t WHERE id = 1"));
    assertThat(results.get(1)).isEqualToIgnoringCase(VIOLATED + "t.name: duplicate key in t.name");
    assertThat(results.get(3)).isEqualToIgnoringCase(VIOLATED + "t.id: duplicate key in t.id");
    replica = keep(replica.restart());
    assertThat(replica.batch(twice)).containsExactly(results.get(1));
    assertThat(replica.rows("SELECT id FROM t")).containsExactly("4");
  }

  @Test
  void namesConstraintsAlikeBeforeAndAfterARestart() throws Exception {
    Replica replica =
        strict(
            "CREATE TABLE p (id INT PRIMARY KEY)",
            "CREATE TABLE c (a INT, b INT NOT NULL, d INT CHECK (d > 0), e INT, f INT, p INT, CONSTRAINT one_a UNIQUE (a), CONSTRAINT small_e CHECK (e < 5), CONSTRAINT to_p FOREIGN KEY (p) REFERENCES p (id))",
            "CREATE UNIQUE INDEX one_f ON c (f)",
            "ALTER TABLE c ADD COLUMN g INT",
            "INSERT INTO p VALUES (1)",
            "INSERT INTO c (a, b, f, p) VALUES (1, 1, 1, 1)");
    Map<String, String> cases =
        Map.of(
            "INSERT INTO c (a, b) VALUES (1, 1)", "one_a: duplicate key in c.a",
            "INSERT INTO c (f, b) VALUES (1, 1)", "one_f: duplicate key in c.f",
            "INSERT INTO c (a) VALUES (2)",
                database.dialect.isH2() ? "b: NULL in b" : "c.b: NULL in c.b",
            "UPDATE c SET d = 0", "d > 0: a CHECK constraint is false",
            "UPDATE c SET e = 5", "small_e: a CHECK constraint is false",
            "UPDATE c SET p = 2", "to_p: foreign key c.p to p",
            "DELETE FROM p", "to_p: foreign key c.p to p");
    for (int round = 0; round < 2; round++, replica = keep(replica.restart())) {
      for (Map.Entry<String, String> each : cases.entrySet()) {
        assertThat(replica.write(each.getKey())).isEqualToIgnoringCase(VIOLATED + each.getValue());
      }
    }
  }

  @Test
  void aCaughtViolationStillRejectsAndMayBeTranslated() throws Exception {
    Replica replica = strict(TABLE, "INSERT INTO t VALUES (1, 'a')");
    for (boolean translates : List.of(false, true)) {
      String result =
          replica.run(
              db -> {
                try {
                  return db.update(INSERT, 2, "b") + db.update(INSERT, 1, "c");
                } catch (RejectedException e) {
                  if (translates) {
                    throw RejectedException.of("taken", "");
                  }
                  return "ignored";
                }
              });
      assertThat(result).startsWith(translates ? "DECLINED: taken" : VIOLATED);
    }
    assertThat(replica.rows("SELECT id FROM t")).containsExactly("1");
  }

  @Test
  void aWriteThatDidNotRunIsNotRepeatedByALaterUndo() throws Exception {
    Replica replica = open(true, TABLE);
    List<String> results =
        replica.batch(
            replica.settings(false),
            log.command(
                db -> {
                  try {
                    return db.update(INSERT, 1);
                  } catch (IllegalArgumentException e) {
                    return "caught";
                  }
                }),
            log.command(StrictContract::writeAndDecline),
            log.write(INSERT, 1, "a"));
    assertThat(results).containsExactly("caught", "DECLINED: no", "1");
  }

  @Test
  void withoutStrictModeApplyCanRejectButAViolationStops() throws Exception {
    Replica replica = open(true, TABLE, "CREATE TABLE b (v VARBINARY)");
    byte[] reused = {1};
    List<String> results =
        replica.batch(
            log.command(db -> db.update("INSERT INTO b VALUES (?)", (Object) reused) + reused[0]++),
            replica.settings(false),
            log.command(StrictContract::writeAndDecline),
            log.write(INSERT, 1, "a"));
    assertThat(results).containsExactly("2", "DECLINED: no", "1");
    assertThat(replica.rows("SELECT COUNT(*) FROM b WHERE v = X'01'")).containsExactly("1");
    assertThatThrownBy(() -> replica.write(INSERT, 1, "a"))
        .hasMessageContaining("cannot run INSERT");
    assertThat(replica.flush()).isCompletedExceptionally();
    assertThat(replica.reopenAfterFailure()).isIn(0L, 4L); // H2 returns to its last dump
    assertThat(replica.flush()).isCompleted();
  }

  static Object writeAndDecline(Replica db) {
    db.update(INSERT, 1, "declined");
    throw RejectedException.of("no", "");
  }

  @Test
  void undoesACommandAfterMoreWritesThanTheJournalKeeps() throws Exception {
    Replica replica = strict(TABLE);
    String large = "x".repeat(17 << 20);
    Replica.Body overflow = db -> db.update("DELETE FROM t WHERE name = ?", large);
    assertThat(
            replica.batch(
                log.write(INSERT, 2, "b"),
                log.command(db -> overflow.run(db) + "" + db.update(INSERT, 3, "c")),
                log.write(INSERT, 4, "d"),
                log.command(db -> overflow.run(db) + "" + writeAndDecline(db))))
        .containsExactly("1", "01", "1", "DECLINED: no");
    assertThat(replica.rows("SELECT id FROM t ORDER BY id")).containsExactly("2", "3", "4");
  }

  @Test
  void anUpgradedMemberRejectsOnlyWhatItsNewStepsCannotCause() throws Exception {
    Replica old = strict(TABLE, "INSERT INTO t VALUES (1, 'a')");
    String answer = old.write(INSERT, 2, "a");
    Replica upgraded =
        keep(
            old.restart(
                "ALTER TABLE t ADD COLUMN note VARCHAR DEFAULT 'new' NOT NULL",
                "CREATE INDEX by_note ON t (note, name DESC)",
                "CREATE VIEW v AS SELECT id FROM t",
                "CREATE TABLE u (id INT PRIMARY KEY, t BIGINT REFERENCES t (id))",
                "CREATE UNIQUE INDEX one_t ON u (t)",
                "INSERT INTO u VALUES (1, 1)"));
    assertThat(upgraded.write(INSERT, 2, "a")).startsWith(VIOLATED).isEqualTo(answer);
    for (String sql :
        List.of("UPDATE t SET note = NULL", "INSERT INTO u VALUES (1, NULL)", "DELETE FROM t")) {
      assertThatThrownBy(() -> upgraded.write(sql))
          .hasMessageContaining("had not recorded at this index");
      upgraded.index = upgraded.reopenAfterFailure();
    }
    Replica stricter = keep(upgraded.restart("CREATE UNIQUE INDEX one_note ON t (note)"));
    assertThatThrownBy(() -> stricter.write(INSERT, 2, "b"))
        .hasMessageContaining("had not recorded");
    stricter.index = stricter.reopenAfterFailure();
    assertThat(stricter.batch(stricter.settings(true), log.write(INSERT, 2, "b")).get(0))
        .startsWithIgnoringCase(VIOLATED + "one_note");
  }

  @Test
  void thePresetRefusesTheClockInTheSchemaOfAMachineWithoutTime() {
    Schema schema =
        new Schema(
            database.dialect, List.of("CREATE TABLE c (made TIMESTAMP DEFAULT CURRENT_TIMESTAMP)"));
    assertThatThrownBy(() -> new StepRules(schema, false).check(0, true))
        .hasMessageContaining("implement Timed");
  }

  @Test
  void aMemberThatLacksARecordedStepDoesNotReject() throws Exception {
    Replica replica = open(false, TABLE);
    replica.batch(
        Replica.Log.settings(true, List.of(replica.schemaFingerprints().get(0), 7L)),
        log.write(INSERT, 1, "a"));
    assertThatThrownBy(() -> replica.write(INSERT, 1, "a"))
        .hasMessageContaining("start it with the group's schema");
  }

  @Test
  void aMemberWithoutARecordedConstraintDoesNotApplyWhatTheOthersReject() throws Exception {
    String loose = "CREATE TABLE t (id BIGINT, name VARCHAR(9))";
    for (Replica others :
        List.of(open(false, TABLE), open(false, loose, "CREATE UNIQUE INDEX one ON t (name)"))) {
      Replica wiped = open(false, loose);
      wiped.batch(others.settings(true));
      assertThatThrownBy(() -> wiped.write(INSERT, 1, "a"))
          .hasMessageContaining("has not run the schema step");
    }
    Replica rolledBack = open(false, loose);
    rolledBack.batch(
        open(false, loose, "ALTER TABLE t ADD note INT", "CREATE INDEX i ON t (note)")
            .settings(true));
    assertThat(rolledBack.write(INSERT, 1, "a")).isEqualTo("1");
  }

  @Test
  void aCommandDoesNotReadAViewThatOnlyThisMemberHasRedefined() throws Exception {
    Replica replica =
        keep(
            strict(TABLE, "CREATE VIEW v AS SELECT 1 AS n")
                .restart("DROP VIEW v; CREATE VIEW v AS SELECT 2 AS n"));
    assertThat(replica.write(INSERT, 1, "a")).isEqualTo("1");
    assertThat(replica.rows("SELECT n FROM v")).containsExactly("2");
    assertThatThrownBy(() -> replica.select("SELECT n FROM v"))
        .hasMessageContaining("schema step 3");
    replica.index = replica.reopenAfterFailure();
    replica.batch(replica.settings(true));
    assertThat(replica.select("SELECT n FROM v")).isEqualTo("2");
  }

  @Test
  void theClockIsTheReplicatedTimeAlsoInDefaultsAndViewsAndWhenWritesAreRepeated()
      throws Exception {
    Replica replica =
        strict(
            TABLE,
            "CREATE TABLE c (id INT, made TIMESTAMP DEFAULT CURRENT_TIMESTAMP)",
            "CREATE VIEW today AS SELECT CURRENT_DATE AS d");
    assertThat(replica.write("INSERT INTO c (id) VALUES (0)"))
        .startsWith(REFUSED)
        .contains("implement Timed");
    assertThat(replica.write("INSERT INTO c VALUES (0, NULL)")).isEqualTo("1");
    replica.batch(
        Replica.Log.time(NOON),
        log.write("INSERT INTO c (id) VALUES (1)"),
        Replica.Log.time(NOON + 1000),
        log.command(StrictContract::writeAndDecline));
    replica = keep(replica.restart());
    replica.write("INSERT INTO c (id) VALUES (2)");
    assertThat(replica.rows("SELECT made FROM c ORDER BY id"))
        .containsExactly("null", "2030-01-02 12:00:00", "2030-01-02 12:00:01");
    assertThat(replica.select("SELECT d FROM today")).isEqualTo("2030-01-02");
    assertThat(replica.select("SELECT CURRENT_TIME")).startsWith("12:00:01");
  }

  @Test
  void theClockAdvancesInReadsAndNowhereElse() throws Exception {
    Replica replica = strict("CREATE VIEW today AS SELECT CURRENT_DATE AS d");
    replica.batch(Replica.Log.time(NOON));
    String today = "SELECT d FROM today";
    for (int days = 0; days < 3; days++) {
      assertThat(replica.readAt(NOON + days * 86_400_000L, db -> db.rows(today)))
          .isEqualTo(List.of("2030-01-0" + (2 + days)));
    }
    assertThat(replica.rows(today)).containsExactly("2030-01-02");
    assertThat(replica.select(today)).isEqualTo("2030-01-02");
  }

  @Test
  void commandsAndDeadlinesReadExactlyFromTheLevelOnAlsoAfterARestartOrInstall() throws Exception {
    Replica replica = strict(TABLE);
    Replica.Body instant = db -> db.queryInstant("SELECT ?", Instant.MAX).orElseThrow();
    Instant saturated = Instant.ofEpochMilli(Long.MAX_VALUE);
    assertThat(replica.read(instant)).isEqualTo(Instant.MAX);
    assertThat(instant.run(replica)).isEqualTo(saturated); // as in nextDeadline
    assertThat(replica.batch(log.command(instant), Replica.Log.level(4), log.command(instant)))
        .containsExactly(saturated.toString(), Instant.MAX.toString());

    Replica joiner = open(false, TABLE);
    joiner.install(replica.checkpointTo(root.resolve("checkpoint")), replica.index);
    joiner.index = replica.index;
    for (Replica member : List.of(joiner, keep(replica.restart()))) {
      assertThat(member.run(instant)).isEqualTo(Instant.MAX.toString());
    }
  }

  @Test
  void anInvalidValueHaltsBelowLevelFourAndThenRejectsWithOrWithoutStrictMode() throws Exception {
    List<String> invalid =
        database.dialect.isH2()
            ? List.of(
                "SELECT (SELECT x FROM SYSTEM_RANGE(1, 2))",
                "SELECT REGEXP_REPLACE('a', 'a', '$9')",
                "SELECT STRINGDECODE('\\x')",
                "SELECT DATEADD(YEAR, 2000000000, DATE '2030-01-02')",
                "SELECT x FROM SYSTEM_RANGE(1, 2, 0)",
                "SELECT 1 WHERE DATE '2030-01-02' = 1",
                "SELECT SIGNAL('45000', 'no')")
            : List.of(
                "SELECT ntile(0) OVER ()",
                "SELECT json_object('a')",
                "SELECT median('x')",
                "SELECT 1" + " + 1".repeat(1_001));
    for (boolean isStrict : List.of(false, true)) {
      Replica replica = open(false, TABLE);
      replica.batch(replica.settings(isStrict));
      replica.flush().toCompletableFuture().join();
      for (String sql : invalid) {
        assertThatThrownBy(() -> replica.select(sql)).hasMessageContaining("cannot run");
        replica.index = replica.reopenAfterFailure();
      }
      replica.batch(Replica.Log.level(4));
      invalid.forEach(sql -> assertThat(replica.select(sql)).startsWith(VIOLATED));
      assertThatThrownBy(() -> replica.select("SELECT absent FROM t"))
          .hasMessageContaining("cannot run");
    }
  }

  @Test
  void refusedSqlRejectsItsCommandEvenFromStepsThatRanBeforeStrictMode() throws Exception {
    Replica replica =
        strict(
            "CREATE TABLE r (id INT, n DOUBLE DEFAULT (RANDOM()))",
            "CREATE VIEW dice AS SELECT RANDOM() AS n",
            "CREATE VIEW above AS SELECT n FROM dice");
    for (String sql :
        List.of(
            "SELECT RANDOM()",
            "SELECT n FROM above",
            "SELECT applied_index FROM balsa_state",
            "COMMIT",
            "SELECT ?")) {
      assertThat(replica.select(sql)).startsWith(REFUSED);
    }
    assertThat(replica.write("INSERT INTO r (id) VALUES (1)")).startsWith(REFUSED + "RAND");
    assertThat(replica.write("INSERT INTO r (id, n) VALUES (1, 2) /* RANDOM() */")).isEqualTo("1");
    assertThat(replica.select("SELECT 'RANDOM()' AS random")).isEqualTo("RANDOM()");
    assertThat(replica.rows("SELECT n FROM above")).hasSize(1); // a read changes nothing
  }

  @Test
  void aWriteInAReadIsRefusedByEitherKindOfStrictness() throws Exception {
    for (Replica replica : List.of(strict(TABLE), open(true, TABLE))) {
      assertThatThrownBy(() -> replica.update(INSERT, 1, "a"))
          .hasMessageContaining("outside apply");
      String returning =
          database.dialect.isH2()
              ? "SELECT id FROM FINAL TABLE (INSERT INTO t (id) VALUES (1))"
              : "WITH x AS (SELECT 1) INSERT INTO t (id) VALUES (1) RETURNING id";
      assertThatThrownBy(() -> replica.rows(returning)).hasMessageContaining("outside apply");
      assertThatThrownBy(() -> replica.query("SELECT 1", ResultSet::getStatement))
          .hasMessageContaining("must not use the connection");
      replica.onTime = db -> db.update(INSERT, 2, "b");
      replica.batch(Replica.Log.time(NOON));
      assertThat(replica.rows("SELECT id FROM t")).containsExactly("2");
    }
  }

  @Test
  void thePresetRefusesNewStepsThatAreNotDeterministic() throws Exception {
    String clock = "CREATE TABLE c (id INT, made TIMESTAMP DEFAULT CURRENT_TIMESTAMP)";
    for (String step :
        List.of(
            database.dialect.isH2() ? "SET MODE MySQL" : "PRAGMA recursive_triggers = ON",
            "CREATE TABLE a (id INT); ANALYZE",
            "CREATE TEMPORARY TABLE a (id INT)",
            "CREATE TABLE a (n DOUBLE DEFAULT (RANDOM()))",
            "ALTER TABLE c ADD COLUMN seen TIMESTAMP DEFAULT CURRENT_TIMESTAMP",
            "INSERT INTO c (id) VALUES (1)")) {
      assertThatThrownBy(() -> open(true, clock, step))
          .as(step)
          .hasMessageContaining("schema step 2 is not deterministic");
    }
    Replica old = open(false, "CREATE TABLE a (n DOUBLE DEFAULT (RANDOM()))");
    old.close();
    assertThat(
            keep(new Replica(
                    database,
                    log,
                    old.context.directory(),
                    true,
                    "CREATE TABLE a (n DOUBLE DEFAULT (RANDOM()))",
                    TABLE))
                .start()
                .schemaFingerprints())
        .hasSize(2);
  }

  @Test
  void thePresetRefusesAppendedStepsThatDependOnWhenTheyRun() throws Exception {
    for (String step :
        List.of(
            "DROP INDEX one",
            "UPDATE t SET name = 'x'",
            "CREATE TRIGGER audit AFTER INSERT ON t "
                + (database.dialect.isH2() ? "CALL 'Audit'" : "BEGIN DELETE FROM t; END"),
            "DROP TABLE t; CREATE TABLE t (id INT)",
            "CREATE TABLE u AS SELECT * FROM t")) {
      Replica replica = open(true, TABLE, "CREATE UNIQUE INDEX one ON t (id, name)");
      assertThatThrownBy(() -> replica.restart(step))
          .as(step)
          .hasMessageContaining("schema step 3 is not deterministic");
    }
    assertThat(
            keep(open(true, TABLE)
                    .restart(
                        "CREATE TABLE u (id INT)",
                        "INSERT INTO u VALUES (1)",
                        "ALTER TABLE t ADD note INT"))
                .schemaFingerprints())
        .hasSize(4);
  }

  @Test
  void parametersCompareInTheirJavaOrder() throws Exception {
    Replica replica = strict(TABLE);
    LocalDateTime noon = LocalDateTime.of(2030, 1, 2, 12, 0);
    List<List<?>> ascending =
        List.of(
            List.of(
                Double.NEGATIVE_INFINITY,
                (byte) 9,
                (short) 10,
                new BigDecimal("19.99"),
                new BigDecimal("100.00"),
                500,
                new BigDecimal("1E+3"),
                BigInteger.TEN.pow(18),
                1e30f,
                Double.POSITIVE_INFINITY),
            List.of(BigInteger.valueOf(Long.MAX_VALUE - 1), Long.MAX_VALUE),
            List.of(Instant.MIN, Instant.EPOCH, Optional.of(Instant.ofEpochSecond(1)), Instant.MAX),
            List.of(
                Duration.ofSeconds(Long.MIN_VALUE),
                Duration.ofMillis(-1),
                Duration.ofSeconds(9),
                Duration.ofSeconds(10),
                ChronoUnit.FOREVER.getDuration()),
            List.of(LocalDate.of(999, 12, 31), LocalDate.of(2030, 1, 2)),
            List.of(
                LocalTime.of(9, 0),
                LocalTime.NOON,
                LocalTime.NOON.plusNanos(1),
                LocalTime.NOON.plusNanos(10),
                LocalTime.MAX),
            List.of(noon.minusHours(3), noon, noon.plusNanos(1)),
            List.of("", '\0', "\0a", "\0b", 'a', "ab"));
    for (List<?> values : ascending) {
      for (int i = 1; i < values.size(); i++) {
        assertThat(
                replica.select(
                    "SELECT 'less' WHERE ?1 < ?2 AND NOT ?2 <= ?1",
                    values.get(i - 1),
                    values.get(i)))
            .as("%s", values.get(i))
            .isEqualTo("less");
      }
    }
    assertThat(replica.select("SELECT 'null' WHERE ? IS NULL", Optional.empty())).isEqualTo("null");
    for (Object value :
        List.of(
            new BigDecimal("1E+999999999"),
            new BigDecimal("1E-999999999"),
            Duration.ofNanos(1),
            List.of(),
            new AtomicLong())) {
      assertThat(replica.select("SELECT ?", value))
          .startsWith("DECLINED: invalid-parameter: parameter 1: ");
    }
  }

  /** Holds the manual's example. */
  private static final class Payments extends JdbcMachine<Long, Long> {
    Payments(SqlDatabase database) {
      super(database, Codec.LONG, Codec.LONG, "CREATE TABLE payments (cents BIGINT)");
    }

    @Override
    protected Long apply(Long command, long index) {
      return command;
    }

    List<BigDecimal> add(BigDecimal amount) {
      update("INSERT INTO payments (cents) VALUES (?)", amount.movePointRight(2).longValueExact());
      return query("SELECT SUM(cents) FROM payments", row -> BigDecimal.valueOf(row.getLong(1), 2));
    }
  }

  @Test
  void moneyInCentsAddsUpExactly() throws Exception {
    try (Payments payments = new Payments(database)) {
      payments.open(new Replica.Context(root, false, new ArrayList<>()));
      payments.add(new BigDecimal("0.1"));
      assertThat(payments.add(new BigDecimal("0.2"))).containsExactly(new BigDecimal("0.30"));
    }
  }

  @Test
  void newParameterTypesNeedRecordedSettingsButNotThePreset() throws Exception {
    Replica replica = open(false, TABLE);
    assertThatThrownBy(() -> replica.write(INSERT, Instant.MAX, "a"))
        .hasMessageContaining("long overflow");
    replica.index = replica.reopenAfterFailure();
    assertThat(replica.batch(replica.settings(false), log.write(INSERT, Instant.MAX, 'a')))
        .containsExactly("1");
    assertThat(replica.write(INSERT, 1, new Object())).startsWith("DECLINED: invalid-parameter");
  }

  @Test
  void theCanonicalStateIsThatOfItsMomentAndShowsOneChangedValue() throws Exception {
    Replica replica = strict(TABLE, "CREATE TABLE u (id INT)");
    replica.write(INSERT, 1, "a");
    String before = replica.hash();
    var view = replica.canonicalState();
    replica.write("INSERT INTO u VALUES (1)");
    assertThat(replica.hash()).isNotEqualTo(before);
    replica.write("DELETE FROM u");
    replica.write("UPDATE t SET name = 'b'");
    assertThat(replica.hash()).isNotEqualTo(before);
    assertThat(Replica.hash(view)).isEqualTo(before);
    replica.write("UPDATE t SET name = 'a'");
    assertThat(keep(replica.restart()).hash()).isEqualTo(before);
  }

  @Test
  void verifiesACheckpointWithoutChangingIt() throws Exception {
    Replica replica = strict(TABLE);
    replica.batch(
        IntStream.range(0, 900)
            .mapToObj(i -> log.write(INSERT, i, "n" + i))
            .toArray(byte[][]::new));
    Path directory = replica.checkpointTo(root.resolve("checkpoint"));
    Path file = directory.resolve(database.dialect.fileName);
    byte[] bytes = Files.readAllBytes(file);
    replica.verifyCheckpoint(directory);
    assertThat(directory.toFile().list()).containsExactly(database.dialect.fileName);
    assertThat(file).hasBinaryContent(bytes);
    byte[] zeroed = bytes.clone();
    Arrays.fill(zeroed, bytes.length - 2000, bytes.length - 100, (byte) 0);
    for (byte[] corrupt : List.of(zeroed, Arrays.copyOf(bytes, bytes.length / 2), new byte[0])) {
      Files.write(file, corrupt);
      assertThatThrownBy(() -> replica.verifyCheckpoint(directory))
          .isInstanceOf(CorruptDataException.class);
    }
  }

  @Test
  void installsACheckpointAfterACorruptDatabaseHasFailedToOpen() throws Exception {
    Replica source = strict(TABLE);
    source.write(INSERT, 1, "a");
    Replica target = keep(new Replica(database, log, root.resolve("target"), false, TABLE));
    Files.writeString(
        root.resolve("target").resolve(database.dialect.fileName), "no database".repeat(1000));
    assertThatThrownBy(() -> target.open(target.context)).isInstanceOf(CorruptDataException.class);
    target.install(source.checkpointTo(root.resolve("checkpoint")), source.index);
    assertThat(target.hash()).isEqualTo(source.hash());
  }

  /** Run more with -Dseeds=N. */
  @Test
  void generatedSqlGivesEqualReplicasUnderAnyBatchingRestartsAndInstalls() throws Exception {
    for (int seed = 0; seed < Integer.getInteger("seeds", 2); seed++) {
      Random random = new Random(seed);
      GeneratedSql generator = new GeneratedSql(database, random, seed % 2 == 1);
      Replica reference = open(true, generator.schema());
      List<byte[]> entries = new ArrayList<>(List.of(reference.settings(true)));
      for (int i = 0; i < 300; i++) {
        entries.add(
            i % 9 == 0 ? Replica.Log.time(NOON + i * 777L) : log.command(generator.command()));
      }
      List<String> expected = new ArrayList<>();
      entries.forEach(entry -> expected.addAll(reference.batch(entry)));
      assertThat(expected)
          .anyMatch(result -> result.startsWith(VIOLATED))
          .anyMatch(result -> result.startsWith(REFUSED));
      assertThat(expected).filteredOn(result -> result.startsWith("[")).hasSizeGreaterThan(60);

      Replica replica = open(false, generator.schema());
      List<String> results = new ArrayList<>();
      for (int next = 0, end; next < entries.size(); next = end) {
        end = Math.min(entries.size(), next + 1 + random.nextInt(50));
        replica.allowLongTransactions();
        results.addAll(replica.batch(entries.subList(next, end).toArray(byte[][]::new)));
        int event = random.nextInt(3);
        if (event == 0) {
          replica = keep(replica.restart());
        } else if (event == 1) {
          Replica joiner = open(true, generator.schema());
          joiner.install(replica.checkpointTo(root.resolve(seed + "-" + end)), end);
          joiner.index = end;
          replica.close();
          replica = joiner;
        }
      }
      assertThat(results).as("seed %s", seed).isEqualTo(expected);
      assertThat(replica.describeState().lines())
          .as("seed %s", seed)
          .containsExactlyElementsOf(reference.describeState().lines().toList());
      assertThat(replica.hash()).as("seed %s", seed).isEqualTo(reference.hash());
      closeReplicas();
    }
  }
}
