// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.disk.ObservedLogEngine;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.network.SimulatedTransport;
import dev.balsa.raft.simulator.service.HostedMachines;
import dev.balsa.raft.simulator.time.MemberClock;
import dev.balsa.raft.spi.LogEngine;
import dev.balsa.raft.trace.TraceEvent;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One run of the real host on a machine's volume, from its start to its end. Its agents run when
 * the scheduler lets them, and the Raft checkers watch each of its groups.
 */
@NullMarked
public final class HostProcess implements Turns.Member {
  /** Above the drift that a fault injects. */
  private static final double LEASE_DRIFT = 0.12;

  private static final long POLL_NANOS = 500_000_000;

  private final Machine machine;
  private final Cluster<?> cluster;
  private final ObservedLogEngine storage;
  private final SimulatedTransport transport;
  private final List<Turns> turns = new ArrayList<>();
  private final Set<Runnable> onCrash = new LinkedHashSet<>();

  /** The replicas whose cores have done something in the current iteration. */
  private final List<Watch> touched = new ArrayList<>();

  /** By group, for its latest run. */
  private final Map<Long, LeaderCallbacks> leadership = new TreeMap<>();

  private final Map<Agent, Spin> spins = new LinkedHashMap<>();

  /** The events of its cores, without those that an idle one also has. */
  private long coreEvents;

  private long polledAt;
  private @Nullable Program program;
  private @Nullable RaftHost host;

  /** Runs at the pace of the disk; null if the loop writes the log. */
  private @Nullable Agent log;

  /** While apply is slow: when the last batch has had its time. */
  private long appliesAgainAt;

  /** Runs ahead while a step applies costly commands. The worker then rests for that time. */
  public record WorkClock(MemberClock clock, HostedMachines hosted) implements NanoClock {
    @Override
    public long nanoTime() {
      return clock.nanos() + hosted.spentNanos;
    }

    @Override
    public long epochMillis() {
      return clock.epochMillis();
    }
  }

  /** Opens the log. */
  HostProcess(Machine machine, Cluster<?> cluster) throws IOException {
    this.machine = machine;
    this.cluster = cluster;
    LogEngine wal =
        machine
            .disk()
            .open(cluster.bootstrap(), machine::wrap, (task, nanos) -> machine.later(nanos, task));
    this.storage = new ObservedLogEngine(machine.wrap(wal), cluster.groups(), machine.disk());
    this.transport = new SimulatedTransport(cluster.transports(), machine);
  }

  void start(Program started) throws IOException {
    program = started;
    RaftHost.Builder builder =
        RaftHost.manualBuilder(new WorkClock(machine.clock(), hosted()))
            .backgroundThreads(cluster.chance().fork("background threads").oneIn(2) ? 1 : 3)
            .maxFeatureLevel(cluster.levels().limitOf(machine.id()))
            .storage(storage)
            .transport(transport)
            .options(cluster.options())
            .requireAllFounders(cluster.has(Feature.ALL_FOUNDERS))
            .listener(cluster.triggers().listenerOf(machine.id(), started))
            .trace(group -> traceOf(started, storage.beginWatch(group)));
    started.configure(builder);
    host = builder.build();
    started.addGroups(host());
    List<Agent> agents = host().agents();
    log = agents.stream().filter(agent -> agent.name().equals("log")).findAny().orElse(null);
    agents.forEach(agent -> turns.add(new Turns(agent, this, cluster.scheduler()::now)));
    started.beforeStart();
    host().start();
    cluster.orders().onStarted(machine, host());
  }

  private TraceSink traceOf(Program running, Watch watch) {
    leadership.put(watch.group(), new LeaderCallbacks(watch));
    return event -> {
      if (touched.isEmpty() || !touched.get(touched.size() - 1).equals(watch)) {
        touched.add(watch);
      }
      if (event instanceof TraceEvent.Applied applied
          && machine.applyNanos() > 0
          && machine.applyNanos() != Machine.HANGS) {
        appliesAgainAt =
            cluster.scheduler().now()
                + machine.applyNanos() * (applied.index() - watch.view().applied());
      } else if (event instanceof TraceEvent.RoleChanged now
          && now.role() == RoleType.LEADER
          && cluster.setsLeases()) {
        machine.later(
            machine.chance().between(0, cluster.timeouts(2)), () -> setLeases(watch.group()));
      } else if (event instanceof TraceEvent.Configured configured) {
        cluster.orders().onConfigured(watch, configured.membership());
        cluster.levels().onConfigured(machine, watch.group(), configured.membership());
      }
      if (!(event instanceof TraceEvent.Ticked || event instanceof TraceEvent.HandedOut)) {
        coreEvents++;
      }
      cluster.triggers().onTrace(machine.id(), watch, event);
      cluster.replacements().onTrace(machine.id(), watch, event);
      new TornWrites(cluster).onTrace(watch, event);
      running.onTrace(watch, event);
      watch.onTrace(event);
    };
  }

  private void setLeases(long group) {
    long nanos =
        machine.chance().oneIn(6) ? 0 : machine.chance().between(1_000_000, cluster.timeouts(2));
    host().find(group).ifPresent(node -> node.setLeaseReads(new LeaseReads(nanos, LEASE_DRIFT)));
  }

  public RaftHost host() {
    return Objects.requireNonNull(host);
  }

  private HostedMachines hosted() {
    return machine.hosted();
  }

  /** Whether a failure that the listener has got is only a halt at an injected failure. */
  public boolean onHalt(long group) {
    RaftNode<?> node = host().find(group).orElse(null);
    boolean isInjected =
        node != null
            && node.haltedEntry()
                .map(entry -> cluster.failingCommands(group).contains(entry.index()))
                .orElse(node.state() == NodeState.RUNNING && hosted().wasInterrupted(group));
    if (isInjected) {
      hosted().effects.add(HostedMachines.Effect.HALT);
    }
    return isInjected;
  }

  /** A leader that has halted or reopened its database is ready again in the same term. */
  void onLeaderReady(long group, long term, long lastApplied) {
    if (hosted().wasInterrupted(group) && leadership(group).excuseRepeat(term)) {
      cluster.marks().on(Excuse.READY_AGAIN);
    }
    leadership(group).onReady(term, lastApplied);
  }

  /** The group must have been started in this process. */
  public LeaderCallbacks leadership(long group) {
    return Objects.requireNonNull(leadership.get(group));
  }

  public ObservedLogEngine storage() {
    return storage;
  }

  public SimulatedTransport transport() {
    return transport;
  }

  /** Runs the action when this process has ended. */
  public void onCrash(Runnable action) {
    onCrash.add(action);
  }

  void onCrashed() {
    List.copyOf(onCrash).forEach(Runnable::run);
  }

  void onClockChanged() {
    turns.forEach(Turns::onClockChanged);
  }

  /** How many groups have been started and not stopped. */
  int runningGroups() {
    return host == null ? 0 : host.runningGroups().size();
  }

  @Override
  public void later(long delayNanos, Runnable action) {
    machine.later(delayNanos, action);
  }

  @Override
  public long drawDelay(Agent agent) {
    if (agent.equals(log)) {
      return machine.disk().drawLatency();
    }
    return cluster.drawTurnDelay(
        agent.name().startsWith("snapshot") || agent.name().startsWith("database"));
  }

  @Override
  public boolean writesLog(Agent agent) {
    return agent.equals(log) || (cluster.options().logOnLoop() && agent.name().equals("loop"));
  }

  @Override
  public boolean isWriting() {
    return storage.isWriting();
  }

  @Override
  public boolean isHeldUp(Agent agent) {
    if (machine.isLoopBlocked() && agent.name().startsWith("loop")) {
      return true;
    }
    if ((machine.applyNanos() > 0 || hosted().commandNanos > 0)
        && agent.name().startsWith("apply")) {
      return machine.applyNanos() == Machine.HANGS || cluster.scheduler().now() < appliesAgainAt;
    }
    // An agent that also has other work waits for the disk only in the middle of a write.
    return machine.disk().isStalled()
        && (agent.equals(log) || (writesLog(agent) && storage.isWriting()));
  }

  @Override
  public long nanosUntil(long clockNanos) {
    return machine.clock().worldNanosUntil(clockNanos);
  }

  @Override
  public int run(Agent agent) {
    // What the agent claims to have done is no progress: a spin may report work.
    long before = effects();
    int done = agent.doWork();
    if (hosted().spentNanos > 0) {
      appliesAgainAt = cluster.scheduler().now() + hosted().spentNanos;
      hosted().spentNanos = 0;
    }
    boolean hasProgressed = effects() > before;
    boolean isOverdue = done == 0 && agent.dueNanos() < machine.clock().nanos();
    Spin spin = spins.computeIfAbsent(agent, any -> new Spin());
    if (spin.onRun(cluster.scheduler().now(), hasProgressed, isOverdue)) {
      cluster.violated(
          Property.PROGRESS,
          "the agent '%s' of m%s spins: it runs again and again without a message, an I/O or a change of a core"
              .formatted(agent.name(), machine.id()));
    }
    return done;
  }

  private long effects() {
    return cluster.trace().count() + coreEvents + storage.entriesRead() + hosted().newBatches;
  }

  @Override
  public boolean afterTurn() {
    if (machine.isCrashing()) {
      return false;
    }
    Program running = Objects.requireNonNull(program);
    for (int i = 0; i < touched.size(); i++) {
      Watch watch = touched.get(i);
      if (watch.view().takeChanged()) {
        running.onChanged(watch);
        watch.onTurn();
      }
    }
    touched.clear();
    if (cluster.scheduler().now() >= polledAt + POLL_NANOS) {
      polledAt = cluster.scheduler().now();
      leadership.forEach((group, callbacks) -> host().find(group).ifPresent(callbacks::poll));
    }
    running.afterTurn();
    return true;
  }
}
