// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts keys by their encodings, as unsigned bytes. It needs the encodings and 12 bytes for each
 * key. A key's <i>index</i> is its position as added, and its <i>rank</i> that after the sort.
 * Equal keys keep their order.
 *
 * <p>This is a radix sort whose digits have four bytes. It relies on no encoding being the start of
 * another, which holds because a codec can find the end of a value.
 */
@NullMarked
final class SortedKeys {
  /** Pages, because growing one array would need up to three times the memory. */
  private static final int KEYS_PER_PAGE = 1 << 10;

  private final Codec<Object> codec;
  private final List<byte[]> pages = new ArrayList<>();
  private final Encoding.Output page = new Encoding.Output();
  private final DataOutputStream pageStream = new Streams.UnlockedOutput(page);

  /** By index: where the key ends in its page. */
  private int[] ends;

  /** By rank: the key's current digit in the high half, and its index in the low half. */
  private long[] order = {};

  /** The ranks whose key equals that of the next rank. */
  private final BitSet repeated = new BitSet();

  private int size;

  /** Ranks that are sorted up to and including the digit at a byte offset. */
  private record Range(int from, int to, int offset) {}

  SortedKeys(Codec<Object> codec, int expectedSize) {
    this.codec = codec;
    this.ends = new int[expectedSize];
  }

  void add(Object key) throws IOException {
    if (size == ends.length) {
      ends = Arrays.copyOf(ends, 2 * size + 1);
    }
    codec.write(key, pageStream);
    ends[size++] = page.size();
    if (size % KEYS_PER_PAGE == 0) {
      pages.add(page.drain());
    }
  }

  /** Called once, after the last key is added. */
  void sort() {
    pages.add(page.finish());
    order = new long[size];
    Arrays.setAll(order, index -> index);
    // Not recursive, because long keys would overflow the stack.
    Deque<Range> pending = new ArrayDeque<>();
    pending.push(sortByDigit(0, size, 0));
    while (!pending.isEmpty()) {
      breakFirstTie(pending.pop(), pending);
    }
  }

  private void breakFirstTie(Range range, Deque<Range> pending) {
    int first = range.from;
    while (first + 1 < range.to && !haveSameDigit(first, first + 1)) {
      first++;
    }
    int end = first + 1;
    if (end >= range.to) {
      return;
    }
    while (end < range.to && haveSameDigit(first, end)) {
      end++;
    }
    if (end < range.to) {
      pending.push(new Range(end, range.to, range.offset));
    }
    int nextOffset = range.offset + Integer.BYTES;
    if (nextOffset < length(indexAt(first))) {
      pending.push(sortByDigit(first, end, nextOffset));
    } else {
      repeated.set(first, end - 1);
    }
  }

  private Range sortByDigit(int from, int to, int offset) {
    for (int rank = from; rank < to; rank++) {
      int index = indexAt(rank);
      // With the sign bit flipped, the signed order is the unsigned one.
      order[rank] = ((long) (digit(index, offset) ^ Integer.MIN_VALUE) << Integer.SIZE) | index;
    }
    Arrays.sort(order, from, to);
    return new Range(from, to, offset);
  }

  private boolean haveSameDigit(int rank, int otherRank) {
    return order[rank] >> Integer.SIZE == order[otherRank] >> Integer.SIZE;
  }

  private int digit(int index, int offset) {
    byte[] bytes = pages.get(index / KEYS_PER_PAGE);
    int from = start(index) + offset;
    int digit = 0;
    for (int i = from; i < from + Integer.BYTES; i++) {
      digit = (digit << Byte.SIZE) | (i < ends[index] ? bytes[i] & 0xff : 0);
    }
    return digit;
  }

  private int start(int index) {
    return index % KEYS_PER_PAGE == 0 ? 0 : ends[index - 1];
  }

  private int length(int index) {
    return ends[index] - start(index);
  }

  int size() {
    return size;
  }

  int distinctCount() {
    return size - repeated.cardinality();
  }

  int indexAt(int rank) {
    return (int) order[rank];
  }

  boolean equalsNext(int rank) {
    return repeated.get(rank);
  }

  void write(int rank, DataOutputStream out) throws IOException {
    int index = indexAt(rank);
    out.write(pages.get(index / KEYS_PER_PAGE), start(index), length(index));
  }
}
