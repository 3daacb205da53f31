// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryLogEngine;
import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.CapturedLog;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.TestCluster;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the watchdog says about a replay, which is one long batch. */
@Tag("slow")
@Timeout(300)
class SlowReplayTest {
  private static final long COMMANDS = 100;

  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile boolean isReplay;

  private long run(long number) {
    if (isReplay && number < COMMANDS) {
      advanceSlowly();
    } else if (isReplay) {
      block();
    }
    return number;
  }

  private static void advanceSlowly() {
    LockSupport.parkNanos(Duration.ofMillis(60).toNanos());
  }

  private void block() {
    released.join();
  }

  private final class Typed extends SumMachine {

    @Override
    protected Long apply(Long number, long index) {
      return run(number);
    }
  }

  private final class OnBytes implements StateMachine<Long> {
    @Override
    public void apply(Batch<Long> batch) {
      for (int i = 0; i < batch.size(); i++) {
        long result = run(batch.command(i)[0]);
        if (batch.isAwaited(i)) {
          batch.result(i, result);
        }
      }
    }

    @Override
    public Snapshot snapshot() {
      return out -> {};
    }

    @Override
    public void restore(InputStream in) {}
  }

  private static <R> RaftNode<R> start(
      StateMachine<R> machine, MemoryLogEngine disk, Duration requestTimeout) throws IOException {
    return RaftNode.<R>builder()
        .foundWithoutOrder(true)
        .self(1)
        .storage(disk)
        .transport(MemoryNetwork.synchronous().transport("m1"))
        .stateMachine(machine)
        .bootstrap(Members.of("1=m1"))
        .options(options -> options.requestTimeout(requestTimeout))
        .start();
  }

  @Test
  void aReplayIsReportedOnlyOnceItBlocks() throws Exception {
    assertReportedOnlyOnceBlocked(
        Typed::new, (node, number) -> TypedClient.of(Codec.LONG, node).propose(number));
  }

  @Test
  void aReplayOnBytesIsReportedOnlyOnceItBlocks() throws Exception {
    assertReportedOnlyOnceBlocked(
        OnBytes::new, (node, number) -> node.propose(new byte[] {number.byteValue()}));
  }

  private <R> void assertReportedOnlyOnceBlocked(
      Supplier<StateMachine<R>> machine, BiFunction<RaftNode<R>, Long, Future<?>> propose)
      throws Exception {
    MemoryLogEngine disk = TestCluster.disk(1, 1);
    try (var node = start(machine.get(), disk, Duration.ofMinutes(1))) {
      await(() -> node.readyTerm() > 0);
      for (long number = 1; number <= COMMANDS; number++) {
        propose.apply(node, number).get();
      }
    }
    isReplay = true;
    try (CapturedLog log = new CapturedLog();
        var node = start(machine.get(), disk.reopen(), Duration.ofSeconds(2))) {
      try {
        await(() -> log.text().contains("SlowReplayTest.block"));
        assertThat(log.text()).contains("stuck in apply").doesNotContain("advanceSlowly");
        assertThat(node.terminated()).isNotDone();
      } finally {
        released.complete(null);
      }
    }
  }
}
