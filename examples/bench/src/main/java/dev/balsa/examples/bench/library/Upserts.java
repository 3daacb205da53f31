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
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/** The whole-service workload: each command overwrites one row with itself. */
@NullMarked
final class Upserts {
  static final String TABLE = "CREATE TABLE items (id INTEGER PRIMARY KEY, data BLOB)";
  static final String UPSERT =
      "INSERT INTO items VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET data = excluded.data";

  /** Inserts the rows between two keys, as large as those of the default load. */
  static final String FILL =
      "WITH RECURSIVE ids (id) AS (SELECT ? UNION ALL SELECT id + 1 FROM ids WHERE id + 1 < ?)"
          + " INSERT INTO items SELECT id, zeroblob(264) FROM ids";

  /** Per database. With many more, the size of the state hides the cost of replication. */
  static final int KEYS = Math.max(1, Integer.getInteger("bench.keys", 4096));

  private static final int ROWS_PER_FILL = 16_384;

  private Upserts() {}

  /** A random number, which selects the row and makes the value new, and then the payload. */
  static byte[] command(byte[] payload) {
    return ByteBuffer.allocate(Long.BYTES + payload.length)
        .putLong(ThreadLocalRandom.current().nextLong())
        .put(payload)
        .array();
  }

  /** The commands that give a SQLite database all its rows. Each holds only its first key. */
  static Stream<byte[]> fillCommands() {
    return IntStream.iterate(0, first -> first < KEYS, first -> first + ROWS_PER_FILL)
        .mapToObj(first -> ByteBuffer.allocate(Integer.BYTES).putInt(first).array());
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
      if (command.length == Integer.BYTES) {
        int first = ByteBuffer.wrap(command).getInt();
        update(FILL, first, Math.min(KEYS, first + ROWS_PER_FILL));
      } else {
        update(UPSERT, key(command), command);
      }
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
