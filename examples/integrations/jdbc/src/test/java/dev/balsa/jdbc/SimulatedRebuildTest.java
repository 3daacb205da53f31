// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.simulator.Simulation;
import dev.balsa.raft.simulator.SimulationFailure;
import dev.balsa.raft.simulator.TypedSimulation;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the quick search says about a release's SQL. */
@Tag("slow")
class SimulatedRebuildTest {
  private static final String SCHEMA =
      """
      CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER DEFAULT 0, due INTEGER, old INTEGER);
      CREATE INDEX by_n ON t (n); -- the queue's order; see below
      CREATE INDEX by_due ON t (due);
      CREATE INDEX by_old ON t (old);
      """;

  private static final String FORGETFUL =
      """
      CREATE TABLE u (id INTEGER PRIMARY KEY, n INTEGER DEFAULT 0, due INTEGER, old INTEGER);
      INSERT INTO u (%s) SELECT %1$s FROM t;
      DROP TABLE t;
      ALTER TABLE u RENAME TO t;
      CREATE INDEX by_n ON t (n);
      CREATE INDEX by_old ON t (old);
      """;

  private static final String LOSES = "the migration to version 2 loses the ";

  private static final class Rows extends JdbcMachine<Long, Long> implements Versioned {
    private final List<Migration> migrations;

    Rows(SqlDatabase database, String schema, Migration... migrations) {
      super(database, Codec.LONG, Codec.LONG, schema);
      this.migrations = List.of(migrations);
    }

    void keep(Rows copy) {
      runUntil(2, copy);
    }

    @Override
    public int supportedVersion() {
      return 1 + migrations.size();
    }

    @Override
    public List<Migration> migrations() {
      return migrations;
    }

    @Override
    protected Long apply(Long n, long index) {
      // A few rows are enough, and keep the search short.
      return (long)
          update("INSERT INTO t (id, n, due) SELECT ?, ?, 7 WHERE ? < 12", index, n, index);
    }
  }

  private static TypedSimulation<Long, Long, Rows> simulation(
      SqlDatabase database, String schema, String migration) {
    return Simulation.of(
            () -> new Rows(database, schema, Migration.sql(2, migration)),
            Codec.LONG,
            chance -> chance.between(1, 9))
        .fromVersion(1);
  }

  private static List<String> failuresOf(TypedSimulation<?, ?, ?> simulation) {
    return catchThrowable(simulation::checkWithoutFaults)
        .getMessage()
        .lines()
        .filter(line -> line.contains(LOSES) && !line.contains(".allow("))
        .map(line -> line.substring(line.indexOf(LOSES)))
        .toList();
  }

  private static List<String> warningsOf(TypedSimulation<?, ?, ?> simulation) {
    return simulation.checkWithoutFaults().warnings().stream()
        .map(warning -> warning.lines().findFirst().orElseThrow())
        .toList();
  }

  @Test
  void eachForgottenColumnAndIndexIsAWarningThatCanBeAllowed() {
    var simulation = simulation(SqlDatabase.sqlite(), SCHEMA, FORGETFUL.formatted("old"));

    assertThat(failuresOf(simulation.allow(LOSES + "values of t.due")))
        .containsExactly(LOSES + "values of t.id", LOSES + "values of t.n", LOSES + "index by_due");
    // A lost index alone is advice.
    assertThat(
            warningsOf(simulation.allow(LOSES + "values of t.id").allow(LOSES + "values of t.n")))
        .containsExactly(LOSES + "index by_due");
  }

  @Test
  void h2IsCheckedToo() {
    assertThat(failuresOf(simulation(SqlDatabase.h2(), SCHEMA, FORGETFUL.formatted("id, due"))))
        .containsExactly(LOSES + "values of T.N", LOSES + "index BY_DUE");
  }

  @Test
  void anEmptiedTableIsOneWarning() {
    String migration =
        "ALTER TABLE \"t\" RENAME TO gone; CREATE TABLE t (id INTEGER PRIMARY KEY, n, due, old)";

    assertThat(failuresOf(simulation(SqlDatabase.sqlite(), SCHEMA, migration)))
        .containsExactly(LOSES + "rows of t");
  }

  @Test
  void droppedAndConvertedColumnsAndDroppedAndReplacedIndexesAreNoCause() {
    String migration =
        """
        DROP INDEX by_due;
        CREATE TABLE u (id INTEGER PRIMARY KEY, n INTEGER DEFAULT 0, due INTEGER);
        INSERT INTO u SELECT id, n * 100, due FROM t;
        DROP TABLE t;
        ALTER TABLE u RENAME TO t;
        CREATE INDEX by_n_and_id ON t (n, id);
        """;

    assertThat(warningsOf(simulation(SqlDatabase.sqlite(), SCHEMA, migration))).isEmpty();
    assertThat(warningsOf(simulation(SqlDatabase.sqlite(), SCHEMA, "UPDATE t SET due = NULL")))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "id INT); CREATE UNIQUE INDEX i ON t (id)|id INT); DROP TABLE old; CREATE INDEX i ON t (id)|index i",
        "id INT); CREATE INDEX i ON t (id)|id INT); CREATE INDEX IF NOT EXISTS i ON t (id)|index i",
        "id INT UNIQUE)|id INT)|unique key t(id)",
        "id INT UNIQUE)|id INT PRIMARY KEY) WITHOUT ROWID|",
        "id INT); CREATE UNIQUE INDEX i ON t (id)|id INTEGER PRIMARY KEY); DROP TABLE old|"
      })
  void anIndexIsKeptOnlyByOneThatDoesItsJob(String before, String after, String loss) {
    String create = "CREATE TABLE t (n INT, due INT, ";
    String[] parts = (after + ";").split(";", 2);
    String migration =
        "ALTER TABLE t RENAME TO old; %s%s; INSERT INTO t SELECT * FROM old; %s"
            .formatted(create, parts[0], parts[1]);

    assertThat(warningsOf(simulation(SqlDatabase.sqlite(), create + before, migration)))
        .isEqualTo(loss == null ? List.of() : List.of(LOSES + loss));
  }

  @Test
  void anEditedSchemaNamesTheFirstStatementThatDiffers() {
    assertThatThrownBy(() -> upgradeTo(SCHEMA.replace("(due)", "(due, id)")))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContainingAll(
            "statement 3 is now: CREATE INDEX by_due ON t (due, id)\n",
            "in the old release: CREATE INDEX by_due ON t (due)\n")
        .hasMessageNotContaining("version()");
    assertThatThrownBy(() -> upgradeTo(SCHEMA + "CREATE TABLE more (n);"))
        .hasMessageContainingAll("statement 5 is now: CREATE TABLE more (n)", "release: missing");
    assertThatThrownBy(() -> upgradeTo(SCHEMA.replace("see below", "")))
        .hasMessageContaining("their comments");
    upgradeTo(SCHEMA.replace("\n", "\r\n"));
  }

  @Test
  void aCopyWithAnotherSchemaNamesThatStatementToo() {
    Rows edited = new Rows(SqlDatabase.sqlite(), SCHEMA.replace("(due)", "(due, id)"));

    assertThatThrownBy(() -> edited.keep(new Rows(SqlDatabase.sqlite(), SCHEMA)))
        .hasMessageStartingWith(
            "statement 3 of schema step 1 is \"CREATE INDEX by_due ON t (due, id)\", but in the copy")
        .hasMessageNotContaining("by_old");
  }

  private static void upgradeTo(String schema) {
    simulation(SqlDatabase.sqlite(), schema, "CREATE TABLE later (n)")
        .upgradeFrom(() -> new Rows(SqlDatabase.sqlite(), SCHEMA))
        .checkWithoutFaults();
  }
}
