// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import static dev.balsa.raft.waiting.GroupWaits.awaitServed;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.pause;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the watchdog says about a member that joins with a large state. */
@Tag("slow")
@Timeout(300)
class SlowRestoreTest {
  private static final int CHUNKS = 60;
  private static final int CHUNK_BYTES = 64 << 10;

  private final MemoryNetwork network = MemoryNetwork.synchronous();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  @Test
  void restoreIsReportedOnlyOnceItBlocks() throws Exception {
    try (CapturedLog log = new CapturedLog();
        var leader = builder(71).bootstrap(Members.of("71=m71")).start()) {
      awaitServed(() -> leader.propose(new byte[1]));
      awaitServed(leader::takeSnapshot);
      try (var joiner =
          builder(72)
              .join("m71")
              .options(options -> options.applyOnLoop(true).requestTimeout(Duration.ofSeconds(1)))
              .start()) {
        try {
          leader
              .changeMembership(
                  MembershipChange.none().addLearner(Member.of(joiner.self().id(), "m72")))
              .get();
          await(() -> log.text().contains("SlowMachine.block"));
          assertThat(log.text())
              .contains("stuck in fetch")
              .doesNotContain("SlowMachine.readSlowly", "SlowMachine.compute");
        } finally {
          released.complete(null);
        }
      }
    }
  }

  private RaftNodeBuilder<Integer> builder(long id) {
    return RaftNode.<Integer>builder()
        .foundWithoutOrder(true)
        .self(id)
        .storage(TestCluster.disk(id, 1))
        .transport(network.transport("m" + id))
        .stateMachine(new SlowMachine())
        .options(options -> options.trailingEntries(0).requestTimeout(Duration.ofMinutes(1)));
  }

  private final class SlowMachine implements StateMachine<Integer> {
    @Override
    public void apply(Batch<Integer> batch) {}

    @Override
    public Snapshot snapshot() {
      return out -> out.write(new byte[CHUNKS * CHUNK_BYTES]);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      readSlowly(in);
      compute();
      block();
    }

    private void readSlowly(InputStream in) throws IOException {
      while (in.readNBytes(CHUNK_BYTES).length > 0) {
        pause(40);
      }
    }

    private void compute() {
      long start = System.nanoTime();
      while (System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(2_400)) {
        Thread.onSpinWait();
      }
    }

    private void block() {
      released.join();
    }
  }
}
