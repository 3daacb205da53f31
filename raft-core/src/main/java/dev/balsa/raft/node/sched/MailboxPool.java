// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of many mailboxes on a few workers. No mailbox is bound to a worker, so one whose
 * task blocks delays no other while a worker is free.
 *
 * <p>Mailboxes with work take turns, one task each. A mailbox is either in the queue or with one
 * worker, so its tasks run one at a time and in order. It changes hands under the pool's lock, so
 * each task sees the writes of those before it. The pool holds no reference to an idle mailbox.
 *
 * <p><b>Threads.</b> Any; each {@link Worker} by one thread at a time.
 */
@NullMarked
public final class MailboxPool {
  private final Object lock = new Object();
  private final ArrayDeque<Lane> ready = new ArrayDeque<>();

  /** Workers without work that have not been woken; the latest first. */
  private final ArrayDeque<Worker> idle = new ArrayDeque<>();

  /** The lanes behind {@link #mailboxOf} that have a task waiting or running. */
  private final Map<Long, Lane> keyed = new HashMap<>();

  private final Lane barriers = new Lane();
  private int running;

  /** A mailbox whose tasks this pool runs. Only {@link Mailbox#add} may be called on it. */
  public Mailbox newMailbox() {
    return new Lane();
  }

  /** As {@link #newMailbox}, but all mailboxes with the same key share one order. */
  public Mailbox mailboxOf(long key) {
    return new Mailbox() {
      @Override
      public void add(Task task) {
        Worker woken;
        synchronized (lock) {
          Lane lane = keyed.computeIfAbsent(key, any -> new Lane());
          lane.key = key;
          woken = lane.enqueue(task);
        }
        wake(woken);
      }
    };
  }

  private static void wake(@Nullable Worker worker) {
    if (worker != null) {
      worker.wakeUp.run();
    }
  }

  /** A mailbox whose tasks start only when no other has a task waiting or running. */
  public Mailbox barriers() {
    return barriers;
  }

  public Worker newWorker() {
    Worker worker = new Worker();
    synchronized (lock) {
      idle.add(worker);
    }
    return worker;
  }

  private final class Lane extends Mailbox {
    private final TaskQueue tasks = new TaskQueue();

    /** Whether it is in the queue or with a worker. */
    private boolean isScheduled;

    private long key;

    @Override
    public void add(Task task) {
      Worker woken;
      synchronized (lock) {
        woken = enqueue(task);
      }
      wake(woken);
    }

    /** Returns the worker to wake once the lock is released. */
    private @Nullable Worker enqueue(Task task) {
      tasks.add(task);
      if (isScheduled) {
        return null;
      }
      if (!equals(barriers)) {
        isScheduled = true;
        ready.add(this);
      }
      return idle.poll();
    }
  }

  /** One thread's share of the pool. */
  public final class Worker {
    private volatile Runnable wakeUp = () -> {};

    private Worker() {}

    /** Names what is called when {@link #runNext} should be called again. */
    public void onWork(Runnable wakeUp) {
      this.wakeUp = wakeUp;
    }

    /** Runs one task. Returns false if there was none. */
    public boolean runNext() {
      Lane lane;
      Task task;
      synchronized (lock) {
        // A busy worker must not be the one that is woken for the next mailbox.
        idle.remove(this);
        lane = isBarrierDue() ? barriers : ready.poll();
        if (lane == null) {
          idle.push(this);
          return false;
        }
        task = lane.tasks.poll();
        running++;
      }
      try {
        task.run();
      } finally {
        release(lane);
      }
      return true;
    }

    private void release(Lane lane) {
      synchronized (lock) {
        running--;
        lane.isScheduled &= !lane.tasks.isEmpty();
        if (lane.isScheduled) {
          ready.add(lane);
        } else {
          keyed.remove(lane.key, lane);
        }
        if (ready.isEmpty() && !isBarrierDue()) {
          idle.push(this);
          return;
        }
      }
      wakeUp.run();
    }
  }

  private boolean isBarrierDue() {
    return running == 0 && ready.isEmpty() && !barriers.tasks.isEmpty();
  }
}
