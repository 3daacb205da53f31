// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.h2.H2;
import dev.balsa.raft.service.RejectedException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;

/** Random commands over few keys, so that many collide with each other and with the constraints. */
record GeneratedSql(SqlDatabase database, Random random, boolean hasFullText) {
  /** The placeholders are #: a key, $: a name, %: any scalar. */
  private static final List<String> COMMON =
      List.of(
          "INSERT INTO users (id, name, email) VALUES (#, $, $)",
          "INSERT INTO users (id, name) VALUES (#, $), (#, $)",
          "INSERT INTO orders (id, buyer, seller, amount) VALUES (#, #, #, #)",
          "UPDATE orders SET amount = amount - # WHERE id = #",
          "UPDATE users SET name = $, seen = CURRENT_TIMESTAMP WHERE id = #",
          "DELETE FROM users WHERE id = #",
          "DELETE FROM orders WHERE buyer = #",
          "INSERT INTO notes (body) VALUES (%)",
          "INSERT INTO notes (amount) VALUES (%)",
          "INSERT INTO notes (body) SELECT name FROM named WHERE id = #",
          "SELECT seen FROM users ORDER BY id",
          "SELECT COUNT(*) FROM notes WHERE made < CURRENT_TIMESTAMP",
          "SELECT RANDOM()");

  private static final List<String> SQLITE =
      List.of(
          "INSERT INTO users (name) VALUES ($) ON CONFLICT (name) DO UPDATE SET email = $",
          "INSERT OR ROLLBACK INTO users (id, name) VALUES (#, $)",
          "INSERT OR FAIL INTO users (id, name) VALUES (#, $), (#, $)",
          "INSERT OR IGNORE INTO tags VALUES ($, #)",
          "REPLACE INTO users (id, name) VALUES (#, $)",
          "INSERT INTO notes (body, amount) VALUES (last_insert_rowid(), changes())",
          "INSERT INTO notes (body) VALUES (last_insert_rowid())",
          "INSERT INTO search VALUES ($)",
          "INSERT INTO events (what) VALUES (#)",
          "SELECT changes() || ' ' || last_insert_rowid()",
          "SELECT strftime('@f', 'now')",
          "UPDATE users SET email = $ WHERE id = # RETURNING name");

  private static final List<String> H2 =
      List.of(
          "MERGE INTO users (id, name) KEY (id) VALUES (#, $)",
          "SELECT NOW(3)",
          "SELECT 10 / (# - 1)",
          "SELECT name FROM FINAL TABLE (UPDATE users SET email = $ WHERE id = #)");

  private static final List<Object> SCALARS =
      List.of(
          1L,
          0.1,
          0.1f,
          Double.NaN,
          Double.NEGATIVE_INFINITY,
          new BigDecimal("100.00"),
          BigInteger.TWO.pow(70),
          (byte) 1,
          'c',
          '\ud800',
          "a\0';\n--é😀",
          true,
          Instant.MAX,
          Duration.ofDays(1),
          LocalDate.MAX,
          LocalTime.NOON,
          Optional.empty(),
          new UUID(1, 2));

  String[] schema() {
    List<String> steps =
        new ArrayList<>(
            List.of(
                "CREATE TABLE users (id INTEGER PRIMARY KEY, name VARCHAR NOT NULL UNIQUE, email VARCHAR UNIQUE)",
                "CREATE VIEW named AS SELECT id, name FROM users",
                "ALTER TABLE users ADD COLUMN seen TIMESTAMP",
                "CREATE TABLE orders (id INTEGER PRIMARY KEY, seller INT REFERENCES users (id), buyer INT REFERENCES users (id) ON DELETE CASCADE, amount INT CHECK (amount > 0))",
                "CREATE TABLE notes (body VARCHAR(40), amount DOUBLE PRECISION, made TIMESTAMP DEFAULT CURRENT_TIMESTAMP)"));
    if (!database.dialect.isH2()) {
      steps.addAll(
          List.of(
              "CREATE TABLE tags (name TEXT PRIMARY KEY DESC, owner INT REFERENCES users DEFERRABLE INITIALLY DEFERRED) WITHOUT ROWID",
              hasFullText
                  ? "CREATE VIRTUAL TABLE search USING fts5(body)"
                  : "CREATE TABLE search (body)",
              "CREATE TABLE events (id INTEGER PRIMARY KEY AUTOINCREMENT, what)",
              "CREATE TRIGGER audit AFTER DELETE ON users BEGIN INSERT INTO events (what) VALUES (unixepoch()); SELECT RAISE(ROLLBACK, 'root') WHERE old.id = 1; END"));
    }
    return steps.toArray(String[]::new);
  }

  Replica.Body command() {
    List<Replica.Body> statements =
        Stream.generate(this::statement).limit(1 + random.nextInt(2)).toList();
    boolean declines = random.nextInt(12) == 0;
    return replica -> {
      List<Object> results = new ArrayList<>();
      for (Replica.Body statement : statements) {
        results.add(statement.run(replica));
      }
      if (declines) {
        throw RejectedException.of("declined", results.toString());
      }
      return results;
    };
  }

  private Replica.Body statement() {
    String template =
        pick(
            random.nextBoolean() || (database.dialect.isH2() && random.nextBoolean())
                ? COMMON
                : database.dialect.isH2() ? H2 : SQLITE);
    List<Object> parameters = new ArrayList<>();
    for (int i = 0; i < template.length(); i++) {
      switch (template.charAt(i)) {
        case '#' -> parameters.add(random.nextInt(12));
        case '$' -> parameters.add("n" + random.nextInt(25));
        case '%' -> parameters.add(pick(SCALARS));
        default -> {}
      }
    }
    String sql = template.replaceAll("[#$%]", "?").replace('@', '%');
    boolean hasRows = sql.startsWith("SELECT") || sql.contains("RETURNING");
    return replica ->
        hasRows
            ? replica.rows(sql, parameters.toArray())
            : replica.update(sql, parameters.toArray());
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
