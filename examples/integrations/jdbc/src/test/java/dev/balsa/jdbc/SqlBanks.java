// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.jdbi.v3.core.Jdbi;
import org.jooq.DSLContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A {@link Bank} on each library that takes SQL. */
final class SqlBanks {
  private static final String BALANCE = "SELECT cents FROM account WHERE name = ?";

  private interface Writer {
    int update(String statement, Object... parameters);
  }

  private SqlBanks() {}

  private static void transfer(Writer writer, String payee, long cents) {
    String add = "UPDATE account SET cents = cents + ? WHERE name = ?";
    writer.update(add, -cents, "ann");
    if (writer.update(add, cents, payee) == 0) {
      throw new Bank.UnknownPayee();
    }
    writer.update("INSERT INTO payment SELECT COUNT(*) + 1, ? FROM payment", payee);
  }

  record OnSpring(JdbcClient jdbc, TransactionTemplate transaction) implements Bank {
    OnSpring(DataSource source) {
      this(
          JdbcClient.create(source),
          new TransactionTemplate(new DataSourceTransactionManager(source)));
    }

    @Override
    public void pay(String payee, long cents) {
      transaction.executeWithoutResult(
          status ->
              transfer((text, values) -> jdbc.sql(text).params(values).update(), payee, cents));
    }

    @Override
    public long balance(String name) {
      return transaction.execute(
          status -> jdbc.sql(BALANCE).param(name).query(Long.class).single());
    }
  }

  record OnJooq(DSLContext sql) implements Bank {
    @Override
    public void pay(String payee, long cents) {
      sql.transaction(inner -> transfer(inner.dsl()::execute, payee, cents));
    }

    @Override
    public long balance(String name) {
      return sql.transactionResult(
          inner -> inner.dsl().fetchSingle(BALANCE, name).get(0, Long.class));
    }
  }

  record OnJdbi(Jdbi jdbi) implements Bank {
    @Override
    public void pay(String payee, long cents) {
      jdbi.useTransaction(handle -> transfer(handle::execute, payee, cents));
    }

    @Override
    public long balance(String name) {
      return jdbi.inTransaction(handle -> handle.select(BALANCE, name).mapTo(Long.class).one());
    }
  }

  interface AccountMapper {
    @Update("UPDATE account SET cents = cents + #{param2} WHERE name = #{param1}")
    int add(String name, long cents);

    @Update("INSERT INTO payment SELECT COUNT(*) + 1, #{payee} FROM payment")
    void addPayment(String payee);

    @Select("SELECT cents FROM account WHERE name = #{name}")
    long balance(String name);
  }

  static final class OnMyBatis implements Bank {
    final SqlSessionFactory sessions;

    OnMyBatis(DataSource source) {
      var configuration =
          new Configuration(new Environment("balsa", new JdbcTransactionFactory(), source));
      configuration.addMapper(AccountMapper.class);
      sessions = new SqlSessionFactoryBuilder().build(configuration);
    }

    @Override
    public void pay(String payee, long cents) {
      try (SqlSession session = sessions.openSession()) {
        AccountMapper accounts = session.getMapper(AccountMapper.class);
        accounts.add("ann", -cents);
        if (accounts.add(payee, cents) == 0) {
          throw new UnknownPayee();
        }
        accounts.addPayment(payee);
        session.commit();
      }
    }

    @Override
    public long balance(String name) {
      try (SqlSession session = sessions.openSession()) {
        return session.getMapper(AccountMapper.class).balance(name);
      }
    }
  }
}
