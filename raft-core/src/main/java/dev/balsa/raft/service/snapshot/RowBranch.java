// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An inner node. It drops a child that becomes empty, and merges none. */
@NullMarked
final class RowBranch extends RowNode {
  private static final int CAPACITY = 64;

  private final RowNode[] children = new RowNode[CAPACITY];

  /** The lowest key that belongs to each child. The first child takes all lower keys too. */
  private final byte[][] bounds = new byte[CAPACITY][];

  // Copies of what searches need from the bounds and the children, which saves CPU cache misses.
  private final long[] prefixes = new long[CAPACITY];
  private final long[] oddTimes = new long[CAPACITY];
  private final long[] evenTimes = new long[CAPACITY];

  private int count;

  /** A new root above the halves of the old one. */
  RowBranch(RowNode lower, Split split) {
    super(lower.generation);
    count = 1;
    setChild(0, lower);
    insert(1, split);
    findBothOldest();
  }

  /** A copy of the source's children from this position on. */
  private RowBranch(long generation, RowBranch source, int from) {
    super(generation);
    replaceTail(0, source, from);
    findBothOldest();
  }

  /** Replaces the children from {@code to} on by those that the source has from {@code from} on. */
  private void replaceTail(int to, RowBranch source, int from) {
    int moved = source.count - from;
    System.arraycopy(source.children, from, children, to, moved);
    System.arraycopy(source.bounds, from, bounds, to, moved);
    System.arraycopy(source.prefixes, from, prefixes, to, moved);
    System.arraycopy(source.oddTimes, from, oddTimes, to, moved);
    System.arraycopy(source.evenTimes, from, evenTimes, to, moved);
    count = to + moved;
    Arrays.fill(children, count, CAPACITY, null);
  }

  private void insert(int at, Split split) {
    replaceTail(at + 1, this, at);
    bounds[at] = split.bound();
    prefixes[at] = prefixOf(split.bound());
    setChild(at, split.upper());
  }

  @SuppressWarnings("ReferenceEquality") // storing the same reference would cause work for the GC
  private void setChild(int at, RowNode child) {
    if (children[at] != child) {
      children[at] = child;
    }
    oddTimes[at] = child.oldest(1);
    evenTimes[at] = child.oldest(2);
  }

  private long[] timesOf(int kind) {
    return isSameKind(kind, 1) ? oddTimes : evenTimes;
  }

  private int childOf(byte[] key) {
    long prefix = prefixOf(key);
    int at = 0;
    for (int left = count; left > 1; left -= left / 2) {
      int next = at + left / 2;
      if (prefix != prefixes[next]) {
        at = prefix > prefixes[next] ? next : at;
      } else if (compare(key, bounds[next], 0, bounds[next].length) >= 0) {
        at = next;
      }
    }
    return at;
  }

  @Override
  byte @Nullable [] get(byte[] key) {
    return children[childOf(key)].get(key);
  }

  @Override
  byte @Nullable [] set(byte[] key, byte @Nullable [] value, long writableFrom) {
    int at = childOf(key);
    RowNode child = children[at].writable(writableFrom);
    byte[] old = child.set(key, value, writableFrom);
    Split split = child.maybeSplit();
    setChild(at, child);
    if (split != null) {
      insert(at + 1, split);
    } else if (child.isEmpty()) {
      replaceTail(at, this, at + 1);
    }
    onChanged(key[0], old, value);
    return old;
  }

  @Override
  byte @Nullable [] floorKey(byte[] key) {
    byte[] found = null;
    for (int at = childOf(key); at >= 0 && found == null; at--) {
      found = children[at].floorKey(key);
    }
    return found;
  }

  @Override
  void collectRange(byte[] first, byte[] last, List<byte[]> keys) {
    for (int at = childOf(first), end = childOf(last); at <= end; at++) {
      children[at].collectRange(first, last, keys);
    }
  }

  @Override
  void collectUntil(int kind, long millis, int limit, List<byte[]> keys) {
    long[] times = timesOf(kind);
    for (int at = 0; at < count; at++) {
      if (times[at] <= millis && keys.size() < limit) {
        children[at].collectUntil(kind, millis, limit, keys);
      }
    }
  }

  @Override
  void write(int kind, OutputStream out) throws IOException {
    for (int at = 0; at < count; at++) {
      children[at].write(kind, out);
    }
  }

  @Override
  boolean isEmpty() {
    return count == 0;
  }

  @Override
  @Nullable Split maybeSplit() {
    if (count < CAPACITY) {
      return null;
    }
    RowBranch upper = new RowBranch(generation, this, count / 2);
    replaceTail(count / 2, this, count);
    findBothOldest();
    return new Split(upper.bounds[0], upper);
  }

  @Override
  RowNode copy(long generation) {
    return new RowBranch(generation, this, 0);
  }

  @Override
  long findOldest(int kind, long floor) {
    long[] times = timesOf(kind);
    long oldest = NO_TIME;
    for (int at = 0; at < count && oldest > floor; at++) {
      oldest = Math.min(oldest, times[at]);
    }
    return oldest;
  }
}
