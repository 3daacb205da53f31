// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.shard.Leftover.Verdict;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls by which the operator lists unexpected replicas and decides about one.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
record LeftoverCalls(Cluster cluster, Administration calls, Leftovers local) {
  List<UnexpectedReplica> list() {
    return cluster.keepsInventory()
        ? cluster.catalog().inventories.keySet().stream()
            .flatMap(id -> cluster.unexpected(id).stream())
            .toList()
        : local.describe();
  }

  CompletableFuture<@Nullable Void> discard(long id, long host) {
    return calls.<@Nullable Void>whenCurrent(
        task -> {
          if (!cluster.keepsInventory()
              && host == cluster.self()
              && local.logs.containsKey(id)
              && cluster.host().find(id).isEmpty()) {
            task.mayHaveEffect = true;
            task.then(local.delete(id), done -> task.result.complete(null));
            return;
          }
          BooleanSupplier timeout = cluster.timeout();
          calls.propose(
              task,
              new Change.Decided(id, host, require(id, host).report(), Verdict.DISCARDED),
              none ->
                  task.await(
                      id,
                      () ->
                          !cluster.catalog().inventory(id).leftovers().containsKey(host)
                              || timeout.getAsBoolean(),
                      () -> task.result.complete(null)));
        });
  }

  CompletableFuture<ShardInfo> reinstate(long id, long host) {
    return calls.withInventory(
        "reinstateReplica",
        task -> {
          Leftover leftover = require(id, host);
          if (leftover.verdict().deletes() || leftover.copy().last().index() == 0) {
            throw Catalog.invalid(
                "the replica of shard %s on host %s is empty or being deleted; choose another"
                    .formatted(id, host));
          }
          Placement shard = cluster.catalog().shards.get(id);
          Configuration chosen = leftover.copy().configuration();
          Configuration recorded = cluster.catalog().inventory(id).configuration();
          // Unless the catalog is merely behind, the placed replicas have another history, and the
          // two must not mix.
          List<Long> rivals =
              shard == null || (chosen.isNewerThan(recorded) && !recorded.supersedes(chosen))
                  ? List.of()
                  : shard.hosts();
          List<Long> hosts =
              cluster.hostIds().stream()
                  .filter(
                      each ->
                          each == host
                              || (chosen.members().contains(each) && !rivals.contains(each)))
                  .toList();
          calls.propose(
              task,
              new Change.Corrected(id, shard == null ? 0 : shard.operation(), chosen, hosts),
              none -> task.result.complete(cluster.describe(id)));
        });
  }

  private Leftover require(long id, long host) {
    Leftover leftover = cluster.catalog().inventory(id).leftovers().get(host);
    if (leftover == null) {
      throw Catalog.invalid(
          "host %s has reported no unexpected replica of shard %s; %s"
              .formatted(
                  host,
                  id,
                  cluster.keepsInventory()
                      ? "see unexpectedReplicas"
                      : "below feature level 3, make this call on the host that stores it"));
    }
    return leftover;
  }
}
