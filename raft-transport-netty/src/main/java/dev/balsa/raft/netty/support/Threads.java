// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.netty.support;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Makes the threads of one transport, all daemons, and knows when the last of them has gone. */
public final class Threads {
  private final List<Thread> all = new ArrayList<>();

  /** Threads of this name and a number. */
  public ThreadFactory named(String name) {
    AtomicInteger made = new AtomicInteger();
    return task -> make(name + "-" + made.incrementAndGet(), task);
  }

  private synchronized Thread make(String name, Runnable task) {
    all.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
    Thread thread = new Thread(null, task, name, 0, /* inheritThreadLocals= */ false);
    thread.setPriority(Thread.NORM_PRIORITY);
    thread.setDaemon(true);
    all.add(thread);
    return thread;
  }

  /** A pool of so many threads, made when they are first needed, and kept. */
  public ThreadPoolExecutor pool(int size, String name) {
    return new ThreadPoolExecutor(
        size, size, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
  }

  public synchronized boolean isOneOfUs(Thread thread) {
    return all.contains(thread);
  }

  /**
   * Waits until all have ended; executors say so a moment too early.
   *
   * @param deadline by {@link System#nanoTime}
   * @return the name of one that has not, or null
   */
  public String join(long deadline) throws InterruptedException {
    List<Thread> waitedFor;
    synchronized (this) {
      waitedFor = List.copyOf(all);
    }
    for (Thread thread : waitedFor) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      thread.join(Math.max(1, left));
      if (thread.isAlive()) {
        return thread.getName();
      }
    }
    return null;
  }
}
