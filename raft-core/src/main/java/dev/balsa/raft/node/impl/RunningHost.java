// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.impl;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.Agent;
import dev.balsa.raft.node.HostMetrics;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RecoveryPlan;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.StoredLog;
import dev.balsa.raft.node.host.GroupStart;
import dev.balsa.raft.node.host.Host;
import dev.balsa.raft.node.loop.GroupLoop;
import dev.balsa.raft.node.sched.HostFuture;
import dev.balsa.raft.node.sched.LoopStalls;
import dev.balsa.raft.node.threads.HostThreads;
import dev.balsa.raft.spi.StateMachine;
import dev.balsa.raft.trace.TraceSink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link RaftHost}. Its further public methods are for Balsa's own modules,
 * above all for shards.
 *
 * <p><b>Threads.</b> As for {@link RaftHost}.
 */
@NullMarked
public final class RunningHost extends RaftHost {
  private final HostContext context;

  private final Host host;

  private final HostMetrics metrics;

  private final LoopStalls stalls;

  /** Null unless a {@link RaftHostBuilder} has started this host. */
  private volatile @Nullable HostThreads threads;

  /** For groups that are started without members. */
  private volatile GroupStart.Origin defaultOrigin;

  /** A host without groups that has not started. */
  public RunningHost(HostContext context, LongFunction<TraceSink> traces, HostMetrics metrics) {
    this.context = context;
    this.host = new Host(context, traces);
    this.metrics = metrics;
    this.stalls = new LoopStalls(context.storage.getClass());
    this.defaultOrigin = GroupStart.bootstrap(null, context.transport);
  }

  /** The implementation behind a host. */
  public static RunningHost of(RaftHost host) {
    return (RunningHost) host;
  }

  /** What the host's groups share. */
  public HostContext context() {
    return context;
  }

  /** What the monitor of the loops has last found. */
  public LoopStalls stalls() {
    return stalls;
  }

  /** Makes the host own these threads, and start groups without members from this origin. */
  public RaftHost on(HostThreads ownThreads, GroupStart.Origin origin) {
    threads = ownThreads;
    defaultOrigin = origin;
    return this;
  }

  @Override
  public MemberId self() {
    return context.identity.member();
  }

  /** Where the databases of durable state machines are; empty if the builder was given none. */
  public Optional<Path> machineDirectory() {
    return Optional.ofNullable(context.machineRoot);
  }

  /** The id of the cluster that the data directory belongs to. */
  public long clusterId() {
    return context.identity.clusterId();
  }

  @Override
  public <R> RaftNode<R> group(long id, StateMachine<R> machine, @Nullable Members bootstrap)
      throws IOException {
    return add(id, machine, GroupStart.bootstrap(bootstrap, context.transport));
  }

  @Override
  public <R> RaftNode<R> groupFromState(long id, StateMachine<R> machine, Members founder)
      throws IOException {
    GroupStart.Origin origin = GroupStart.bootstrap(founder, context.transport);
    return add(id, machine, GroupStart.fromState(origin, Optional.empty()));
  }

  @Override
  public <R> RaftNode<R> groupFromState(
      long id, StateMachine<R> machine, Members founder, Path source) throws IOException {
    GroupStart.Origin origin = GroupStart.bootstrap(founder, context.transport);
    return add(id, machine, GroupStart.fromState(origin, Optional.of(source)));
  }

  @Override
  public <R> RaftNode<R> join(long id, StateMachine<R> machine, Members contacts)
      throws IOException {
    return add(id, machine, GroupStart.join(() -> contacts));
  }

  @Override
  public <R> RaftNode<R> group(long id, StateMachine<R> machine) throws IOException {
    return add(id, machine, defaultOrigin);
  }

  @Override
  public <R> CompletableFuture<RaftNode<R>> groupAsync(long id, StateMachine<R> machine) {
    return addAsync(id, machine, defaultOrigin, false);
  }

  @Override
  public <R> CompletableFuture<RaftNode<R>> groupAsync(
      long id, StateMachine<R> machine, Members bootstrap) {
    return addAsync(id, machine, GroupStart.bootstrap(bootstrap, context.transport), false);
  }

  /**
   * As {@link #groupAsync(long, StateMachine, Members)}, for an id that was first assigned after
   * this host started, as a replicated catalog can show. No earlier disk of this host can then have
   * held the group. So a majority founds it, also with {@code requireAllFounders} and after a
   * repair. <b>With an older id, this can found a group twice.</b>
   */
  public <R> CompletableFuture<RaftNode<R>> createGroupAsync(
      long id, StateMachine<R> machine, Members bootstrap) {
    context.state.newGroups.add(id);
    CompletableFuture<RaftNode<R>> started = groupAsync(id, machine, bootstrap);
    var _ = started.whenComplete((node, failure) -> context.state.newGroups.remove(id));
    return started;
  }

  @Override
  public <R> CompletableFuture<RaftNode<R>> joinAsync(
      long id, StateMachine<R> machine, Members contacts) {
    return addAsync(id, machine, GroupStart.join(() -> contacts), false);
  }

  @Override
  public <R> CompletableFuture<RaftNode<R>> rejoinAsync(
      long id, StateMachine<R> machine, Members contacts) {
    return addAsync(id, machine, GroupStart.join(() -> contacts), true);
  }

  private <R> CompletableFuture<RaftNode<R>> addAsync(
      long id, StateMachine<R> machine, GroupStart.Origin origin, boolean mayReadmit) {
    CompletableFuture<RaftNode<R>> node = new HostFuture<>(context.threads::isNeededToStop);
    var _ =
        host.addAsync(id, machine, origin, mayReadmit)
            .whenComplete(
                (loop, cause) -> {
                  if (cause == null) {
                    node.complete(new RunningNode<>(context, this, loop));
                  } else {
                    node.completeExceptionally(cause);
                  }
                });
    return node;
  }

  @Override
  public CompletableFuture<@Nullable Void> stopGroup(long id) {
    return host.stop(id);
  }

  /** Whether the host has begun to stop. */
  public boolean isClosing() {
    return context.state.closing;
  }

  CompletableFuture<@Nullable Void> discardState(GroupLoop<?> failed) {
    return host.discardState(failed);
  }

  CompletableFuture<@Nullable Void> stop(GroupLoop<?> instance) {
    return host.stop(instance);
  }

  @Override
  public CompletableFuture<@Nullable Void> deleteGroup(long id) {
    return host.delete(id, false);
  }

  @Override
  public CompletableFuture<@Nullable Void> forceDeleteGroup(long id) {
    return host.delete(id, true);
  }

  @Override
  public CompletableFuture<RecoveryPlan> planRecovery(long group, long source) {
    return host.recovery().plan(group, source);
  }

  @Override
  public CompletableFuture<Founding> recover(RecoveryPlan plan) {
    return host.recovery().recover(plan);
  }

  /**
   * The step of {@code Shards.restore} that replaces this host's stopped replica by a backup's
   * state; use that method. <b>The replica's log is dropped;</b> its database or snapshot is set
   * aside. When the group is added again, this host is its only member, at its {@linkplain
   * Members#sharedAddress shared address}.
   *
   * @param founding a {@linkplain Founding#successor successor} of the group's, above the backup's
   *     index. A stored log that it does not supersede is refused with {@link BackupException}
   */
  public CompletableFuture<@Nullable Void> restoreGroup(long id, Backup backup, Founding founding) {
    return restoreGroup(id, backup, id, founding);
  }

  /**
   * As {@link #restoreGroup(long, Backup, Founding)}, from the backup's part of the group {@code
   * source}. A step of {@code Shards.createFrom}; use that method.
   */
  public CompletableFuture<@Nullable Void> restoreGroup(
      long id, Backup backup, long source, Founding founding) {
    return host.restore(id, backup, source, founding);
  }

  /**
   * The call by which {@code Shards} passes on what its catalog records of a shard; programs do not
   * need it. The host shows that to peers that cannot follow the catalog, which then stop their
   * superseded replicas. Does not block; for any thread.
   *
   * @param founding {@link Founding#NONE} if the catalog records none
   */
  public void recordFounding(long shard, Founding founding, boolean isDeleted) {
    host.peers().successors().record(shard, founding, isDeleted);
  }

  /**
   * The call by which {@code Shards} keeps an old replica from serving; programs do not need it.
   * Does not block; for any thread.
   *
   * @param isConfirmed false before the shard is started, which makes that replica {@linkplain
   *     ReplicaCondition.Limit#UNCONFIRMED unconfirmed}; true once the catalog has confirmed it
   */
  public void recordPlacement(long shard, boolean isConfirmed) {
    if (!isConfirmed) {
      context.state.unconfirmedShards.add(shard);
      return;
    }
    context.state.unconfirmedShards.remove(shard);
    GroupLoop<?> loop = host.groups().find(shard);
    if (loop != null) {
      loop.post(loop.features().confirmation::confirm);
    }
  }

  /**
   * Asks these hosts about their replicas of a group, which need not run here. Returns one line for
   * each host whose replica is missing, halted, failed, odd, under repair, out of disk space or far
   * behind in applying, or that does not answer within a request timeout. Hosts that are not
   * {@linkplain #isReachable reachable} are left out. For any thread.
   */
  public CompletableFuture<Map<Long, String>> unhealthyReplicas(long group, Set<Long> hosts) {
    return host.recovery().unhealthy(group, hosts);
  }

  /**
   * What validates the members' certificates; empty without TLS. A port for clients must trust none
   * of its certificate authorities, or a client could act as a member. For any thread.
   */
  public Optional<X509TrustManager> peerTrust() {
    return context.transport.peerTrust();
  }

  /** Whether this is the host itself, or a peer to which its transport could send a message now. */
  public boolean isReachable(long member) {
    return member == self().id() || context.transport.isReachable(member);
  }

  @Override
  public Optional<RaftNode<?>> find(long id) {
    return Optional.ofNullable(host.groups().find(id))
        .map(loop -> new RunningNode<>(context, this, loop));
  }

  @Override
  public Set<Long> runningGroups() {
    return host.groups().ids();
  }

  @Override
  public Set<Long> storedGroups() {
    return context.storage.storedGroups();
  }

  /**
   * Summarizes the log of a group, running or not; empty if none is stored here. Does not block.
   *
   * @param index the entry at which the checksums begin; the last one if the log is shorter
   */
  public CompletableFuture<Optional<StoredLog>> inspect(long id, long index) {
    return host.inspect(id, index);
  }

  @Override
  public Set<Long> deletedGroups() {
    return context.storage.deletedGroups();
  }

  @Override
  public boolean isDeleted(long id) {
    return context.storage.isDeleted(id);
  }

  /** Adds a group as {@link #group} does. */
  public <R> RunningNode<R> add(long id, StateMachine<R> machine, GroupStart.Origin origin)
      throws IOException {
    return new RunningNode<>(context, this, host.add(id, machine, origin));
  }

  @Override
  public List<Agent> agents() {
    return host.agents();
  }

  @Override
  public synchronized void start() throws IOException {
    host.start();
  }

  @Override
  public void shutdown() {
    host.shutdown().request();
  }

  @Override
  public void close() {
    HostThreads own = threads;
    if (own == null) {
      shutdown();
    } else {
      own.close();
    }
  }

  @Override
  public void abort(Throwable cause, Executor callbacks) {
    host.shutdown().abort(cause, callbacks);
  }

  @Override
  public NodeOptions options() {
    return context.options;
  }

  @Override
  public CompletableFuture<Void> terminated() {
    return host.shutdown().terminated().copy();
  }

  @Override
  public boolean isLoopStalled() {
    return stalls.isStalled;
  }

  @Override
  public Duration loopBlockedTime() {
    return Duration.ofSeconds(stalls.blockedSeconds);
  }

  @Override
  public List<RepairStatus> repairs() {
    return context.repairs.all();
  }

  @Override
  public HostMetrics metrics() {
    return metrics;
  }
}
