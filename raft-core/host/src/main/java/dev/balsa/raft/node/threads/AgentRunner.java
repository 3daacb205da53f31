// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.Interrupts;
import java.util.concurrent.locks.LockSupport;

/**
 * A thread that turns one agent, and parks when that has nothing to do.
 *
 * <p>To wake a parked thread costs some 50 microseconds, often more than the work that it is woken
 * for. So it first gives way a few times, as long as that pays: as long as work comes within that
 * time. Otherwise it parks at once, and tries again seldom. On a busy machine it never pays: who
 * gives way there runs again only when others have used up their time, long after its work came.
 */
final class AgentRunner implements Runner, Runnable {
  private static final int YIELDS = 20;

  /** Giving way for longer than this is dearer than to be woken. */
  private static final long WAKE_UP_NANOS = 50_000;

  private static final int MAX_SLEEPS_IN_A_ROW = 63;

  private final Agent agent;
  private final NanoClock clock;
  private final Thread thread;
  private final Activity activity;

  /** Whoever brings work must wake the thread. Written before the last look for work. */
  private volatile boolean isSleeping;

  private volatile boolean isStopped;

  /** How often it parks at once after it has given way in vain; grows while that stays so. */
  private int sleepsInARow;

  private int sleepsLeft;

  AgentRunner(Agent agent, NanoClock clock, String name) {
    this.agent = agent;
    this.clock = clock;
    this.thread = HostThreads.newThread(this, name);
    this.activity = new Activity(agent);
    activity.pinTo(thread);
    agent.onWork(this::wake);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void stop() {
    isStopped = true;
    wake();
  }

  @Override
  public boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  @Override
  public Activity activity() {
    return activity;
  }

  @Override
  public void awaitEnd() {
    try {
      thread.join(END_WAIT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void wake() {
    if (isSleeping) {
      isSleeping = false;
      LockSupport.unpark(thread);
    }
  }

  @Override
  public void run() {
    Interrupts.markHostThread();
    while (!isStopped) {
      // A flag that a callback has left set would close the next file that this thread uses.
      Thread.interrupted();
      if (activity.doWork() == 0 && !comesSoon()) {
        sleep();
      }
    }
  }

  /**
   * Gives way to others a few times if that is worth it; returns whether work came and was done.
   */
  private boolean comesSoon() {
    if (sleepsLeft > 0) {
      sleepsLeft--;
      return false;
    }
    long start = clock.nanoTime();
    boolean isDone = false;
    boolean isLate = false;
    for (int i = 0; i < YIELDS && !isDone && !isLate; i++) {
      Thread.yield();
      isLate = clock.nanoTime() - start > WAKE_UP_NANOS;
      isDone = activity.doWork() > 0;
    }
    sleepsInARow = isDone && !isLate ? 0 : Math.min(MAX_SLEEPS_IN_A_ROW, 2 * sleepsInARow + 1);
    sleepsLeft = sleepsInARow;
    return isDone;
  }

  private void sleep() {
    isSleeping = true;
    // Work that came before the flag was up found nobody to wake: look once more.
    if (activity.doWork() == 0 && !isStopped) {
      long due = agent.dueNanos();
      long nanos = due == Long.MAX_VALUE ? due : due - clock.nanoTime();
      // Whoever brought work since has lowered the flag and woken this thread. If the agent waited
      // for a lock after that, the waking is used up, and nobody would wake the thread again.
      if (isSleeping && nanos > 0) {
        LockSupport.parkNanos(this, nanos);
      }
    }
    isSleeping = false;
    // Nobody but stop() ends this thread; an interrupt that stayed set would keep it from parking.
    Thread.interrupted();
  }
}
