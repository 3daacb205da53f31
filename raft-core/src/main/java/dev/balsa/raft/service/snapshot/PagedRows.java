// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.snapshot;

import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The sorted rows of a session table, in B+ trees. A key's first byte is the row's kind, and a
 * value's first eight bytes are its time. Each node knows the lowest time below it, so a search for
 * old rows visits only their pages, and its result does not depend on the order of insertion.
 *
 * <p>Rows are packed into pages, because millions of small objects cause long GC pauses. Each odd
 * kind shares a tree with the next, so the row of an expired key (4) reuses the space of that key
 * (3). A view shares the trees, and until its release a write copies the nodes that it changes.
 *
 * <p><b>Threads.</b> The one that applies commands. Any thread may use a {@link #view}.
 */
@NullMarked
public final class PagedRows {
  /** The lowest time of a kind without rows. */
  public static final long NO_TIME = RowNode.NO_TIME;

  /** The root of each empty tree. Its generation is never writable. */
  private static final RowNode EMPTY = new RowPage(-1);

  /** Tree i holds the kinds 2i - 1 and 2i. */
  private final List<RowNode> roots = new ArrayList<>();

  private final AtomicInteger openViews = new AtomicInteger();
  private long generation;
  private int size;

  private static int treeOf(byte kind) {
    return (Byte.toUnsignedInt(kind) + 1) / 2;
  }

  private RowNode rootOf(byte kind) {
    return treeOf(kind) < roots.size() ? roots.get(treeOf(kind)) : EMPTY;
  }

  public int size() {
    return size;
  }

  /** A copy of the value, or null. */
  public byte @Nullable [] get(byte[] key) {
    return rootOf(key[0]).get(key);
  }

  /** Stores a row, or removes it if the value is null. Returns the previous value, or null. */
  public byte @Nullable [] set(byte[] key, byte @Nullable [] value) {
    int tree = treeOf(key[0]);
    while (roots.size() <= tree) {
      roots.add(EMPTY);
    }
    // Another thread may be writing a snapshot, which must not see later commands.
    long writableFrom = openViews.get() > 0 ? generation : 0;
    RowNode root = roots.get(tree).writable(writableFrom);
    byte[] old = root.set(key, value, writableFrom);
    RowNode.Split split = root.maybeSplit();
    if (split != null) {
      root = new RowBranch(root, split);
    }
    roots.set(tree, root.isEmpty() ? EMPTY : root);
    size += (value == null ? 0 : 1) - (old == null ? 0 : 1);
    return old;
  }

  /** The highest key up to this one in its tree, so possibly of the other kind; or null. */
  public byte @Nullable [] floorKey(byte[] key) {
    return rootOf(key[0]).floorKey(key);
  }

  /** The keys from {@code first} to {@code last}, inclusive, which are of one kind and in order. */
  public List<byte[]> keys(byte[] first, byte[] last) {
    List<byte[]> keys = new ArrayList<>();
    rootOf(first[0]).collectRange(first, last, keys);
    return keys;
  }

  /** The lowest time of this kind, or {@link #NO_TIME}. */
  public long oldest(byte kind) {
    return rootOf(kind).oldest(kind);
  }

  /** The lowest {@code limit} keys of this kind whose time is {@code millis} or less, in order. */
  public List<byte[]> keysUntil(byte kind, long millis, int limit) {
    List<byte[]> keys = new ArrayList<>();
    rootOf(kind).collectUntil(kind, millis, limit, keys);
    return keys;
  }

  /** Writes the rows as they are now, in the order of their keys. Takes constant time to create. */
  public Snapshot view() {
    generation++;
    openViews.incrementAndGet();
    return new View(List.copyOf(roots), openViews, new AtomicBoolean());
  }

  private record View(List<RowNode> roots, AtomicInteger openViews, AtomicBoolean isReleased)
      implements Snapshot {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      for (int tree = 0; tree < roots.size(); tree++) {
        roots.get(tree).write(2 * tree - 1, out);
        roots.get(tree).write(2 * tree, out);
      }
      // Later commands may have changed the pages, and the snapshot would be corrupt.
      if (isReleased.get()) {
        throw new IOException("the snapshot was released too early; call release after writeTo");
      }
    }

    @Override
    public void release() {
      if (!isReleased.getAndSet(true)) {
        openViews.decrementAndGet();
      }
    }
  }
}
