// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Two hosts that support one feature level, on real files, a virtual clock and the caller's thread.
 */
final class PinnedCluster {
  static final Members MEMBERS = Members.of("1=one:1", "2=two:1").withPriority(1, 1);

  private static final Duration TICK = Duration.ofMillis(100);

  /** Every step takes this long, so that the time in later entries does not depend on its speed. */
  private static final int TICKS_PER_STEP = 150;

  final List<RaftHost> hosts = new ArrayList<>();

  private final MemoryNetwork network = MemoryNetwork.turnedByHand();
  private final List<String> outcomes = new ArrayList<>();
  private final Path home;
  private long nanos;

  PinnedCluster(Path home, int level) throws IOException {
    this.home = home;
    for (long id = 1; id <= 2; id++) {
      // One segment holds the whole run, so a compaction removes no record.
      WalConfig log =
          WalConfig.of(directory(id).resolve("log"))
              .withSegmentBytes(8 << 20)
              // One sync for each write, as with repair. A second one shifts the indexes in some
              // keys.
              .withDiscardTornWrite(true)
              .withBootMarks(new Random(-id)::nextLong)
              .withSpareExecutor(task -> {});
      hosts.add(
          RaftHost.manualBuilder(() -> nanos)
              .foundWithoutOrder(true)
              .maxFeatureLevel(level)
              .storage(Wal.openOrFormat(log, 1, id, new Random(id)))
              .machineDirectory(directory(id).resolve("machines"))
              .transport(network.transport(MEMBERS.addresses().get(id)))
              .options(NodeOptions.Builder::preset)
              .options(
                  options ->
                      options
                          .balanceLeaders(false)
                          .stateCheckInterval(Duration.ZERO)
                          .scrubBytesPerSecond(0)
                          .automaticSkipsPerMinute(100))
              .build());
    }
  }

  Path directory(long id) {
    return home.resolve("member-" + id);
  }

  void start() throws IOException {
    for (RaftHost host : hosts) {
      host.start();
    }
    passTime();
  }

  /** Runs a call and notes its outcome. Returns its result, or nothing if it has failed. */
  <T> Optional<T> step(String name, CompletableFuture<T> call) {
    passTime();
    assertThat(call).as(name).isDone();
    try {
      T result = call.join();
      outcomes.add(name + ": " + (result instanceof Applied<?> applied ? applied.value() : "ok"));
      return Optional.ofNullable(result);
    } catch (CompletionException e) {
      outcomes.add(name + ": " + RaftException.from(e).reasonName());
      return Optional.empty();
    }
  }

  List<String> outcomes() {
    return outcomes;
  }

  void passTime() {
    for (int i = 0; i < TICKS_PER_STEP; i++) {
      for (int work = 1; work > 0; ) {
        work = network.deliverAll();
        for (RaftHost host : hosts) {
          for (Agent agent : host.agents()) {
            work += agent.doWork();
          }
        }
      }
      nanos += TICK.toNanos();
    }
  }

  void stop(RaftHost host) {
    host.shutdown();
    passTime();
    assertThat(host.terminated()).isCompleted();
  }

  void stop() {
    hosts.forEach(RaftHost::shutdown);
    hosts.forEach(this::stop);
  }
}
