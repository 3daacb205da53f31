// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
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
 * rebuilds its whole index. It takes over only above {@link #MAX_HEAP_BYTES}, until the end of the
 * current batch.
 *
 * <p><b>Threads.</b> One thread writes. Any thread may call {@link #get} and {@link #scan}.
 */
@NullMarked
@SuppressWarnings("ReferenceEquality") // DELETED is a marker, and equals an empty value
final class PendingWrites {
  /** The limit of the map. The undo log can take twice as much again. */
  static final int MAX_HEAP_BYTES = 8 << 20;

  /** The heap of a map entry and two array headers. */
  private static final int ENTRY_BYTES = 80;

  /** Marks a deleted key, by its identity. */
  private static final byte[] DELETED = new byte[0];

  /** The latest value of each key. Replaced, never cleared: a read may still use it. */
  private volatile NavigableMap<byte[], byte[]> writes =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

  /** What {@link #writes} held, when the latest command began, for each key written since. */
  private final Map<byte[], byte @Nullable []> undoLog = new TreeMap<>(Arrays::compareUnsigned);

  private long bytes;

  /** Has all writes once it is set. That precedes the replacement of the map, so read it second. */
  private volatile @Nullable NativeWrites offHeap;

  /** The heap that the writes hold; {@link Long#MAX_VALUE} once they have outgrown it. */
  long bytes() {
    return offHeap == null ? bytes : Long.MAX_VALUE;
  }

  /** Keeps both arrays. A null value deletes the key. */
  void put(byte[] key, byte @Nullable [] value) throws RocksDBException {
    NativeWrites large = offHeap;
    if (large != null) {
      large.put(key, value);
      return;
    }
    byte[] replaced = set(key, value == null ? DELETED : value);
    if (!undoLog.containsKey(key)) {
      undoLog.put(key, replaced);
    }
    if (bytes > MAX_HEAP_BYTES) {
      moveOffHeap();
    }
  }

  /** Copies the latest command's writes last, so that it can still be undone. */
  private void moveOffHeap() throws RocksDBException {
    NativeWrites large = new NativeWrites();
    try {
      for (Map.Entry<byte[], byte[]> write : writes.entrySet()) {
        byte[] before = undoLog.getOrDefault(write.getKey(), write.getValue());
        if (before != null) {
          large.put(write.getKey(), before == DELETED ? null : before);
        }
      }
      large.beginCommand();
      for (byte[] key : undoLog.keySet()) {
        byte[] value = writes.get(key);
        large.put(key, value == DELETED ? null : value);
      }
    } catch (RocksDBException e) {
      large.close();
      throw e;
    }
    offHeap = large;
    writes = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    undoLog.clear();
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
    NativeWrites large = offHeap;
    if (large != null) {
      large.beginCommand();
    }
    undoLog.clear();
  }

  void undoCommand() throws RocksDBException {
    NativeWrites large = offHeap;
    if (large != null) {
      large.undoCommand();
    }
    for (Map.Entry<byte[], byte @Nullable []> before : undoLog.entrySet()) {
      set(before.getKey(), before.getValue());
    }
    undoLog.clear();
  }

  /** A copy of the key's value, from here or from the database; null if there is none. */
  byte @Nullable [] get(RocksDB db, byte[] key) throws RocksDBException {
    byte[] value = writes.get(key);
    NativeWrites large = offHeap;
    if (large != null) {
      return large.get(db, key);
    } else if (value == null) {
      return db.get(key);
    }
    return value == DELETED ? null : value.clone();
  }

  /**
   * Merges these writes with the stored entries from {@code from} up to {@code end}, exclusive.
   * Returns copies, whose keys lack their first byte.
   */
  List<Map.Entry<byte[], byte[]>> scan(
      Supplier<RocksIterator> database, byte[] from, byte[] end, int limit, Runnable onRow)
      throws RocksDBException {
    NavigableMap<byte[], byte[]> onHeap =
        writes; // before the iterator, which misses a later commit
    NativeWrites large = offHeap;
    if (large != null) {
      return large.scan(database, from, end, limit, onRow);
    }
    try (RocksIterator stored = database.get()) {
      return merge(onHeap, stored, from, end, limit, onRow);
    }
  }

  private static List<Map.Entry<byte[], byte[]>> merge(
      NavigableMap<byte[], byte[]> writes,
      RocksIterator stored,
      byte[] from,
      byte[] end,
      int limit,
      Runnable onRow)
      throws RocksDBException {
    List<Map.Entry<byte[], byte[]>> entries = new ArrayList<>();
    stored.seek(from);
    for (Map.Entry<byte[], byte[]> write : writes.tailMap(from).entrySet()) {
      byte[] key = write.getKey();
      if (Arrays.compareUnsigned(key, end) >= 0) {
        break;
      }
      if (Arrays.equals(copyStored(stored, key, entries, limit, onRow), key)) {
        stored.next(); // overwritten or deleted
      }
      if (entries.size() == limit) {
        break;
      }
      if (write.getValue() != DELETED) {
        onRow.run();
        entries.add(entry(key, write.getValue().clone()));
      }
    }
    copyStored(stored, end, entries, limit, onRow);
    stored.status(); // a read error ends the iteration just as the last entry does
    return entries;
  }

  /** Adds the stored entries below {@code end}. Returns the key at or above it, if one was met. */
  static byte @Nullable [] copyStored(
      RocksIterator stored,
      byte[] end,
      List<Map.Entry<byte[], byte[]>> entries,
      int limit,
      Runnable onRow) {
    for (; entries.size() < limit && stored.isValid(); stored.next()) {
      byte[] key = stored.key();
      if (Arrays.compareUnsigned(key, end) >= 0) {
        return key;
      }
      onRow.run();
      entries.add(entry(key, stored.value()));
    }
    return null;
  }

  private static Map.Entry<byte[], byte[]> entry(byte[] key, byte[] value) {
    return Map.entry(Arrays.copyOfRange(key, 1, key.length), value);
  }

  /** Stores everything in one atomic write. */
  void writeTo(RocksDB db) throws RocksDBException {
    NativeWrites large = offHeap;
    if (large != null) {
      large.writeTo(db);
      return;
    }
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

  /** Frees the native memory. Reads remain possible. */
  void release() {
    NativeWrites large = offHeap;
    if (large != null) {
      large.close();
    }
  }
}
