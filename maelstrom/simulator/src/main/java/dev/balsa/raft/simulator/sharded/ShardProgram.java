// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.TypedMachine;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.client.Requests;
import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.disk.Watch;
import dev.balsa.raft.simulator.host.HostProcess;
import dev.balsa.raft.simulator.host.Program;
import dev.balsa.raft.simulator.service.ObservedStateMachine;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.trace.TraceEvent;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** {@link Shards} with one release, in one process. */
@NullMarked
final class ShardProgram<C, R, M extends TypedMachine<C, R>> extends Program {
  final Deployment<R> world;
  final Server<R> server;
  final Release<C, R, M> release;

  /** The latest machine of each shard that has run here. */
  final Map<Long, ShardObserver<R, M>> machines = new TreeMap<>();

  private final Set<Long> reconfiguring = new TreeSet<>();
  private @Nullable Shards<C, R, ObservedStateMachine<Applied<R>>> shards;

  ShardProgram(
      HostProcess process, Deployment<R> world, Server<R> server, Release<C, R, M> release) {
    super(process);
    this.world = world;
    this.server = server;
    this.release = release;
  }

  long id() {
    return server.id();
  }

  Shards<C, R, ObservedStateMachine<Applied<R>>> shards() {
    return Objects.requireNonNull(shards);
  }

  @Override
  protected void configure(RaftHost.Builder builder) {
    builder.machineDirectory(server.databases.path);
    builder.options(options -> world.zones.configure(id(), options));
  }

  @Override
  protected void addGroups(RaftHost host) throws IOException {
    shards =
        Shards.<C, R, ObservedStateMachine<Applied<R>>>on(host, release.codec(), this::newMachine)
            .founders(world.bootstrap())
            .supportedVersion(release.version())
            .clientAddress("http://host" + id())
            .start();
  }

  private ObservedStateMachine<Applied<R>> newMachine(long shard) {
    ShardObserver<R, M> replica = new ShardObserver<>(this, shard, release.machines().apply(shard));
    world
        .trace()
        .describeCommandsBy(shard, entry -> Payloads.describeEntry(replica.machine, entry));
    ShardObserver<R, M> previous = machines.put(shard, replica);
    if (previous != null) {
      previous.observed.closeOnce();
    }
    return replica.observed;
  }

  /** A linearizable read of this host's replica. */
  @SuppressWarnings("unchecked") // every machine comes from newMachine
  <T> CompletableFuture<T> read(long shard, Function<ShardObserver<R, M>, T> query) {
    return shards().read(shard, machine -> query.apply((ShardObserver<R, M>) machine.observer()));
  }

  /** {@linkplain Requests#send Sends} an operator's call. The reply is an event of its own. */
  <T> void call(Supplier<CompletableFuture<T>> call, BiConsumer<T, @Nullable Throwable> reply) {
    Requests.send(
        world,
        server,
        "an operator's call",
        call,
        (value, failure) -> world.after(0, () -> reply.accept(value, failure)));
  }

  @Override
  protected void onTrace(Watch watch, TraceEvent event) {
    if (event instanceof TraceEvent.Started started) {
      watch.setFenced(() -> maybeExcuseAsFenced(watch.group()));
      world.deletions(watch.group()).forget(id());
      if (started.lastIndex() == 0) {
        world.checker(watch.group()).onStartedEmpty(id());
      }
      world.checker(watch.group()).onReached(started.snapshot().index());
      world.checker(watch.group()).time.onConfigured(started.membership());
    } else if (event instanceof TraceEvent.Configured now) {
      world.checker(watch.group()).time.onConfigured(now.membership());
      if (watch.group() == Shards.CATALOG_GROUP) {
        world.zones.checker.onCatalogMembers(now.membership());
        if (watch.view().isLeader()) {
          world.steps.onMembers(id(), watch.view().membership(), now.membership());
        }
      }
      if (Watch.beginsRecovery(now.membership())) {
        onRecovering(watch, now.membership().founding());
      }
    }
  }

  private boolean maybeExcuseAsFenced(long group) {
    boolean isFenced = isFenced(group);
    if (isFenced) {
      world.marks().on(Excuse.FENCED_SILENCE);
    }
    return isFenced;
  }

  /** Only a recovery, a restore or a deletion justifies a fence. */
  private boolean isFenced(long group) {
    return (world.groups().allowsRecoveries() || world.placements.doomed.contains(group))
        && host()
            .find(group)
            .filter(node -> node.status().foundingConflict().contains("this replica is superseded"))
            .isPresent();
  }

  private void onRecovering(Watch watch, Founding next) {
    long commit = Math.max(watch.view().commit(), lastApplied(watch.group()));
    world.checker(watch.group()).onRecovering(id(), watch.observed().submitted(), commit, next);
    world.placements.allow(watch.group(), 1);
    world.marks().on(Excuse.BETWEEN_FOUNDINGS);
  }

  @Override
  protected void onChanged(Watch watch) {
    // Beyond the durable index, the stored log may still have entries that the core has replaced.
    long commit = Math.min(watch.view().commit(), watch.view().durableIndex());
    world.deletions(watch.group()).onCommitted(id(), watch.observed().acknowledged(), commit);
    if (watch.group() == Shards.CATALOG_GROUP && shards != null) {
      world.zones.checker.onCatalogLog(this, watch.observed().submitted());
    }
  }

  @Override
  protected void afterTurn() {
    reconfiguring.removeIf(this::reportIfCommitted);
    world.zones.checker.afterTurn(this);
    Set<Long> deleted = host().deletedGroups();
    if (!deleted.equals(server.deleted)) {
      for (long shard : new TreeSet<>(deleted)) {
        if (server.deleted != null && !server.deleted.contains(shard)) {
          world.note("deleted", id(), "its replica of shard " + shard);
          server.databases.forget(shard);
          server.hosted().onDeleted(shard);
          world.placements.onReplicaDeleted(shard, id());
          if (!world.placements.doomed.contains(shard)) {
            if (world.deletions(shard).onDeleted(id())) {
              world.marks().on(Excuse.DISCARD_REQUESTED);
            }
          }
        }
      }
      server.deleted = new TreeSet<>(deleted);
    }
  }

  @Override
  public void onMembership(long group, Membership membership) {
    reconfiguring.add(group);
  }

  /** Returns whether the group's configuration is committed. */
  private boolean reportIfCommitted(long group) {
    Status status = host().find(group).map(RaftNode::status).orElse(null);
    if (status == null || status.membership().id().index() > status.hardState().commit()) {
      return false;
    }
    if (world.placements.onCommitted(group, status.membership())) {
      world.note(
          "members",
          id(),
          "of group " + group + ": " + PlacementChecker.describe(status.membership()));
    }
    return true;
  }

  @Override
  protected long lastApplied(long group) {
    ShardObserver<R, M> machine = machines.get(group);
    return machine == null ? super.lastApplied(group) : machine.appliedInOwnHistory();
  }

  @Override
  public void onLeaderReady(long group, long term) {
    super.onLeaderReady(group, term);

    reconfiguring.add(group);
  }

  @Override
  public void onSnapshotInstalled(long group, SnapshotMetadata snapshot) {
    world.count(ShardEvent.SNAPSHOT_INSTALL, id());
  }

  @Override
  public void onFatal(Throwable cause) {
    server.onFailure("stops", cause);
  }

  @Override
  public void onGroupFailed(long group, Throwable cause) {
    if (process().onHalt(group)) {
      return;
    }
    if (server.excusesStop(group)) {
      server.exit(); // the remedy for an injected failure
    } else if (server.databases.behind.contains(group)) {
      // Shards does not restart a replica that has failed after its start.
      world.marks().on(Excuse.REPLICA_RESTARTED);
      server.exit();
    } else {
      server.onFailure("stops group " + group, cause);
    }
  }
}
