// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.grown;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.RowMapper;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.spi.Report;
import dev.balsa.remote.Protocol;
import dev.balsa.remote.QueryHandler;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** Orders with a random UUID key and two more indexes, and the balances of their customers. */
@NullMarked
final class Orders extends JdbcMachine<Orders.Place, Long> {
  static final int CUSTOMERS = 100_000;
  static final Protocol<Place, Long, Query, Long> PROTOCOL =
      Protocol.of(Place.class, Long.class, Query.class, Long.class);

  private static final String NOTE = "n".repeat(100);
  private static final String[] SCHEMA = {
    "CREATE TABLE customers (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL)",
    "CREATE TABLE orders (id TEXT NOT NULL, customer INTEGER NOT NULL, placed INTEGER NOT NULL, amount INTEGER NOT NULL, note TEXT)",
    "CREATE UNIQUE INDEX by_id ON orders (id)",
    "CREATE INDEX by_customer ON orders (customer, placed)",
    "CREATE INDEX by_time ON orders (placed)"
  };

  record Place(UUID id, int customer) {}

  sealed interface Query {}

  record Balance(int customer) implements Query {}

  record Analysis(boolean isRunaway) implements Query {
    String sql() {
      return isRunaway
          ? "SELECT max(a.amount + b.amount) FROM orders a, orders b"
          : "SELECT sum(amount) AS total FROM orders GROUP BY customer ORDER BY total DESC LIMIT 1";
    }
  }

  Orders() {
    super(SqlDatabase.sqlite(), PROTOCOL.commands(), PROTOCOL.results(), SCHEMA);
  }

  /**
   * Fills the file of a stopped member. It builds the indexes last, which takes minutes instead of
   * an hour.
   */
  static void fill(Path file, int orders) throws SQLException {
    String numbers = "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT %s) ";
    try (var connection = DriverManager.getConnection("jdbc:sqlite:" + file.toUri());
        var sql = connection.createStatement()) {
      sql.executeUpdate("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");
      sql.executeUpdate("DROP INDEX by_id; DROP INDEX by_customer; DROP INDEX by_time");
      sql.executeUpdate(numbers.formatted(CUSTOMERS) + "INSERT INTO customers SELECT i, 0 FROM n");
      sql.executeUpdate(
          numbers.formatted(orders)
              + "INSERT INTO orders SELECT lower(hex(randomblob(18))), abs(random() %% %s), i - %s, i %% 100, '%s' FROM n"
                  .formatted(CUSTOMERS, orders, NOTE));
      for (int i = 2; i < SCHEMA.length; i++) {
        sql.executeUpdate(SCHEMA[i]);
      }
    }
  }

  @Override
  protected Long apply(Place order, long index) {
    update("INSERT INTO orders VALUES (?, ?, ?, 7, ?)", order.id, order.customer, index, NOTE);
    if (update("UPDATE customers SET balance = balance - 7 WHERE id = ?", order.customer) == 0
        && order.customer < 0) {
      throw RejectedException.of("unknown-customer", "there is no customer " + order.customer);
    }
    return index;
  }

  private Long answer(Query query) {
    RowMapper<Long> number = row -> row.getLong(1);
    return query instanceof Balance balance
        ? queryFirst("SELECT balance FROM customers WHERE id = ?", number, balance.customer)
            .orElseThrow()
        : queryFirst(((Analysis) query).sql(), number).orElseThrow();
  }

  static QueryHandler<Orders, Query, Long> handler() {
    return QueryHandler.of(Orders::answer).withReport(Analysis.class, Orders::report);
  }

  private Report<Long> report(Analysis query) {
    return sqlReport(reader -> reader.queryFirst(query.sql(), row -> row.getLong(1)).orElseThrow());
  }
}
