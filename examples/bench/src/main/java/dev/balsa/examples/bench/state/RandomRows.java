// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.state;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedDurableStateMachine;
import dev.balsa.rocksdb.RocksMachine;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/**
 * A command that writes a range of rows. Each replica computes their incompressible values, which
 * fills a database quickly.
 */
@NullMarked
record RandomRows(long firstKey, int count) {
  static final int VALUE_BYTES = 1_000;
  static final Codec<RandomRows> CODEC = Codec.of(RandomRows.class);

  static TypedDurableStateMachine<RandomRows, Long> machine(String database) {
    return database.equals("sqlite") ? new InSqlite() : new InRocksDb();
  }

  private static byte[] next(SplittableRandom random) {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    return value;
  }

  private static final class InSqlite extends JdbcMachine<RandomRows, Long> {
    InSqlite() {
      super(
          SqlDatabase.sqlite(),
          CODEC,
          Codec.LONG,
          "CREATE TABLE items (id INTEGER PRIMARY KEY, data BLOB)");
    }

    @Override
    protected Long apply(RandomRows rows, long index) {
      SplittableRandom random = new SplittableRandom(index);
      for (long key = rows.firstKey; key < rows.firstKey + rows.count; key++) {
        update("INSERT OR REPLACE INTO items (id, data) VALUES (?, ?)", key, next(random));
      }
      return index;
    }
  }

  private static final class InRocksDb extends RocksMachine<RandomRows, Long> {
    InRocksDb() {
      super(CODEC, Codec.LONG);
    }

    @Override
    protected Long apply(RandomRows rows, long index) throws RocksDBException {
      SplittableRandom random = new SplittableRandom(index);
      for (long key = rows.firstKey; key < rows.firstKey + rows.count; key++) {
        put(Codec.LONG.encode(key), next(random));
      }
      return index;
    }
  }
}
