// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.sched.Interrupts;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Turns an agent on somebody else's thread, one turn a task. Where that is the event loop on which
 * the agent's work arrives and its messages leave, nobody has to be woken for either, and all that
 * the loop reads at a time makes one turn.
 */
final class ExecutorRunner implements Runner {
  private static final int IDLE = 0;
  private static final int RUNNING = 1;

  /** Work has arrived that the agent has not looked for. */
  private static final int WOKEN = 2;

  private final Agent agent;
  private final NanoClock clock;
  private final ScheduledExecutorService executor;

  private final boolean ownsExecutor;
  private final Runnable turn = this::turn;

  /** A turn is queued or running unless this is {@link #IDLE}. */
  private final AtomicInteger state = new AtomicInteger(IDLE);

  private volatile boolean isStopped;

  private final Activity activity;

  private volatile boolean wasRejected;

  // The executor's thread's alone.
  private Future<?> alarm;
  private long alarmNanos;

  /** The executor has one thread. Unless this runner owns it, it outlives the agent. */
  ExecutorRunner(
      Agent agent, NanoClock clock, ScheduledExecutorService executor, boolean ownsExecutor) {
    this.ownsExecutor = ownsExecutor;
    this.activity = new Activity(agent);
    this.agent = agent;
    this.clock = clock;
    this.executor = executor;
    agent.onWork(this::wake);
  }

  @Override
  public void start() {
    // Not by wake(): an executor that is shut down already fails the start.
    state.set(WOKEN);
    executor.execute(turn);
  }

  @Override
  public void stop() {
    isStopped = true;
    if (ownsExecutor) {
      executor.shutdown();
    }
  }

  @Override
  public boolean isCurrentThread() {
    return Thread.currentThread() == activity.thread();
  }

  @Override
  public boolean isAbandoned() {
    return (wasRejected || executor.isShutdown()) && !isStopped;
  }

  @Override
  public Activity activity() {
    return activity;
  }

  @Override
  public void awaitEnd() {
    try {
      if (ownsExecutor && activity.thread() != null) {
        activity.thread().join(END_WAIT_MILLIS);
      } else {
        executor.submit(() -> {}).get(END_WAIT_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (RejectedExecutionException | ExecutionException | TimeoutException e) {
      // It has ended, or is busy with other work; either way the agent is not run again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void wake() {
    if (!isStopped && state.get() != WOKEN && state.getAndSet(WOKEN) == IDLE) {
      try {
        executor.execute(turn);
      } catch (RejectedExecutionException e) {
        wasRejected = true;
      }
    }
  }

  private void turn() {
    // Before the agent looks for work: what comes later than its look needs another turn.
    state.set(RUNNING);
    if (activity.thread() == null) {
      activity.pinTo(Thread.currentThread());
      Interrupts.markHostThread();
    }
    if (isStopped) {
      cancelAlarm();
    } else if (isDrained() && state.compareAndSet(RUNNING, IDLE)) {
      setAlarm();
    } else {
      yieldToIo();
    }
  }

  private boolean isDrained() {
    return activity.doWork() == 0 || (state.get() == RUNNING && activity.doWork() == 0);
  }

  /**
   * Not by {@code execute}: Netty runs a chain of such tasks for up to a second without reading its
   * sockets.
   */
  private void yieldToIo() {
    try {
      executor.schedule(turn, 0, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      wasRejected = true;
    }
  }

  private void setAlarm() {
    long due = agent.dueNanos();
    // An earlier one stays: the agent is then asked again, which costs less than to set it anew.
    if (due == Long.MAX_VALUE || alarm != null && alarmNanos - due <= 0) {
      return;
    }
    cancelAlarm();
    alarmNanos = due;
    long delay = Math.max(0, due - clock.nanoTime());
    try {
      alarm = executor.schedule(this::onAlarm, delay, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      wasRejected = true;
    }
  }

  private void onAlarm() {
    alarm = null;
    wake();
  }

  private void cancelAlarm() {
    if (alarm != null) {
      alarm.cancel(false);
      alarm = null;
    }
  }
}
