// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.service.RejectedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Each library commits and rolls back on two members, one of which restarts midway. */
@Tag("slow")
@ParameterizedClass
@ValueSource(strings = {"sqlite", "h2"})
class LibraryTransactionsTest {
  @Parameter String kind;
  @TempDir Path directory;

  private static String pay(Bank bank, String payee, long cents) {
    try {
      bank.pay(payee, cents);
      return "paid";
    } catch (Bank.UnknownPayee e) {
      throw RejectedException.of("unknown-payee", payee);
    }
  }

  private void check(Function<DataSource, Bank> library) throws IOException {
    try (var group =
            new ReplicaPair<>(kind, directory, 6, library, Bank.SCHEMA.toArray(String[]::new));
        CapturedLog output = new CapturedLog()) {
      commitAndRollBack(group, 70);
      group.restartOne();
      commitAndRollBack(group, 40);
      assertThat(group.rows("SELECT cents FROM account ORDER BY name")).containsExactly("40", "60");
      assertThat(group.rows("SELECT id FROM payment ORDER BY id")).containsExactly("1", "2");
      assertThat(output.text()).doesNotContain("within one call", "raise-level");
    }
  }

  private static void commitAndRollBack(ReplicaPair<Bank> group, long balance) {
    assertThat(group.run(bank -> pay(bank, "bob", 30))).isEqualTo("paid");
    assertThat(group.run(bank -> pay(bank, "eve", 5))).startsWith("DECLINED: unknown-payee");
    assertThat(group.run(bank -> catchThrowable(() -> bank.pay("eve", 5))))
        .startsWith("DECLINED: rolled-back");
    assertThat(group.run(bank -> pay(bank, "bob", 500)))
        .startsWithIgnoringCase("CONSTRAINT_VIOLATED: covered");
    assertThat(group.read(bank -> bank.balance("ann"))).isEqualTo(balance);
  }

  @Test
  void springJdbc() throws IOException {
    check(SqlBanks.OnSpring::new);
  }

  @Test
  void jooq() throws IOException {
    check(
        source ->
            new SqlBanks.OnJooq(
                DSL.using(source, kind.equals("h2") ? SQLDialect.H2 : SQLDialect.SQLITE)));
  }

  @Test
  void jdbi() throws IOException {
    check(source -> new SqlBanks.OnJdbi(Jdbi.create(source)));
  }

  @Test
  void myBatis() throws IOException {
    check(SqlBanks.OnMyBatis::new);
  }

  @Test
  void hibernate() throws IOException {
    check(source -> new HibernateBank(source, kind));
  }

  @Test
  void springDataJpa() throws IOException {
    check(source -> SpringJpaBank.on(source, kind));
  }

  @Test
  void springDataJdbc() throws IOException {
    check(SpringDataJdbcBank::on);
  }
}
