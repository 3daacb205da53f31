// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The uncommitted writes of one transaction, and the reads that see them. RocksDB's own indexed
 * batch does not suit a long transaction: it keeps every overwritten value, and each rollback
 * rebuilds its whole index.
 *
 * <p><b>Threads.</b> One thread writes. Any thread may call {@link #get} and {@link #scan}.
 */
@NullMarked
final class PendingWrites {
  /** The heap of a map entry and two array headers. */
  private static final int ENTRY_BYTES = 80;

  /** Marks a deleted key, by its identity. */
  private static final byte[] DELETED = new byte[0];

  /** The latest value of each key. */
  private final NavigableMap<byte[], byte[]> writes =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

  /** What {@link #writes} held, when the latest command began, for each key written since. */
  private final Map<byte[], byte @Nullable []> undoLog = new TreeMap<>(Arrays::compareUnsigned);

  private long bytes;

  /** The heap that the writes hold. */
  long bytes() {
    return bytes;
  }

  /** Keeps both arrays. A null value deletes the key. */
  void put(byte[] key, byte @Nullable [] value) {
    byte[] replaced = set(key, value == null ? DELETED : value);
    if (!undoLog.containsKey(key)) {
      undoLog.put(key, replaced);
    }
  }

  private byte @Nullable [] set(byte[] key, byte @Nullable [] value) {
    byte[] replaced = value == null ? writes.remove(key) : writes.put(key, value);
    bytes += bytesOf(key, value) - bytesOf(key, replaced);
    return replaced;
  }

  private static long bytesOf(byte[] key, byte @Nullable [] value) {
    return value == null ? 0 : (long) ENTRY_BYTES + key.length + value.length;
  }

  void beginCommand() {
    undoLog.clear();
  }

  void undoCommand() {
    for (Map.Entry<byte[], byte @Nullable []> before : undoLog.entrySet()) {
      set(before.getKey(), before.getValue());
    }
    undoLog.clear();
  }

  /** A copy of the key's value, from here or from the database; null if there is none. */
  byte @Nullable [] get(RocksDB db, byte[] key) throws RocksDBException {
    byte[] value = writes.get(key);
    if (value == null) {
      return db.get(key);
    }
    return value == DELETED ? null : value.clone();
  }

  /**
   * Merges these writes with the stored entries from {@code from} up to {@code end}, exclusive.
   * Returns copies, whose keys lack their first byte.
   */
  List<Map.Entry<byte[], byte[]>> scan(RocksIterator stored, byte[] from, byte[] end, int limit)
      throws RocksDBException {
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    stored.seek(from);
    for (Map.Entry<byte[], byte[]> write : writes.tailMap(from).entrySet()) {
      byte[] key = write.getKey();
      if (Arrays.compareUnsigned(key, end) >= 0) {
        break;
      }
      if (Arrays.equals(copyStored(stored, key, entries, limit), key)) {
        stored.next(); // overwritten or deleted
      }
      if (entries.size() == limit) {
        break;
      }
      if (write.getValue() != DELETED) {
        entries.add(entry(key, write.getValue().clone()));
      }
    }
    copyStored(stored, end, entries, limit);
    stored.status(); // a read error ends the iteration just as the last entry does
    return entries;
  }

  /** Adds the stored entries below {@code end}. Returns the key at or above it, if one was met. */
  private static byte @Nullable [] copyStored(
      RocksIterator stored, byte[] end, List<Map.Entry<byte[], byte[]>> entries, int limit) {
    for (; entries.size() < limit && stored.isValid(); stored.next()) {
      byte[] key = stored.key();
      if (Arrays.compareUnsigned(key, end) >= 0) {
        return key;
      }
      entries.add(entry(key, stored.value()));
    }
    return null;
  }

  private static Map.Entry<byte[], byte[]> entry(byte[] key, byte[] value) {
    return Map.entry(Arrays.copyOfRange(key, 1, key.length), value);
  }

  /** Stores everything in one atomic write. */
  void writeTo(RocksDB db) throws RocksDBException {
    try (WriteOptions unsynced = new WriteOptions();
        WriteBatch batch = new WriteBatch()) {
      for (Map.Entry<byte[], byte[]> write : writes.entrySet()) {
        if (write.getValue() == DELETED) {
          batch.delete(write.getKey());
        } else {
          batch.put(write.getKey(), write.getValue());
        }
      }
      db.write(unsynced, batch);
    }
  }
}
