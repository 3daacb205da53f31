// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.time;

import java.util.PriorityQueue;

/**
 * Virtual time: a queue of what happens when. Nothing takes time by itself; time passes between one
 * event and the next.
 *
 * <p>Events of the same instant happen in an order drawn by chance, the same in each run of a seed.
 *
 * <p>Most events are a turn or a message away, and there are few of those at a time. They wait in a
 * short row of their own, and never sink through what is planned for the rest of the run.
 */
public final class Scheduler {
  /** The key is the time, followed by random bits that break ties. */
  private record Event(long key, Runnable action) {}

  /** How many bits of a key decide between events of one instant. */
  private static final int TIE_BITS = 16;

  /** Some 39 hours: nothing happens later. */
  private static final long END_OF_TIME = Long.MAX_VALUE >>> TIE_BITS;

  private static final long SOON_NANOS = 2_000_000;
  private static final int MAX_SOON = 32;

  private final SeededRandom ties;

  /** The keys of the events in the row, descending: the next is the last. */
  private final long[] soonKeys = new long[MAX_SOON];

  private final Runnable[] soonActions = new Runnable[MAX_SOON];
  private int soon;

  private final PriorityQueue<Event> heap =
      new PriorityQueue<>((one, other) -> Long.compare(one.key, other.key));

  private long now;

  public Scheduler(SeededRandom chance) {
    this.ties = chance.fork("ties");
  }

  /** Nanoseconds since the world began. */
  public long now() {
    return now;
  }

  /** How many events are to come. */
  int size() {
    return heap.size() + soon;
  }

  /** Lets this happen {@code delayNanos} from now, at least 0. */
  public void after(long delayNanos, Runnable action) {
    if (delayNanos < 0) {
      throw new IllegalArgumentException("a delay of " + delayNanos + " ns");
    }
    long time = now + Math.min(delayNanos, END_OF_TIME - now);
    long key = time << TIE_BITS | ties.nextLong() >>> Long.SIZE - TIE_BITS;
    if (delayNanos < SOON_NANOS && soon < MAX_SOON) {
      addToRow(key, action);
    } else {
      heap.add(new Event(key, action));
    }
  }

  private void addToRow(long key, Runnable action) {
    int at = soon++;
    for (; at > 0 && soonKeys[at - 1] <= key; at--) {
      soonKeys[at] = soonKeys[at - 1];
      soonActions[at] = soonActions[at - 1];
    }
    soonKeys[at] = key;
    soonActions[at] = action;
  }

  /** Lets the next event happen if it is due by {@code untilNanos}; else time moves there. */
  public boolean runNext(long untilNanos) {
    long heapKey = heap.isEmpty() ? Long.MAX_VALUE : heap.element().key;
    boolean isInRow = soon > 0 && soonKeys[soon - 1] < heapKey;
    long time = (isInRow ? soonKeys[soon - 1] : heapKey) >>> TIE_BITS;
    if (size() == 0 || time > untilNanos) {
      now = untilNanos;
      return false;
    }
    now = time;
    Runnable action = isInRow ? soonActions[--soon] : heap.remove().action;
    action.run();
    return true;
  }
}
