// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.library;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.rocksdb.RocksMachine;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/** The whole-service workload: each command overwrites one row with itself. */
@NullMarked
final class Upserts {
  static final String TABLE = "CREATE TABLE items (id INTEGER PRIMARY KEY, data BLOB)";
  static final String UPSERT =
      "INSERT INTO items VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET data = excluded.data";

  /** Per database. With many more, the size of the state would hide the cost of replication. */
  private static final int KEYS = 4096;

  private Upserts() {}

  /** A random number, which selects the row and makes the value new, and then the payload. */
  static byte[] command(byte[] payload) {
    return ByteBuffer.allocate(Long.BYTES + payload.length)
        .putLong(ThreadLocalRandom.current().nextLong())
        .put(payload)
        .array();
  }

  static long key(byte[] command) {
    return Math.floorMod(ByteBuffer.wrap(command).getLong(), KEYS);
  }

  static byte[] keyBytes(byte[] command) {
    return ByteBuffer.allocate(Long.BYTES).putLong(key(command)).array();
  }

  static StateMachine<Applied<Long>> machine(Mode mode) {
    return switch (mode) {
      case SQLITE -> new InSqlite();
      case ROCKSDB -> new InRocksDb();
      default -> new InHeap();
    };
  }

  record Rows(List<byte[]> values) {}

  private static final class InHeap extends TypedStateMachine<byte[], Long, Rows> {
    private final Map<Long, byte[]> rows = new HashMap<>();

    InHeap() {
      super(Codec.BYTES, Codec.LONG, Codec.of(Rows.class));
    }

    @Override
    protected Long apply(byte[] command, long index) {
      rows.put(key(command), command);
      return index;
    }

    @Override
    protected Rows state() {
      return new Rows(List.copyOf(rows.values()));
    }

    @Override
    protected void restoreState(Rows state) {
      rows.clear();
      state.values.forEach(row -> rows.put(key(row), row));
    }
  }

  private static final class InSqlite extends JdbcMachine<byte[], Long> {
    InSqlite() {
      super(SqlDatabase.sqlite(), Codec.BYTES, Codec.LONG, TABLE);
    }

    @Override
    protected Long apply(byte[] command, long index) {
      update(UPSERT, key(command), command);
      return index;
    }
  }

  private static final class InRocksDb extends RocksMachine<byte[], Long> {
    InRocksDb() {
      super(Codec.BYTES, Codec.LONG);
    }

    @Override
    protected Long apply(byte[] command, long index) throws RocksDBException {
      put(keyBytes(command), command);
      return index;
    }
  }
}
