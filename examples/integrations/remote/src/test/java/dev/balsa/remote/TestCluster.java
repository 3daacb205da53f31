// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static dev.balsa.raft.waiting.GroupWaits.awaitSettled;
import static dev.balsa.raft.waiting.Waits.awaitNonNull;

import com.google.common.util.concurrent.Futures;
import dev.balsa.raft.netty.NettyTransport;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.Checked;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.RejectedException;
import dev.balsa.raft.service.SumMachine;
import dev.balsa.raft.service.Versioned;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.testkit.FreePorts;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Hosts on real sockets and disks that keep a total, in one group or in shards. */
public final class TestCluster implements AutoCloseable {
  public static final Protocol<Long, Long, String, Long> PROTOCOL =
      new Protocol<>(Codec.LONG, Codec.LONG, Codec.STRING, Codec.LONG);

  public static class Total extends SumMachine implements Versioned, Checked {
    public volatile Runnable onApply = () -> {};

    @Override
    protected Long apply(Long amount, long index) {
      if (amount == Long.MIN_VALUE) {
        onApply.run();
        throw RejectedException.of("too-small", "the amount is too small");
      }
      long sum = Math.addExact(total, amount);
      total = sum;
      onApply.run();
      return sum;
    }

    Long answer(String query) {
      return switch (query) {
        case "total" -> Long.valueOf(total);
        case "nothing" -> null;
        default -> throw new IllegalArgumentException("no query " + query);
      };
    }

    @Override
    public Snapshot canonicalState() {
      byte[] state = Codec.LONG.encode(total);
      return out -> out.write(state);
    }

    @Override
    public int supportedVersion() {
      return 2;
    }
  }

  public static final class Host {
    public final String peerAddress = FreePorts.address();
    public final String address = FreePorts.address();
    public Total machine = new Total();
    public RaftNode<Applied<Long>> node;
    public Shards<Long, Long, Total> shards;
    public RaftHost host;
    public RemoteServer server;

    Host() throws IOException {}

    public RemoteServer.Builder builder() {
      return shards == null
          ? RemoteServer.of(PROTOCOL, node, machine, Total::answer)
          : RemoteServer.of(PROTOCOL, host, shards, Total::answer);
    }

    RaftNode<?> mainGroup() {
      return shards == null ? node : shards.catalog();
    }

    public boolean reaches(long other) {
      return RunningHost.of(host).isReachable(other);
    }

    public void stop() {
      if (host != null) {
        host.close();
      }
      if (server != null) {
        server.close();
      }
    }
  }

  private final List<Host> hosts = new ArrayList<>();
  public boolean isPreset;
  public boolean hasMachineDirectories;
  public Supplier<Total> shardMachines = Total::new;
  public Consumer<Members> beforeStart = founders -> {};
  public Consumer<NodeOptions.Builder> options = defaults -> {};
  public Function<Path, WalConfig> logs = path -> WalConfig.of(path).withSegmentBytes(1 << 20);
  public LongFunction<NodeListener> listeners = host -> NodeListener.NONE;

  /** If set, the founders of a single group read this clock. */
  TestClock clock;

  private Path directory;
  private boolean isSharded;
  private UnaryOperator<RemoteServer.Builder> settings;

  public TestCluster start(
      Path directory, int count, boolean isSharded, UnaryOperator<RemoteServer.Builder> settings)
      throws Exception {
    this.directory = directory;
    this.isSharded = isSharded;
    this.settings = settings;
    Members members = Members.none();
    for (int id = 1; id <= count; id++) {
      hosts.add(new Host());
      members = members.and(id, host(id).peerAddress, "").withClientAddress(id, host(id).address);
    }
    beforeStart.accept(members);
    for (int id = 1; id <= count; id++) {
      if (clock == null) {
        launch(id, members);
      } else {
        launchOnClock(id, members);
      }
    }
    awaitSettled(hosts.stream().map(Host::mainGroup).toList());
    return this;
  }

  /** A new shard serves before all its hosts have started it, and then has no feature level yet. */
  public void awaitSettledShard(long shard, long... hostIds) {
    List<RaftNode<?>> replicas = new ArrayList<>();
    for (long id : hostIds) {
      replicas.add(
          awaitNonNull(
              "shard " + shard + " on host " + id, () -> host(id).host.find(shard).orElse(null)));
    }
    awaitSettled(replicas);
  }

  /** Starts a host with the next id, which waits to be added. */
  public Host join() throws IOException {
    hosts.add(new Host());
    return launch(hosts.size(), null);
  }

  /** Starts a stopped host again. */
  public void restart(int id) throws IOException {
    host(id).machine = new Total();
    launch(id, null);
  }

  private Host launch(int id, Members founders) throws IOException {
    Host it = host(id);
    var builder =
        RaftHost.builder()
            .self(id)
            .options(options)
            .listener(listeners.apply(id))
            .storage(Wal.in(logs.apply(directory.resolve("host" + id))))
            .transport(NettyTransport.builder().bind(it.peerAddress).build());
    if (isPreset) {
      builder.preset();
    }
    if (hasMachineDirectories) {
      builder.machineDirectory(directory.resolve("machines" + id));
    }
    it.host =
        (founders == null ? builder.join(host(1).peerAddress) : builder.bootstrap(founders))
            .start();
    if (isSharded) {
      it.shards =
          Shards.on(it.host, Codec.LONG, shard -> shardMachines.get())
              .supportedVersion(2)
              .clientAddress(it.address)
              .start();
    } else {
      it.node = it.host.group(1, it.machine);
    }
    it.server = settings.apply(it.builder().bind(it.address)).start();
    return it;
  }

  private void launchOnClock(int id, Members founders) throws IOException {
    Host it = host(id);
    NodeOptions.Builder chosen = NodeOptions.builder();
    options.accept(chosen);
    WalConfig log = WalConfig.of(directory.resolve("host" + id)).withSegmentBytes(1 << 20);
    it.host =
        RaftHost.manualBuilder(clock)
            .foundWithoutOrder(true)
            .options(chosen.build())
            .storage(Wal.openOrFormat(log, founders.clusterId("test"), id, new Random()))
            .transport(NettyTransport.builder().bind(it.peerAddress).build())
            .build();
    it.node = it.host.group(1, it.machine, founders);
    TestClock.runAgents(it.host);
    it.host.start();
    it.server = settings.apply(it.builder().bind(it.address)).start();
  }

  public Host host(long id) {
    return hosts.get((int) id - 1);
  }

  @Override
  public void close() {
    hosts.stream().filter(it -> it.host != null).forEach(it -> it.host.shutdown());
    if (clock != null) {
      clock.resume();
      // Closing a host does not wait for threads that are not its own.
      hosts.stream()
          .filter(it -> it.host != null)
          .forEach(it -> Futures.getUnchecked(it.host.terminated()));
    }
    hosts.forEach(Host::stop);
  }
}
