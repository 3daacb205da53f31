// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.ReplicaCondition.Use;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether a host should get clients, and a rolling restart may go on to the next. The gRPC health
 * service and the Spring starter both report it. For a probe of your own, create one when the host
 * starts.
 *
 * <p>A host becomes ready once each of its replicas has applied what its group had committed and,
 * if it is to vote, has been promoted. That costs one linearizable read per group. From then on it
 * is ready while at least one replica {@linkplain #serves serves}, unless the catalog or the only
 * apply thread is {@linkplain Limit#APPLY_BEHIND stalled}, or a {@linkplain RaftHost#isLoopStalled
 * loop} is.
 *
 * <p><b>Threads.</b> Safe for any thread; never blocks, and needs no closing.
 */
@NullMarked
public final class Readiness {
  /** How long after the last group caught up a host waits for shards that have no leader. */
  public static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Duration INTERVAL = Duration.ofMillis(100);

  private final RaftHost host;
  private final RaftNode<?> main;
  private final @Nullable Shards<?, ?, ?> shards;
  private final boolean coversHost;
  private final Duration patience;
  private final Set<Long> current = ConcurrentHashMap.newKeySet();
  private volatile long progressNanos;
  private volatile boolean isCaughtUp;

  private Readiness(
      RaftNode<?> main, @Nullable Shards<?, ?, ?> shards, boolean coversHost, Duration patience) {
    this.host = main.host();
    this.main = main;
    this.shards = shards;
    this.coversHost = coversHost;
    this.patience = patience;
    catchUp();
  }

  /** Begins to follow a service with one group. */
  public static Readiness of(RaftNode<?> node) {
    return new Readiness(node, null, false, PATIENCE);
  }

  /** Begins to follow a host's catalog and shards. */
  public static Readiness of(Shards<?, ?, ?> shards) {
    return ofHost(shards.catalog(), shards, PATIENCE);
  }

  /**
   * Begins to follow all groups on the host of {@code main}, which is the catalog if there are
   * shards.
   *
   * @param patience used in place of {@link #PATIENCE}
   */
  public static Readiness ofHost(
      RaftNode<?> main, @Nullable Shards<?, ?, ?> shards, Duration patience) {
    return new Readiness(main, shards, true, patience);
  }

  /** Whether the host has caught up, and serves now. */
  public boolean isReady() {
    // Any group suffices, or one shard's lost quorum would take all its hosts out of service.
    return isCaughtUp
        && main.state() == NodeState.RUNNING
        && !host.isLoopStalled()
        && !isHostStalled()
        && (serves(main) || nodes().stream().anyMatch(Readiness::serves));
  }

  /** Idle groups do not notice that the apply thread which they share is occupied. */
  private boolean isHostStalled() {
    List<RaftNode<?>> decisive = host.options().applyThreads() == 1 ? nodes() : List.of(main);
    return decisive.stream().anyMatch(node -> node.condition().has(Limit.APPLY_BEHIND));
  }

  /** Whether the host has caught up since this was created. Once true, it stays true. */
  public boolean isCaughtUp() {
    return isCaughtUp;
  }

  /** Whether one replica knows a leader, and its condition lets it serve. */
  public static boolean serves(RaftNode<?> node) {
    return node.condition().permits(Use.READY) && hasLeader(node);
  }

  private static boolean hasLeader(RaftNode<?> node) {
    Status status = node.status();
    return node.state() == NodeState.RUNNING
        && status.leader() != 0
        && status.membership().contains(node.self().id());
  }

  /** Reads once from each group, so that a rolling restart waits for this host's replay. */
  private void catchUp() {
    List<RaftNode<?>> behind =
        nodes().stream()
            .filter(node -> hasLeader(node) && !current.contains(node.group()))
            // Like a shard without a leader, it must not keep the host's other shards from clients.
            .filter(node -> !node.condition().has(Limit.UNCONFIRMED))
            .toList();
    CompletableFuture<?> step =
        behind.isEmpty() && !current.isEmpty()
            ? hasAllShards()
                .thenCombine(hasIdleRestoredGroup(), (hasAll, isIdle) -> hasAll && !isIdle)
                .thenAccept(hasAll -> isCaughtUp = hasAll && !hasFailedReplica())
            : CompletableFuture.allOf(
                behind.stream().map(this::read).toArray(CompletableFuture<?>[]::new));
    var _ =
        step.whenComplete(
            (done, failure) -> {
              if (!isCaughtUp) {
                var unusedNext =
                    RunningNode.of(main).afterInternal(INTERVAL).thenRun(this::catchUp);
              }
            });
  }

  private CompletableFuture<Boolean> read(RaftNode<?> node) {
    return node.read(
        Calls.internal(
            () -> {
              progressNanos = RunningNode.of(main).clock().nanoTime();
              return hasItsVote(node) && current.add(node.group());
            }));
  }

  /** A new or emptied replica serves reads before it votes. A rollout must wait for the vote. */
  private static boolean hasItsVote(RaftNode<?> node) {
    Membership members = node.status().membership();
    Member self = members.member(node.self().id());
    return self != null
        && self.memberId().matches(node.self())
        && (members.voters().contains(self.id()) || !self.autoPromote());
  }

  /** Replicas start in the background, so only the catalog knows which are still to come. */
  private CompletableFuture<Boolean> hasAllShards() {
    if (shards == null) {
      return CompletableFuture.completedFuture(true);
    } else if (shards.isConverting()) {
      progressNanos = RunningNode.of(main).clock().nanoTime();
      return CompletableFuture.completedFuture(false);
    }
    // Bounded, or one shard without a quorum would keep the host out of service. The wait for a
    // replica to start is not: the cause is on this host, and a rolling deploy has to stop here.
    if (RunningNode.of(main).clock().nanoTime() - progressNanos >= patience.toNanos()) {
      return CompletableFuture.completedFuture(shards.pendingReplicas().isEmpty());
    }
    return shards.list().thenApply(all -> all.stream().noneMatch(this::isAwaited));
  }

  /**
   * A new catalog beside a restored group would serve without the backup's data, so the host waits
   * until that group is adopted or discarded. A restored group has no founding until it has run.
   */
  private CompletableFuture<Boolean> hasIdleRestoredGroup() {
    if (shards == null || isRestored(main.status().last())) {
      return CompletableFuture.completedFuture(false);
    }
    return host.storedGroups().stream()
        .filter(id -> id > 0 && id < Shards.CATALOG_GROUP && host.find(id).isEmpty())
        .findAny()
        .map(id -> RunningHost.of(host).inspect(id, Long.MAX_VALUE))
        .orElse(CompletableFuture.completedFuture(Optional.empty()))
        .thenApply(
            stored ->
                stored
                    .filter(log -> log.membership().founding().isNone() && isRestored(log.last()))
                    .isPresent());
  }

  private static boolean isRestored(EntryId last) {
    return Founding.generationOf(last.index()) > 0;
  }

  private boolean isAwaited(ShardInfo shard) {
    long self = host.self().id();
    return shard.phase() != ShardInfo.Phase.CREATING
        && (shard.replicas().contains(self)
            || (shard.phase() == ShardInfo.Phase.REMOVING && shard.to() == self))
        && !current.contains(shard.id());
  }

  private boolean hasFailedReplica() {
    return nodes().stream().anyMatch(node -> node.state() == NodeState.FAILED)
        || (shards != null && !shards.localProblems().isEmpty());
  }

  private List<RaftNode<?>> nodes() {
    return coversHost
        ? host.runningGroups().stream().<RaftNode<?>>flatMap(id -> host.find(id).stream()).toList()
        : List.of(main);
  }
}
