// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.disks;

import dev.balsa.jdbc.JdbcMachine;
import dev.balsa.jdbc.SqlDatabase;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Migration;
import dev.balsa.raft.service.Versioned;
import dev.balsa.rocksdb.RocksMachine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.rocksdb.RocksDBException;

/** A table of rows with a kilobyte that does not compress. Version 2 adds an index. */
interface Rows extends Versioned {
  int ROW_BYTES = 1000;

  /** Adds or deletes the rows from the first id to before the second. */
  record Change(int from, int to, boolean deletes) {}

  long count();

  private static byte[] body(int id) {
    byte[] body = new byte[ROW_BYTES];
    new Random(id).nextBytes(body);
    return body;
  }

  final class OnSqlite extends JdbcMachine<Change, Long> implements Rows {
    private final int supported;

    OnSqlite(int supported) {
      super(
          SqlDatabase.sqlite(),
          Codec.of(Change.class),
          Codec.LONG,
          "CREATE TABLE t (id INTEGER PRIMARY KEY, body BLOB)");
      this.supported = supported;
    }

    @Override
    public int supportedVersion() {
      return supported;
    }

    @Override
    public List<Migration> migrations() {
      return supported == 1
          ? List.of()
          : List.of(Migration.sql(2, "CREATE INDEX by_body ON t (substr(body, 1, 500))"));
    }

    @Override
    protected Long apply(Change change, long index) {
      update("DELETE FROM t WHERE id >= ? AND id < ?", change.from(), change.to());
      for (int id = change.from(); id < change.to() && !change.deletes(); id++) {
        update("INSERT INTO t VALUES (?, ?)", id, body(id));
      }
      return index;
    }

    @Override
    public long count() {
      return queryFirst("SELECT count(*) FROM t", row -> row.getLong(1)).orElseThrow();
    }
  }

  final class OnRocks extends RocksMachine<Change, Long> implements Rows {
    private final int supported;

    OnRocks(int supported) {
      super(Codec.of(Change.class), Codec.LONG);
      this.supported = supported;
    }

    @Override
    public int supportedVersion() {
      return supported;
    }

    @Override
    public List<Migration> migrations() {
      return supported == 1 ? List.of() : List.of(Migration.of(2, this::addIndex));
    }

    private void addIndex() throws RocksDBException {
      for (var row : scan(new byte[] {'r'}, Integer.MAX_VALUE)) {
        put(
            ByteBuffer.allocate(501).put((byte) 'i').put(row.getValue(), 0, 500).array(),
            row.getKey());
      }
    }

    @Override
    protected Long apply(Change change, long index) throws RocksDBException {
      for (int id = change.from(); id < change.to(); id++) {
        byte[] key = ByteBuffer.allocate(5).put((byte) 'r').putInt(id).array();
        if (change.deletes()) {
          delete(key);
        } else {
          put(key, body(id));
        }
      }
      return index;
    }

    @Override
    public long count() {
      return scan(new byte[] {'r'}, Integer.MAX_VALUE).size();
    }
  }
}
