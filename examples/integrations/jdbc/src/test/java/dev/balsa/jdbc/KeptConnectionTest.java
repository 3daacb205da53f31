// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection that stays open halts its member only where a restarted one could differ. */
class KeptConnectionTest {
  private static final String INSERT = "INSERT INTO t VALUES (1)";
  private static final Use TURN_OFF = connection -> connection.setAutoCommit(false);

  @TempDir Path directory;
  private ReplicaPair<DataLayer> group;

  private interface Use {
    void accept(Connection connection) throws SQLException;
  }

  /** Opens its connection at the first use. */
  private static final class DataLayer {
    private final DataSource source;
    private final Use setUp;
    private Connection connection;

    DataLayer(DataSource source, Use setUp) {
      this.source = source;
      this.setUp = setUp;
    }

    String run(Use use) {
      try {
        if (connection == null) {
          connection = source.getConnection();
          setUp.accept(connection);
        }
        use.accept(connection);
        return "done";
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private void open(int level, Use setUp) throws IOException {
    group =
        new ReplicaPair<>(
            "sqlite",
            directory,
            level,
            source -> new DataLayer(source, setUp),
            "CREATE TABLE t (id INT)");
    assertThat(run(connection -> {})).isEqualTo("done");
    group.append(Replica.Log.level(6));
  }

  @AfterEach
  void close() {
    group.close();
  }

  @Test
  void atLevelNineJdbiBeginsNoTransactionOnAConnectionThatWasLeftOff() throws IOException {
    open(9, TURN_OFF);
    assertThatThrownBy(() -> run(connection -> Jdbi.open(connection).useTransaction(handle -> {})))
        .hasStackTraceContaining("within one call");
  }

  private String run(Use use) {
    return group.run(layer -> layer.run(use));
  }

  private void assertHalts(Use use) {
    assertThatThrownBy(() -> run(use))
        .hasMessageContaining("cannot apply")
        .hasStackTraceContaining("within one call");
  }

  private static void insert(Connection connection) {
    Jdbi.create(connection).useHandle(handle -> handle.execute(INSERT));
  }

  private static void insertAndCommit(Connection connection) throws SQLException {
    insert(connection);
    Jdbi.create(connection).useTransaction(handle -> handle.execute(INSERT));
    assertThat(connection.getAutoCommit()).isFalse();
    connection.commit();
  }

  private static void failTransaction(Connection connection) {
    Jdbi.create(connection)
        .useTransaction(
            handle -> {
              handle.execute(INSERT);
              throw RejectedException.of("full", "no seat");
            });
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void writesCommitsAndRejectionsAreTheSameOnARestartedMember(int firstLevel) throws IOException {
    open(firstLevel, TURN_OFF);
    group.restartOne();
    assertThat(run(KeptConnectionTest::insert)).isEqualTo("done");
    group.restartOne();
    assertThat(run(KeptConnectionTest::insertAndCommit)).isEqualTo("done");
    group.restartOne();
    assertThat(run(KeptConnectionTest::failTransaction)).startsWith("DECLINED: full");
    assertThat(group.rows("SELECT count(*) FROM t")).containsExactly("3");
  }

  /** On a restarted member, JDBI would join an open transaction, and undo nothing. */
  @Test
  void aRollbackInALaterCommandHaltsIfApplyReturns() throws IOException {
    open(6, TURN_OFF);
    assertThat(run(KeptConnectionTest::insert)).isEqualTo("done");
    assertHalts(
        connection -> assertThat(catchThrowable(() -> failTransaction(connection))).isNotNull());
  }

  @Test
  void aRollbackThatDependsOnAHandlesAnswerHalts() throws IOException {
    open(6, TURN_OFF);
    assertHalts(
        connection ->
            Jdbi.create(connection)
                .useHandle(
                    handle -> {
                      handle.execute(INSERT);
                      if (handle.isInTransaction()) {
                        handle.rollback();
                      }
                    }));
  }

  @Test
  void aModeThatARestartWouldNotSetAgainHalts() throws IOException {
    open(6, connection -> {});
    assertThat(run(TURN_OFF)).isEqualTo("done");
    assertHalts(KeptConnectionTest::insertAndCommit);
  }

  @Test
  void aModeThatWasTurnedOnAgainIsNotReportedAsOff() throws IOException {
    open(6, TURN_OFF);
    assertThat(run(KeptConnectionTest::insert)).isEqualTo("done");
    assertThat(run(connection -> connection.setAutoCommit(true))).isEqualTo("done");
    assertHalts(KeptConnectionTest::insertAndCommit);
  }
}
