// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.service.Applied;
import dev.balsa.raft.shard.ReplicaFailures.FailedStart;
import dev.balsa.raft.shard.Shards.Replica;
import dev.balsa.raft.spi.StateMachine;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls by which the operator restarts one of this host's replicas, or replaces its state.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
record ReplicaCalls<R, M extends StateMachine<Applied<R>>>(
    Cluster cluster, LocalReplicas<R, M> replicas, ReplicaReconciler<R, M> reconciler) {
  /** See {@link Shards#restartReplica}. */
  void restart(long id, Dispatcher.Task<@Nullable Void> task) {
    requirePlaced(id);
    Replica<R, M> replica = replicas.get(id);
    if (replicas.leftovers.logs.containsKey(id)) {
      throw Catalog.invalid(Leftovers.problem("shard " + id + " on host " + cluster.self()));
    } else if (replica == null) {
      awaitStart(id, task);
    } else if (replica.node().state() == NodeState.RUNNING) {
      task.result.complete(null);
    } else {
      task.mayHaveEffect = true;
      // Not a step of the task: a caller that gives up must not leave the replica stopped.
      task.then(reconciler.stop(id, replica), stopped -> awaitStart(id, task));
    }
  }

  /** See {@link Shards#replaceReplica}. */
  void replace(long id, Dispatcher.Task<@Nullable Void> task) {
    requirePlaced(id);
    Replica<R, M> replica = replicas.get(id);
    if (replica == null) {
      throw new ShardException(
          ShardException.Reason.INVALID,
          "the replica of shard %s has not started on host %s (%s); fix the cause, or move the replica to another host"
              .formatted(
                  id, cluster.self(), replicas.problems().getOrDefault(id, "it is starting")));
    }
    task.mayHaveEffect = true;
    task.then(
        replica.node().replaceState(),
        recorded -> {
          if (cluster.host().find(id).isPresent()) {
            task.result.complete(null);
          } else {
            restart(id, task);
          }
        });
  }

  private void awaitStart(long id, Dispatcher.Task<@Nullable Void> task) {
    replicas.failures.endPause(id);
    FailedStart before = replicas.failures.failedStart(id);
    reconciler.schedule(id);
    task.await(
        id,
        () ->
            !replicas.pending.contains(id)
                || !Objects.equals(replicas.failures.failedStart(id), before),
        () -> {
          requirePlaced(id);
          FailedStart failed = replicas.failures.failedStart(id);
          if (failed == null) {
            task.result.complete(null);
          } else {
            task.result.completeExceptionally(failed.cause());
          }
        });
  }

  private void requirePlaced(long id) {
    Placement shard = cluster.catalog().live(id);
    if (!shard.hosts().contains(cluster.self())) {
      throw new ShardException(
          ShardException.Reason.NOT_HERE,
          "host %s has no replica of shard %s; use one of hosts %s"
              .formatted(cluster.self(), id, shard.hosts()),
          cluster.describeHosts(shard.hosts()));
    }
  }
}
