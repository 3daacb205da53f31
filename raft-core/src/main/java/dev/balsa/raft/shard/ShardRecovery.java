// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RecoveryPlan;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Fits the host's recovery of a group to the placement. If the caller crashes before the catalog
 * has the result, the shard's new leader reports it.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
record ShardRecovery(Cluster cluster, Administration calls) {
  CompletableFuture<RecoveryPlan> plan(long id, long source) {
    if (id == ShardConstants.CATALOG_GROUP) {
      return cluster.host().planRecovery(id, source);
    }
    return withCatalog(
        id,
        task ->
            task.then(
                cluster.host().planRecovery(id, source),
                plan -> task.result.complete(placed(plan))));
  }

  /** A shard has no lasting learners, and a move's target stays only if it is the source. */
  private RecoveryPlan placed(RecoveryPlan plan) {
    Placement shard = cluster.catalog().live(plan.group());
    List<Long> voters =
        plan.voters().stream()
            .filter(host -> host == plan.source() || shard.replicas().contains(host))
            .toList();
    // The source may have missed an earlier recovery, whose indexes must not be used again either.
    Founding recorded = foundingOf(plan.group());
    Founding superseded = recorded.supersedes(plan.superseded()) ? recorded : plan.superseded();
    return new RecoveryPlan(
        plan.group(),
        plan.source(),
        superseded,
        plan.replicas(),
        plan.unreachable(),
        voters,
        List.of());
  }

  private Founding foundingOf(long id) {
    return cluster.catalog().inventory(id).configuration().founding();
  }

  CompletableFuture<Founding> recover(RecoveryPlan plan) {
    if (plan.group() == ShardConstants.CATALOG_GROUP) {
      return cluster.host().recover(plan);
    }
    return withCatalog(
        plan.group(),
        task -> {
          task.mayHaveEffect = true;
          task.then(cluster.host().recover(plan), founding -> record(task, plan, founding));
        });
  }

  private void record(Dispatcher.Task<Founding> task, RecoveryPlan plan, Founding founding) {
    long id = plan.group();
    Configuration first =
        new Configuration(founding, new EntryId(0, founding.index()), plan.voters());
    var _ = cluster.report(new Change.Recovered(id, first, plan.voters()));
    BooleanSupplier timeout = cluster.timeout();
    task.await(
        id,
        () -> foundingOf(id).equals(founding) || timeout.getAsBoolean(),
        () -> {
          if (!foundingOf(id).equals(founding)) {
            throw new OutcomeUnknownException(
                "host %s has recovered shard %s, but the catalog has not recorded that; check the shard, and repeat the call"
                    .formatted(plan.source(), id));
          }
          task.result.complete(founding);
        });
  }

  private <T> CompletableFuture<T> withCatalog(long id, Consumer<Dispatcher.Task<T>> step) {
    if (cluster.node().status().leader() == 0) {
      return CompletableFuture.failedFuture(
          new ShardException(
              ShardException.Reason.NO_QUORUM,
              "recovering shard "
                  + id
                  + " needs the catalog, which has no leader; start its hosts, or recover the catalog first (no-quorum: run 'balsa-admin status', or see docs/4-operate/runbook.md#no-quorum)"));
    }
    return calls.withInventory(
        task -> {
          cluster.catalog().live(id);
          step.accept(task);
        });
  }
}
