// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.kit.TestMachine;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.TableGenerator;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Function;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ids from the database are the same on all members. Those from a pool in the process are not. */
@Tag("slow")
class HibernateIdsTest {
  @Entity(name = "Payment")
  static class Pooled {
    @Id
    @GeneratedValue(strategy = GenerationType.TABLE, generator = "payments")
    @TableGenerator(name = "payments", table = "ids", allocationSize = 50)
    Long id;

    String payee;
  }

  @Entity(name = "Event")
  static class Event {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Long id;

    Instant seen = Instant.ofEpochMilli(5);
  }

  private static final class PooledPayments extends JdbcMachine<String, Long> {
    private final SessionFactory sessions =
        HibernateBank.configure(replicatedDataSource(), "sqlite")
            .addAnnotatedClass(Pooled.class)
            .buildSessionFactory();

    PooledPayments() {
      super(SqlDatabase.sqlite(), Codec.STRING, Codec.LONG, Bank.SCHEMA.toArray(String[]::new));
    }

    @Override
    protected Long apply(String payee, long index) {
      Pooled payment = new Pooled();
      payment.payee = payee;
      sessions.inTransaction(session -> session.persist(payment));
      return payment.id;
    }
  }

  @Test
  void pooledIdsRejectTheirCommand() {
    try (var test = TestMachine.start(Codec.STRING, PooledPayments::new)) {
      assertThatThrownBy(() -> test.apply("bob")).hasMessageContaining("ids from a pool");
    }
  }

  @Test
  void identityColumnsSurviveARestart(@TempDir Path directory) throws IOException {
    Function<SessionFactory, Object> add =
        sessions -> sessions.fromTransaction(session -> session.merge(new Event()).id);
    try (var group =
        new ReplicaPair<>(
            "sqlite",
            directory,
            6,
            source ->
                HibernateBank.configure(source, "sqlite")
                    .addAnnotatedClass(Event.class)
                    .buildSessionFactory(),
            "CREATE TABLE event (id INTEGER PRIMARY KEY, seen TIMESTAMP)")) {
      assertThat(group.run(add)).isEqualTo("1");
      group.restartOne();
      assertThat(group.run(add)).isEqualTo("2");
      assertThat(
              group.read(
                  sessions ->
                      sessions.fromTransaction(session -> session.find(Event.class, 2L).seen)))
          .isEqualTo(Instant.ofEpochMilli(5));
    }
  }
}
