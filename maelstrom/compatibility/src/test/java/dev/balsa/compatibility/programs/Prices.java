// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.rocksdb.RocksMachine;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.AbstractComparator;
import org.rocksdb.CompactionStyle;
import org.rocksdb.ComparatorOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;

/**
 * Counts the sales at each price, in ways that strict mode refuses or treats differently. A command
 * is a price, and returns its row.
 */
@NullMarked
interface Prices extends StateMachine<Applied<String>> {
  /** The row of this price, or "none". */
  String find(String price);

  /** Group 1 is on SQLite, 2 on H2, 3 on SQLite with a random default, and the rest on RocksDB. */
  static Prices of(long group) {
    return switch ((int) group) {
      case 1 -> new Sql(SqlDatabase.sqlite(), "TEXT");
      case 2 -> new Sql(SqlDatabase.h2(), "VARCHAR");
      case 3 -> new Sql(SqlDatabase.sqlite(), "TEXT DEFAULT (hex(randomblob(4)))");
      default -> new Rocks();
    };
  }

  /** Strict mode would bind the price 1.50 as 1.5, and read the time in UTC. */
  final class Sql extends JdbcMachine<String, String> implements Prices {
    private Sql(SqlDatabase database, String priceType) {
      super(
          database,
          Codec.STRING,
          Codec.STRING,
          "CREATE TABLE prices (price %s PRIMARY KEY, sales BIGINT, since TIMESTAMP)"
              .formatted(priceType));
    }

    @Override
    protected String apply(String price, long index) {
      BigDecimal key = new BigDecimal(price);
      if (update("UPDATE prices SET sales = sales + 1 WHERE price = ?", key) == 0) {
        update("INSERT INTO prices VALUES (?, 1, '2024-01-02 03:04:05.000')", key);
      }
      return find(price);
    }

    @Override
    public String find(String price) {
      return queryFirst(
              "SELECT price, sales, since FROM prices WHERE price = ?",
              row -> row.getString(1) + " x" + row.getLong(2) + " " + row.getTimestamp(3),
              new BigDecimal(price))
          .orElse("none");
    }
  }

  /** RocksDB opens a database only with a comparator of the name that it was created with. */
  final class OwnOrder extends AbstractComparator {
    private OwnOrder() {
      super(new ComparatorOptions());
    }

    @Override
    public String name() {
      return "prices";
    }

    @Override
    public int compare(ByteBuffer first, ByteBuffer second) {
      return first.compareTo(second);
    }
  }

  /** 1a2188a8 applies these options, and its files need the comparator. Later ones ignore them. */
  final class Rocks extends RocksMachine<String, String> implements Prices {
    private final OwnOrder order = new OwnOrder();

    private Rocks() {
      super(Codec.STRING, Codec.STRING);
    }

    @Override
    protected void configure(Options options) {
      super.configure(options);
      options
          .setComparator(order)
          .setCompactionStyle(CompactionStyle.FIFO)
          .setParanoidChecks(false);
    }

    @Override
    protected String apply(String price, long index) throws RocksDBException {
      put(price.getBytes(UTF_8), Long.toString(sales(price) + 1).getBytes(UTF_8));
      return find(price);
    }

    private long sales(String price) {
      byte[] stored = get(price.getBytes(UTF_8));
      return stored == null ? 0 : Long.parseLong(new String(stored, UTF_8));
    }

    @Override
    public String find(String price) {
      return sales(price) == 0 ? "none" : price + " x" + sales(price);
    }
  }
}
