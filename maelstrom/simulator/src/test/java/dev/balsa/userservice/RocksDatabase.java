// SPDX-License-Identifier: Apache-2.0
package dev.balsa.userservice;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** RocksDB with its default options. */
final class RocksDatabase implements StoredCounter.Database {
  private RocksDB db;

  @Override
  public void open(Path directory) throws IOException {
    RocksDB.loadLibrary();
    try {
      db = RocksDB.open(directory.toString());
    } catch (RocksDBException e) {
      throw new IOException(e);
    }
  }

  @Override
  public long get(String key) {
    try {
      byte[] value = db.get(key.getBytes(StandardCharsets.UTF_8));
      return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void putAtomically(Map<String, Long> rows) {
    try (WriteBatch batch = new WriteBatch();
        WriteOptions options = new WriteOptions()) {
      for (Map.Entry<String, Long> row : rows.entrySet()) {
        batch.put(
            row.getKey().getBytes(StandardCharsets.UTF_8),
            ByteBuffer.allocate(Long.BYTES).putLong(row.getValue()).array());
      }
      db.write(options, batch);
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    if (db != null) {
      db.close();
    }
  }
}
