// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.locks;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitAsserted;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.examples.locks.Locks.Acquire;
import dev.balsa.examples.locks.Locks.Command;
import dev.balsa.examples.locks.Locks.Release;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.engine.OfflineRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of docs/3-build/shards.md on the real WAL and transport. */
@Timeout(180)
@Tag("slow")
class ShardsPageTest {
  static class NewLocks extends Locks implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }
  }

  @TempDir Path root;
  private final Map<Integer, String> addresses = new TreeMap<>();
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();
  private final Map<Integer, Shards<Command, Long, Locks>> all = new TreeMap<>();

  @AfterEach
  void stop() {
    hosts.values().forEach(RaftHost::close);
  }

  private WalConfig wal(String name) {
    return WalConfig.of(root.resolve(name)).withSegmentBytes(1 << 20);
  }

  /** Seed 0 stands for a founder. */
  private RaftHost host(int self, String directory, int seed) throws IOException {
    RaftHostBuilder builder =
        RaftHost.builder()
            .self(self)
            .storage(Wal.in(wal(directory + self)))
            .transport(NettyTransport.builder().bind(addresses.get(self)).build())
            .options(options -> options.applyThreads(self).requestTimeout(Duration.ofSeconds(20)));
    Members founders =
        Members.of("1=" + addresses.get(1), "2=" + addresses.get(2), "3=" + addresses.get(3));
    hosts.put(
        self,
        (seed == 0 ? builder.bootstrap(founders) : builder.join(addresses.get(seed))).start());
    return hosts.get(self);
  }

  private void start(RaftHost host) throws IOException {
    String clientAddress = "host-" + host.self().id() + ":7201";
    Shards<Command, Long, Locks> shards =
        Shards.on(host, Locks.PROTOCOL.commands(), id -> new Locks())
            .clientAddress(clientAddress)
            .start();
    all.put((int) host.self().id(), shards);
  }

  private void startNewVersion(RaftHost host) throws IOException {
    Shards<Command, Long, Locks> shards =
        Shards.on(host, Locks.PROTOCOL.commands(), id -> (Locks) new NewLocks())
            .supportedVersion(2)
            .start();
    all.put((int) host.self().id(), shards);
  }

  /** Repeats a call while hosts reconnect and elect leaders. */
  private static void awaitThroughElections(Callable<Boolean> condition) {
    await(() -> awaitSuccess(condition, ExecutionException.class::isInstance));
  }

  @Test
  void aShardIsMovedUpgradedAndRecovered() throws Exception {
    for (int id = 1; id <= 4; id++) {
      addresses.put(id, FreePorts.address());
    }
    for (int id = 1; id <= 4; id++) {
      start(host(id, "host", id == 4 ? 2 : 0));
    }
    awaitSettled(all.get(1).catalog(), all.get(2).catalog(), all.get(3).catalog());
    createAndMove(all.get(2), addresses.get(4));
    all.get(4).client(7).proposeOnce("short", new Acquire("max", "door", 1)).get();
    awaitThroughElections(() -> all.get(3).read(7, machine -> machine.holder("door")).get() == 0);
    deploy();

    stop();
    OfflineRecovery.of(wal("host2")).forceMembership();
    startNewVersion(host(2, "host", 0));
    for (int id = 3; id <= 4; id++) {
      startNewVersion(host(id, "empty", 2));
      all.get(2).addHost(id, addresses.get(id)).get();
    }
    awaitThroughElections(
        () -> all.get(4).replica(7).get().node().status().membership().voters().size() == 3);
    awaitThroughElections(() -> all.get(4).catalog().status().membership().voters().size() == 3);
    assertThat(all.get(4).client(7).proposeOnce("end", new Release("zoe")).get().value())
        .isPositive();
  }

  private void createAndMove(Shards<Command, Long, Locks> shards, String address) throws Exception {
    shards.create(7, Set.of(1L, 2L, 3L)).get();
    Command acquire = new Acquire("zoe", "printer", 3600);
    long token = shards.client(7).execute(acquire).get().value();
    long holder = shards.read(7, machine -> machine.holder("printer")).get();
    assertThat(holder).isEqualTo(token);

    shards.addHost(4, address).get();
    ShardInfo moved = shards.move(7, 1, 4).get(); // from host 1 to host 4
    assertThat(moved.replicas()).containsExactly(2L, 3L, 4L);
    assertThatThrownBy(() -> all.get(1).read(7, machine -> machine.holder("printer")).get())
        .hasCauseInstanceOf(ShardException.class)
        .hasMessageContaining("use one of hosts [2, 3, 4]");

    shards.drain(1).get();
    shards.removeHost(1).get();
    hosts.remove(1).close();
  }

  private void deploy() throws Exception {
    awaitAsserted(
        () ->
            assertThatThrownBy(() -> all.get(2).raiseVersion(2).get())
                .hasMessageContaining("version"));
    for (int id = 2; id <= 4; id++) {
      hosts.get(id).close();
      startNewVersion(host(id, "host", id == 4 ? 2 : 0));
    }
    var shards = all.get(2);
    awaitThroughElections(
        () -> {
          shards.raiseVersion(2).get();
          return shards.replica(7).get().node().applicationVersion() == 2;
        });
  }
}
