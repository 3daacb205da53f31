// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;
import org.rocksdb.WriteOptions;

/**
 * Holds the {@link PendingWrites} that are too large for the heap in RocksDB's indexed batch.
 *
 * <p><b>Threads.</b> Any. The batch is not thread-safe, and a call on a closed one can crash the
 * JVM, so each call takes the lock. After {@link #close}, reads see the database alone.
 */
@NullMarked
final class NativeWrites {
  private final WriteBatchWithIndex batch = new WriteBatchWithIndex(true);

  /** Whether the batch has a save point before the writes of the latest command. */
  private boolean hasSavePoint;

  /** A null value deletes the key. */
  synchronized void put(byte[] key, byte @Nullable [] value) throws RocksDBException {
    if (!hasSavePoint) {
      batch.setSavePoint();
      hasSavePoint = true;
    }
    if (value == null) {
      batch.delete(key);
    } else {
      batch.put(key, value);
    }
  }

  synchronized void beginCommand() {
    hasSavePoint = false;
  }

  synchronized void undoCommand() throws RocksDBException {
    if (hasSavePoint) {
      hasSavePoint = false;
      batch.rollbackToSavePoint();
    }
  }

  synchronized byte @Nullable [] get(RocksDB db, byte[] key) throws RocksDBException {
    try (ReadOptions reads = new ReadOptions()) {
      return batch.isOwningHandle() ? batch.getFromBatchAndDB(db, reads, key) : db.get(key);
    }
  }

  synchronized List<Map.Entry<byte[], byte[]>> scan(
      Supplier<RocksIterator> database, byte[] from, byte[] end, int limit, Runnable onRow)
      throws RocksDBException {
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    try (RocksIterator stored = database.get();
        RocksIterator merged =
            batch.isOwningHandle() ? batch.newIteratorWithBase(stored) : stored) {
      merged.seek(from);
      PendingWrites.copyStored(merged, end, entries, limit, onRow);
      merged.status(); // a read error ends the iteration just as the last entry does
    }
    return entries;
  }

  synchronized void writeTo(RocksDB db) throws RocksDBException {
    try (WriteOptions unsynced = new WriteOptions()) {
      db.write(unsynced, batch);
    }
  }

  synchronized void close() {
    batch.close();
  }
}
