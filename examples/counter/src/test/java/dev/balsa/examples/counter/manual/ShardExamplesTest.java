// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.counter.manual;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.await;
import static dev.balsa.raft.waiting.Waits.awaitSuccess;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.Timed;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.shard.ShardException;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.OfflineRecovery;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the code of the pages on shards, time and versions on the real WAL and transport. */
@Timeout(180)
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class ShardExamplesTest {
  sealed interface Command {
    Codec<Command> CODEC = Codec.of(Command.class);
  }

  record Acquire(String name, Duration length) implements Command {}

  @Since(2)
  record Release(String name) implements Command {}

  record State(Map<String, Instant> ends) {}

  static class Leases extends TypedStateMachine<Command, Boolean, State> implements Timed {
    final Map<String, Instant> ends = new TreeMap<>();

    @Override
    protected Boolean apply(Command command, long index) {
      Acquire lease = (Acquire) command;
      return ends.putIfAbsent(lease.name(), now().plus(lease.length())) == null;
    }

    @Override
    public Optional<Instant> nextDeadline() {
      return ends.values().stream().min(Comparator.naturalOrder());
    }

    @Override
    public void onTime(Instant now) {
      ends.values().removeIf(end -> !end.isAfter(now));
    }

    Leases() {
      super(Command.CODEC, Codec.of(Boolean.class), Codec.of(State.class));
    }

    int count() {
      return ends.size();
    }

    @Override
    protected State state() {
      return new State(new TreeMap<>(ends));
    }

    @Override
    protected void restoreState(State state) {
      ends.clear();
      ends.putAll(state.ends());
    }
  }

  static class NewLeases extends Leases implements Versioned {
    @Override
    public int supportedVersion() {
      return 2;
    }

    @Override
    protected Boolean apply(Command command, long index) {
      return command instanceof Release release
          ? ends.remove(release.name()) != null
          : super.apply(command, index);
    }
  }

  @TempDir Path root;
  private final Map<Integer, String> addresses = new TreeMap<>();
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();
  private final Map<Integer, Shards<Command, Boolean, Leases>> all = new TreeMap<>();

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
    String url = "http://host-" + host.self().id();
    Shards<Command, Boolean, Leases> shards =
        Shards.on(host, Command.CODEC, id -> new Leases()).clientAddress(url).start();
    all.put((int) host.self().id(), shards);
  }

  private void startNewVersion(RaftHost host) throws IOException {
    Shards<Command, Boolean, Leases> shards =
        Shards.on(host, Command.CODEC, id -> (Leases) new NewLeases()).supportedVersion(2).start();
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
    all.get(4).client(7).proposeOnce("short", new Acquire("door", Duration.ofMillis(200))).get();
    awaitThroughElections(() -> all.get(3).read(7, Leases::count).get() == 1);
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
    assertThat(all.get(4).client(7).proposeOnce("end", new Release("printer")).get().value())
        .isTrue();
  }

  private void createAndMove(Shards<Command, Boolean, Leases> shards, String address)
      throws Exception {
    shards.create(7, Set.of(1L, 2L, 3L)).get();
    Command command = new Acquire("printer", Duration.ofHours(1));
    boolean acquired = shards.client(7).proposeOnce("request-1", command).get().value();
    int held = shards.read(7, Leases::count).get();
    assertThat(acquired).isTrue();
    assertThat(held).isEqualTo(1);

    shards.addHost(4, address).get();
    ShardInfo moved = shards.move(7, 1, 4).get(); // from host 1 to host 4
    assertThat(moved.replicas()).containsExactly(2L, 3L, 4L);
    assertThatThrownBy(() -> all.get(1).read(7, Leases::count).get())
        .hasCauseInstanceOf(ShardException.class)
        .hasMessageContaining("use one of hosts [2, 3, 4]");

    shards.drain(1).get();
    shards.removeHost(1).get();
    hosts.remove(1).close();
  }

  private void deploy() throws Exception {
    assertThatThrownBy(
            () -> all.get(2).client(7).proposeOnce("early", new Release("printer")).get())
        .hasMessageContaining("VERSION_TOO_LOW");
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
