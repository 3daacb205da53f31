// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Restores one lost shard on this host. The catalog first records the new founding, so that two
 * restores, or a restore and a returning replica, never both serve. The shard stays lost until the
 * new founding's leader reports, so an interrupted restore can be repeated on any of its hosts.
 *
 * <p><b>Threads.</b> Any; the steps run on the {@link Dispatcher}.
 */
@NullMarked
record ShardRestore(
    Cluster cluster,
    Administration calls,
    LocalReplicas<?, ?> replicas,
    ReplicaReconciler<?, ?> reconciler) {
  CompletableFuture<ShardInfo> restore(long id, Backup backup, Set<Long> stoppedHosts) {
    return calls.withInventory(
        "restoring a shard",
        task -> {
          Placement shard = cluster.catalog().live(id);
          Inventory inventory = cluster.catalog().inventory(id);
          BackupPart part = suitablePart(id, backup);
          requireLost(id, shard, stoppedHosts);
          Founding founding = successor(inventory.configuration(), part);
          calls.propose(
              task,
              new Change.Restore(
                  id,
                  shard.operation(),
                  inventory.configuration(),
                  inventory.empty(),
                  founding,
                  nextHosts(id, shard)),
              none ->
                  task.then(
                      reconciler.whileStopped(id, () -> copy(id, backup, founding)),
                      done -> awaitServing(task, id, founding)));
        });
  }

  private BackupPart suitablePart(long id, Backup backup) {
    BackupPart part =
        backup
            .info()
            .part(id)
            .orElseThrow(() -> Catalog.invalid(backup + " does not hold shard " + id));
    int supported = cluster.catalog().supportedVersion();
    if (part.featureLevel() > RaftHost.supportedFeatureLevel()
        || part.applicationVersion() > Math.min(supported, cluster.node().applicationVersion())) {
      throw Catalog.invalid(
          "the backup has feature level %s and application version %s, and this cluster has level %s and version %s; upgrade it first"
              .formatted(
                  part.featureLevel(),
                  part.applicationVersion(),
                  RaftHost.supportedFeatureLevel(),
                  cluster.node().applicationVersion()));
    }
    return part;
  }

  /** A replica that has the data has later writes than any backup. */
  private void requireLost(long id, Placement shard, Set<Long> stoppedHosts) {
    if (cluster.isLost(id)) {
      return;
    }
    List<Long> holders = cluster.holders(id);
    List<Long> reachable = holders.stream().filter(cluster.host()::isReachable).toList();
    if (!reachable.isEmpty()) {
      throw Catalog.invalid(
          "shard %s is not lost: hosts %s hold its data. If it has no quorum, recover it instead"
              .formatted(id, reachable));
    } else if (!stoppedHosts.containsAll(holders)) {
      throw Catalog.invalid(
          "shard %s is on hosts %s, and the unreachable hosts %s may still have its data; start them, or confirm that they are stopped"
              .formatted(id, shard.replicas(), holders));
    }
  }

  private List<Long> nextHosts(long id, Placement shard) {
    List<Long> hosts =
        shard.replicas().stream()
            .filter(host -> cluster.members().contains(host) && cluster.host().isReachable(host))
            .toList();
    if (!hosts.isEmpty() && !hosts.contains(cluster.self())) {
      throw new ShardException(
          ShardException.Reason.NOT_HERE,
          "restore shard %s on one of its hosts %s".formatted(id, hosts),
          cluster.describeHosts(hosts));
    } else if (hosts.isEmpty()
        && (replicas.leftovers.stored.contains(id) || cluster.host().find(id).isPresent())) {
      throw Catalog.invalid(
          "host %s stores another replica of shard %s; reinstate or discard it, or use another host"
              .formatted(cluster.self(), id));
    }
    return hosts.isEmpty() ? List.of(cluster.self()) : hosts;
  }

  private Founding successor(Configuration recorded, BackupPart part) {
    long seed = cluster.host().self().incarnation() ^ cluster.node().clock().nanoTime();
    // The catalog has no founding for a shard that was lost before its leader could report one.
    Founding old = recorded.founding().isNone() ? new Founding(seed | 1, 1) : recorded.founding();
    return old.successor(Math.max(part.index(), recorded.id().index()), seed);
  }

  private CompletableFuture<?> copy(long id, Backup backup, Founding founding) {
    requireCurrent(id, founding);
    return cluster
        .host()
        .restoreGroup(id, backup, founding)
        .exceptionally(
            failure -> {
              throw new OutcomeUnknownException(
                  "shard %s stays lost until its restore is repeated: %s".formatted(id, failure));
            });
  }

  private void requireCurrent(long id, Founding founding) {
    if (cluster.catalog().known(id).phase() == ShardInfo.Phase.DELETED
        || !cluster.catalog().inventory(id).configuration().founding().equals(founding)) {
      throw new OutcomeUnknownException(
          "another operation on shard " + id + " has overtaken this restore; check the shard");
    }
  }

  private void awaitServing(Dispatcher.Task<ShardInfo> task, long id, Founding founding) {
    task.await(
        id,
        () -> {
          requireCurrent(id, founding);
          String problem = replicas.problems().get(id);
          if (problem != null) {
            throw new OutcomeUnknownException(
                "shard %s is restored on host %s, but its replica %s; correct that, or repeat the restore"
                    .formatted(id, cluster.self(), problem));
          }
          return replicas.serving.containsKey(id);
        },
        () -> task.result.complete(cluster.describe(id)));
  }
}
