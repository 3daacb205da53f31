// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the moves of a {@link HostReplacement} that have stalled. While a target advances, it
 * repeats {@link Change.Joined}, which changes no state, to show that to the catalog's leader.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class MoveWatch {
  private static final int REPORTS_PER_LIMIT = 4;

  /** The catalog does not record who began a move, so only the leader of that time knows. */
  private enum Origin {
    REPLACEMENT,
    OPERATOR,
    UNKNOWN
  }

  private record Watch(long operation, Origin origin, long idleMillis) {}

  private final Cluster cluster;
  private final Catalog catalog;
  private final Silence silence;
  private final long limitMillis;
  private final Map<Long, Watch> watches = new TreeMap<>();

  /** By shard: how far this host, as a target, was at its last report. */
  private final Map<Long, Long> positions = new TreeMap<>();

  private long reportedAt;
  private long term;

  MoveWatch(Cluster cluster, Silence silence, long limitMillis) {
    this.cluster = cluster;
    this.catalog = cluster.catalog();
    this.silence = silence;
    this.limitMillis = limitMillis;
    this.reportedAt = cluster.dispatcher().millis();
  }

  void update(long elapsedMillis) {
    long serving = RunningNode.of(cluster.node()).servingTerm();
    watches.keySet().retainAll(catalog.moving);
    positions.keySet().retainAll(catalog.moving);
    boolean mayReport =
        cluster.dispatcher().millis() - reportedAt >= limitMillis / REPORTS_PER_LIMIT;
    reportedAt = mayReport ? cluster.dispatcher().millis() : reportedAt;
    for (long id : catalog.moving) {
      Placement shard = catalog.known(id);
      Watch last = watches.get(id);
      if (last == null || last.operation() != shard.operation()) {
        Origin origin = serving != 0 && serving == term ? Origin.OPERATOR : Origin.UNKNOWN;
        last = new Watch(shard.operation(), origin, 0);
      }
      // Without a quorum no target could advance.
      boolean isIdle = !catalog.advanced.contains(id) && cluster.hasQuorum(id, shard.replicas());
      long idleMillis = isIdle ? last.idleMillis() + elapsedMillis : 0;
      watches.put(id, new Watch(last.operation(), last.origin(), idleMillis));
      if (mayReport && shard.phase() == Phase.CATCHING_UP && shard.move().to() == cluster.self()) {
        cluster.host().find(id).ifPresent(node -> maybeReportProgress(shard, node));
      }
    }
    catalog.advanced.clear();
    term = serving;
  }

  private void maybeReportProgress(Placement shard, RaftNode<?> node) {
    Long position = node.status().appliedIndex() + RunningNode.of(node).snapshotAdvances();
    if (!position.equals(positions.put(node.group(), position))) {
      var _ =
          cluster.report(
              new Change.Joined(node.group(), shard.operation(), shard.move().incarnation()));
    }
  }

  void onStarted(long id, long operation) {
    watches.put(id, new Watch(operation, Origin.REPLACEMENT, 0));
  }

  /** How many moves from this host can advance. The others must not hold up further work. */
  long activeFrom(long host) {
    return catalog.moving.stream()
        .filter(id -> catalog.known(id).move().from() == host)
        .filter(id -> cluster.hasQuorum(id, catalog.known(id).replicas()))
        .map(watches::get)
        .filter(watch -> watch == null || watch.idleMillis() < limitMillis)
        .count();
  }

  /**
   * Whether the move is to be cancelled. The limit doubles with each failed attempt, so that a step
   * that shows no progress, such as opening a large database, finishes in the end.
   */
  boolean hasStalled(long id, int failedAttempts) {
    Placement shard = catalog.known(id);
    Watch watch = watches.get(id);
    return watch != null
        && watch.operation() == shard.operation()
        && (shard.phase() == Phase.JOINING || shard.phase() == Phase.CATCHING_UP)
        && isReplacement(id, watch.origin())
        && (silence.millisOf(shard.move().to()) >= limitMillis
            || watch.idleMillis() >= Math.scalb((double) limitMillis, failedAttempts));
  }

  /** An earlier leader's move counts only if it does just what a replacement would do. */
  private boolean isReplacement(long id, Origin origin) {
    long from = catalog.known(id).move().from();
    return origin == Origin.REPLACEMENT
        || (origin == Origin.UNKNOWN
            && silence.millisOf(from) >= limitMillis
            && !catalog.draining.contains(from)
            && catalog.inventory(id).steps().isEmpty());
  }
}
