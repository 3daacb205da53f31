// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.mistake;

import dev.balsa.raft.message.LogCheck;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NodeListener;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.simulator.check.Observed;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.check.Verdict;
import dev.balsa.raft.simulator.cluster.Turns;
import dev.balsa.raft.simulator.coverage.OperatorMark;
import dev.balsa.raft.simulator.coverage.RepairMark;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.network.TransportOwner;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.spi.LogDirectory;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.spi.Transport.HandshakeRefusal;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One process: the real host on a machine's volume, from its start to its end. */
@NullMarked
final class HostRun implements TransportOwner, Turns.Member, NodeListener {
  private static final long MAX_LATE_NANOS = 700_000_000;
  private static final long MAX_FULL_NANOS = 1_500_000_000;

  /** A refusal is stored by then, unless the disk is full. */
  private static final long STORE_NANOS = 50_000_000;

  final int number;
  final Volume volume;
  final SimulatedTransport transport;
  final Map<Long, Replica> replicas = new TreeMap<>();
  private final Fleet fleet;
  private final Machine machine;
  private final SeededRandom chance;
  private final List<Runnable> onCrash = new ArrayList<>();
  private @Nullable RaftHost host;
  private boolean hasEnded;
  private boolean fillsAtFinding;
  private boolean wasFull;
  private boolean isRefused;

  HostRun(Fleet fleet, Machine machine, Volume volume, SeededRandom chance) {
    this.number = ++fleet.runs;
    this.fleet = fleet;
    this.machine = machine;
    this.volume = volume;
    this.chance = chance;
    this.transport = new SimulatedTransport(fleet.surroundings, this);
  }

  /** Whether it listens where the other members dial its id. */
  boolean isAtHome() {
    return machine.address == volume.member;
  }

  RaftHost host() {
    return Objects.requireNonNull(host);
  }

  void start() {
    fleet.trace.note("start", id(), volume.toString());
    run(
        () -> {
          try {
            startHost(open());
          } catch (IOException | RuntimeException e) {
            onFatal(e);
          }
        });
  }

  private LogEngine open() throws IOException {
    SimulatedFileSystem before = volume.files.copy();
    WalConfig config =
        SimulatedDisk.config(volume.files)
            .withBootMarks(chance::nextLong)
            .withSpareExecutor(task -> later(chance.between(100_000, 5_000_000), task))
            .withRepair(fleet.options.repair());
    LogDirectory directory = Wal.in(config, chance);
    if (!directory.isFormatted()) {
      directory.format(fleet.founders.clusterId(volume.cluster), volume.member);
    }
    LogEngine engine = directory.open();
    long incarnation = engine.identity().member().incarnation();
    if (volume.incarnation != 0 && incarnation != volume.incarnation) {
      fleet.trace.note("set aside", id(), volume.toString());
      fleet.copies.onHarm(volume, "sets its log aside");
      fleet.writes.onSetAside(volume, before);
      volume.onSetAside();
    }
    volume.incarnation = incarnation;
    volume.runs.add(number);
    volume.startedAtNanos = fleet.scheduler.now();
    return engine;
  }

  private void startHost(LogEngine engine) throws IOException {
    RaftHost built =
        RaftHost.manualBuilder(fleet.scheduler::now)
            .storage(engine)
            .transport(transport)
            .options(fleet.options)
            .requireAllFounders(fleet.requiresAllFounders)
            .listener(this)
            .trace(group -> traceOf(Objects.requireNonNull(replicas.get(group))))
            .build();
    host = built;
    for (Map.Entry<Long, Machine.Placement> each : machine.groups.entrySet()) {
      long group = each.getKey();
      Machine.Placement placement = each.getValue();
      if (fleet.addsGroupsLate) {
        later(chance.between(0, MAX_LATE_NANOS), () -> add(group, false));
      } else {
        Replica replica = newReplica(group);
        replica.node =
            placement.joins()
                ? built.join(group, replica.journal, placement.members())
                : built.group(group, replica.journal, placement.members());
      }
    }
    built.agents().forEach(agent -> new Turns(agent, this, fleet.scheduler::now));
    built.start();
    fillsAtFinding = chance.oneIn(4);
    volume.files.observe((operation, path, count) -> maybeFillDisk(operation, path));
  }

  private Replica newReplica(long group) {
    Replica replica = new Replica(this, group, fleet.writes);
    replicas.put(group, replica);
    return replica;
  }

  /** Adds a group of this machine to the running host, unless that is done. */
  @SuppressWarnings("FutureReturnValueIgnored") // The callback reports a failure.
  void add(long group, boolean wasDeleted) {
    Machine.Placement placement = machine.groups.get(group);
    if (placement == null || replicas.containsKey(group)) {
      return;
    }
    Replica replica = newReplica(group);
    CompletableFuture<RaftNode<Integer>> started =
        wasDeleted
            ? host().rejoinAsync(group, replica.journal, placement.members())
            : placement.joins()
                ? host().joinAsync(group, replica.journal, placement.members())
                : host().groupAsync(group, replica.journal, placement.members());
    started.whenComplete(
        (node, failure) -> {
          replica.node = node;
          if (failure != null && wasFull) {
            // A new group needs disk space, so the service exits and tries again.
            hasEnded = true;
          } else if (failure != null) {
            onGroupFailed(group, failure);
          }
        });
  }

  private TraceSink traceOf(Replica replica) {
    return event -> {
      if (event instanceof TraceEvent.Received received) {
        replica.cause = received.message();
      } else if (event instanceof TraceEvent.Ticked || event instanceof TraceEvent.HandedOut) {
        replica.cause = null;
      }
      fleet.foundings.onTrace(replica, event);
      fleet.copies.onTrace(replica, event);
      fleet.writes.onTrace(replica, event);
      replica.view.on(event);
    };
  }

  private void maybeFillDisk(Operation operation, Path path) {
    if (fillsAtFinding && SimulatedDisk.storesState(operation, path)) {
      fillsAtFinding = false;
      wasFull = true;
      fleet.marks.on(RepairMark.FULL_AT_FINDING);
      fleet.trace.note("full", id(), "at a finding");
      volume.files.limitCapacity(volume.files.usedBytes());
      later(chance.between(1, MAX_FULL_NANOS), () -> volume.files.limitCapacity(Long.MAX_VALUE));
    }
  }

  void onCrashed(CrashMode mode) {
    hasEnded = true;
    volume.files.observe(null);
    volume.files.limitCapacity(Long.MAX_VALUE);
    volume.files.crash(mode, chance);
    if (isAtHome()) {
      volume.stoppedAtNanos = fleet.scheduler.now();
    }
    onCrash.forEach(Runnable::run);
  }

  // ---------------------------------------------------------------- what the host reports

  @Override
  public void onRepair(RepairStatus status) {
    fleet.trace.note("repair", id(), status.phase() + " " + status);
    if (status.kind() == RepairStatus.Kind.STATE && status.group() == RepairStatus.ALL_GROUPS) {
      fleet.copies.onHarm(volume, "reports " + status);
      if (status.phase() == RepairStatus.Phase.BLOCKED) {
        fleet.marks.on(OperatorMark.NO_PROOF);
      }
    }
  }

  @Override
  public void onFatal(Throwable cause) {
    onFailure("stops", cause);
    volume.wasRefused |= isRefused && !wasFull;
    hasEnded = true;
  }

  @Override
  public void onGroupFailed(long group, Throwable cause) {
    onFailure("stops group " + group, cause);
  }

  private void onFailure(String what, Throwable failure) {
    if (hasEnded) {
      return;
    }
    fleet.trace.note("stopped", id(), what + ": " + failure.getMessage());
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof PeerRefusalException) {
        fleet.copies.onHarm(volume, what + ": " + cause.getMessage());
        return;
      }
    }
    fleet.copies.violatedUnlessForked(
        volume.foundings.values(),
        Property.NO_FAILURE,
        volume + " " + what + ": " + Verdict.describe(failure));
  }

  // ---------------------------------------------------------------- as the transport sees it

  @Override
  public long id() {
    return machine.address;
  }

  @Override
  public Observed observed() {
    return new Observed(id());
  }

  /** {@link CopyChecker} decides whom a peer should have refused, across all groups. */
  @Override
  public Membership membership() {
    return Membership.NONE;
  }

  @Override
  public boolean isRunning() {
    return !hasEnded;
  }

  @Override
  public boolean isPaused() {
    return false;
  }

  @Override
  public boolean isOfNextVersion() {
    return false;
  }

  @Override
  public void later(long delayNanos, Runnable action) {
    fleet.scheduler.after(delayNanos, () -> run(action));
  }

  @Override
  public boolean run(Runnable action) {
    if (hasEnded) {
      return false;
    }
    try {
      action.run();
    } catch (RuntimeException | Error e) {
      fleet.verdict.violated(Property.NO_FAILURE, volume + " threw " + Verdict.describe(e));
    }
    if (hasEnded && machine.boot() == number) {
      machine.crash(CrashMode.KEEP_ALL);
    }
    return true;
  }

  @Override
  public void onCrash(Runnable action) {
    onCrash.add(action);
  }

  @Override
  public void onSend(long group, Message message) {
    if (message instanceof LogCheck check && check.kind() == LogCheck.Kind.MISSING) {
      fleet.marks.on(OperatorMark.ENTRY_MISSING);
    }
  }

  @Override
  public void onLetIn(Observed peer, boolean knowsBetter) {
    fleet.copies.onLetIn(this);
  }

  @Override
  public void onRefused(HandshakeRefusal reason) {
    if (reason == HandshakeRefusal.ALREADY_CONNECTED) {
      fleet.marks.on(OperatorMark.SECOND_PROCESS_REFUSED);
    } else if (reason == HandshakeRefusal.WRONG_INCARNATION
        || reason == HandshakeRefusal.WRONG_CLUSTER) {
      isRefused = true;
      later(STORE_NANOS, () -> volume.wasRefused |= !wasFull);
    }
  }

  @Override
  public void onDisplaced() {
    if (isAtHome()) {
      fleet.verdict.violated(Property.IDENTITY, volume + " loses a connection to its copy");
    }
  }

  @Override
  public void onStrangerLetIn(long stranger) {
    fleet.verdict.violated(Property.IDENTITY, volume + " is let in by another cluster");
  }

  // ---------------------------------------------------------------- as the workers see it

  @Override
  public long drawDelay(Agent agent) {
    return writesLog(agent) ? chance.between(20_000, 500_000) : chance.between(500, 20_000);
  }

  @Override
  public boolean writesLog(Agent agent) {
    return agent.name().equals("log");
  }

  /** So the log worker gets another turn after each step. */
  @Override
  public boolean isWriting() {
    return true;
  }

  @Override
  public boolean isHeldUp(Agent agent) {
    return false;
  }

  @Override
  public long nanosUntil(long clockNanos) {
    return Math.max(0, clockNanos - fleet.scheduler.now());
  }

  @Override
  public boolean afterTurn() {
    return !hasEnded;
  }
}
