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
record LeftoverCalls(Cluster cluster, Administration calls) {
  List<UnexpectedReplica> list() {
    return cluster.catalog().inventories.keySet().stream()
        .flatMap(id -> cluster.unexpected(id).stream())
        .toList();
  }

  CompletableFuture<@Nullable Void> discard(long id, long host) {
    return calls.<@Nullable Void>withInventory(
        task -> {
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
          "host %s has reported no unexpected replica of shard %s; see unexpectedReplicas"
              .formatted(host, id));
    }
    return leftover;
  }
}
