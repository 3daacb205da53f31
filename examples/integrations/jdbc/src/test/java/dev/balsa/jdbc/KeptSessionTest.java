// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import javax.sql.DataSource;
import org.apache.ibatis.session.SqlSession;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;

/** A library's object in a field must not make a restarted member differ from the others. */
class KeptSessionTest {
  @TempDir Path directory;

  private <L> ReplicaPair<L> group(int level, Function<DataSource, L> library) throws IOException {
    return new ReplicaPair<>("h2", directory, level, library, Bank.SCHEMA.toArray(String[]::new));
  }

  private static int debit(SqlSession session) {
    return session.getMapper(SqlBanks.AccountMapper.class).add("ann", -1);
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 6})
  void aMemberHaltsBeforeMyBatisSkipsARollback(int firstLevel) throws IOException {
    try (var group =
        group(firstLevel, source -> new SqlBanks.OnMyBatis(source).sessions.openSession())) {
      assertThat(group.run(KeptSessionTest::debit)).isEqualTo("1");
      group.append(Replica.Log.level(6));
      assertThat(group.run(KeptSessionTest::debit)).as("without a transaction").isEqualTo("1");
      group.restartOne();
      assertThatThrownBy(
              () ->
                  group.run(
                      session -> {
                        debit(session);
                        return String.valueOf(catchThrowable(session::rollback));
                      }))
          .hasMessageContainingAll("cannot apply", "within one call");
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

  @Test
  void aHandWrittenInsertWithoutColumnsIsNotTakenForSprings() throws IOException {
    try (var group =
        new ReplicaPair<JdbcClient>(
            "h2", directory, 6, JdbcClient::create, "CREATE TABLE t (id INT DEFAULT 7)")) {
      assertThat(group.run(jdbc -> jdbc.sql("INSERT INTO t () VALUES()").update())).isEqualTo("1");
      assertThat(group.rows("SELECT id FROM t")).containsExactly("7");
    }
  }
}
