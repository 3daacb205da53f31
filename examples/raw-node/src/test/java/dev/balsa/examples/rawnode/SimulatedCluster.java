// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.rawnode;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.spi.GroupWrite;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.LogIdentity;
import dev.balsa.raft.spi.Transport;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.SimulatedCrash;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Three founders and one joining member, each a {@link Replica} on a {@link Wal} with a simulated
 * disk. The network delays, reorders, drops and duplicates messages. One seed decides everything.
 */
final class SimulatedCluster {
  static final int STEPS_PER_TICK = 5;
  private static final int SNAPSHOT_EVERY = 16;
  private static final Membership FOUNDERS =
      Membership.bootstrap(List.of(Member.of(1, "a"), Member.of(2, "b"), Member.of(3, "c")));

  private static final long NANOS_PER_STEP = 100_000_000 / STEPS_PER_TICK;

  interface Action {
    void run() throws IOException;
  }

  final List<Host> hosts = new ArrayList<>();
  private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
  private final Random random;
  long now;
  long isolated;
  boolean isLossy = true;
  int cutsDuringIo;
  int installs;
  int compactions;
  int leaderChangesDuringFetch;
  LeaseReads leases = LeaseReads.OFF;

  SimulatedCluster(Random random) {
    this.random = random;
    for (int id = 1; id <= 4; id++) {
      hosts.add(new Host(id));
    }
  }

  /** Runs one iteration of each member's loop, and starts those whose power is back. */
  void step() {
    now++;
    events.getOrDefault(now, List.of()).forEach(Runnable::run);
    events.remove(now);
    for (Host host : hosts) {
      if (host.replica == null && now >= host.restartAt) {
        host.guard(host::start);
      }
      if (host.replica != null && now % STEPS_PER_TICK == 0) {
        host.guard(host.replica::tick);
      }
      if (host.replica != null) {
        host.guard(host.replica::handleReadies);
      }
    }
  }

  long nanos() {
    return now * NANOS_PER_STEP;
  }

  void after(int steps, Runnable event) {
    events.computeIfAbsent(now + steps, time -> new ArrayList<>()).add(event);
  }

  private Host host(long id) {
    return hosts.get((int) id - 1);
  }

  /** One machine, and its end of the network. */
  final class Host implements Transport {
    final long id;
    final Set<Long> dialed = new TreeSet<>();
    private final SimulatedFileSystem disk = new SimulatedFileSystem();
    Wal wal;

    /** Null while the power is off. */
    Replica replica;

    /** The power fails before this many further changes to the disk are done; 0 for never. */
    int changesUntilCut;

    /** The member that it is fetching a snapshot from; 0 for none. */
    long fetchingFrom;

    private boolean isCut;
    private long restartAt;

    Host(long id) {
      this.id = id;
      disk.observe(
          (operation, path, count) -> {
            if (operation.isChange() && changesUntilCut > 0 && --changesUntilCut == 0) {
              isCut = true;
            }
            if (isCut) { // also for the finally blocks that the first error runs
              throw new SimulatedCrash(operation + " " + path);
            }
          });
    }

    void cutPower() {
      List<CrashMode> modes = List.of(CrashMode.values());
      disk.crash(modes.get(random.nextInt(modes.size())), random);
      isCut = false;
      replica = null;
      fetchingFrom = 0;
      restartAt = now + 1 + random.nextInt(random.nextBoolean() ? 5 : 150);
    }

    private void guard(Action action) {
      try {
        action.run();
      } catch (SimulatedCrash crash) {
        cutsDuringIo++;
        cutPower();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void start() throws IOException {
      WalConfig config =
          WalConfig.of(Path.of("/data"), disk).withSectorBytes(512).withSegmentBytes(32 << 10);
      wal = Wal.openOrFormat(config, 1, id, random);
      Membership founders = FOUNDERS.contains(id) ? FOUNDERS : Membership.NONE;
      replica =
          new Replica(
              counting(wal),
              this,
              founders,
              new Options(SNAPSHOT_EVERY, leases),
              SimulatedCluster.this::nanos);
    }

    @Override
    public void start(LogIdentity self, Listener listener) {}

    @Override
    public void send(long group, Message message) {
      guard(() -> checkStored(message));
      int dice = isLossy ? random.nextInt(100) : 50;
      int copies = dice < 2 ? 0 : dice < 95 ? 1 : 2;
      for (int copy = 0; copy < copies; copy++) {
        after(1 + random.nextInt(copy == 0 ? 3 : 100), () -> deliver(message));
      }
    }

    /** Few power cuts would reveal an early acknowledgement, so each one is checked. */
    private void checkStored(Message message) throws IOException {
      if (message instanceof AppendEntriesResponse response && !response.rejected()) {
        assertThat(wal.recover(Replica.GROUP).lastIndex())
            .as("the stored log when sending %s", response)
            .isGreaterThanOrEqualTo(response.index());
      }
    }

    private void deliver(Message message) {
      Replica target = host(message.to()).replica;
      if (target != null && isolated != id && isolated != message.to()) {
        target.raft.step(message);
      }
    }

    @Override
    public void fetchSnapshot(SnapshotRequest request, SnapshotReceiver receiver) {
      assertThat(fetchingFrom).as("the sender of another fetch on member %s", id).isZero();
      fetchingFrom = request.from().id();
      Replica asker = replica;
      // Some last longer than an election. This transport cannot abort one.
      after(
          1 + random.nextInt(isLossy && random.nextBoolean() ? 200 : 10),
          () -> {
            if (replica == asker) {
              long leader = replica.raft.status().leader();
              leaderChangesDuringFetch += leader != 0 && leader != fetchingFrom ? 1 : 0;
              fetchingFrom = 0;
              guard(() -> copySnapshot(request, receiver));
            }
          });
    }

    private void copySnapshot(SnapshotRequest request, SnapshotReceiver receiver)
        throws IOException {
      Host leader = host(request.from().id());
      SnapshotBytes[] found = {null};
      if (leader.replica != null) {
        leader.guard(
            () ->
                found[0] =
                    SnapshotBytes.read(
                        leader.wal.snapshots().open(request.group(), request.snapshot())));
      }
      if (found[0] == null) {
        receiver.onFailure(new IOException("the leader or its snapshot is gone"));
      } else {
        found[0].deliverTo(receiver);
      }
    }

    @Override
    public void addPeer(long peer, String address) {
      dialed.add(peer);
    }

    @Override
    public boolean isReachable(long peer) {
      return isolated != id && isolated != peer;
    }

    @Override
    public void removePeer(long peer) {
      dialed.remove(peer);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  /** The same log, but it counts the installs and compactions that have been written. */
  private LogEngine counting(Wal wal) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          try {
            Object result = method.invoke(wal, arguments);
            if (method.getName().equals("write")) {
              ((List<?>) arguments[0]).forEach(write -> count((GroupWrite) write));
            }
            return result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] types = {LogEngine.class};
    return (LogEngine) Proxy.newProxyInstance(LogEngine.class.getClassLoader(), types, handler);
  }

  private void count(GroupWrite write) {
    installs += write.persist().reset() == null ? 0 : 1;
    compactions += write.persist().compaction() == null ? 0 : 1;
  }
}
