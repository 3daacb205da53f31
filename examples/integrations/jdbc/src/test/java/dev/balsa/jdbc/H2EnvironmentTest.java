// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import org.h2.util.DateTimeUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What H2 takes from the JVM: its time zone, which is Berlin's here, and its locale. */
@Tag("slow")
class H2EnvironmentTest {
  private static final String VISITS =
      "CREATE TABLE visits (seen TIMESTAMP WITH TIME ZONE, visit_day DATE AS (CAST(seen AS DATE)) UNIQUE)";
  private static final String VISIT = "INSERT INTO visits (seen) VALUES (?)";
  private static final String DAYS = "SELECT CAST(visit_day AS VARCHAR) FROM visits ORDER BY seen";

  private final TimeZone usualZone = TimeZone.getDefault();
  private final List<Replica> replicas = new ArrayList<>();
  @TempDir Path directory;

  private static void useZone(TimeZone zone) {
    TimeZone.setDefault(zone);
    DateTimeUtils.resetCalendar();
  }

  @BeforeEach
  void moveToBerlin() {
    useZone(TimeZone.getTimeZone("Europe/Berlin"));
  }

  @AfterEach
  void close() {
    useZone(usualZone);
    replicas.forEach(Replica::close);
  }

  private Replica keep(Replica replica) {
    replicas.add(replica);
    return replica;
  }

  private Replica open(boolean isStrict, String... visits) throws IOException {
    Path data = directory.resolve("db" + replicas.size());
    Replica replica = keep(new Replica(SqlDatabase.h2(), new Replica.Log(), data, true, VISITS));
    replica.start().batch(replica.settings(isStrict));
    for (String time : visits) {
      assertThat(replica.write(VISIT, time)).isEqualTo("1");
    }
    return replica;
  }

  @Test
  void aStrictGroupsDumpLoadsInUtcAlsoBeforeAnAppendedStep() throws IOException {
    Replica replica = keep(open(true, "2030-03-01 23:30:00Z", "2030-03-02 09:00:00Z").restart());
    assertThat(replica.rows(DAYS)).containsExactly("2030-03-01", "2030-03-02");

    replica = keep(replica.restart("ALTER TABLE visits ADD COLUMN note VARCHAR"));
    assertThat(replica.rows(DAYS)).containsExactly("2030-03-01", "2030-03-02");
  }

  @Test
  void anAppendedStepWritesTheRowsThatItWritesOnANewMember() throws IOException {
    String step =
        "CREATE TABLE opening (since TIMESTAMP WITH TIME ZONE); INSERT INTO opening VALUES ('2030-01-01 00:00:00')";
    assertThat(keep(open(true).restart(step)).rows("SELECT CAST(since AS VARCHAR) FROM opening"))
        .containsExactly("2030-01-01 00:00:00+01");
  }

  @Test
  void anAppendedStepHasTheConstantsThatItHasOnANewMemberBesideRowsThatNeedUtc()
      throws IOException {
    Replica replica =
        keep(
            open(true, "2030-03-01 23:30:00Z", "2030-03-02 09:00:00Z")
                .restart(
                    "ALTER TABLE visits ADD COLUMN note VARCHAR; CREATE TABLE opening (id INT, since TIMESTAMP WITH TIME ZONE DEFAULT TIMESTAMP WITH TIME ZONE '2030-01-01 00:00:00')"));
    replica.write("INSERT INTO opening (id) VALUES (1)");

    assertThat(replica.rows("SELECT CAST(since AS VARCHAR) FROM opening"))
        .containsExactly("2030-01-01 00:00:00+01");
    assertThat(replica.rows(DAYS)).containsExactly("2030-03-01", "2030-03-02");
  }

  @Test
  void anotherGroupsDumpLoadsInTheLocalZone() throws IOException {
    assertThat(keep(open(false, "2030-03-01 23:30:00Z").restart()).rows(DAYS))
        .containsExactly("2030-03-02");
  }

  @Test
  void aMemberThatBecomesStrictHasTheRowsThatARestartGives() throws IOException {
    Replica replica = keep(open(false, "2030-03-01 23:30:00Z").restart());
    replica.batch(replica.settings(true));

    assertThat(replica.rows(DAYS)).containsExactly("2030-03-01");
    assertThat(keep(replica.restart()).rows(DAYS)).containsExactly("2030-03-01");
  }

  @Test
  void olderRowsThatAreUniqueOnlyInTheLocalZoneStillLoad() throws IOException {
    Replica replica = open(false, "2030-03-01 09:00:00Z", "2030-03-01 23:30:00Z");
    replica.batch(replica.settings(true));

    assertThat(keep(replica.restart()).rows(DAYS)).containsExactly("2030-03-01", "2030-03-02");
  }

  /** A command is a statement. */
  private static final class Days extends JdbcMachine<String, Long> {
    Days(String step) {
      super(SqlDatabase.h2(), Codec.STRING, Codec.LONG, "CREATE TABLE t (d DATE, n INT)", step);
    }

    @Override
    protected Long apply(String statement, long index) {
      return (long) update(statement);
    }
  }

  private static void run(String step, String command) {
    try (var test = TestMachine.start(Codec.STRING, () -> new Days(step)).failOnWarnings()) {
      test.apply(command);
    }
  }

  private static final String VIEW = "CREATE VIEW v AS SELECT EXTRACT(DOW FROM d) AS w FROM t";

  @Test
  void isoFieldsAndAViewThatNoCommandReadsAreAccepted() {
    try (var test = TestMachine.start(Codec.STRING, () -> new Days(VIEW)).failOnWarnings()) {
      assertThat(test.apply("INSERT INTO t (n) VALUES (EXTRACT(ISODOW FROM DATE '2030-01-01'))"))
          .isEqualTo(1L);
    }
  }

  private static final String ZONED = "CREATE TABLE z (seen TIMESTAMP WITH TIME ZONE";
  private static final String WRITE = "INSERT INTO t (n) VALUES (1)";

  @ParameterizedTest
  @ValueSource(
      strings = {
        ZONED + ")",
        ZONED + " CHECK (seen BETWEEN DATE '2024-01-01' AND DATE '2025-01-01'))",
        ZONED + " CHECK (seen >= TIMESTAMP WITH TIME ZONE '2024-01-01 00:00:00Z'))",
        ZONED + " DEFAULT '2024-01-01 00:00:00')",
        ZONED + ", born DATE CHECK (born > DATE '1900-01-01'))",
        ZONED + "); INSERT INTO z VALUES ('2024-01-01 00:00:00+02:00')"
      })
  void otherTimeConstantsAreAcceptedAndActAsInUtc(String step) throws IOException {
    assertThatCode(() -> run(step, WRITE)).doesNotThrowAnyException();
    assertThat(outcomesIn("Europe/Berlin", step)).isEqualTo(outcomesIn("UTC", step));
  }

  private List<String> outcomesIn(String zone, String step) throws IOException {
    useZone(TimeZone.getTimeZone(zone));
    Path data = directory.resolve(zone);
    Replica replica = keep(new Replica(SqlDatabase.h2(), new Replica.Log(), data, true, step));
    replica.start().batch(replica.settings(true));
    return List.of(
        replica.write("INSERT INTO z (seen) VALUES ('2023-12-31 23:30:00Z')"),
        replica.write("INSERT INTO z (seen) VALUES (DEFAULT)"),
        replica.select("SELECT CAST(seen AS VARCHAR) FROM z ORDER BY seen"));
  }
}
