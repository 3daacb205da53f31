// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.annotation.Id;
import org.springframework.data.jdbc.core.JdbcAggregateTemplate;
import org.springframework.data.jdbc.core.dialect.JdbcDialect;
import org.springframework.data.jdbc.core.dialect.JdbcH2Dialect;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.data.jdbc.repository.config.EnableJdbcRepositories;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.data.repository.CrudRepository;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcOperations;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A {@link Bank} on Spring Data JDBC. */
record SpringDataJdbcBank(Accounts accounts, JdbcAggregateTemplate template) implements Bank {
  @Table
  record Account(@Id String name, long cents) {}

  @Table
  record Payment(@Id long id, String payee) {}

  interface Accounts extends CrudRepository<Account, String> {}

  @EnableTransactionManagement
  @EnableJdbcRepositories(considerNestedRepositories = true)
  static class DataLayer extends AbstractJdbcConfiguration {
    @Bean
    NamedParameterJdbcOperations operations(DataSource source) {
      return new NamedParameterJdbcTemplate(source);
    }

    /** Spring Data has no dialect for SQLite, which understands these statements of H2's. */
    @Bean
    @Override
    public JdbcDialect jdbcDialect(NamedParameterJdbcOperations operations) {
      return JdbcH2Dialect.INSTANCE;
    }

    @Bean
    PlatformTransactionManager transactionManager(DataSource source) {
      return new DataSourceTransactionManager(source);
    }

    @Bean
    Bank bank(Accounts accounts, JdbcAggregateTemplate template) {
      return new SpringDataJdbcBank(accounts, template);
    }
  }

  static Bank on(DataSource source) {
    var context = new AnnotationConfigApplicationContext();
    context.registerBean(DataSource.class, () -> source);
    context.register(DataLayer.class);
    context.refresh();
    return context.getBean(Bank.class);
  }

  @Override
  @Transactional
  public void pay(String payee, long cents) {
    accounts.save(new Account("ann", balance("ann") - cents));
    accounts.save(new Account(payee, balance(payee) + cents));
    template.insert(new Payment(template.count(Payment.class) + 1, payee));
  }

  @Override
  @Transactional(readOnly = true)
  public long balance(String name) {
    return accounts.findById(name).orElseThrow(UnknownPayee::new).cents();
  }
}
