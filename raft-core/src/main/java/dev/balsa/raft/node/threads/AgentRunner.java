// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.Interrupts;
import java.util.concurrent.locks.LockSupport;

/** A thread that turns one agent, and parks when that has nothing to do. */
final class AgentRunner implements Runner, Runnable {
  private final Agent agent;
  private final NanoClock clock;
  private final Thread thread;
  private final Activity activity;

  /** Whoever brings work must wake the thread. Written before the last look for work. */
  private volatile boolean isSleeping;

  private volatile boolean isStopped;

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
      if (activity.doWork() == 0) {
        sleep();
      }
    }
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
