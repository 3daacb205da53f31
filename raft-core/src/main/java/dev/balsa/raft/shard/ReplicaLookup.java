// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards.Replica;
import dev.balsa.raft.spi.StateMachine;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds this host's serving replica of a shard for a call, or the reason why it has none.
 *
 * <p><b>Threads.</b> Any; a lookup that has to wait runs on the {@link Dispatcher}.
 */
@NullMarked
record ReplicaLookup<R, M extends StateMachine<Applied<R>>>(
    Cluster cluster, LocalReplicas<R, M> replicas, Conversion conversion) {
  /** See {@link Shards#replica}. */
  CompletableFuture<Replica<R, M>> find(long shard) {
    Replica<R, M> replica = serving(shard);
    if (replica != null) {
      return CompletableFuture.completedFuture(replica);
    } else if (shard == conversion.group && conversion.isPending()) {
      return CompletableFuture.failedFuture(conversion.refusal());
    }
    Dispatcher dispatcher = cluster.dispatcher();
    return dispatcher.begin(
        task -> dispatcher.then(catchUp(shard), (index, failure) -> await(task, shard, failure)));
  }

  /**
   * As {@link #find}, but gives the catalog a request timeout to reject an unconfirmed replica.
   * After that the replica is used, because a backup must be possible while the catalog is lost.
   */
  CompletableFuture<Replica<R, M>> findForBackup(long shard) {
    return find(shard)
        .thenCompose(
            replica ->
                LocalReplicas.isUnconfirmed(replica)
                    ? replica
                        .node()
                        .readIndex()
                        .handle((index, failure) -> shard)
                        .thenCompose(this::find)
                    : CompletableFuture.completedFuture(replica));
  }

  private void await(
      Dispatcher.Task<Replica<R, M>> task, long shard, @Nullable Throwable catchUpFailure) {
    // Without a catalog quorum, the last known placement is better than none.
    if (catchUpFailure != null && !cluster.catalog().shards.containsKey(shard)) {
      task.result.completeExceptionally(catchUpFailure);
      return;
    }
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        shard,
        () -> isDecided(shard) || timeout.getAsBoolean(),
        () -> task.result.complete(servingOrRedirect(shard)));
  }

  /** Whether the replica serves, or waiting for it would not help. */
  private boolean isDecided(long shard) {
    return serving(shard) != null
        || !cluster.catalog().live(shard).servers().contains(cluster.self())
        || (!replicas.problemOf(shard).isEmpty()
            && !replicas.isHalted(shard, HaltedEntry.Scope.UNKNOWN))
        || cluster.isLost(shard);
  }

  /**
   * Does not wait for a catalog without a leader, if the last known placement can redirect the
   * caller.
   */
  private CompletableFuture<Long> catchUp(long shard) {
    Placement known = cluster.catalog().shards.get(shard);
    boolean redirects = known != null && !known.hosts().contains(cluster.self());
    return redirects && cluster.node().status().leader() == 0
        ? CompletableFuture.completedFuture(0L)
        : cluster.node().readIndex();
  }

  private @Nullable Replica<R, M> serving(long shard) {
    Replica<R, M> replica = replicas.serving.get(shard);
    return replica != null && replica.node().state() == NodeState.RUNNING ? replica : null;
  }

  private Replica<R, M> servingOrRedirect(long shard) {
    Replica<R, M> replica = serving(shard);
    if (replica != null) {
      return replica;
    }
    Placement placement = cluster.catalog().live(shard);
    cluster.requireNotLost(shard);
    if (replicas.isHalted(shard, HaltedEntry.Scope.GROUP)) {
      throw new ShardException(
          Reason.HALTED,
          "shard %s is halted on all hosts that answer; restart them with corrected code, or skip the entry that 'balsa-admin halted' shows (group-halted: run 'balsa-admin status', or see docs/4-operate/runbook.md#group-halted)"
              .formatted(shard));
    }
    if (placement.phase() == Phase.CREATING && replicas.problemOf(shard).isEmpty()) {
      throw new ShardException(
          Reason.BUSY,
          "shard "
              + shard
              + " is still being created on hosts "
              + placement.replicas()
              + "; try again");
    }
    List<Long> others = placement.servers().stream().filter(id -> id != cluster.self()).toList();
    String problem = replicas.problemOf(shard);
    throw new ShardException(
        Reason.NOT_HERE,
        "host %s does not serve shard %s%s; use one of hosts %s"
            .formatted(
                cluster.self(), shard, problem.isEmpty() ? "" : " (" + problem + ")", others),
        cluster.describeHosts(others).stream()
            .sorted(Comparator.comparing(host -> !host.isReachable()))
            .toList());
  }

  /** Runs a read on the replica, and cancels it if the caller cancels the result. */
  <T extends @Nullable Object> CompletableFuture<T> read(
      long shard, Function<Replica<R, M>, CompletableFuture<T>> read) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    CompletableFuture<T> result =
        find(shard)
            .thenCompose(
                replica -> {
                  CompletableFuture<T> waiter = read.apply(replica);
                  // A composed future does not pass its cancellation on.
                  var _ = ended.thenRun(() -> waiter.cancel(false));
                  return waiter;
                });
    var _ = result.whenComplete((answer, failure) -> ended.complete(true));
    return result;
  }
}
