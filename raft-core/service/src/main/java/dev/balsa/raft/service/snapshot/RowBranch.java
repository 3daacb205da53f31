// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An inner node. It drops a child that becomes empty, and merges none. */
@NullMarked
final class RowBranch extends RowNode {
  private static final int MAX_CHILDREN = 32;

  private final List<RowNode> children;

  /** Bound i is the lowest key that belongs to child i + 1. */
  private final List<byte[]> bounds;

  RowBranch(long generation, List<RowNode> children, List<byte[]> bounds) {
    super(generation);
    this.children = new ArrayList<>(children);
    this.bounds = new ArrayList<>(bounds);
    findBothOldest();
  }

  private int childOf(byte[] key) {
    int low = 0;
    int high = bounds.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      byte[] bound = bounds.get(middle);
      if (compare(key, bound, 0, bound.length) < 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  @Override
  byte @Nullable [] get(byte[] key) {
    return children.get(childOf(key)).get(key);
  }

  @Override
  byte @Nullable [] set(byte[] key, byte @Nullable [] value, PagedRows owner) {
    int at = childOf(key);
    RowNode child = owner.writable(children, at);
    byte[] old = child.set(key, value, owner);
    Split split = child.maybeSplit();
    if (split != null) {
      bounds.add(at, split.bound());
      children.add(at + 1, split.upper());
    } else if (child.isEmpty()) {
      children.remove(at);
      if (!bounds.isEmpty()) {
        bounds.remove(Math.max(0, at - 1));
      }
    }
    onChanged(key[0], old, value);
    return old;
  }

  @Override
  byte @Nullable [] floorKey(byte[] key) {
    byte[] found = null;
    for (int at = childOf(key); at >= 0 && found == null; at--) {
      found = children.get(at).floorKey(key);
    }
    return found;
  }

  @Override
  void collectRange(byte[] first, byte[] last, List<byte[]> keys) {
    for (RowNode child : children.subList(childOf(first), childOf(last) + 1)) {
      child.collectRange(first, last, keys);
    }
  }

  @Override
  void collectUntil(int kind, long millis, int limit, List<byte[]> keys) {
    for (int at = 0; at < children.size() && keys.size() < limit; at++) {
      if (children.get(at).oldest(kind) <= millis) {
        children.get(at).collectUntil(kind, millis, limit, keys);
      }
    }
  }

  @Override
  void write(int kind, OutputStream out) throws IOException {
    for (RowNode child : children) {
      child.write(kind, out);
    }
  }

  @Override
  boolean isEmpty() {
    return children.isEmpty();
  }

  @Override
  @Nullable Split maybeSplit() {
    if (children.size() <= MAX_CHILDREN) {
      return null;
    }
    int kept = children.size() / 2;
    List<RowNode> upperChildren = children.subList(kept, children.size());
    List<byte[]> upperBounds = bounds.subList(kept, bounds.size());
    RowBranch upper = new RowBranch(generation, upperChildren, upperBounds);
    upperChildren.clear();
    upperBounds.clear();
    findBothOldest();
    return new Split(bounds.remove(kept - 1), upper);
  }

  @Override
  RowNode copy(long generation) {
    return new RowBranch(generation, children, bounds);
  }

  @Override
  long findOldest(int kind, long floor) {
    long oldest = PagedRows.NO_TIME;
    for (int at = 0; at < children.size() && oldest > floor; at++) {
      oldest = Math.min(oldest, children.get(at).oldest(kind));
    }
    return oldest;
  }
}
