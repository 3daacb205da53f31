// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.SessionRows.EXPIRED_KEY;
import static dev.balsa.raft.service.SessionRows.KEY;

import dev.balsa.raft.spi.CorruptDataException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rows of live and expired idempotency keys, where they are only in the machine's database. The
 * heap has their totals, and the changes since the last commit.
 *
 * <p>It stores further rows, of the kind {@link #LOCAL}: the totals, and a {@link KeyQueue} for
 * each kind. They differ between members, so the table's header does not cover them.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class StoredKeys {
  static final byte LOCAL = 0x7f;
  private static final byte[] TOTALS = {LOCAL};

  /** Stands for a removed row in {@link #uncommitted}. A real one begins with its time. */
  private static final byte[] REMOVED = {};

  /** Reads one committed row, and throws an unchecked exception if the database fails. */
  interface Database {
    byte @Nullable [] get(byte[] key);
  }

  final KeyQueue live;
  final KeyQueue expired;

  private final Database database;
  private Map<ByteBuffer, byte[]> uncommitted = new HashMap<>();
  private boolean hasChanged = true;

  /** Begins without rows. */
  StoredKeys(Database database) {
    this.database = database;
    this.live = new KeyQueue(KEY, key -> checked(required(key)));
    this.expired = new KeyQueue(EXPIRED_KEY, key -> checked(required(key)));
  }

  /** Null if the database has no totals, so that its keys must be read into the heap. */
  static @Nullable StoredKeys open(Database database) {
    byte[] totals = database.get(TOTALS);
    if (totals == null) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(checked(totals));
    StoredKeys keys = new StoredKeys(database);
    keys.live.readState(in);
    keys.expired.readState(in);
    keys.hasChanged = false;
    return keys;
  }

  KeyQueue queue(byte kind) {
    return kind == KEY ? live : expired;
  }

  byte @Nullable [] get(byte[] key) {
    if (queue(key[0]).isEmpty()) {
      return null;
    }
    byte[] changed = uncommitted.get(ByteBuffer.wrap(key));
    if (changed == null) {
      return database.get(key);
    }
    return changed.length == 0 ? null : changed;
  }

  /** Adds a row that the table does not have. */
  void add(byte[] key, byte[] value) {
    uncommitted.put(ByteBuffer.wrap(key), value);
    adopt(key, value);
  }

  /** Takes over a row that the database has, or gets with the next commit. */
  void adopt(byte[] key, byte[] value) {
    queue(key[0]).add(key, value);
    hasChanged = true;
  }

  /** As {@link KeyQueue#removeUntil}. */
  long removeUntil(byte kind, long millis, Consumer<byte[]> removed) {
    return queue(kind)
        .removeUntil(
            millis,
            key -> {
              uncommitted.put(ByteBuffer.wrap(key), REMOVED);
              hasChanged = true;
              removed.accept(key);
            });
  }

  /** Has the oldest times, with more than {@code count} rows unless there are no further ones. */
  KeyTimes oldestTimes(long count) {
    KeyTimes times = new KeyTimes();
    live.countOldest(count, times);
    expired.countOldest(count, times);
    return times;
  }

  /** Adds the rows that the next commit must store, and null for those that it must delete. */
  @SuppressWarnings("ByteBufferBackingArray") // each buffer wraps a whole key
  void takeChanges(Map<byte[], byte @Nullable []> changes) {
    if (!hasChanged) {
      return;
    }
    Map<byte[], byte @Nullable []> local = new TreeMap<>(Arrays::compareUnsigned);
    live.takeChanges(local);
    expired.takeChanges(local);
    local.put(TOTALS, totals());
    local.forEach((key, value) -> changes.put(key, value == null ? null : withChecksum(value)));
    uncommitted.forEach((key, value) -> changes.put(key.array(), value.length == 0 ? null : value));
    uncommitted = new HashMap<>();
    hasChanged = false;
  }

  private byte[] totals() {
    ByteBuffer out = ByteBuffer.allocate(2 * KeyQueue.STATE_BYTES);
    live.writeState(out);
    expired.writeState(out);
    return out.array();
  }

  /** Without the chunk, this member would keep keys that the others let expire. */
  private byte[] required(byte[] key) {
    byte[] value = database.get(key);
    if (value == null) {
      throw corrupt("a part of the list of its idempotency keys is missing");
    }
    return value;
  }

  private static byte[] withChecksum(byte[] value) {
    return ByteBuffer.allocate(value.length + Integer.BYTES)
        .put(value)
        .putInt(checksumOf(value, value.length))
        .array();
  }

  /** A changed time or total would make this member expire or reject other keys than the others. */
  private static byte[] checked(byte[] row) {
    int length = row.length - Integer.BYTES;
    if (length < 0 || ByteBuffer.wrap(row).getInt(length) != checksumOf(row, length)) {
      throw corrupt("the list of its idempotency keys does not match its checksum");
    }
    return Arrays.copyOf(row, length);
  }

  private static int checksumOf(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static UncheckedIOException corrupt(String why) {
    String message = String.valueOf(RowBytes.corrupt(why).getMessage());
    return new UncheckedIOException(message, new CorruptDataException(message, null));
  }
}
