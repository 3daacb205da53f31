// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.outbox;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import java.util.List;

/** The state machine of the manual's outbox recipe: it counts items, and records each change. */
class Stock extends JdbcMachine<Stock.Command, Long> {
  sealed interface Command {
    Codec<Command> CODEC = Codec.of(Command.class);
  }

  record Add(String item, long amount) implements Command {}

  record Delivered(long lastId) implements Command {}

  record Change(long id, String item, long amount) {}

  static final int MAX_PENDING = 10_000;

  /** Called from {@code apply}, so it must not block, throw or change the state. */
  volatile Runnable onOutboxChange = () -> {};

  Stock() {
    super(
        SqlDatabase.sqlite(),
        Command.CODEC,
        Codec.LONG,
        "CREATE TABLE stock (item TEXT PRIMARY KEY, amount INTEGER NOT NULL CHECK (amount >= 0))",
        "CREATE TABLE outbox (id INTEGER PRIMARY KEY, item TEXT, amount INTEGER)");
  }

  @Override
  protected Long apply(Command command, long index) {
    if (command instanceof Add add) {
      if (backlog() >= MAX_PENDING) {
        throw RejectedException.of("outbox-full", MAX_PENDING + " changes wait; try again later");
      }
      update("INSERT INTO outbox VALUES (?, ?, ?)", index, add.item(), add.amount());
      update("INSERT OR IGNORE INTO stock VALUES (?, 0)", add.item());
      update("UPDATE stock SET amount = amount + ? WHERE item = ?", add.amount(), add.item());
    } else if (command instanceof Delivered delivered) {
      update("DELETE FROM outbox WHERE id <= ?", delivered.lastId());
    }
    onOutboxChange.run();
    return index;
  }

  List<Change> oldestChanges() {
    return query(
        "SELECT id, item, amount FROM outbox ORDER BY id LIMIT 100",
        row -> new Change(row.getLong(1), row.getString(2), row.getLong(3)));
  }

  long backlog() {
    return queryFirst("SELECT COUNT(*) FROM outbox", row -> row.getLong(1)).orElseThrow();
  }
}
