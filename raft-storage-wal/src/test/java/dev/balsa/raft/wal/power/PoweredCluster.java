// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.power;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.memory.MemoryNetwork;
import dev.balsa.raft.memory.MemoryTransport;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.Tally;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Hosts with the real log on simulated disks, run by hand on a test clock. */
final class PoweredCluster {
  private static final NodeOptions OPTIONS =
      NodeOptions.builder().repair(true).snapshotEvery(0).build();

  static final int TIMEOUT = OPTIONS.electionTicks();

  /** One machine. Its disk outlives its host. */
  final class Machine {
    final long id;
    SimulatedFileSystem disk = new SimulatedFileSystem();
    RaftHost host;
    RaftNode<Integer> node;
    Tally state;
    boolean isDiskHeld;
    private MemoryTransport transport;

    Machine(long id) {
      this.id = id;
    }

    void start() {
      WalConfig config =
          WalConfig.of(Path.of("/log"), disk).withSectorBytes(512).withSegmentBytes(1 << 16);
      try {
        if (!Wal.isFormatted(config)) {
          Wal.format(config, 7, id, random);
        }
        LogEngine log = Wal.in(config, random).withRepair().open();
        transport = network.transport("m" + id);
        host =
            RaftHost.manualBuilder(() -> nanos)
                .foundWithoutOrder(true)
                .storage(log)
                .transport(transport)
                .options(OPTIONS)
                .maxFeatureLevel(featureLevel)
                .build();
        state = new Tally();
        node = id <= voters ? host.group(1, state, founders) : host.join(1, state, founders);
        host.start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** The power fails, and leaves this disk. */
    void cut(SimulatedFileSystem left) {
      if (host != null) {
        transport.close();
      }
      host = null;
      disk = left;
    }

    /** The power fails between two writes. */
    void cut() {
      SimulatedFileSystem left = disk.copy();
      left.crash(change -> 0);
      cut(left);
    }

    boolean leads() {
      return host != null && node.status().role() == RoleType.LEADER;
    }

    List<String> files() {
      return disk.files().stream().map(path -> path.getFileName().toString()).toList();
    }
  }

  final MemoryNetwork network = MemoryNetwork.turnedByHand();
  final List<String> answered = new ArrayList<>();
  private final TreeMap<Long, Machine> machines = new TreeMap<>();
  private final Random random = new Random(1);
  private final int voters;
  private final int featureLevel;
  private Members founders = Members.none();
  private long nanos;

  /** A settled group that member 1 leads, with a few answered commands. */
  PoweredCluster(int voters, int learners, int featureLevel) {
    this.voters = voters;
    this.featureLevel = featureLevel;
    for (long id = 1; id <= voters; id++) {
      founders = founders.and(id, "m" + id, "");
    }
    for (long id = 1; id <= voters + learners; id++) {
      machines.put(id, new Machine(id));
    }
    startAll();
    tick(4 * TIMEOUT);
    for (long id = voters + 1L; id <= voters + learners; id++) {
      await(
          leader()
              .node
              .changeMembership(MembershipChange.none().addLearner(Member.of(id, "m" + id))));
      tick(TIMEOUT);
    }
    if (leader().id != 1) {
      await(leader().node.transferLeadership(1));
    }
    write();
    write();
    // The end files now cover all that was answered.
    tick(2 * TIMEOUT);
  }

  PoweredCluster(int voters, int learners) {
    this(voters, learners, RaftHost.supportedFeatureLevel());
  }

  Machine member(long id) {
    return machines.get(id);
  }

  List<Machine> all() {
    return List.copyOf(machines.values());
  }

  List<Machine> running() {
    return all().stream().filter(each -> each.host != null).toList();
  }

  boolean hasLeader() {
    return all().stream().anyMatch(Machine::leads);
  }

  Machine leader() {
    tickUntil(() -> running().stream().anyMatch(each -> each.node.readyTerm() != 0));
    return running().stream().filter(each -> each.node.readyTerm() != 0).findAny().orElseThrow();
  }

  void startAll() {
    all().stream().filter(each -> each.host == null).forEach(Machine::start);
  }

  /**
   * Cuts the power of all members during the write that {@code action} causes. The layout has a
   * letter of {@link LastWrite#storing(char)} for each member, from member 1 on.
   */
  void cutDuring(String layout, Runnable action) {
    cutDuring(layout, false, action);
  }

  /** The same; see {@link LastWrite} for the write of an earlier release. */
  void cutDuring(String layout, boolean isOfEarlierRelease, Runnable action) {
    List<LastWrite> writes =
        all().stream().map(each -> new LastWrite(each.disk, isOfEarlierRelease)).toList();
    action.run();
    tick(1);
    for (int i = 0; i < writes.size(); i++) {
      if (layout.charAt(i) == 'N' && !writes.get(i).hasBegun()) {
        member(i + 1).cut();
      } else {
        member(i + 1).cut(writes.get(i).storing(layout.charAt(i)));
      }
    }
  }

  void write() {
    String command = "answered " + answered.size();
    await(leader().node.propose(Tally.command(command)));
    answered.add(command);
  }

  /** Every repair ends, and the group commits again. */
  void awaitService() {
    tickUntil(
        () -> hasLeader() && running().stream().allMatch(each -> each.host.repairs().isEmpty()));
    tick(2 * TIMEOUT);
    write();
    tick(TIMEOUT);
    assertThat(leader().state.commands()).containsSubsequence(answered);
    assertThat(running())
        .allSatisfy(each -> assertThat(each.state.commands()).isEqualTo(leader().state.commands()));
  }

  <T> T await(CompletableFuture<T> future) {
    tickUntil(future::isDone);
    return future.join();
  }

  void tickUntil(BooleanSupplier done) {
    for (int ticks = 0; !done.getAsBoolean(); ticks++) {
      assertThat(ticks)
          .as(
              () ->
                  running().stream()
                      .map(each -> each.id + ": " + each.host.repairs())
                      .toList()
                      .toString())
          .isLessThan(25 * TIMEOUT);
      tick(1);
    }
  }

  void tick(int count) {
    for (int i = 0; i < count; i++) {
      pass();
      while (turn() > 0) {
        // Until all that needs no time has happened.
      }
    }
  }

  /** Advances the clock by a tick, and runs nothing. */
  void pass() {
    nanos += OPTIONS.tick().toNanos();
  }

  /** One turn of the network and of every agent; returns how much was done. */
  int turn() {
    int work = network.deliverAll();
    for (Machine each : running()) {
      for (Agent agent : each.host.agents()) {
        work += each.isDiskHeld && agent.name().contains("log") ? 0 : agent.doWork();
      }
    }
    return work;
  }
}
