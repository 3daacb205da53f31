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

/** A node of one of the trees of {@link PagedRows}, which holds an odd kind and the next one. */
@NullMarked
abstract sealed class RowNode permits RowBranch, RowPage {
  static final long NO_TIME = Long.MAX_VALUE;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** At most the number of views that had been taken when this node was created. */
  final long generation;

  private long oldestOfOddKind = NO_TIME;
  private long oldestOfEvenKind = NO_TIME;

  /** The upper part of a node that was split, and the key from which rows belong there. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Split(byte[] bound, RowNode upper) {}

  RowNode(long generation) {
    this.generation = generation;
  }

  abstract byte @Nullable [] get(byte[] key);

  /** Stores a row, or removes it if the value is null. Returns the previous value. */
  abstract byte @Nullable [] set(byte[] key, byte @Nullable [] value, long writableFrom);

  abstract byte @Nullable [] floorKey(byte[] key);

  abstract void collectRange(byte[] first, byte[] last, List<byte[]> keys);

  /** Adds the keys whose time is {@code millis} or less, until the list has {@code limit}. */
  abstract void collectUntil(int kind, long millis, int limit, List<byte[]> keys);

  abstract void write(int kind, OutputStream out) throws IOException;

  abstract boolean isEmpty();

  /** Null unless the node is too large. */
  abstract @Nullable Split maybeSplit();

  abstract RowNode copy(long generation);

  /** Searches for the lowest time of this kind, which is known to be at least {@code floor}. */
  abstract long findOldest(int kind, long floor);

  /** This node, or a copy if its generation is lower, because a view may then share it. */
  final RowNode writable(long writableFrom) {
    return generation < writableFrom ? copy(writableFrom) : this;
  }

  final long oldest(int kind) {
    return isSameKind(kind, 1) ? oldestOfOddKind : oldestOfEvenKind;
  }

  final void onChanged(int kind, byte @Nullable [] old, byte @Nullable [] value) {
    long oldest = oldest(kind);
    if (value != null && timeOf(value, 0, value.length) <= oldest) {
      oldest = timeOf(value, 0, value.length);
    } else if (old != null && timeOf(old, 0, old.length) == oldest) {
      oldest = findOldest(kind, oldest);
    }
    if (isSameKind(kind, 1)) {
      oldestOfOddKind = oldest;
    } else {
      oldestOfEvenKind = oldest;
    }
  }

  final void findBothOldest() {
    oldestOfOddKind = findOldest(1, Long.MIN_VALUE);
    oldestOfEvenKind = findOldest(2, Long.MIN_VALUE);
  }

  /** Within one tree, the lowest bit identifies the kind. */
  static boolean isSameKind(int a, int b) {
    return ((a ^ b) & 1) == 0;
  }

  static long timeOf(byte[] bytes, int valueStart, int valueEnd) {
    return valueEnd - valueStart < Long.BYTES ? 0 : (long) LONGS.get(bytes, valueStart);
  }

  /** A number that orders keys as {@link #compare} does, unless it is equal for both. */
  static long prefixOf(byte[] key) {
    byte[] padded = key.length > Long.BYTES ? key : Arrays.copyOf(key, 1 + Long.BYTES);
    return (long) LONGS.get(padded, 1) ^ Long.MIN_VALUE;
  }

  /** Orders keys by the unsigned bytes after their kind, and then by kind. */
  static int compare(byte[] key, byte[] other, int otherStart, int otherLength) {
    int shared = Math.min(key.length, otherLength);
    int at = 1;
    for (; at + Long.BYTES <= shared; at += Long.BYTES) {
      long word = (long) LONGS.get(key, at);
      long otherWord = (long) LONGS.get(other, otherStart + at);
      if (word != otherWord) {
        return Long.compareUnsigned(word, otherWord);
      }
    }
    for (; at < shared; at++) {
      if (key[at] != other[otherStart + at]) {
        return Byte.compareUnsigned(key[at], other[otherStart + at]);
      }
    }
    return key.length == otherLength ? key[0] - other[otherStart] : key.length - otherLength;
  }
}
