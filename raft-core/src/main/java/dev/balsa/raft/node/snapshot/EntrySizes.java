// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.Entry;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The sizes, by {@link Entry#bytes()}, of consecutive committed entries of one group, as prefix
 * sums. Indexes outside the known range count as empty.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
final class EntrySizes {
  private static final int MIN_CAPACITY = 8;

  /**
   * {@code sums[i] - sums[0]} is the size of the entries above {@code base} up to {@code base + i}.
   */
  private long[] sums = new long[MIN_CAPACITY];

  private long base;
  private int count;

  /** Forgets everything; the next entry is the one after {@code index}. */
  void reset(long index) {
    sums = new long[MIN_CAPACITY];
    base = index;
    count = 0;
  }

  /** Adds the next entry. */
  void add(int bytes) {
    if (count + 1 == sums.length) {
      sums = Arrays.copyOf(sums, 2 * sums.length);
    }
    sums[count + 1] = sums[count] + bytes;
    count++;
  }

  private int slot(long index) {
    return (int) Math.max(0, Math.min(count, index - base));
  }

  /** The size of the entries above {@code after} up to {@code last}. */
  long between(long after, long last) {
    return Math.max(0, sums[slot(last)] - sums[slot(after)]);
  }

  /**
   * The lowest known index from which the entries up to {@code last} fit into {@code maxBytes};
   * {@code last + 1} if none does.
   */
  long firstWithin(long last, long maxBytes) {
    int end = slot(last);
    int found = Arrays.binarySearch(sums, 0, end + 1, sums[end] - maxBytes);
    return Math.min(last, base + (found >= 0 ? found : -found - 1)) + 1;
  }

  /** Forgets the entries below {@code first}. */
  void dropBelow(long first) {
    int dropped = slot(first - 1);
    count -= dropped;
    base += dropped;
    sums = Arrays.copyOfRange(sums, dropped, dropped + Math.max(MIN_CAPACITY, count + 1));
  }
}
