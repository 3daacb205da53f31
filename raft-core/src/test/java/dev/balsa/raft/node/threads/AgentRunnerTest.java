// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import static dev.balsa.raft.waiting.Waits.DEADLINE_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Agent;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class AgentRunnerTest {
  /**
   * Its work arrives at all the bad moments: when it has just looked for some in vain, the first
   * time or a later one, and at the latest when the thread is about to sleep.
   */
  private static final class LateWork implements Agent {
    private static final int MOMENTS = 25;

    final CountDownLatch left = new CountDownLatch(40 * MOMENTS);

    /** Whether it waits for something of its own afterwards, as for a lock. */
    private final boolean waits;

    private int looksInVain;
    private boolean isWaiting;
    private Runnable wakeUp = () -> {};

    LateWork(boolean waits) {
      this.waits = waits;
    }

    private void arrive() {
      isWaiting = true;
      wakeUp.run();
      if (waits) {
        LockSupport.parkNanos(1);
      }
    }

    @Override
    public String name() {
      return "late";
    }

    @Override
    public int doWork() {
      if (isWaiting) {
        isWaiting = false;
        looksInVain = 0;
        left.countDown();
        return 1;
      }
      looksInVain++;
      if (looksInVain == 1 + left.getCount() % MOMENTS) {
        arrive();
      }
      return 0;
    }

    @Override
    public long dueNanos() {
      if (!isWaiting) {
        arrive();
      }
      return Long.MAX_VALUE;
    }

    @Override
    public void onWork(Runnable wakeUp) {
      this.wakeUp = wakeUp;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void workThatArrivesBeforeTheThreadSleepsKeepsItAwake(boolean waits) throws InterruptedException {
    LateWork agent = new LateWork(waits);
    AgentRunner runner = new AgentRunner(agent, System::nanoTime, "test-late");
    runner.start();
    assertThat(agent.left.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    runner.stop();
    runner.awaitEnd();
  }

  @Test
  void norIsItMissedOnAnExecutor() throws InterruptedException {
    ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    LateWork agent = new LateWork(false);
    ExecutorRunner runner = new ExecutorRunner(agent, System::nanoTime, executor, false);
    runner.start();
    assertThat(agent.left.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    runner.stop();
    runner.awaitEnd();
    executor.shutdown();
    assertThat(executor.awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  /** Nobody brings it work: it is to be turned when its time has come. */
  private static final class Clockwork implements Agent {
    final CountDownLatch left = new CountDownLatch(20);
    private long due = System.nanoTime();

    @Override
    public String name() {
      return "clockwork";
    }

    @Override
    public int doWork() {
      if (System.nanoTime() - due < 0) {
        return 0;
      }
      due = System.nanoTime() + 100_000;
      left.countDown();
      return 1;
    }

    @Override
    public long dueNanos() {
      return due;
    }

    @Override
    public void onWork(Runnable wakeUp) {
      // None ever comes.
    }
  }

  @Test
  void anExecutorTurnsAnAgentWhenItsTimeHasCome() throws InterruptedException {
    ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    Clockwork agent = new Clockwork();
    ExecutorRunner runner = new ExecutorRunner(agent, System::nanoTime, executor, false);
    runner.start();
    assertThat(agent.left.await(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
    runner.stop();
    runner.awaitEnd();
    executor.shutdownNow();
  }
}
