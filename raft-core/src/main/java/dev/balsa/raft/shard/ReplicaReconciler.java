// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards.Replica;
import dev.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes this host's replicas follow the catalog. Each shard has at most one step in flight. The
 * next is derived from the catalog and the replica alone, so a restart continues where a crash left
 * off.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class ReplicaReconciler<R, M extends StateMachine<Applied<R>>>
    implements Dispatcher.Follower {
  private static final int MAX_STEPS = 512;

  /** The time between two searches for replicas that have changed without a signal. */
  private static final long SEARCH_MILLIS = 2_000;

  /** How long an obsolete replica keeps running to receive the entry that removes it. */
  private static final long REMOVAL_WAIT_MILLIS = 2_000;

  private final Cluster cluster;
  private final LocalReplicas<R, M> replicas;
  private final Leftovers leftovers;
  private final ReplicaFailures failures;

  /** By shard: when its running replica was first seen to be obsolete. */
  private final Map<Long, Long> obsoleteSince = new HashMap<>();

  /** The end of the catalog's replay. */
  private final long storedCommit;

  /** By shard: the steps of {@link #whileStopped} that have not begun. */
  private final Map<Long, List<Supplier<CompletableFuture<?>>>> holds = new HashMap<>();

  private final Set<Long> due = new LinkedHashSet<>();
  private final Set<Long> unfinished = new TreeSet<>();
  private final Set<Long> inFlight = new TreeSet<>();
  private int version = 1;
  private int level;
  private Founding catalogFounding = Founding.NONE;
  private boolean isReading;
  private long searchedAt;

  /**
   * Whether the catalog has caught up since the start. Until then it replays old placements, and
   * following them would stop a replica that has since moved back, or found a shard twice.
   */
  private boolean isCurrent;

  /** The catalog index at which it caught up. */
  private long startIndex;

  ReplicaReconciler(Cluster cluster, LocalReplicas<R, M> replicas) {
    this.cluster = cluster;
    this.replicas = replicas;
    this.leftovers = replicas.leftovers;
    this.failures = replicas.failures;
    this.storedCommit = cluster.node().status().hardState().commit();
    this.searchedAt = cluster.dispatcher().millis();
  }

  @Override
  public int run(Set<Long> changedShards, boolean isPoll) {
    Founding founding = cluster.members().founding();
    if (founding.supersedes(catalogFounding)) {
      // A recovered catalog may lack shards, and hold verdicts that were overtaken.
      isCurrent = false;
    }
    catalogFounding = founding;
    if (!isCurrent && !isReading && isPoll) {
      isReading = true;
      cluster
          .dispatcher()
          .then(
              cluster.node().readIndex(),
              (index, failure) -> {
                isReading = false;
                isCurrent = failure == null;
                startIndex = isCurrent ? index : 0;
                due.addAll(leftovers.stored);
                due.addAll(unfinished);
              });
    }
    if (version != cluster.node().applicationVersion() || level < cluster.wantedLevel()) {
      level = Math.max(level, cluster.wantedLevel());
      version = cluster.node().applicationVersion();
      due.addAll(cluster.catalog().shardsOf(cluster.self()));
    }
    changedShards.forEach(replicas::updateServing);
    due.addAll(changedShards);
    if (isPoll) {
      due.addAll(unfinished);
      maybeFindChanged();
    }
    while (!due.isEmpty() && inFlight.size() < MAX_STEPS) {
      long id = due.iterator().next();
      due.remove(id);
      if (!inFlight.contains(id)) {
        advance(id, cluster.catalog().shards.get(id));
      }
    }
    return unfinished.size();
  }

  /** A replica signals neither its recovery nor, with the preset, a halt. */
  private void maybeFindChanged() {
    long now = cluster.dispatcher().millis();
    if (now - searchedAt >= SEARCH_MILLIS) {
      searchedAt = now;
      due.addAll(replicas.needingAttention());
    }
  }

  /** Has the shard examined in the next run. */
  void schedule(long id) {
    due.add(id);
  }

  /** Stops a replica. If it is still placed here, a later step starts it again. */
  CompletableFuture<?> stop(long id, Replica<R, M> replica) {
    return replica
        .node()
        .stopGroup()
        .thenRunAsync(
            () -> {
              replicas.remove(id, replica);
              due.add(id);
            },
            cluster.dispatcher()::execute);
  }

  /** Stops this host's replica, and starts it again only when {@code work} has ended. */
  CompletableFuture<?> whileStopped(long id, Supplier<CompletableFuture<?>> work) {
    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    CompletableFuture<?> done = stopped.thenCompose(any -> work.get());
    holds
        .computeIfAbsent(id, any -> new ArrayList<>())
        .add(
            () -> {
              stopped.complete(true);
              return done.handle((result, failure) -> true);
            });
    due.add(id);
    return done;
  }

  private CompletableFuture<?> hold(long id, List<Supplier<CompletableFuture<?>>> waiting) {
    Replica<R, M> replica = replicas.get(id);
    if (replica != null) {
      return stop(id, replica);
    }
    if (waiting.size() == 1) {
      holds.remove(id);
    }
    replicas.onReplacing(id);
    return waiting.remove(0).get();
  }

  private boolean isSettled(long id, @Nullable Placement shard) {
    Replica<R, M> replica = replicas.get(id);
    if (leftovers.isListed(id) || holds.containsKey(id)) {
      return false;
    } else if (shard == null || !shard.hosts().contains(cluster.self())) {
      return !leftovers.stored.contains(id);
    } else if (replica == null) {
      return false;
    }
    Membership members = replica.node().status().membership();
    return shard.phase() == Phase.READY
        && (shard.version() >= version || cluster.catalog().refusals.holds(id))
        && members.featureLevel() >= level
        && shard.replicas().stream().allMatch(members::contains)
        && new ShardSteps(cluster, shard, replica).isRecorded()
        && replicas.problemOf(id).isEmpty();
  }

  private void advance(long id, @Nullable Placement shard) {
    // In this order: the replica changes on another thread. If it got its state between the two
    // calls, it would otherwise be settled without serving, and nothing would look at it again.
    boolean isSettled = isSettled(id, shard);
    replicas.updateServing(id);
    if (isCurrent) {
      replicas.maybeConfirm(id);
    }
    if (isSettled
        && (shard == null
            || !shard.problem().startsWith(ReplicaFailures.problemPrefix(cluster.self())))) {
      unfinished.remove(id);
      failures.onSuccess(id);
      return;
    }
    unfinished.add(id);
    boolean isStart =
        replicas.pending.contains(id) && shard != null && replicas.isExpected(id, shard);
    CompletableFuture<?> step;
    try {
      step = nextStep(id, shard);
    } catch (RuntimeException | LinkageError e) {
      step = CompletableFuture.failedFuture(e);
    }
    if (step != null) {
      inFlight.add(id);
      cluster
          .dispatcher()
          .then(
              step,
              (done, failure) -> {
                inFlight.remove(id);
                if (failure == null) {
                  failures.onSuccess(id);
                  due.add(id);
                } else {
                  if (isStart && replicas.pending.contains(id)) {
                    failures.onStartFailed(id, failure);
                  }
                  failures.onFailure(id, shard, failure, unfinished.size());
                }
              });
    }
  }

  /** Null if the next step is another host's, or has to wait. */
  private @Nullable CompletableFuture<?> nextStep(long id, @Nullable Placement shard) {
    Replica<R, M> replica = replicas.get(id);
    List<Supplier<CompletableFuture<?>>> waiting = holds.get(id);
    if (waiting != null) {
      return hold(id, waiting);
    }
    long restorer = cluster.catalog().restorerOf(id);
    if (shard != null
        && restorer != 0
        && restorer != cluster.self()
        && shard.hosts().contains(cluster.self())) {
      return stopForRestore(id, shard);
    }
    if (shard != null && isSettled(id, shard)) {
      return isCurrent
          ? cluster.report(new Change.Blocked(id, shard.operation(), shard.phase(), ""))
          : null;
    }
    if (shard == null || !replicas.isExpected(id, shard)) {
      return isCurrent ? retire(id, shard) : null;
    }
    if (isCurrent && leftovers.isListed(id)) {
      return leftovers.withdraw(id);
    }
    if (replica == null) {
      if (isCurrent
          && cluster.keepsInventory()
          && shard.phase() != Phase.CREATING
          && failures.isCorrupt(id)
          && !cluster.catalog().inventory(id).empty().contains(cluster.self())) {
        return cluster.report(new Change.SetEmpty(id, cluster.self(), true));
      }
      // A stored replica need not wait for the catalog to have a quorum. But a replayed placement
      // must not start one that has moved away since. Nor may a restored catalog that has had no
      // leader here: the host may have been emptied and restored again, and its replica be stale.
      boolean isKnown =
          isCurrent
              || (leftovers.stored.contains(id)
                  && cluster.members().id().index() > 0
                  && cluster.node().status().appliedIndex() >= storedCommit);
      if (!isKnown || failures.isPausing(id)) {
        return null;
      }
      return isCurrent && failures.failedStart(id) != null
          ? retryStart(id, shard)
          : start(id, shard);
    }
    if (!isCurrent) {
      return null;
    }
    ShardSteps steps = new ShardSteps(cluster, shard, replica);
    if (steps.hasOtherHistory()) {
      replicas.reject(id, shard);
      return retire(id, shard);
    }
    String problem = replicas.problemOf(id);
    return problem.isEmpty()
        ? steps.next()
        : CompletableFuture.failedFuture(new IllegalStateException(problem));
  }

  private CompletableFuture<?> start(long id, Placement shard) {
    return replicas.start(id, shard, shard.operation() > startIndex, () -> due.add(id));
  }

  /**
   * An interrupted copy or restore can leave a sole voter's log without its database. That never
   * starts, and so never learns that a repeat on another host has superseded it.
   */
  private CompletableFuture<?> retryStart(long id, Placement shard) {
    Configuration recorded = cluster.catalog().inventory(id).configuration();
    if (Founding.generationOf(recorded.founding().index()) == 0) {
      return start(id, shard);
    }
    return RunningHost.of(cluster.host())
        .inspect(id, Long.MAX_VALUE)
        .exceptionally(unreadable -> Optional.empty()) // the start reports why
        .thenComposeAsync(
            log -> {
              Configuration own =
                  log.map(each -> Configuration.of(each.membership())).orElse(Configuration.NONE);
              if (!own.wasAbandonedFor(recorded)) {
                return start(id, shard).thenApply(done -> true);
              }
              failures.forgetStart(id);
              if (own.isUnusedCopyBefore(recorded)) {
                return leftovers.delete(id).thenApply(done -> true);
              }
              replicas.reject(id, shard); // It may have served, so it is kept as a leftover.
              return CompletableFuture.completedFuture(true);
            },
            cluster.dispatcher()::execute);
  }

  /** Keeps the replica stopped, so that the old and the restored history never run together. */
  private @Nullable CompletableFuture<?> stopForRestore(long id, Placement shard) {
    Replica<R, M> replica = replicas.get(id);
    if (replica != null) {
      return isCurrent ? stop(id, replica) : null;
    }
    if (!isCurrent || cluster.catalog().inventory(id).empty().contains(cluster.self())) {
      return null;
    }
    // The catalog's commit index is not synced. Without a snapshot, a restart could replay the
    // catalog only up to before the restore, and would then start the old replica to serve.
    Change stopped = new Change.Stopped(id, shard.operation(), cluster.self());
    return cluster.node().takeSnapshot().thenCompose(index -> cluster.report(stopped));
  }

  /** Stops a replica that is not expected here, and passes it to {@link Leftovers}. */
  private @Nullable CompletableFuture<?> retire(long id, @Nullable Placement shard) {
    Replica<R, M> replica = replicas.get(id);
    if (replica == null) {
      if (cluster.host().find(id).isPresent()) {
        leftovers.stored.remove(id); // The program runs this group itself.
      }
      return leftovers.stored.contains(id)
          ? leftovers.next(id, startIndex)
          : leftovers.withdraw(id);
    }
    Status status = replica.node().status();
    long now = cluster.dispatcher().millis();
    // The entry that removes it may be on its way, and is a proof that outlasts compaction.
    if (shard != null
        && shard.phase() != Phase.DELETED
        && shard.obsolete().containsKey(cluster.self())
        && status.leader() != 0
        && (status.membership().isVoter(cluster.self())
            || status.durableIndex() < status.membership().id().index())
        && now - obsoleteSince.computeIfAbsent(id, any -> now) < REMOVAL_WAIT_MILLIS) {
      return null;
    }
    obsoleteSince.remove(id);
    replicas.forgetJoin(id);
    return stop(id, replica);
  }
}
