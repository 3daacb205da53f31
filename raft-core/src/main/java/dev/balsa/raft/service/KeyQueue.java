// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.service.snapshot.PagedRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lists a database's rows of one kind, live keys or expired keys, in the order of their times.
 * Expiry thus finds the oldest rows without a scan. The list is stored in numbered chunks, of which
 * only the oldest few and the uncommitted ones are on the heap.
 *
 * <p>A queue suffices because each new row has the clock's current time, and rows are only removed
 * oldest first, all of one time together.
 *
 * <p><b>Threads.</b> The one that applies commands.
 */
@NullMarked
final class KeyQueue {
  /** A commit rewrites the last chunk, so it should fit one page of the database. */
  private static final int CHUNK_BYTES = 1500;

  private static final int TOTALS_BYTES = Integer.BYTES + 2 * Long.BYTES;

  /** The size of what {@link #writeState} writes. */
  static final int STATE_BYTES = TOTALS_BYTES + 3 * Long.BYTES;

  /** Of all rows in the queue. */
  final Totals totals = new Totals();

  /** No row in the queue has a higher index. */
  long highestIndex;

  private final byte kind;
  private final UnaryOperator<byte[]> storedChunks;

  /** The chunks that have been read from the head of the queue. */
  private final Map<Long, Chunk> cached = new HashMap<>();

  private final Map<Long, Chunk> uncommitted = new HashMap<>();

  /** The chunk before {@link #end}, if it may take further keys. */
  private @Nullable Chunk open;

  /** The number of the oldest chunk, now and as of the last commit. */
  private long first;

  private long committedFirst;

  /** The number that the next chunk gets. */
  private long end;

  /** What the table must know of some rows to remove them without reading them. */
  static final class Totals {
    int rows;

    /** What the rows count toward the table's limit. */
    long bytes;

    /** The sum of the rows' checksums. */
    long checksum;

    private void add(Totals other, int sign) {
      rows += sign * other.rows;
      bytes += sign * other.bytes;
      checksum += sign * other.checksum;
    }

    private void write(ByteBuffer out) {
      out.putInt(rows).putLong(bytes).putLong(checksum);
    }

    private void read(ByteBuffer in) {
      rows = in.getInt();
      bytes = in.getLong();
      checksum = in.getLong();
    }
  }

  /** The keys of rows that have the same time. */
  private static final class Chunk {
    final long millis;
    final Totals totals = new Totals();
    final List<byte[]> keys = new ArrayList<>();
    long highestIndex;
    int encodedBytes = 2 * Long.BYTES + TOTALS_BYTES;

    Chunk(long millis) {
      this.millis = millis;
    }

    void add(byte[] key) {
      keys.add(key);
      encodedBytes += Short.BYTES + key.length;
    }

    byte[] encode() {
      ByteBuffer out = ByteBuffer.allocate(encodedBytes).putLong(millis).putLong(highestIndex);
      totals.write(out);
      keys.forEach(key -> out.putShort((short) key.length).put(key));
      return out.array();
    }

    static Chunk decode(byte[] row) {
      ByteBuffer in = ByteBuffer.wrap(row);
      Chunk chunk = new Chunk(in.getLong());
      chunk.highestIndex = in.getLong();
      chunk.totals.read(in);
      while (in.hasRemaining()) {
        byte[] key = new byte[in.getShort()];
        in.get(key);
        chunk.add(key);
      }
      return chunk;
    }
  }

  /**
   * @param storedChunks returns the committed row with a key, and throws if it is missing
   */
  KeyQueue(byte kind, UnaryOperator<byte[]> storedChunks) {
    this.kind = kind;
    this.storedChunks = storedChunks;
  }

  boolean isEmpty() {
    return first == end;
  }

  /** The lowest time, or {@link PagedRows#NO_TIME}. */
  long oldest() {
    return isEmpty() ? PagedRows.NO_TIME : chunk(first).millis;
  }

  /** Appends a row, whose time must be the highest. */
  void add(byte[] key, byte[] value) {
    long millis = RowBytes.longAt(value, 0);
    if (open == null || open.millis != millis || open.encodedBytes >= CHUNK_BYTES) {
      open = new Chunk(millis);
      end++;
    }
    open.add(key);
    Totals row = new Totals();
    row.rows = 1;
    row.bytes = RowBytes.sizeOf(key, value);
    row.checksum = RowBytes.checksumOf(key, value);
    open.totals.add(row, 1);
    totals.add(row, 1);
    open.highestIndex = Math.max(open.highestIndex, RowBytes.indexOf(value));
    highestIndex = Math.max(highestIndex, open.highestIndex);
    uncommitted.put(end - 1, open);
  }

  /**
   * Removes the rows whose time is {@code millis} or less, and passes their keys on.
   *
   * @return their highest index; 0 if there are none
   */
  long removeUntil(long millis, Consumer<byte[]> removed) {
    long highest = 0;
    for (; !isEmpty() && chunk(first).millis <= millis; first++) {
      Chunk chunk = chunk(first);
      chunk.keys.forEach(removed);
      totals.add(chunk.totals, -1);
      highest = Math.max(highest, chunk.highestIndex);
      cached.remove(first);
      uncommitted.remove(first);
    }
    if (isEmpty()) {
      open = null;
    }
    return highest;
  }

  /** Counts the oldest chunks, until they have more than {@code rows} rows and a second time. */
  void countOldest(long rows, KeyTimes times) {
    long covered = 0;
    for (long number = first; number < end; number++) {
      Chunk chunk = chunk(number);
      times.add(chunk.millis, chunk.keys.size(), kind == SessionRows.KEY ? chunk.totals.bytes : 0);
      covered += chunk.keys.size();
      if (covered > rows && chunk.millis > oldest()) {
        return;
      }
    }
  }

  private Chunk chunk(long number) {
    Chunk held = open != null && number == end - 1 ? open : uncommitted.get(number);
    return held != null
        ? held
        : cached.computeIfAbsent(number, any -> Chunk.decode(storedChunks.apply(keyOf(number))));
  }

  private byte[] keyOf(long number) {
    return ByteBuffer.allocate(2 + Long.BYTES)
        .put(StoredKeys.LOCAL)
        .put(kind)
        .putLong(number)
        .array();
  }

  /** Adds the chunks that a commit must store, and null for those that it must delete. */
  void takeChanges(Map<byte[], byte @Nullable []> changes) {
    for (; committedFirst < first; committedFirst++) {
      changes.put(keyOf(committedFirst), null);
    }
    uncommitted.forEach((number, chunk) -> changes.put(keyOf(number), chunk.encode()));
    uncommitted.clear();
  }

  void writeState(ByteBuffer out) {
    totals.write(out);
    out.putLong(highestIndex).putLong(first).putLong(end);
  }

  void readState(ByteBuffer in) {
    totals.read(in);
    highestIndex = in.getLong();
    first = in.getLong();
    committedFirst = first;
    end = in.getLong();
  }
}
