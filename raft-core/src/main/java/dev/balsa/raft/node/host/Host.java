// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.host;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.PeerRefusalException;
import dev.balsa.raft.node.apply.ApplyWorker;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.PoolAgent;
import dev.balsa.raft.node.context.StoredLog;
import dev.balsa.raft.node.context.WorkerAgent;
import dev.balsa.raft.node.leadership.LeaderBalancer;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.loop.HostLoop;
import dev.balsa.raft.node.peers.GroupTable;
import dev.balsa.raft.node.peers.PeerDirectory;
import dev.balsa.raft.node.peers.PeerGate;
import dev.balsa.raft.node.recovery.RecoveryService;
import dev.balsa.raft.node.repair.Scrubber;
import dev.balsa.raft.node.sched.AgentGroup;
import dev.balsa.raft.node.sched.AgentThreads;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.MailboxPool;
import dev.balsa.raft.node.stale.LogCheckServer;
import dev.balsa.raft.node.stale.LogComparisons;
import dev.balsa.raft.node.stale.LogProof;
import dev.balsa.raft.node.storage.LogWorker;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Wires the loops, workers and groups of one host. {@code RaftHost} is its public face.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Host {
  private final HostContext context;

  private final GroupTable<GroupLoop<?>> groups = new GroupTable<>();

  private final List<HostLoop> loops = new ArrayList<>();
  private final LogWorker log;
  private final PeerDirectory peers;
  private final PeerGate gate;
  private final ApplyWorker applyWorker;
  private final HostShutdown shutdown;
  private final List<Agent> agents;
  private final RunningGroups running;
  private final Operations operations;
  private final GroupStarter starter;
  private final GroupRemover remover;
  private final RecoveryService recovery;
  private final GroupInspector inspector;
  private boolean isStarted;

  /** {@code traces} returns the sink for a group's core, or null for none. */
  public Host(HostContext context, LongFunction<TraceSink> traces) {
    if (context.directory.state().isRestoring()) {
      throw new IllegalStateException(ClusterRestore.INTERRUPTED);
    }
    this.context = context;

    HostGauges.connect(context, groups);
    this.peers = new PeerDirectory(context, groups);
    LeaderBalancer balancer = new LeaderBalancer(context);
    this.log = new LogWorker(context);
    this.gate = new PeerGate(context, peers, groups);
    LogProof proof = new LogProof(context, peers.reports(), groups, log);
    LogCheckServer checks = new LogCheckServer(context, groups, proof);
    LogComparisons comparisons = new LogComparisons(context, peers, groups);
    context.directory.onProofNeeded(
        () -> {
          proof.search();
          comparisons.run();
        });
    gate.onComparison(comparisons::onMessage);
    gate.onLogCheck(checks::onMessage);
    gate.onHistoryQuery(new HistoryQueries(context, peers, groups, log)::onQuery);
    this.recovery = new RecoveryService(context, peers, groups, log);
    gate.onRecoveryQuery(recovery::onMessage);
    this.applyWorker = new ApplyWorker(context);
    this.shutdown = new HostShutdown(context, log, loops, groups);
    loops.add(new HostLoop(context, "loop", context.control, log, peers, balancer, shutdown));
    for (int i = 2; i <= context.options.loops(); i++) {
      loops.add(new HostLoop(context, "loop-" + i, new Mailbox(), log, peers, balancer, shutdown));
    }
    this.agents = arrangeAgents(log);
    this.running = new RunningGroups(groups, loops);
    this.operations = new Operations(context);
    this.starter = new GroupStarter(context, traces, log, applyWorker, gate, running);
    this.remover = new GroupRemover(context, log, running);
    this.inspector = new GroupInspector(context, log, running);
    shutdown.beforeTerminated(operations::answerAll);
  }

  private List<Agent> arrangeAgents(LogWorker log) {
    AgentThreads threads = context.threads;
    List<Agent> others = new ArrayList<>();
    loops.forEach(loop -> others.add(threads.track(loop, AgentThreads.Role.LOOP)));
    List<Agent> onFirst = new ArrayList<>(List.of(others.remove(0)));
    AgentThreads.Role shared = AgentThreads.Role.SHARED;
    (context.options.logOnLoop() ? onFirst : others).add(threads.track(log, shared));
    MailboxPool pool = context.applyPool;
    if (pool == null) {
      (context.options.applyOnLoop() ? onFirst : others).add(threads.track(applyWorker, shared));
    } else {
      // Shared, because as many blocked callbacks as there are threads would deadlock the pool.
      for (int i = 1; i <= context.options.applyThreads(); i++) {
        others.add(
            threads.track(new PoolAgent(i == 1 ? "apply" : "apply-" + i, pool, context), shared));
      }
    }
    Agent snapshots =
        context.options.repair()
            ? new Scrubber(context, groups, log)
            : new WorkerAgent("snapshot", context.snapshots, context);
    others.add(threads.track(snapshots, AgentThreads.Role.SNAPSHOTS));
    others.addAll(agentsOf(context.snapshotPool, "snapshot-", AgentThreads.Role.SNAPSHOTS));
    others.addAll(agentsOf(context.databasePool, "database-", shared));
    others.add(threads.track(new WorkerAgent("fetch", context.fetches, context), shared));
    Agent checks = new WorkerAgent("check", context.checks, context);
    others.add(threads.track(checks, AgentThreads.Role.SNAPSHOTS));
    others.add(0, onFirst.size() == 1 ? onFirst.get(0) : new AgentGroup("loop", onFirst));
    return List.copyOf(others);
  }

  private List<Agent> agentsOf(@Nullable MailboxPool pool, String prefix, AgentThreads.Role role) {
    List<Agent> workers = new ArrayList<>();
    for (int i = 1; pool != null && i <= context.backgroundThreads; i++) {
      workers.add(context.threads.track(new PoolAgent(prefix + i, pool, context), role));
    }
    return workers;
  }

  public List<Agent> agents() {
    return agents;
  }

  public RecoveryService recovery() {
    return recovery;
  }

  public PeerDirectory peers() {
    return peers;
  }

  public HostShutdown shutdown() {
    return shutdown;
  }

  /** Recovers or begins a group, and waits for that. */
  public <R> GroupLoop<R> add(long id, StateMachine<R> machine, GroupStart.Origin origin)
      throws IOException {
    Objects.requireNonNull(machine, "a state machine is missing");
    synchronized (this) {
      if (!isStarted) {
        Runnable closer = starter.closerOf(id, machine);
        try {
          return starter.startNow(id, machine, origin);
        } catch (Throwable e) {
          closer.run();
          throw e;
        }
      }
    }
    if (!context.threads.mayBlock()) {
      throw new IllegalStateException(
          "deadlock: thread "
              + Thread.currentThread().getName()
              + " is needed to run the started host, so it cannot wait for group "
              + id
              + "; use groupAsync(...) or joinAsync(...). Nothing was changed");
    }
    try {
      return addAsync(id, machine, origin, false).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  public <R> CompletableFuture<GroupLoop<R>> addAsync(
      long id, StateMachine<R> machine, GroupStart.Origin origin, boolean mayReadmit) {
    Objects.requireNonNull(machine, "a state machine is missing");
    Runnable closer = starter.closerOf(id, machine);
    CompletableFuture<GroupLoop<R>> started =
        operations.submit(id, operation -> starter.start(operation, machine, origin, mayReadmit));
    CompletableFuture<?> _ = started.whenComplete((group, failure) -> closer.run());
    return started;
  }

  public CompletableFuture<@Nullable Void> stop(long id) {
    return operations.<@Nullable Void>submit(id, remover::stop);
  }

  /** Stops this instance of a group, and not one that has been added since. */
  public CompletableFuture<@Nullable Void> stop(GroupLoop<?> instance) {
    return operations.<@Nullable Void>submit(
        instance.id(),
        operation -> {
          if (instance.equals(groups.find(instance.id()))) {
            remover.stop(operation);
          } else {
            operation.succeed(null);
          }
        });
  }

  /** Stops a group that has failed, and has its next start replace the state. */
  public CompletableFuture<@Nullable Void> discardState(GroupLoop<?> failed) {
    return operations.<@Nullable Void>submit(
        failed.id(), operation -> remover.discardState(operation, failed));
  }

  public CompletableFuture<@Nullable Void> delete(long id, boolean force) {
    return operations.<@Nullable Void>submit(id, operation -> remover.delete(operation, force));
  }

  public CompletableFuture<@Nullable Void> restore(
      long id, Backup backup, long source, Founding founding) {
    return operations.<@Nullable Void>submit(
        id,
        operation -> {
          running.requireAbsent(id);
          new GroupRestore(context, log, operation, backup, source, founding).begin();
        });
  }

  public CompletableFuture<Optional<StoredLog>> inspect(long id, long index) {
    return operations.submit(id, operation -> inspector.inspect(operation, index));
  }

  public GroupTable<GroupLoop<?>> groups() {
    return groups;
  }

  /** Starts the transport and the loops' clocks; stops the host if that fails. */
  public synchronized void start() throws IOException {
    if (isStarted) {
      throw new IllegalStateException("started already");
    }
    isStarted = true;
    try {
      remover.requireOwnLeftovers();
      context.directory.onStart();
      context.transport.start(context.identity, gate);
    } catch (Throwable e) {
      shutdown.request();
      throw e;
    }
    PeerRefusalException refusal = context.directory.storedRefusal(groups.memberships());
    if (refusal != null) {
      context.state.fail("refused by members of its cluster at an earlier start", refusal);
    }
    running.start();
    log.onStart();
    remover.removeLeftovers();
    operations.start();
  }
}
