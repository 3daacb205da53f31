// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.CapturedLog;
import java.io.IOException;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/** Spring's lazy proxy asks for the auto-commit default once, and each member at another time. */
class LazyProxyTest {
  @TempDir Path directory;

  private ReplicaPair<DataSource> groupAtLevelFive() throws IOException {
    return new ReplicaPair<>(
        "h2", directory, 5, LazyConnectionDataSourceProxy::new, Bank.SCHEMA.toArray(String[]::new));
  }

  private static Object select(DataSource source) {
    return JdbcClient.create(source).sql("SELECT 1").query(Long.class).single();
  }

  private static Object pay(String library, DataSource source, String payee) {
    Bank bank =
        switch (library) {
          case "spring" -> new SqlBanks.OnSpring(source);
          case "mybatis" -> new SqlBanks.OnMyBatis(source);
          default -> new SqlBanks.OnJdbi(Jdbi.create(source));
        };
    Throwable failure = catchThrowable(() -> bank.pay(payee, 1));
    return failure == null ? "paid" : failure;
  }

  @Test
  void atLevelNineJdbiOnTheProxyIsRejected() throws IOException {
    try (var group = groupAtLevelFive()) {
      group.append(Replica.Log.level(9));
      assertThat(group.run(source -> pay("spring", source, "bob"))).isEqualTo("paid");
      group.restartOne();
      assertThat(group.run(source -> pay("jdbi", source, "eve")))
          .contains("refused-sql: a LazyConnectionDataSourceProxy");
    }
  }

  /** JDBI starts no transaction while auto-commit seems off, as the warning says. */
  @ParameterizedTest
  @CsvSource({"spring, rolled-back", "mybatis, rolled-back", "jdbi, UnknownPayee"})
  void aRestartAfterTheRaiseChangesNoResult(String library, String result) throws IOException {
    try (var group = groupAtLevelFive();
        CapturedLog output = new CapturedLog()) {
      assertThat(group.run(LazyProxyTest::select)).isEqualTo("1");
      group.append(Replica.Log.level(6));
      group.restartOne();
      assertThat(group.run(source -> pay(library, source, "bob"))).isEqualTo("paid");
      assertThat(group.run(source -> pay(library, source, "eve"))).contains(result);
      assertThat(output.text()).contains("remove the proxy");
    }
  }

  @Test
  void aReadOnOneMemberChangesNoResultBeforeTheRaise() throws IOException {
    try (var group = groupAtLevelFive()) {
      assertThat(group.read(LazyProxyTest::select)).isEqualTo(1L);
      assertThat(group.run(source -> pay("jdbi", source, "bob"))).isEqualTo("paid");
    }
  }
}
