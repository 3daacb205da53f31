// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.TableGenerator;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** A {@link Bank} on Hibernate. */
record HibernateBank(SessionFactory sessions) implements Bank {
  @Entity(name = "Account")
  static class Account {
    @Id String name;
    long cents;
  }

  @Entity(name = "Payment")
  static class Payment {
    @Id
    @GeneratedValue(strategy = GenerationType.TABLE, generator = "payments")
    @TableGenerator(name = "payments", table = "ids", allocationSize = 1)
    Long id;

    String payee;
  }

  HibernateBank(DataSource source, String kind) {
    this(
        configure(source, kind)
            .addAnnotatedClass(Account.class)
            .addAnnotatedClass(Payment.class)
            .buildSessionFactory());
  }

  static Configuration configure(DataSource source, String kind) {
    String dialect =
        kind.equals("h2")
            ? "org.hibernate.dialect.H2Dialect"
            : "org.hibernate.community.dialect.SQLiteDialect";
    Configuration configuration = new Configuration();
    configuration.getProperties().put("hibernate.connection.datasource", source);
    configuration.setProperty("hibernate.dialect", dialect);
    configuration.setProperty("hibernate.boot.allow_jdbc_metadata_access", "false");
    return configuration;
  }

  @Override
  public void pay(String payee, long cents) {
    sessions.inTransaction(
        session -> {
          session.find(Account.class, "ann").cents -= cents;
          session.flush();
          Account target = session.find(Account.class, payee);
          if (target == null) {
            throw new UnknownPayee();
          }
          target.cents += cents;
          Payment payment = new Payment();
          payment.payee = payee;
          session.persist(payment);
        });
  }

  @Override
  public long balance(String name) {
    return sessions.fromTransaction(session -> session.find(Account.class, name).cents);
  }
}
