// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free queue with many producers and one consumer, which takes all items at once. Only the
 * producer that finds the queue empty wakes the consumer, so a batch costs one wake-up. Items are
 * their own links, so adding allocates nothing.
 *
 * <p><b>Threads.</b> {@link #add} by any thread. Each item is returned by one call of {@link
 * #takeAll} only.
 */
@NullMarked
public class BatchQueue<T extends BatchQueue.Item<T>> {
  /** An item; in one queue at a time. */
  public abstract static class Item<T> {
    /** The item behind this one. Belongs to the queue, and then to the consumer. */
    public @Nullable T next;
  }

  /** The latest item; each links to the one before it. */
  private final AtomicReference<@Nullable T> latest = new AtomicReference<>();

  private volatile Runnable wakeUp = () -> {};

  /** Not volatile: a thread only looks for itself here. */
  private @Nullable Thread holder;

  private volatile boolean isWakeUpOwed;

  public final void onWork(Runnable wakeUp) {
    this.wakeUp = wakeUp;
  }

  public void add(T item) {
    T before;
    do {
      before = latest.get();
      item.next = before;
    } while (!latest.compareAndSet(before, item));
    if (before == null || isWakeUpOwed) {
      wake();
    }
  }

  private void wake() {
    if (Thread.currentThread().equals(holder)) {
      isWakeUpOwed = true;
    } else {
      wakeUp.run();
    }
  }

  /**
   * Until {@link #releaseWakeUps}, what this thread adds wakes no consumer, which would otherwise
   * start on the first item alone. Another thread's item still does. For one thread at a time.
   */
  public final void holdWakeUps() {
    holder = Thread.currentThread();
  }

  public final void releaseWakeUps() {
    holder = null;
    if (isWakeUpOwed) {
      isWakeUpOwed = false;
      wakeUp.run();
    }
  }

  public final boolean isEmpty() {
    return latest.get() == null;
  }

  /** The oldest item, which links to the next and so on; null if there is none. */
  public @Nullable T takeAll() {
    if (latest.get() == null) {
      return null;
    }
    T oldest = null;
    T item = latest.getAndSet(null);
    while (item != null) {
      T before = item.next;
      item.next = oldest;
      oldest = item;
      item = before;
    }
    return oldest;
  }
}
