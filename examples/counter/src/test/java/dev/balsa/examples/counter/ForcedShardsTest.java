// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A host with shards that is forced into a cluster of its own. */
@Timeout(300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class ForcedShardsTest {
  private static final long SHARD = 7;

  @TempDir Path root;
  private List<String> addresses;
  private Members founders;

  @BeforeEach
  void chooseAddresses() throws IOException {
    addresses = List.of(FreePorts.address(), FreePorts.address());
    founders = Members.of("1=" + addresses.get(0));
  }

  @Test
  void aShardThatGetsItsNewFoundingBeforeTheCatalogLooksServesAndGrowsBack() throws Exception {
    createShardOnBothHosts();
    OfflineRecovery.of(wal("first")).forceMembership();

    // Without the catalog, which otherwise races with the shard's first tick.
    try (RaftHost first = host(1, "first").bootstrap(founders).start()) {
      RaftNode<?> node = first.group(SHARD, new SumMachine(), founders);
      await(() -> !node.status().membership().founding().isNone());
      node.readIndex().get();
    }

    try (RaftHost first = host(1, "first").bootstrap(founders).start();
        RaftHost second = host(2, "emptied").join(addresses.get(0)).start()) {
      Shards<Long, Long, SumMachine> shards = shards(first);
      Shards<Long, Long, SumMachine> others = shards(second);
      assertThat(shards.client(SHARD).proposeOnce("after", 1L).get().value()).isEqualTo(6);
      shards.addHost(2, addresses.get(1)).get();
      await(() -> shards.replica(SHARD).get().node().status().membership().isVoter(2));
      assertThat(others.read(SHARD, SumMachine::total).get()).isEqualTo(6);
    }
  }

  @Test
  void aShardThatGrowsBackBeforeTheCatalogLooksServesOnBothHosts() throws Exception {
    createShardOnBothHosts();
    OfflineRecovery.of(wal("first")).forceMembership(bothHosts());

    // Without the catalog, which otherwise races with the shard. Group 0 supplies the addresses.
    try (RaftHost first = host(1, "first").bootstrap(founders).start();
        RaftHost second = host(2, "emptied").join(addresses.get(0)).start()) {
      first.join(0, new SumMachine(), bothHosts());
      second.join(0, new SumMachine(), bothHosts());
      first.group(SHARD, new SumMachine(), founders);
      RaftNode<?> joiner = second.join(SHARD, new SumMachine(), founders);
      await(() -> joiner.status().membership().isVoter(2));
      await(() -> !joiner.status().membership().founding().isNone());
      joiner.readIndex().get();
    }

    try (RaftHost first = host(1, "first").bootstrap(founders).start();
        RaftHost second = host(2, "emptied").join(addresses.get(0)).start()) {
      Shards<Long, Long, SumMachine> shards = shards(first);
      Shards<Long, Long, SumMachine> others = shards(second);
      assertThat(shards.client(SHARD).proposeOnce("after", 1L).get().value()).isEqualTo(6);
      assertThat(others.read(SHARD, SumMachine::total).get()).isEqualTo(6);
    }
  }

  @Test
  void aShardThatWasBeingMovedArrivesAtItsEmptiedTarget() throws Exception {
    // A target that cannot apply is not promoted, so the move stays open.
    CompletableFuture<Boolean> mayApply = new CompletableFuture<>();
    SumMachine stalled =
        new SumMachine() {
          @Override
          protected Long apply(Long amount, long index) {
            mayApply.join();
            return super.apply(amount, index);
          }
        };
    RaftHost source = host(1, "first").bootstrap(founders).start();
    try (RaftHost second = host(2, "second").join(addresses.get(0)).start()) {
      try (source) {
        Shards<Long, Long, SumMachine> shards = shards(source);
        Shards.on(second, Codec.of(Long.class), id -> stalled).start();
        shards.addHost(2, addresses.get(1)).get();
        shards.create(SHARD, Set.of(1L)).get();
        awaitFeatureLevel(shards);
        shards.client(SHARD).proposeOnce("before", 5L).get();
        CompletableFuture<ShardInfo> move = shards.move(SHARD, 1, 2);
        await(() -> shards.replica(SHARD).get().node().status().membership().contains(2));
        assertThat(move).isNotDone();
      } finally {
        mayApply.complete(true);
      }
    }
    OfflineRecovery.of(wal("first")).forceMembership(bothHosts());

    try (RaftHost first = host(1, "first").bootstrap(founders).start();
        RaftHost second = host(2, "emptied").join(addresses.get(0)).start()) {
      Shards<Long, Long, SumMachine> shards = shards(first);
      Shards<Long, Long, SumMachine> others = shards(second);
      await(() -> shards.info(SHARD).get().phase() == ShardInfo.Phase.READY);
      assertThat(others.info(SHARD).get().replicas()).containsExactly(2L);
      assertThat(others.read(SHARD, SumMachine::total).get()).isEqualTo(5);
    }
  }

  private void createShardOnBothHosts() throws Exception {
    try (RaftHost first = host(1, "first").bootstrap(founders).start();
        RaftHost second = host(2, "second").join(addresses.get(0)).start()) {
      Shards<Long, Long, SumMachine> shards = shards(first);
      shards(second);
      shards.addHost(2, addresses.get(1)).get();
      shards.create(SHARD, Set.of(1L, 2L)).get();
      awaitFeatureLevel(shards);
      shards.client(SHARD).proposeOnce("before", 5L).get();
    }
  }

  /** A new shard serves before its level is raised, and at level 0 forcing draws no founding. */
  private static void awaitFeatureLevel(Shards<Long, Long, SumMachine> shards) throws Exception {
    awaitSettled(shards.replica(SHARD).get().node());
  }

  private Members bothHosts() {
    return Members.of("1=" + addresses.get(0), "2=" + addresses.get(1));
  }

  private WalConfig wal(String directory) {
    return WalConfig.of(root.resolve(directory)).withSegmentBytes(1 << 20);
  }

  private RaftHostBuilder host(int id, String directory) {
    return RaftHost.builder()
        .self(id)
        .storage(Wal.in(wal(directory)))
        .transport(NettyTransport.builder().bind(addresses.get(id - 1)).build())
        .options(options -> options.requestTimeout(Duration.ofSeconds(20)));
  }

  private static Shards<Long, Long, SumMachine> shards(RaftHost host) throws IOException {
    return Shards.on(host, Codec.of(Long.class), id -> new SumMachine()).start();
  }
}
