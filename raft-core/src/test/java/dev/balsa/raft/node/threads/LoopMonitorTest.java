// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.threads;

import static dev.balsa.raft.node.threads.LoopMonitor.STALLED_AFTER_CHECKS;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.sched.AgentGroup;
import dev.balsa.raft.node.sched.LoopStalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Real threads, but the test makes the checks, each of which stands for a second. */
@Tag("slow")
@Timeout(300)
class LoopMonitorTest {
  private record Work(String name, Runnable task) implements Agent {
    @Override
    public int doWork() {
      task.run();
      return 0;
    }

    @Override
    public long dueNanos() {
      return Long.MAX_VALUE;
    }

    @Override
    public void onWork(Runnable wakeUp) {}
  }

  private final class Storage {
    void read() {
      block();
    }
  }

  private static final Agent IDLE = new Work("loop", () -> {});

  private final LoopStalls stalls = new LoopStalls(Storage.class);
  private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
  private final CompletableFuture<Void> entered = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private Runner runner;
  private LoopMonitor monitor;

  private void block() {
    entered.complete(null);
    released.join();
  }

  private void start(Agent agent, boolean isOnExecutor) {
    runner =
        isOnExecutor
            ? new ExecutorRunner(agent, HostThreads.clock(), executor, false)
            : new AgentRunner(agent, HostThreads.clock(), "test-loop");
    monitor = new LoopMonitor(stalls, List.of(runner));
    runner.start();
  }

  private void startWithWorker(Runnable task) {
    start(new AgentGroup("loop", List.of(IDLE, new Work("apply", task))), false);
  }

  /** Lets a minute pass after the loop has blocked, and then releases it. */
  private void assertStalls(long blockedSeconds) {
    entered.join();
    for (int second = 1; second <= 62; second++) {
      monitor.check();
      assertThat(stalls.isStalled).as("after %s s", second).isEqualTo(second >= 7);
    }
    assertThat(stalls.blockedSeconds).isEqualTo(blockedSeconds);

    long progress = runner.activity().progress();
    released.complete(null);
    await(() -> runner.activity().progress() != progress);
    monitor.check();
    assertThat(stalls.isStalled).isFalse();
    assertThat(stalls.blockedSeconds).isZero();
  }

  @AfterEach
  void stop() {
    released.complete(null);
    runner.stop();
    executor.shutdown();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIdleLoopIsWokenAndNeverStalls(boolean isOnExecutor) {
    start(IDLE, isOnExecutor);
    for (int i = 0; i < 3 * STALLED_AFTER_CHECKS; i++) {
      long progress = runner.activity().progress();
      monitor.check();
      monitor.check();
      await(() -> runner.activity().progress() != progress);
      assertThat(stalls.isStalled).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"loop", "loop-2"})
  void aBlockedLoopCounts(String name) {
    start(new Work(name, this::block), false);
    assertStalls(60);
  }

  @Test
  void separateStallsDoNotAddUp() {
    start(IDLE, true);
    for (int stall = 0; stall < 3; stall++) {
      CompletableFuture<Void> begun = new CompletableFuture<>();
      CompletableFuture<Void> ended = new CompletableFuture<>();
      long progress = runner.activity().progress();
      runner.wake();
      await(() -> runner.activity().progress() != progress);
      executor.execute(
          () -> {
            begun.complete(null);
            CompletableFuture.anyOf(ended, released).join();
          });
      begun.join();
      for (int second = 1; second <= 22; second++) {
        monitor.check();
      }
      assertThat(stalls.blockedSeconds).as("stall %s", stall).isEqualTo(20);
      ended.complete(null);
    }
  }

  @Test
  void anotherTaskThatBlocksTheLoopsExecutorCounts() {
    start(IDLE, true);
    executor.execute(this::block);
    assertStalls(60);
  }

  @Test
  void aWorkerOnTheLoopStallsItButDoesNotCount() {
    startWithWorker(this::block);
    assertStalls(0);
  }

  @Test
  void aCallFromTheLoopIntoTheStorageDoesNotCount() {
    start(new Work("loop", () -> new Storage().read()), false);
    assertStalls(0);
  }

  @Test
  void aLogLineOfTheHostCountsAlsoInAWorker() {
    Object slowText =
        new Object() {
          @Override
          public String toString() {
            block();
            return "a test's line";
          }
        };
    startWithWorker(() -> LoggerFactory.getLogger(getClass()).error("{}", slowText));
    assertStalls(60);
  }
}
