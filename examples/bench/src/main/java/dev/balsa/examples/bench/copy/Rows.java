// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.copy;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.remote.Protocol;
import dev.balsa.rocksdb.RocksMachine;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;

/** State machines with incompressible rows of 1 kB, which each replica computes by itself. */
@NullMarked
final class Rows {
  static final int ROW_BYTES = 1_000;
  static final int PARTS = 4;
  static final Protocol<Command, Long, String, Long> PROTOCOL =
      Protocol.of(Command.class, Long.class, String.class, Long.class);

  sealed interface Command {}

  record Write(long firstKey, int count) implements Command {}

  /** Changes nothing, because the benchmark sends no writes to a frozen shard. */
  record Freeze(String id) implements Command {}

  /** Records the shard's part, and can delete the other rows. Only SQLite implements it. */
  record Keep(int part, boolean deletes) implements Command {}

  private Rows() {}

  static TypedMachine<Command, Long> machine(String store) {
    return switch (store) {
      case "sqlite" -> new InSqlite();
      case "rocksdb" -> new InRocksDb();
      case "heap" -> new OnHeap();
      default -> throw new IllegalArgumentException("unknown store: " + store);
    };
  }

  private static byte[] valueOf(long key) {
    byte[] value = new byte[ROW_BYTES];
    new SplittableRandom(key).nextBytes(value);
    return value;
  }

  private static final class InSqlite extends JdbcMachine<Command, Long> {
    InSqlite() {
      super(
          SqlDatabase.sqlite(),
          PROTOCOL.commands(),
          PROTOCOL.results(),
          "CREATE TABLE items (id INTEGER PRIMARY KEY, data BLOB)",
          "CREATE TABLE division (id INTEGER PRIMARY KEY, part INTEGER)");
    }

    @Override
    protected Long apply(Command command, long index) {
      if (command instanceof Write write) {
        for (long key = write.firstKey; key < write.firstKey + write.count; key++) {
          update("INSERT OR REPLACE INTO items (id, data) VALUES (?, ?)", key, valueOf(key));
        }
      } else if (command instanceof Keep keep) {
        update("INSERT OR REPLACE INTO division (id, part) VALUES (1, ?)", keep.part);
        if (keep.deletes) {
          update("DELETE FROM items WHERE id % ? <> ?", PARTS, keep.part);
        }
      }
      return index;
    }
  }

  private static final class InRocksDb extends RocksMachine<Command, Long> {
    InRocksDb() {
      super(PROTOCOL.commands(), PROTOCOL.results());
    }

    @Override
    protected Long apply(Command command, long index) throws RocksDBException {
      if (command instanceof Write write) {
        for (long key = write.firstKey; key < write.firstKey + write.count; key++) {
          put(Codec.LONG.encode(key), valueOf(key));
        }
      }
      return index;
    }
  }

  record State(Map<Long, byte[]> rows) {}

  private static final class OnHeap extends TypedStateMachine<Command, Long, State> {
    private Map<Long, byte[]> rows = new TreeMap<>();

    OnHeap() {
      super(PROTOCOL.commands(), PROTOCOL.results(), Codec.of(State.class));
    }

    @Override
    protected Long apply(Command command, long index) {
      if (command instanceof Write write) {
        for (long key = write.firstKey; key < write.firstKey + write.count; key++) {
          rows.put(key, valueOf(key));
        }
      }
      return index;
    }

    @Override
    protected State state() {
      return new State(new TreeMap<>(rows));
    }

    @Override
    protected void restoreState(State state) {
      rows = new TreeMap<>(state.rows());
    }
  }
}
