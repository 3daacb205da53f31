// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipChange;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The steps by which a shard's leader keeps the catalog and its group in agreement, and checks
 * leftovers.
 *
 * <p><b>Threads.</b> Chosen by a step of the {@link Dispatcher}, and run on any thread.
 */
@NullMarked
record InventorySteps(Cluster cluster, Placement shard, Inventory inventory, RaftNode<?> node) {
  /** The step to run once the leadership and the placement are confirmed; null if there is none. */
  @Nullable Supplier<CompletableFuture<?>> next(Status status) {
    long id = node.group();
    Membership members = status.membership();
    Configuration own = Configuration.of(members);
    Configuration recorded = inventory.configuration();
    if (own.supersedes(recorded)) {
      return () -> cluster.report(new Change.Recovered(id, own, own.members()));
    }
    // Only an offline recovery leaves a leader with another founding. It is recorded also during a
    // move, or the replicas that join would be stopped as unrelated.
    if (shard.isMoving()
        && !recorded.founding().isNone()
        && own.founding().id() != recorded.founding().id()) {
      return () -> cluster.report(new Change.Configured(id, shard.operation(), own));
    }
    // In these phases only a restore leaves a member outside the placement.
    boolean isStable = shard.phase() == Phase.READY || shard.phase() == Phase.JOINING;
    List<Long> extra =
        own.members().stream().filter(host -> !shard.replicas().contains(host)).toList();
    if (isStable && (!extra.isEmpty() || shard.lacksPromotion(members))) {
      List<Long> hosts =
          cluster.hostIds().stream()
              .filter(host -> extra.contains(host) ? members.isVoter(host) : members.contains(host))
              .toList();
      if (own.isNewerThan(recorded) && !shard.replicas().containsAll(hosts)) {
        return () -> cluster.report(new Change.Corrected(id, shard.operation(), own, hosts));
      }
      return () -> followPlacement(members, extra);
    }
    if (isStable
        && (!own.founding().equals(recorded.founding())
            || recorded.isAnnounced()
            || (own.members().equals(shard.replicas())
                && !own.members().equals(recorded.members())))) {
      return () -> cluster.report(new Change.Configured(id, shard.operation(), own));
    }
    Map.Entry<Long, Leftover> pending = inventory.pending().orElse(null);
    if (pending == null) {
      return null;
    }
    // An entry that is not committed may yet be truncated.
    long compared = Math.min(pending.getValue().copy().last().index(), status.last().index());
    return compared <= Math.min(status.hardState().commit(), status.durableIndex())
        ? () -> check(pending.getKey(), pending.getValue())
        : null;
  }

  private CompletableFuture<?> followPlacement(Membership members, List<Long> extra) {
    MembershipChange change = MembershipChange.none().expecting(members.id());
    for (long host : extra) {
      change = change.remove(host);
    }
    return node.changeMembership(
        shard.lacksPromotion(members) ? change.promote(shard.move().to()) : change);
  }

  private CompletableFuture<?> check(long host, Leftover leftover) {
    return RunningHost.of(cluster.host())
        .inspect(node.group(), leftover.copy().last().index())
        .thenApply(
            log ->
                leftover
                    .copy()
                    .compareWith(log.orElseThrow(), host, shard.obsolete().containsKey(host)))
        .thenCompose(
            verdict ->
                cluster.report(new Change.Decided(node.group(), host, leftover.report(), verdict)));
  }
}
