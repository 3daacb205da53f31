// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.contract.MachineContract;
import dev.balsa.contract.Visit;
import dev.balsa.contract.VisitQueries;
import dev.balsa.raft.service.Codec;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;

/** The tests for both SQL databases. */
abstract class JdbcContract extends MachineContract<JdbcContract.Machine> {
  private static final String TABLE = "CREATE TABLE t (id BIGINT PRIMARY KEY)";
  private static final String COLUMN = "ALTER TABLE t ADD COLUMN note VARCHAR DEFAULT 'new'";
  private static final String INSERT = "INSERT INTO t (id) VALUES (?)";

  private final SqlDatabase database;
  private final String syncedFile;

  JdbcContract(SqlDatabase database, String syncedFile) {
    this.database = database;
    this.syncedFile = syncedFile;
  }

  static final class Machine extends Visits implements VisitQueries {
    Machine(SqlDatabase database) {
      super(database);
    }

    @Override
    public List<String> online() {
      return query(
          "SELECT name FROM users WHERE leaves IS NOT NULL ORDER BY name", row -> row.getString(1));
    }
  }

  @Override
  protected Machine machine() {
    return new Machine(database);
  }

  @Override
  protected void apply(Machine machine, Visit visit) {
    machine.apply(visit, 0);
  }

  @Override
  protected void commit(Machine machine, long index) throws SQLException {
    machine.commit(index);
  }

  JdbcMachine<Long, Long> open(String name, String... schema) throws IOException {
    JdbcMachine<Long, Long> machine =
        new JdbcMachine<>(database, Codec.LONG, Codec.LONG, schema) {
          @Override
          protected Long apply(Long command, long index) {
            return command;
          }
        };
    try {
      machine.open(context(name));
      return machine;
    } catch (IOException e) {
      machine.close();
      throw e;
    }
  }

  /** The simulator sees no system calls. */
  @Test
  void aFlushedBatchHasBeenSynced() throws Exception {
    Path events = root.resolve("events.jfr");
    try (var machine = open("a", TABLE);
        Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      machine.commit(1);
      assertThat(machine.flush()).isCompletedWithValue(1L);
      recording.dump(events);
    }
    assertThat(RecordingFile.readAllEvents(events))
        .anyMatch(event -> event.getString("path").endsWith(syncedFile));
  }

  @Test
  void newStepsRunOnceAndAtomicallyAndOldCodeStillStarts() throws Exception {
    try (var old = open("a", TABLE)) {
      old.update(INSERT, 1);
      old.commit(1);
      assertThat(old.flush()).isCompletedWithValue(1L);
    }
    assertThatThrownBy(() -> open("a", TABLE, COLUMN, "NONSENSE"))
        .hasMessageContaining("schema step 3 failed");
    try (var old = open("a", TABLE)) {
      assertThat(old.describeState()).isEqualToIgnoringCase("t|1");
    }
    open("a", TABLE, COLUMN).close();
    open("a", TABLE, COLUMN).close();
    assertThatThrownBy(() -> open("a", TABLE.replace("id", "x")))
        .hasMessageContaining("restore that step");
    try (var old = open("a", TABLE.replace(" ", "  "))) {
      assertThat(old.describeState()).isEqualToIgnoringCase("t|1|new");
    }
  }

  @Test
  void aCheckpointFromOldCodeGetsTheNewSteps() throws Exception {
    try (var old = open("a", TABLE);
        var newer = open("b", TABLE, COLUMN)) {
      old.update(INSERT, 1);
      old.commit(1);
      var checkpoint = old.checkpoint(root.resolve("files"));
      checkpoint.write();
      checkpoint.release();
      newer.install(root.resolve("files"), 1);
      assertThat(newer.describeState()).isEqualToIgnoringCase("t|1|new");
    }
  }

  @Test
  void aFailedWritePreventsTheCommitAndAFailedReadDoesNot() throws Exception {
    try (var machine = open("a", TABLE)) {
      assertThatThrownBy(() -> machine.queryInstant("SELECT 'update' FROM absent"))
          .hasMessageContaining("cannot run");
      machine.update(INSERT, 1);
      machine.commit(1);
      assertThatThrownBy(() -> machine.update(INSERT, 1)).hasMessageContaining(INSERT);
      assertThatThrownBy(() -> machine.commit(2))
          .hasMessageContaining("an earlier statement failed");
    }
  }

  @Test
  void refusesStatementsAndParametersThatCouldMakeMembersDiffer() throws Exception {
    try (var machine = open("a", TABLE)) {
      for (String text : List.of("COMMIT", COLUMN, "DELETE FROM t; COMMIT", "")) {
        assertThatThrownBy(() -> machine.update(text)).hasMessageContaining("expected one SELECT");
      }
      assertThat(machine.update("/* it's; */ delete from t where 'a' = ';';")).isZero();
      assertThatThrownBy(() -> machine.update(INSERT))
          .hasMessageContaining("takes 1 parameters, but got 0");
      assertThatThrownBy(() -> machine.update(INSERT, new Object()))
          .hasMessageContaining("cannot bind a java.lang.Object");
    }
  }

  @Test
  void parametersStayDataAndQueriesMayNest() throws Exception {
    UUID id = new UUID(1, 2);
    try (var machine = open("a", TABLE, COLUMN)) {
      String insert = "INSERT INTO t VALUES (?, ?)";
      machine.update(insert, 1, "'); DROP TABLE t; --");
      machine.update(insert, 2L, TimeUnit.DAYS);
      machine.update(insert, 3, id);
      machine.update(insert, Instant.ofEpochMilli(4), null);
      String all = "SELECT note FROM t ORDER BY id";
      assertThat(machine.query(all, row -> String.valueOf(row.getString(1))))
          .containsExactly("'); DROP TABLE t; --", "DAYS", id.toString(), "null");
      assertThat(machine.query(all, row -> machine.query(all, inner -> 0).size()))
          .containsExactly(4, 4, 4, 4);
      for (int i = 0; i < 100; i++) { // more than the cache holds
        assertThat(machine.queryInstant("SELECT MAX(id) + " + i + " FROM t"))
            .contains(Instant.ofEpochMilli(4L + i));
      }
      machine.commit(1);
    }
  }

  @Test
  void valuesSurviveARestartUnchanged() throws Exception {
    String table = "CREATE TABLE t (a VARCHAR, b BLOB, c DOUBLE PRECISION, d BOOLEAN)";
    String before;
    try (var machine = open("a", table)) {
      machine.update(
          "INSERT INTO t VALUES (?, ?, ?, ?)",
          "';\r\n-- $$ /* \\ \" é😀",
          new byte[10_000],
          0.1 + 0.2,
          true);
      machine.commit(1);
      assertThat(machine.flush()).isCompletedWithValue(1L);
      before = machine.describeState();
    }
    try (var machine = open("a", table)) {
      assertThat(machine.describeState()).isEqualTo(before);
    }
  }
}
