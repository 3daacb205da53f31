// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.context.StoredLog;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this host's stopped replicas that the catalog does not expect, and deletes them once that
 * is proved safe or the operator has asked for it. No other class deletes a replica.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class Leftovers {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);

  /**
   * The groups that were stored at the start or have run as a replica since, and are not deleted.
   */
  final Set<Long> stored;

  /** The logs of the leftovers. */
  final Map<Long, StoredLog> logs = new TreeMap<>();

  private final Set<Long> announced = new TreeSet<>();
  private final Cluster cluster;
  private final RaftHost host;

  Leftovers(Cluster cluster) {
    this.cluster = cluster;
    this.host = cluster.host();
    this.stored = new TreeSet<>(host.storedGroups());
    stored.removeIf(id -> id < 1 || id >= ShardConstants.CATALOG_GROUP);
  }

  static String problem(String reason) {
    return "an unexpected replica is stopped and kept ("
        + reason
        + "); call discardReplica or reinstateReplica";
  }

  /** Whether the catalog lists a leftover or an obsolete replica on this host. */
  boolean isListed(long id) {
    return obsoleteBy(id) != null || listed(id) != null;
  }

  private @Nullable Leftover listed(long id) {
    return cluster.catalog().inventory(id).leftovers().get(cluster.self());
  }

  private @Nullable Long obsoleteBy(long id) {
    Placement shard = cluster.catalog().shards.get(id);
    return shard == null ? null : shard.obsolete().get(cluster.self());
  }

  /** Reports that this host has no leftover. Null if the catalog lists none. */
  @Nullable CompletableFuture<?> withdraw(long id) {
    logs.remove(id);
    announced.remove(id);
    if (obsoleteBy(id) != null
        && cluster.catalog().known(id).phase() == Phase.DELETED
        && !host.isDeleted(id)
        && !host.storedGroups().contains(id)) {
      // The id gets its tombstone here too, and a database may have outlived its log.
      return delete(id);
    }
    return listed(id) == null
        ? reportCleaned(id)
        : cluster.report(new Change.Stored(id, cluster.self(), Optional.empty()));
  }

  private @Nullable CompletableFuture<?> reportCleaned(long id) {
    Long operation = obsoleteBy(id);
    return operation == null
        ? null
        : cluster.report(new Change.Cleaned(id, operation, cluster.self()));
  }

  /**
   * The next step for a stored replica that does not run; null if it has to wait.
   *
   * @param startIndex the catalog's commit index at some time after this process started
   */
  @Nullable CompletableFuture<?> next(long id, long startIndex) {
    StoredLog log = logs.get(id);
    if (host.isDeleted(id)) {
      return delete(id); // Its files may be left.
    } else if (log == null) {
      return RunningHost.of(host)
          .inspect(id, Long.MAX_VALUE)
          .thenAcceptAsync(
              found -> found.ifPresentOrElse(each -> logs.put(id, each), () -> stored.remove(id)),
              cluster.dispatcher()::execute);
    }
    Placement shard = cluster.catalog().shards.get(id);
    Leftover.Copy copy = Leftover.Copy.of(log, cluster.self());
    if (shard != null && shard.phase() == Phase.DELETED && isCoveredByDelete(id, shard, log)) {
      return delete(id);
    } else if (shard != null
        && obsoleteBy(id) != null
        && (shard.phase() == Phase.DELETED || !shard.owns(cluster.self(), log.membership()))) {
      return reportCleaned(id);
    }
    return cluster.keepsInventory() ? followVerdict(id, copy, startIndex) : null;
  }

  /** The user has deleted one founding, and not whatever else is stored under its id. */
  private boolean isCoveredByDelete(long id, Placement shard, StoredLog log) {
    Configuration deleted = cluster.catalog().inventory(id).configuration();
    Configuration own = Configuration.of(log.membership());
    if (log.last().index() <= 1 && shard.owns(cluster.self(), log.membership())) {
      return true; // It has no command, and its founding may never have been committed.
    } else if (!deleted.founding().isNone() && !own.founding().isNone()) {
      return own.founding().equals(deleted.founding()) || deleted.supersedes(own);
    }
    return obsoleteBy(id) != null
        && (shard.isAdopted()
            ? shard.confirmed().contains(cluster.self())
            : shard.owns(cluster.self(), log.membership()));
  }

  private @Nullable CompletableFuture<?> followVerdict(
      long id, Leftover.Copy copy, long startIndex) {
    Leftover listed = listed(id);
    // Since a verdict from before this start, the shard may have been restored from a backup.
    if (listed == null || listed.report() <= startIndex || !listed.copy().equals(copy)) {
      return cluster.catalog().removed.contains(cluster.self())
          ? null
          : cluster.report(new Change.Stored(id, cluster.self(), Optional.of(copy)));
    } else if (listed.verdict().deletes()) {
      return delete(id);
    } else if (listed.verdict().keeps() && announced.add(id)) {
      LOG.warn("shard {} on host {}: {}", id, cluster.self(), problem(listed.verdict().text));
    }
    return listed.verdict().keeps() ? reportCleaned(id) : null;
  }

  CompletableFuture<?> delete(long id) {
    // Forced, because a replica that was down has not seen its removal.
    return host.forceDeleteGroup(id)
        .thenRunAsync(
            () -> {
              stored.remove(id);
              logs.remove(id);
            },
            cluster.dispatcher()::execute);
  }
}
