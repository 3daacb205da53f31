// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Stops a real thread at a chosen point, as the scheduler could, so that a test decides what other
 * threads do meanwhile. Every wait ends on an event; the timeouts only end a test that has failed.
 */
public final class Preemption implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 60;

  /** What a thread runs. */
  public interface Action {
    void run() throws Exception;
  }

  private final CountDownLatch reached = new CountDownLatch(1);
  private final CountDownLatch released = new CountDownLatch(1);
  private final List<FutureTask<Void>> started = new ArrayList<>();
  private volatile Thread preempted;

  /** For a hook in the code under test. Stops the thread of {@link #runToPoint}, and no other. */
  public void point() {
    if (isPreemptedThread()) {
      reached.countDown();
      try {
        assertThat(released.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).as("resumed").isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }

  public boolean isPreemptedThread() {
    return Thread.currentThread().equals(preempted);
  }

  /** Starts a thread, and returns when it has stopped at {@link #point}. */
  public void runToPoint(Action action) throws Exception {
    Thread thread = newThread(action);
    preempted = thread;
    thread.start();
    while (!reached.await(1, TimeUnit.MILLISECONDS)) {
      if (!thread.isAlive()) {
        resume();
        throw new AssertionError("the thread ended before it reached the point");
      }
    }
  }

  /** Starts another thread, and returns when it has ended or waits for a monitor. */
  public void runUntilBlocked(Action action) throws InterruptedException {
    Thread thread = newThread(action);
    thread.start();
    while (thread.isAlive() && thread.getState() != Thread.State.BLOCKED) {
      thread.join(1);
    }
  }

  private Thread newThread(Action action) {
    FutureTask<Void> task =
        new FutureTask<>(
            () -> {
              action.run();
              return null;
            });
    started.add(task);
    Thread thread = new Thread(task, "preemption-" + started.size());
    thread.setDaemon(true);
    return thread;
  }

  /** Lets the thread go on, waits for all threads, and throws what one of them threw. */
  public void resume() throws InterruptedException, ExecutionException, TimeoutException {
    released.countDown();
    for (FutureTask<Void> task : started) {
      task.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Releases the thread of a test that has failed. */
  @Override
  public void close() {
    released.countDown();
  }
}
