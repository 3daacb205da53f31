// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RepairStatus;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards.Replica;
import dev.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This host's replicas: which run, which may serve, and why the others cannot. It starts one in the
 * way that its placement requires; {@link ReplicaReconciler} decides when.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}, except for {@link #serving}, {@link
 * #pending} and {@link #problems}.
 */
@NullMarked
final class LocalReplicas<R, M extends StateMachine<Applied<R>>> {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);

  /**
   * The replicas that get requests. One whose placement is unconfirmed makes them wait. For any
   * thread.
   */
  final Map<Long, Replica<R, M>> serving = new ConcurrentHashMap<>();

  /** The shards that are placed here and whose replica has not started. For any thread. */
  final Set<Long> pending = new ConcurrentSkipListSet<>();

  final Leftovers leftovers;
  final ReplicaFailures failures;
  final CopyProgress copies;

  private final Cluster cluster;
  private final RunningHost host;
  private final LongFunction<M> machines;
  private final Consumer<Replica<R, M>> onStart;
  private final Map<Long, Replica<R, M>> running = new ConcurrentHashMap<>();

  /** By shard: the move for which this process has started an empty replica. */
  private final Map<Long, Long> joinedIn = new HashMap<>();

  /** By shard: the operation during which the placed replica turned out to have another history. */
  private final Map<Long, Long> rejectedIn = new HashMap<>();

  LocalReplicas(Cluster cluster, LongFunction<M> machines, Consumer<Replica<R, M>> onStart) {
    this.cluster = cluster;
    this.host = cluster.host();
    this.machines = machines;
    this.onStart = onStart;
    this.leftovers = new Leftovers(cluster);
    this.failures = new ReplicaFailures(cluster);
    this.copies = new CopyProgress(cluster);
  }

  /** The replica that has started and has not been removed, in whatever state. */
  @Nullable Replica<R, M> get(long id) {
    return running.get(id);
  }

  static boolean isUnconfirmed(Replica<?, ?> replica) {
    return replica.node().condition().has(Limit.UNCONFIRMED);
  }

  /** The shards whose replica does not serve, has halted, is being repaired, or was recovered. */
  List<Long> needingAttention() {
    List<Long> found = new ArrayList<>();
    running.forEach(
        (id, replica) -> {
          Founding recorded = cluster.catalog().inventory(id).configuration().founding();
          Founding own = replica.node().status().membership().founding();
          if (!serving.containsKey(id)
              || isUnconfirmed(replica)
              || replica.node().haltedEntry().isPresent()
              || replica.node().condition().isRestoring()
              || !withdrawalOf(replica).isEmpty()
              || own.supersedes(recorded)
              // A restored shard can report its members before it has drawn a founding id.
              || (recorded.isNone() && !own.isNone() && cluster.keepsInventory())) {
            found.add(id);
          }
        });
    return found;
  }

  /** Recomputes whether the shard is {@link #serving} and {@link #pending}. */
  void updateServing(long id) {
    copies.update(id);
    Placement shard = cluster.catalog().shards.get(id);
    Replica<R, M> replica = running.get(id);
    boolean isExpected = shard != null && isExpected(id, shard);
    Founding founding = cluster.catalog().inventory(id).configuration().founding();
    if (replica == null && shard != null && shard.hosts().contains(cluster.self())) {
      pending.add(id);
    } else {
      pending.remove(id);
      failures.forgetStart(id);
    }
    if (replica != null
        && shard != null
        && isExpected
        && shard.owns(cluster.self(), replica.node().status().membership())
        && shard.phase() != Phase.CREATING
        && shard.servers().contains(cluster.self())
        && !cluster.isLost(id)
        && withdrawalOf(replica).isEmpty()
        && !mayFollowOldHistory(replica, founding)
        && !new ShardSteps(cluster, shard, replica).isOutdated()) {
      serving.put(id, replica);
    } else {
      serving.remove(id);
    }
    if (founding.isNone() && replica != null && serving.containsKey(id)) {
      founding = replica.node().status().membership().founding(); // below feature level 3
    }
    host.recordFounding(id, founding, shard != null && shard.phase() == Phase.DELETED);
  }

  /**
   * Lets the replica take calls if the catalog shows that it belongs to the shard. The catalog must
   * have caught up since the start, because the shard may have left while this host was down.
   */
  void maybeConfirm(long id) {
    Placement shard = cluster.catalog().shards.get(id);
    Replica<R, M> replica = running.get(id);
    if (replica == null || shard == null || !isUnconfirmed(replica) || !isExpected(id, shard)) {
      return;
    }
    boolean isOwn = shard.owns(cluster.self(), replica.node().status().membership());
    Founding recorded = cluster.catalog().inventory(id).configuration().founding();
    // A shard that is being created or adopted has no history that the replica could have missed.
    boolean belongs =
        shard.phase() == Phase.CREATING
            ? isOwn || shard.isAdopted()
            : isOwn
                && !mayFollowOldHistory(replica, recorded)
                && !new ShardSteps(cluster, shard, replica).isOutdated();
    if (belongs) {
      host.recordPlacement(id, true);
    }
  }

  /**
   * An empty replica follows any leader. After a restore or a recovery that may be a leader of the
   * old history, on hosts that have not learned of it, and a write forwarded there would be lost.
   */
  private static boolean mayFollowOldHistory(Replica<?, ?> replica, Founding recorded) {
    return Founding.generationOf(recorded.index()) > 0
        && replica.node().status().last().index() == 0;
  }

  /** Whether what this host stores for the shard, if anything, may run as its replica. */
  boolean isExpected(long id, Placement shard) {
    if (!shard.hosts().contains(cluster.self()) || shard.obsolete().containsKey(cluster.self())) {
      return false;
    }
    // A target must start empty: a leftover could lead by its old configuration, and end the move.
    boolean isReused =
        shard.phase() == Phase.JOINING
            && shard.move().to() == cluster.self()
            && joinedIn.getOrDefault(id, 0L) != shard.operation();
    return !leftovers.stored.contains(id)
        || (!isReused && rejectedIn.getOrDefault(id, 0L) != shard.operation());
  }

  /** Whether this host's replica would serve, but for a halt of this scope. */
  boolean isHalted(long id, HaltedEntry.Scope scope) {
    Replica<R, M> replica = serving.get(id);
    return replica != null && RunningNode.of(replica.node()).haltScope().orElse(null) == scope;
  }

  /** Why this host's replica cannot serve; empty if it can, or is still starting. */
  String problemOf(long id) {
    Replica<R, M> replica = running.get(id);
    if (replica == null) {
      return failures.problemOf(id);
    }
    Placement shard = cluster.catalog().known(id);
    if (!(shard.phase() == Phase.CREATING && shard.isAdopted())
        && !shard.owns(cluster.self(), replica.node().status().membership())) {
      return "it stores another group with id " + id + "; place the shard on another host";
    }
    NodeState state = replica.node().state();
    return state == NodeState.FAILED || state == NodeState.STOPPED
        ? "the replica on host "
            + cluster.self()
            + " is "
            + state
            + (replica.node().haltedEntry().isPresent()
                ? "; it is halted at an entry that it cannot apply, see that host's log"
                : "; see that host's log, and restart it")
        : withdrawalOf(replica);
  }

  /** Why a replica that has data cannot rejoin its group; empty if nothing blocks it. */
  private String withdrawalOf(Replica<R, M> replica) {
    Status status = replica.node().status();
    if (status.leader() != 0 || status.last().index() == 0) {
      return "";
    }
    return replica.node().repairs().stream()
        .filter(
            repair ->
                repair.group() == status.group()
                    && repair.kind() == RepairStatus.Kind.STATE
                    && repair.phase() == RepairStatus.Phase.BLOCKED)
        .map(RepairStatus::description)
        .findFirst()
        .orElse("");
  }

  /** The running replicas; null while one that has data is starting. For any thread. */
  @Nullable Map<Long, TypedControl> controls() {
    Map<Long, TypedControl> controls = new TreeMap<>();
    for (Map.Entry<Long, Placement> shard : cluster.catalog().shards.entrySet()) {
      long id = shard.getKey();
      Placement placement = shard.getValue();
      Replica<R, M> replica = running.get(id);
      if (replica != null && placement.hosts().contains(cluster.self())) {
        controls.put(id, TypedControl.find(replica.node()).orElseThrow());
      } else if (placement.phase() == Phase.READY
          && placement.replicas().contains(cluster.self())
          && failures.failedStart(id) == null) {
        return null;
      }
    }
    return controls;
  }

  /** See {@link Shards#localProblems}. For any thread. */
  Map<Long, String> problems() {
    Map<Long, String> found = new TreeMap<>(failures.startProblems());
    running.forEach(
        (id, replica) -> {
          NodeState state = replica.node().state();
          // A replica that is stopped in order to be deleted is no problem.
          if (state == NodeState.FAILED
              || (state == NodeState.STOPPED && serving.containsKey(id))) {
            found.put(
                id,
                replica
                    .node()
                    .haltedEntry()
                    .map(entry -> "is halted at index " + entry.index())
                    .orElse("is " + state + "; see this host's log"));
          } else if (!withdrawalOf(replica).isEmpty()) {
            found.put(id, "is withdrawn: " + withdrawalOf(replica));
          }
        });
    return Collections.unmodifiableMap(found);
  }

  /**
   * Starts the shard's replica.
   *
   * @param isNew whether the shard's current operation began after this host had caught up
   * @param onTerminated called when the started replica stops or fails
   */
  CompletableFuture<?> start(long id, Placement shard, boolean isNew, Runnable onTerminated) {
    leftovers.logs.remove(id);
    rejectedIn.remove(id);
    M machine = machines.apply(id);
    Members members = Cluster.sharedMembers(shard.replicas());
    host.recordPlacement(id, false);
    CompletableFuture<RaftNode<Applied<R>>> started;
    if (shard.phase() == Phase.CREATING && !shard.isAdopted() && !leftovers.stored.contains(id)) {
      started =
          isNew
              ? host.createGroupAsync(id, machine, members)
              : host.groupAsync(id, machine, members);
    } else if (shard.phase() == Phase.JOINING && shard.move().to() == cluster.self()) {
      joinedIn.put(id, shard.operation());
      started = host.rejoinAsync(id, machine, members);
    } else if (host.isDeleted(id)) {
      // It was discarded, or the catalog was restored from before its deletion.
      started = host.rejoinAsync(id, machine, members);
    } else {
      // Also for a founder that was down or has lost its disk: the shard may hold data by now.
      started = host.joinAsync(id, machine, members);
    }
    return started
        .whenComplete(
            (node, failure) -> {
              if (failure != null) {
                host.recordPlacement(id, true); // The program may run a group with this id itself.
              }
            })
        .thenAcceptAsync(
            node -> {
              Replica<R, M> replica = new Replica<>(node, machine);
              running.put(id, replica);
              copies.onAdvanced(id);
              leftovers.stored.add(id);
              cluster.dispatcher().then(node.terminated(), (none, cause) -> onTerminated.run());
              updateServing(id);
              try {
                onStart.accept(replica);
              } catch (RuntimeException e) {
                LOG.error("shard {}: the onStart callback threw", id, e);
              }
            },
            cluster.dispatcher()::execute);
  }

  /** Removes a replica that has stopped. */
  void remove(long id, Replica<R, M> stopped) {
    running.remove(id, stopped);
    updateServing(id);
  }

  /** The stored replica has another history, and may not run during this operation. */
  void reject(long id, Placement shard) {
    rejectedIn.put(id, shard.operation());
  }

  /** The replica is being retired, so a move to this host has to start an empty one again. */
  void forgetJoin(long id) {
    joinedIn.remove(id);
  }

  /** The stored data is about to be replaced, so what is known of it becomes obsolete. */
  void onReplacing(long id) {
    failures.forgetStart(id);
    rejectedIn.remove(id);
    leftovers.logs.remove(id);
    leftovers.stored.add(id);
  }
}
