// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.simulator.kit.TestMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactions on the machine's connection. {@link LibraryTransactionsTest} has their users. */
@ParameterizedClass
@ValueSource(strings = {"sqlite", "h2"})
class TransactionsTest {
  private static final String TABLE = "CREATE TABLE t (id INTEGER CONSTRAINT one_id UNIQUE)";
  private static final String IDS = "SELECT id FROM t ORDER BY id";
  private static final String ROLLED_BACK = "DECLINED: rolled-back";

  @Parameter String kind;
  @TempDir Path directory;
  private final Replica.Log log = new Replica.Log();
  private Replica replica;
  private Connection connection;

  private SqlDatabase database() {
    return kind.equals("h2") ? SqlDatabase.h2() : SqlDatabase.sqlite();
  }

  private Replica member(String name, int level) throws IOException {
    Replica member = new Replica(database(), log, directory.resolve(name), true, TABLE).start();
    member.batch(member.settings(true), Replica.Log.level(level));
    return member;
  }

  @BeforeEach
  void start() throws IOException {
    replica = member("a", 6);
    connection = replica.replicatedConnection();
  }

  @AfterEach
  void close() {
    replica.close();
  }

  /** Runs the named calls, and inserts each number. Returns whether auto-commit is then on. */
  private static Replica.Body steps(String script) {
    return machine -> {
      Connection shared = machine.replicatedConnection();
      for (String step : script.split(" ", -1)) {
        switch (step) {
          case "begin" -> shared.setAutoCommit(false);
          case "end" -> shared.setAutoCommit(true);
          case "commit" -> shared.commit();
          case "rollback" -> shared.rollback();
          case "select" -> machine.rows(IDS);
          default -> machine.update("INSERT INTO t VALUES (?)", Integer.parseInt(step));
        }
      }
      return shared.getAutoCommit();
    };
  }

  @Test
  void onlyARollbackAfterWritesRejectsItsCommand() {
    List<String> results =
        replica.batch(
            Stream.of(
                    "begin 1 commit end",
                    "begin 2 rollback end",
                    "3 begin select rollback end",
                    "4 rollback",
                    "begin 5 commit rollback end",
                    "begin 6 commit 7 rollback 8 commit end",
                    "begin 9 begin rollback",
                    "rollback")
                .map(script -> log.command(steps(script)))
                .toArray(byte[][]::new));
    assertThat(results)
        .map(result -> result.startsWith(ROLLED_BACK))
        .containsExactly(false, true, false, true, false, true, true, false);
    assertThat(replica.rows(IDS)).containsExactly("1", "3", "5");
  }

  @Test
  void eachCallStartsInAutoCommitMode() {
    assertThat(replica.run(steps("begin 1"))).isEqualTo("false");
    try (CapturedLog output = new CapturedLog()) {
      assertThat(replica.run(steps("select"))).isEqualTo("true");
      assertThat(output.text()).contains("each session or handle within one call");
    }
    assertThat(replica.read(steps("begin select rollback"))).isEqualTo(false);
    assertThat(replica.read(steps("select"))).isEqualTo(true);
    replica.onTime = steps("begin 2");
    assertThat(replica.batch(Replica.Log.time(5), log.command(steps("rollback"))))
        .containsExactly("true");
    assertThat(replica.rows(IDS)).containsExactly("1", "2");
  }

  @Test
  void aCaughtViolationOrSavepointStillRejects() {
    assertThat(
            replica.run(
                machine -> {
                  assertThatThrownBy(() -> steps("begin 1 1").run(machine))
                      .isInstanceOf(RejectedException.class);
                  return steps("rollback end").run(machine);
                }))
        .startsWithIgnoringCase("CONSTRAINT_VIOLATED: one_id");
    assertThat(replica.run(machine -> catchThrowable(connection::setSavepoint)))
        .startsWith("DECLINED: refused-sql");
    assertThat(replica.run(machine -> catchThrowable(() -> connection.rollback(null))))
        .startsWith("DECLINED: refused-sql");
  }

  private String aroundInnerTransaction(int propagation, boolean rollsBackOuter) {
    DataSource source = replica.replicatedDataSource();
    var manager = new DataSourceTransactionManager(source);
    var inner = new TransactionTemplate(manager);
    inner.setPropagationBehavior(propagation);
    return replica.run(
        machine ->
            new TransactionTemplate(manager)
                .execute(
                    outer -> {
                      int count =
                          JdbcClient.create(source).sql("INSERT INTO t VALUES (1)").update();
                      inner.executeWithoutResult(
                          status -> (rollsBackOuter ? outer : status).setRollbackOnly());
                      return count;
                    }));
  }

  @Test
  void anInnerTransactionDoesNotDecideTheOuterOne() {
    assertThat(aroundInnerTransaction(TransactionDefinition.PROPAGATION_NESTED, false))
        .contains("refused-sql", "savepoints");
    assertThat(aroundInnerTransaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW, true))
        .startsWith(ROLLED_BACK);
    assertThat(aroundInnerTransaction(TransactionDefinition.PROPAGATION_REQUIRES_NEW, false))
        .isEqualTo("1");
  }

  @Test
  void anExceptionAfterARollbackHalts() {
    assertThatThrownBy(
            () ->
                replica.run(
                    machine -> {
                      var _ = steps("begin 1 rollback").run(machine);
                      throw new IOException("only here");
                    }))
        .hasMessageContainingAll("cannot apply", "only here");
  }

  private void assertRollbackHaltsAfter(String message, RowMapper<String> failing) {
    assertThatThrownBy(
            () ->
                replica.run(
                    machine -> {
                      var _ = steps("begin 1").run(machine);
                      assertThatThrownBy(() -> machine.map(IDS, failing))
                          .hasMessageContaining(message);
                      return steps("rollback").run(machine);
                    }))
        .hasMessageContainingAll("cannot apply", message);
  }

  @Test
  void aRollbackAfterAFailedQueryHalts() {
    assertRollbackHaltsAfter(
        "only here",
        row -> {
          throw new SQLException("only here");
        });
  }

  @Test
  void aRollbackAfterAnErrorOfTheJvmHalts() {
    assertRollbackHaltsAfter(
        "only here",
        row -> {
          throw new StackOverflowError("only here");
        });
  }

  @Test
  void onTimeHaltsOnlyIfItRollsBackWrites() {
    replica.onTime = steps("begin 1 commit select rollback end");
    replica.batch(Replica.Log.time(5));
    assertThat(replica.rows(IDS)).containsExactly("1");
    replica.onTime = machine -> catchThrowable(() -> steps("begin 2 rollback").run(machine));
    assertThatThrownBy(() -> replica.batch(Replica.Log.time(6)))
        .hasMessageContaining("cannot roll back");
  }

  @Test
  void theRulesChangeAtTheEntryThatRecordsTheLevel() throws IOException {
    try (Replica old = member("old", 5);
        CapturedLog output = new CapturedLog()) {
      assertThat(old.read(steps("begin select commit end"))).isEqualTo(true);
      Path before = old.checkpointTo(directory.resolve("before"));
      byte[][] entries = {
        log.command(steps("1")),
        log.command(steps("begin 2 commit")),
        Replica.Log.level(6),
        log.command(steps("begin 3 commit end"))
      };
      List<String> results = old.batch(entries);
      assertThat(results)
          .containsExactly(
              "false",
              "DECLINED: refused-sql: Balsa's connection cannot commit, because each command is atomic already; remove the transaction, and throw a RejectedException to undo the command",
              "true");
      assertThat(output.text()).containsOnlyOnce("raise-level");

      // A member that has been at level 6 returns to the earlier rules with the earlier state.
      replica.install(before, replica.index);
      assertThat(replica.batch(entries)).isEqualTo(results);
      assertThat(replica.hash()).isEqualTo(old.hash());
    }
    replica = replica.restart();
    assertThat(replica.run(steps("begin 4 commit end"))).isEqualTo("true");
  }

  /** Its first deadline is due before the group has logged anything. */
  private final class Sweeper extends JdbcMachine<String, Long> implements Timed {
    private final TransactionTemplate transaction =
        new TransactionTemplate(new DataSourceTransactionManager(replicatedDataSource()));

    Sweeper() {
      super(database(), Codec.STRING, Codec.LONG, TABLE, "INSERT INTO t VALUES (1)");
    }

    @Override
    protected Long apply(String statement, long index) {
      return transaction.execute(status -> (long) update(statement));
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return transaction.execute(status -> queryInstant(IDS));
    }

    @Override
    public void onTime(Instant now) {
      transaction.executeWithoutResult(status -> update("DELETE FROM t"));
    }
  }

  @Test
  void aNewGroupHasTransactionsFromItsFirstCallOn() {
    try (var test = TestMachine.start(Codec.STRING, Sweeper::new)) {
      assertThat(test.apply("DELETE FROM t")).isZero();
    }
  }
}
