// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import static dev.balsa.raft.model.GatedFeature.PERMANENT_SERVICE_ID;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupException;
import dev.balsa.raft.backup.BackupInfo;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.spi.DurableStateMachine;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Restores one shard on this host. The catalog first records the new founding, so that two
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
  private static final int MAX_NAMED_SHARDS = 20;

  CompletableFuture<ShardInfo> restore(
      long id, Backup backup, Set<Long> stoppedHosts, RestoreOptions options) {
    return calls.withInventory(
        task -> {
          if (replacesAfterInterruption(id, options)) {
            task.then(
                storedFounding(id),
                stored -> begin(task, id, backup, stoppedHosts, options, stored));
          } else {
            begin(task, id, backup, stoppedHosts, options, Founding.NONE);
          }
        });
  }

  /** Whether an earlier attempt is unfinished, and the operator has given up the replicas' data. */
  private boolean replacesAfterInterruption(long id, RestoreOptions options) {
    return cluster.catalog().restorerOf(id) != 0
        || (options.isReplacing() && cluster.catalog().inventory(id).configuration().isAnnounced());
  }

  /** The founding of this host's replica, which an earlier attempt may have stopped. */
  CompletableFuture<Founding> storedFounding(long id) {
    return RunningHost.of(cluster.host())
        .inspect(id, Long.MAX_VALUE)
        .thenApply(found -> found.map(log -> log.membership().founding()).orElse(Founding.NONE))
        .exceptionally(unreadable -> runningFounding(id));
  }

  private void begin(
      Dispatcher.Task<ShardInfo> task,
      long id,
      Backup backup,
      Set<Long> stoppedHosts,
      RestoreOptions options,
      Founding stored) {
    Placement shard = cluster.catalog().known(id);
    Inventory inventory = cluster.catalog().inventory(id);
    Configuration recorded = inventory.configuration();
    BackupPart part = suitablePart(id, backup);
    requireOwn(part, recorded.founding(), options);
    requireUndivided(backup.info(), part, options);
    Founding founding = successor(recorded, stored, Math.max(part.index(), options.floorIndex()));
    Runnable copy =
        () ->
            task.then(
                reconciler.whileStopped(id, () -> copy(id, backup, founding)),
                done -> awaitServing(task, id, founding));
    if (shard.phase() == Phase.DELETED
        || cluster.catalog().restorerOf(id) != 0
        || (options.isReplacing() && !cluster.isLost(id))) {
      requireReplaceable(id, shard, stoppedHosts, founding);
      Change replace =
          new Change.Replace(
              id,
              shard.operation(),
              recorded,
              founding,
              nextHosts(id, wantedHosts(shard, recorded)),
              cluster.self());
      calls.propose(task, replace, none -> awaitStopped(task, id, founding, copy));
    } else {
      requireLost(id, shard, stoppedHosts);
      Change restore =
          new Change.Restore(
              id,
              shard.operation(),
              recorded,
              inventory.empty(),
              founding,
              nextHosts(id, shard.replicas()));
      calls.propose(task, restore, none -> copy.run());
    }
  }

  /** Refuses the data of another service, or of an earlier shard with this id. */
  private void requireOwn(BackupPart part, Founding shard, RestoreOptions options) {
    BackupPart.Source source = part.source();
    Membership catalog = cluster.members();
    boolean isForeign = source.service() != 0 && source.service() != catalog.originId();
    // Below feature level 4 an id changes with each founding, so a difference may prove nothing.
    boolean isCertain =
        source.isPermanent()
            || isFirst(catalog.founding())
            || part.clusterId() == cluster.host().clusterId();
    if (options.service() != 0 && source.service() != 0 && options.service() != source.service()) {
      throw Catalog.invalid(
          "the backup is of service %s, not of service %016x; use another backup"
              .formatted(source.serviceText(), options.service()));
    } else if (options.service() != 0 || (!shard.isNone() && source.origin() == shard.id())) {
      return;
    } else if (isForeign && isCertain) {
      throw Catalog.invalid(
          "the backup is of service %s, and this is service %016x; use a backup of this service, or name the other with --service or RestoreOptions.ofService"
              .formatted(source.serviceText(), catalog.originId()));
    } else if (source.origin() != 0 && isFirst(shard)) {
      throw Catalog.invalid(
          "the backup holds another shard that also had the id %s; use a backup from after this one was created, or confirm it with --service %s or RestoreOptions.ofService"
              .formatted(part.group(), source.serviceText()));
    } else if (isForeign || source.service() == 0) {
      throw Catalog.invalid(
          "cannot check that the backup (service id %s) is of this service, %016x; if it is, confirm that with %s"
              .formatted(source.serviceText(), catalog.originId(), confirmationOf(part)));
    }
  }

  /**
   * Refuses a backup that may be from before the shard was divided. The restored shard would own
   * the keys that have gone to its copies again, and both would serve them.
   */
  private void requireUndivided(BackupInfo backup, BackupPart part, RestoreOptions options) {
    // The catalog does not record a copy's source, and a copy that was recovered is no longer
    // marked. But a copy begins in a later generation than its source is in, and never goes back.
    long generation = Founding.generationOf(part.index());
    Catalog catalog = cluster.catalog();
    List<Long> suspects =
        catalog.shards.keySet().stream()
            .filter(id -> backup.part(id).isEmpty() && !backup.omitted().contains(id))
            .filter(id -> catalog.known(id).phase() != Phase.DELETED)
            .filter(id -> generationOf(id) > generation)
            .limit(MAX_NAMED_SHARDS)
            .toList();
    if (!suspects.isEmpty() && options.service() == 0) {
      throw Catalog.invalid(
          "shard %s may have been divided since this backup, which lacks the copied, recovered or restored shards %s, and two shards would then own the same keys; use a later backup of the whole service, or confirm that it was not divided since with %s"
              .formatted(part.group(), suspects, confirmationOf(part)));
    }
  }

  private long generationOf(long shard) {
    return Founding.generationOf(
        cluster.catalog().inventory(shard).configuration().founding().index());
  }

  /** How the operator accepts a backup that this host cannot check. */
  private String confirmationOf(BackupPart part) {
    long service = part.source().service();
    return "--service %016x or RestoreOptions.ofService"
        .formatted(service != 0 ? service : cluster.members().originId());
  }

  /** Whether the group began empty with this founding, whose id is then its origin. */
  private static boolean isFirst(Founding founding) {
    return founding.index() == 1;
  }

  private void requireReplaceable(
      long id, Placement shard, Set<Long> stoppedHosts, Founding founding) {
    // Such a host could go on serving the old data beside the restored shard.
    List<Long> unconfirmed =
        Stream.concat(
                shard.hosts().stream(),
                shard.obsolete().keySet().stream().filter(host -> shard.phase() == Phase.DELETED))
            .filter(
                host ->
                    cluster.members().contains(host)
                        && !cluster.host().isReachable(host)
                        && !stoppedHosts.contains(host))
            .sorted()
            .toList();
    if (!unconfirmed.isEmpty()) {
      throw Catalog.invalid(
          "the unreachable hosts %s may still run shard %s; start them, or confirm that they are stopped"
              .formatted(unconfirmed, id));
    }
    Founding running = runningFounding(id);
    // The restore would stop all replicas, and then be unable to replace them.
    if (shard.phase() == Phase.CREATING
        || (!running.isNone() && !cluster.isLost(id) && !founding.supersedes(running))) {
      throw new ShardException(
          ShardException.Reason.BUSY,
          "the catalog has not recorded the founding of shard "
              + id
              + "; wait for its leader, or delete the shard and restore it then");
    }
  }

  private Founding runningFounding(long id) {
    Shards.Replica<?, ?> own = replicas.get(id);
    return own == null ? Founding.NONE : own.node().status().membership().founding();
  }

  /** A deleted shard gets as many replicas as it had: here, and on its former hosts. */
  private List<Long> wantedHosts(Placement shard, Configuration recorded) {
    if (shard.phase() != Phase.DELETED) {
      return shard.hosts();
    }
    return Stream.concat(
            Stream.of(cluster.self()),
            recorded.members().stream().filter(cluster.host()::isReachable))
        .distinct()
        .limit(Math.max(1, recorded.members().size()))
        .toList();
  }

  private void awaitStopped(
      Dispatcher.Task<ShardInfo> task, long id, Founding founding, Runnable next) {
    BooleanSupplier timeout = cluster.timeouts(2);
    task.await(
        id,
        () -> {
          requireCurrent(id, founding);
          Set<Long> stopped = cluster.catalog().inventory(id).empty();
          List<Long> running =
              cluster.catalog().known(id).hosts().stream()
                  .filter(host -> host != cluster.self() && !stopped.contains(host))
                  .toList();
          if (!running.isEmpty() && timeout.getAsBoolean()) {
            throw new OutcomeUnknownException(
                "shard %s stays lost until its restore is repeated: hosts %s have not stopped their replicas; if they are down, confirm that they are stopped"
                    .formatted(id, running));
          }
          return running.isEmpty();
        },
        () -> task.then(saveState(id), done -> next.run()));
  }

  /** A current snapshot is easier to use than the log that is set aside with an older one. */
  private CompletableFuture<?> saveState(long id) {
    Shards.Replica<?, ?> own = replicas.get(id);
    return own == null
        ? CompletableFuture.completedFuture(true)
        : own.node().takeSnapshot().handle((index, failure) -> true);
  }

  BackupPart suitablePart(long id, Backup backup) {
    BackupPart part =
        backup
            .info()
            .part(id)
            .orElseThrow(() -> Catalog.invalid(backup + " does not hold shard " + id));
    int supported = cluster.catalog().supportedVersion();
    // Hosts can be rolled back to the catalog's level, and could not read data of a higher one.
    int level =
        Math.max(
            part.featureLevel(), part.source().isPermanent() ? PERMANENT_SERVICE_ID.level() : 0);
    if (level > cluster.members().featureLevel()
        || part.applicationVersion() > Math.min(supported, cluster.node().applicationVersion())) {
      throw Catalog.invalid(
          "the backup has feature level %s and application version %s, and this cluster has level %s and version %s; upgrade and raise it first"
              .formatted(
                  level,
                  part.applicationVersion(),
                  cluster.members().featureLevel(),
                  cluster.node().applicationVersion()));
    }
    Shards.Replica<?, ?> own = replicas.get(id);
    if (part.isDurable()
        && (cluster.host().machineDirectory().isEmpty()
            || (own != null && !(own.machine() instanceof DurableStateMachine)))) {
      throw Catalog.invalid(
          "the backup holds a database, and shard %s is in memory; use a backup of this service"
              .formatted(id));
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
          "shard %s is not lost: hosts %s hold its data. If it has no quorum, recover it instead; to give up that data, pass --replace or RestoreOptions.replacing"
              .formatted(id, reachable));
    } else if (!stoppedHosts.containsAll(holders)) {
      throw Catalog.invalid(
          "shard %s is on hosts %s, and the unreachable hosts %s may still have its data; start them, or confirm that they are stopped"
              .formatted(id, shard.replicas(), holders));
    }
  }

  private List<Long> nextHosts(long id, List<Long> wanted) {
    List<Long> hosts =
        wanted.stream()
            .filter(host -> cluster.hostIds().contains(host) && cluster.host().isReachable(host))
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

  Founding successor(Configuration recorded, Founding stored, long floor) {
    long seed =
        cluster.host().self().incarnation() ^ RunningNode.of(cluster.node()).clock().nanoTime();
    // The catalog has no founding for a shard that was lost before its leader could report one.
    Founding old = recorded.founding().isNone() ? new Founding(seed | 1, 1) : recorded.founding();
    // A shard that a restored cluster's backup left out has never reached that cluster's indexes.
    long highest = Math.max(recorded.id().index(), cluster.members().founding().index());
    // After several unfinished attempts, the recorded founding no longer names the replicas' one.
    return old.successor(Math.max(floor, highest), seed, stored);
  }

  private CompletableFuture<?> copy(long id, Backup backup, Founding founding) {
    requireCurrent(id, founding);
    return RunningHost.of(cluster.host())
        .restoreGroup(id, backup, founding)
        .exceptionally(
            failure -> {
              boolean isOccupied =
                  failure instanceof BackupException refusal
                      && refusal.reason() == BackupException.Reason.TARGET_NOT_EMPTY;
              String how = isOccupied ? " with --replace or RestoreOptions.replacing" : "";
              throw new OutcomeUnknownException(
                  "shard %s stays lost until its restore is repeated%s: %s"
                      .formatted(id, how, failure));
            });
  }

  private void requireCurrent(long id, Founding founding) {
    if (cluster.catalog().known(id).phase() == ShardInfo.Phase.DELETED
        || !cluster.catalog().inventory(id).configuration().founding().equals(founding)) {
      throw overtaken(id, "restore");
    }
  }

  /** Not retryable: a repeat would overtake the other call in turn, and neither would finish. */
  static OutcomeUnknownException overtaken(long id, String call) {
    return new OutcomeUnknownException(
        "another operation on shard %s has overtaken this %s; wait for that one, and check the shard"
            .formatted(id, call),
        "OUTCOME_UNKNOWN",
        /* isRetryable= */ false);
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
