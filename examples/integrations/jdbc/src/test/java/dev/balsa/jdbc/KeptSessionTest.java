// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.apache.ibatis.session.SqlSession;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.util.function.SingletonSupplier;

/** A library's object in a field must not make a restarted member differ from the others. */
@Tag("slow")
class KeptSessionTest {
  @TempDir Path directory;

  private <L> ReplicaPair<L> group(int level, Function<DataSource, L> library) throws IOException {
    return new ReplicaPair<>("h2", directory, level, library, Bank.SCHEMA.toArray(String[]::new));
  }

  private static int debit(SqlSession session) {
    return session.getMapper(SqlBanks.AccountMapper.class).add("ann", -1);
  }

  private static SqlSession openSession(DataSource source) {
    return new SqlBanks.OnMyBatis(source).sessions.openSession();
  }

  private static Object debitAndEnd(SqlSession session, Consumer<SqlSession> end) {
    debit(session);
    end.accept(session);
    return "ended";
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void aMyBatisSessionCommitsAndRollsBackOnAllMembers(int firstLevel) throws IOException {
    try (var group = group(firstLevel, KeptSessionTest::openSession)) {
      assertThat(group.run(KeptSessionTest::debit)).isEqualTo("1");
      group.append(Replica.Log.level(6));
      assertThat(group.run(KeptSessionTest::debit)).as("without a transaction").isEqualTo("1");
      group.restartOne();
      assertThat(group.run(session -> debitAndEnd(session, SqlSession::rollback)))
          .startsWith("DECLINED: rolled-back");
      group.restartOne();
      assertThat(group.run(session -> debitAndEnd(session, SqlSession::commit))).isEqualTo("ended");
      assertThat(
              group.run(
                  session -> {
                    assertThatThrownBy(
                            () -> session.getMapper(SqlBanks.AccountMapper.class).add("ann", -500))
                        .hasMessageContaining("CONSTRAINT_VIOLATED");
                    session.rollback();
                    return "caught";
                  }))
          .startsWith("CONSTRAINT_VIOLATED");
      assertThat(group.rows("SELECT cents FROM account ORDER BY name")).containsExactly("97", "0");
    }
  }

  /** A new session would have nothing to roll back. */
  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void aMemberHaltsIfMyBatisRollsBackOnlyForAnEarlierCall(int firstLevel) throws IOException {
    try (var group =
        group(firstLevel, source -> List.of(openSession(source), openSession(source)))) {
      assertThat(group.run(both -> debit(both.get(0)))).isEqualTo("1");
      group.append(Replica.Log.level(6));
      assertThatThrownBy(
              () -> group.run(both -> debitAndEnd(both.get(1), _ -> both.get(0).rollback())))
          .hasMessageContainingAll("cannot apply", "within one call");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void aMemberHaltsBeforeOtherCodeSkipsARollback(int firstLevel) throws IOException {
    try (var replica =
        new Replica(SqlDatabase.h2(), new Replica.Log(), directory, true, "CREATE TABLE t (id INT)")
            .start()) {
      replica.batch(replica.settings(true), Replica.Log.level(firstLevel));
      Connection[] kept = new Connection[1];
      replica.run(
          machine -> {
            kept[0] = machine.replicatedDataSource().getConnection();
            kept[0].setAutoCommit(false);
            return "opened";
          });
      replica.batch(Replica.Log.level(6));
      assertThatThrownBy(
              () ->
                  replica.run(
                      machine -> {
                        kept[0].createStatement().execute("INSERT INTO t VALUES (1)");
                        if (!kept[0].getAutoCommit()) {
                          kept[0].rollback();
                        }
                        return "ended";
                      }))
          .hasMessageContainingAll("cannot apply", "within one call");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void aHandleThatACommandHasOpenedKeepsWorking(int firstLevel) throws IOException {
    String debit = "UPDATE account SET cents = cents - 1 WHERE name = 'ann'";
    Function<SingletonSupplier<Handle>, Object> debitTwice =
        kept -> kept.get().execute(debit) + kept.get().inTransaction(inner -> inner.execute(debit));
    try (var group = group(firstLevel, KeptSessionTest::openAtFirstUse)) {
      assertThat(group.run(debitTwice)).isEqualTo("2");
      group.append(Replica.Log.level(6));
      group.restartOne();
      assertThat(group.run(debitTwice)).isEqualTo("2");
      assertThat(group.run(kept -> failAfterDebit(kept.get()))).startsWith("DECLINED: rolled-back");
      assertThat(group.run(kept -> List.of(debitTwice.apply(kept), failAfterDebit(kept.get()))))
          .startsWith("DECLINED: rolled-back");
      assertThat(
              group.run(
                  kept -> {
                    int count = kept.get().execute(debit);
                    kept.get().useTransaction(Handle::rollback);
                    return count;
                  }))
          .as("a rollback without writes")
          .isEqualTo("1");
    }
  }

  private static SingletonSupplier<Handle> openAtFirstUse(DataSource source) {
    return SingletonSupplier.of(() -> Jdbi.open(source));
  }

  @Test
  void aMemberHaltsIfAHandleFromBeforeTheRaiseHidesItsBegin() throws IOException {
    try (var group = group(5, KeptSessionTest::openAtFirstUse)) {
      assertThat(group.run(kept -> kept.get().execute("DELETE FROM payment"))).isEqualTo("0");
      group.append(Replica.Log.level(6));
      assertThatThrownBy(
              () ->
                  group.run(
                      kept -> {
                        kept.get().execute("DELETE FROM payment");
                        return kept.get().begin().rollback();
                      }))
          .hasMessageContaining("cannot apply")
          .hasStackTraceContaining("within one call");
    }
  }

  private static Object failAfterDebit(Handle handle) {
    return catchThrowable(
        () ->
            handle.useTransaction(
                inner -> {
                  inner.execute("UPDATE account SET cents = cents - 1 WHERE name = 'ann'");
                  throw new Bank.UnknownPayee();
                }));
  }

  @Test
  void aHandleFromTheConstructorRollsBackOnAllMembers() throws IOException {
    try (var group = group(5, source -> Jdbi.create(source).open())) {
      assertThat(group.run(KeptSessionTest::failAfterDebit)).contains("UnknownPayee");
      group.append(Replica.Log.level(6));
      for (int i = 0; i < 2; i++) {
        group.restartOne();
        assertThat(group.run(KeptSessionTest::failAfterDebit)).startsWith("DECLINED: rolled-back");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHandleOnALazyProxyActsAlikeOnAllMembers(boolean isDefaultGiven) throws IOException {
    try (var group =
        group(
            6,
            source -> {
              var proxy = new LazyConnectionDataSourceProxy(source);
              if (isDefaultGiven) {
                proxy.setDefaultAutoCommit(true);
              }
              return Jdbi.open(proxy);
            })) {
      for (int i = 0; i < 2; i++) {
        group.restartOne();
        assertThat(group.run(KeptSessionTest::failAfterDebit))
            .contains(isDefaultGiven ? "rolled-back" : "UnknownPayee");
      }
    }
  }

  @Test
  void aHandWrittenInsertWithoutColumnsIsNotTakenForSprings() throws IOException {
    try (var group =
        new ReplicaPair<JdbcClient>(
            "h2", directory, 6, JdbcClient::create, "CREATE TABLE t (id INT DEFAULT 7)")) {
      assertThat(group.run(jdbc -> jdbc.sql("INSERT INTO t () VALUES()").update())).isEqualTo("1");
      assertThat(group.rows("SELECT id FROM t")).containsExactly("7");
    }
  }

  private static Object borrowFromPool(Replica machine) throws Exception {
    var opened =
        new FutureTask<>(
            () -> {
              Connection connection = machine.replicatedDataSource().getConnection();
              connection.setAutoCommit(true);
              return connection;
            });
    new Thread(opened).start();
    return opened.get();
  }

  @Test
  void aFailureOnAPoolsThreadIsNoRejectionFromLevelSeven() throws IOException {
    try (var replica = new Replica(SqlDatabase.h2(), new Replica.Log(), directory, true).start()) {
      replica.batch(replica.settings(true), Replica.Log.level(6));
      assertThat(replica.run(KeptSessionTest::borrowFromPool)).startsWith("DECLINED: refused-sql");
      replica.batch(Replica.Log.level(7));
      assertThat(replica.run(machine -> machine.replicatedConnection().prepareCall("CALL 1")))
          .as("on the command's thread")
          .startsWith("DECLINED: refused-sql");
      assertThatThrownBy(() -> replica.run(KeptSessionTest::borrowFromPool))
          .hasMessageContainingAll("cannot apply", "without a pool", "setAutoCommit");
    }
  }
}
