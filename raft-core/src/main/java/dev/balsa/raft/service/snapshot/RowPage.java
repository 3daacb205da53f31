// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A leaf: sorted rows in one array, each as in a snapshot (length, key, length, value). */
@NullMarked
final class RowPage extends RowNode {
  private static final int MAX_ROWS = 32;

  /** Bounds the bytes that a change moves. A larger row gets a page of its own. */
  private static final int MAX_BYTES = 32 << 10;

  /** The free bytes for each row in a newly allocated array. */
  private static final int SPARE_BYTES = 20;

  /** An array with more shrinks, so that a row takes no more heap than the table counts for it. */
  private static final int MAX_SPARE_BYTES = 60;

  private static final VarHandle INTS =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private byte[] data = {};

  /** The offset of each row, and then the end of the last. */
  private int[] starts = {0};

  private int count;

  RowPage(long generation) {
    super(generation);
  }

  /** Makes a copy of these rows the content of this page, which may be the source. */
  private RowPage fill(RowPage source, int from, int to) {
    int offset = source.starts[from];
    count = to - from;
    data = Arrays.copyOfRange(source.data, offset, source.starts[to] + count * SPARE_BYTES);
    starts = Arrays.copyOfRange(source.starts, from, from + source.starts.length);
    shiftStarts(0, -offset);
    findBothOldest();
    return this;
  }

  private int keyStart(int row) {
    return starts[row] + Integer.BYTES;
  }

  private int keyLength(int row) {
    return (int) INTS.get(data, starts[row]);
  }

  private int valueStart(int row) {
    return keyStart(row) + keyLength(row) + Integer.BYTES;
  }

  private byte[] key(int row) {
    return Arrays.copyOfRange(data, keyStart(row), keyStart(row) + keyLength(row));
  }

  private byte[] value(int row) {
    return Arrays.copyOfRange(data, valueStart(row), starts[row + 1]);
  }

  private boolean hasKind(int row, int kind) {
    return isSameKind(data[keyStart(row)], kind);
  }

  private long time(int row) {
    return timeOf(data, valueStart(row), starts[row + 1]);
  }

  private int compareToRow(byte[] key, int row) {
    return compare(key, data, keyStart(row), keyLength(row));
  }

  /** The first row whose key is not below this one, or the count. */
  private int ceiling(byte[] key) {
    int low = 0;
    int high = count;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compareToRow(key, middle) > 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private boolean hasKey(int row, byte[] key) {
    return row < count && compareToRow(key, row) == 0;
  }

  @Override
  byte @Nullable [] get(byte[] key) {
    int row = ceiling(key);
    return hasKey(row, key) ? value(row) : null;
  }

  @Override
  byte @Nullable [] set(byte[] key, byte @Nullable [] value, long writableFrom) {
    int row = ceiling(key);
    byte[] old = hasKey(row, key) ? value(row) : null;
    if (value != null) {
      if (old == null) {
        insertEmpty(row);
      }
      resize(row, 2 * Integer.BYTES + key.length + value.length);
      putWithLength(starts[row], key);
      putWithLength(keyStart(row) + key.length, value);
    } else if (old != null) {
      resize(row, 0);
      System.arraycopy(starts, row + 1, starts, row, count - row);
      count--;
    }
    onChanged(key[0], old, value);
    return old;
  }

  private void putWithLength(int offset, byte[] bytes) {
    INTS.set(data, offset, bytes.length);
    System.arraycopy(bytes, 0, data, offset + Integer.BYTES, bytes.length);
  }

  private void insertEmpty(int row) {
    count++;
    if (count == starts.length) {
      starts = Arrays.copyOf(starts, Math.min(2 * count, MAX_ROWS + 2));
    }
    System.arraycopy(starts, row, starts, row + 1, count - row);
  }

  /** Moves the later rows, so that this one has {@code length} bytes of undefined content. */
  private void resize(int row, int length) {
    int end = starts[row + 1];
    int growth = starts[row] + length - end;
    if (growth != 0) {
      byte[] source = data;
      int used = starts[count] + growth;
      if (used > data.length || data.length - used > count * MAX_SPARE_BYTES) {
        data = Arrays.copyOf(source, used + count * SPARE_BYTES);
      }
      System.arraycopy(source, end, data, end + growth, starts[count] - end);
      shiftStarts(row + 1, growth);
    }
  }

  private void shiftStarts(int from, int bytes) {
    for (int row = from; row <= count; row++) {
      starts[row] += bytes;
    }
  }

  @Override
  byte @Nullable [] floorKey(byte[] key) {
    int row = ceiling(key);
    int floor = hasKey(row, key) ? row : row - 1;
    return floor < 0 ? null : key(floor);
  }

  @Override
  void collectRange(byte[] first, byte[] last, List<byte[]> keys) {
    for (int row = ceiling(first); row < count && compareToRow(last, row) >= 0; row++) {
      if (hasKind(row, first[0])) {
        keys.add(key(row));
      }
    }
  }

  @Override
  void collectUntil(int kind, long millis, int limit, List<byte[]> keys) {
    for (int row = 0; row < count && keys.size() < limit; row++) {
      if (time(row) <= millis && hasKind(row, kind)) {
        keys.add(key(row));
      }
    }
  }

  @Override
  void write(int kind, OutputStream out) throws IOException {
    for (int row = 0; row < count; row++) {
      if (hasKind(row, kind)) {
        out.write(data, starts[row], starts[row + 1] - starts[row]);
      }
    }
  }

  @Override
  boolean isEmpty() {
    return count == 0;
  }

  @Override
  @Nullable Split maybeSplit() {
    if (count < 2 || (count <= MAX_ROWS && starts[count] <= MAX_BYTES)) {
      return null;
    }
    RowPage upper = new RowPage(generation).fill(this, count / 2, count);
    fill(this, 0, count / 2);
    return new Split(upper.key(0), upper);
  }

  @Override
  RowNode copy(long generation) {
    return new RowPage(generation).fill(this, 0, count);
  }

  @Override
  long findOldest(int kind, long floor) {
    long oldest = NO_TIME;
    for (int row = 0; row < count && oldest > floor; row++) {
      long time = time(row);
      oldest = Math.min(oldest, hasKind(row, kind) ? time : NO_TIME);
    }
    return oldest;
  }
}
