// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.HibernateBank.Account;
import dev.balsa.jdbc.HibernateBank.Payment;
import jakarta.persistence.EntityManagerFactory;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A {@link Bank} on Spring Data JPA. */
record SpringJpaBank(Accounts accounts, Payments payments) implements Bank {
  interface Accounts extends JpaRepository<Account, String> {
    Optional<Account> findByName(String name);
  }

  interface Payments extends JpaRepository<Payment, Long> {}

  @EnableTransactionManagement
  @EnableJpaRepositories(considerNestedRepositories = true)
  static class DataLayer {
    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource source, String kind) {
      var factory = new LocalContainerEntityManagerFactoryBean();
      factory.setDataSource(source);
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      factory.setJpaProperties(HibernateBank.configure(source, kind).getProperties());
      factory.setManagedTypes(
          PersistenceManagedTypes.of(Account.class.getName(), Payment.class.getName()));
      return factory;
    }

    @Bean
    PlatformTransactionManager transactionManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }

    @Bean
    Bank bank(Accounts accounts, Payments payments) {
      return new SpringJpaBank(accounts, payments);
    }
  }

  static Bank on(DataSource source, String kind) {
    var context = new AnnotationConfigApplicationContext();
    context.registerBean(DataSource.class, () -> source);
    context.register(DataLayer.class);
    context.registerBean(String.class, () -> kind);
    context.refresh();
    return context.getBean(Bank.class);
  }

  @Override
  @Transactional
  public void pay(String payee, long cents) {
    accounts.findByName("ann").orElseThrow().cents -= cents;
    accounts.findByName(payee).orElseThrow(UnknownPayee::new).cents += cents;
    Payment payment = new Payment();
    payment.payee = payee;
    payments.save(payment);
  }

  @Override
  @Transactional(readOnly = true)
  public long balance(String name) {
    return accounts.findById(name).orElseThrow().cents;
  }
}
