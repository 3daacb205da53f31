// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.node.Members;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.shard.ShardException.Reason;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a stored group the first shard of a new catalog: adds its learners as hosts, adopts it, and
 * raises the catalog to its application version. Every step is derived from the catalog and is safe
 * to repeat, so any host can take it, also after a crash.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}, except for {@link #isPending} and {@link
 * #refusal}.
 */
@NullMarked
final class Conversion implements Dispatcher.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(ShardConstants.LOGGER_NAME);
  private static final long RETRY_MILLIS = 200;
  private static final long WARNING_MILLIS = TimeUnit.SECONDS.toMillis(10);

  /** The id of the group; 0 if there is none to convert. */
  final long group;

  private final Cluster cluster;
  private final Administration administration;
  private volatile boolean isPending;
  private boolean isInFlight;
  private boolean hasStepped;
  private long retryAt;
  private long warnAt;
  private String lastFailure = "";

  Conversion(Cluster cluster, Administration administration, long group) {
    this.cluster = cluster;
    this.administration = administration;
    this.group = group;
    this.isPending = group != 0;
    this.retryAt = cluster.dispatcher().millis();
    this.warnAt = retryAt + WARNING_MILLIS / 2;
  }

  boolean isPending() {
    return isPending;
  }

  ShardException refusal() {
    return new ShardException(
        Reason.BUSY,
        "group %s is being converted to a shard; try again. If this lasts, see the log of host %s"
            .formatted(group, cluster.self()));
  }

  @Override
  public int run(Set<Long> changedShards, boolean isPoll) {
    if (!isPending) {
      return 0;
    }
    Placement shard = cluster.catalog().shards.get(group);
    boolean isAdopted = shard != null && shard.phase() != Phase.CREATING;
    int version = shard == null || shard.phase() == Phase.DELETED ? 0 : shard.version();
    if (isAdopted && version <= cluster.node().applicationVersion()) {
      isPending = false;
      if (hasStepped) {
        LOG.info("group {} is now a shard, at application version {}", group, version);
      }
      return 0;
    }
    long now = cluster.dispatcher().millis();
    if (now - warnAt >= 0) {
      warnAt = now + WARNING_MILLIS;
      LOG.warn("the conversion of group {} to a shard {}", group, obstacle(shard));
    }
    // Not only on the leader, whose copy of the group may be empty or lack a later member.
    boolean mayStep =
        cluster.node().status().leader() != 0 && cluster.members().contains(cluster.self());
    if (mayStep && !isInFlight && now - retryAt >= 0) {
      isInFlight = true;
      hasStepped = true;
      // No higher than the group's version: the operator has not asked for its migrations.
      CompletableFuture<?> step =
          isAdopted ? cluster.node().raiseApplicationVersion(version) : adopt();
      cluster.dispatcher().then(step, (result, failure) -> onEnd(failure));
    }
    return 1;
  }

  private void onEnd(@Nullable Throwable failure) {
    isInFlight = false;
    retryAt = cluster.dispatcher().millis() + RETRY_MILLIS;
    lastFailure = failure == null ? "" : String.valueOf(RaftException.from(failure).getMessage());
  }

  private CompletableFuture<?> adopt() {
    return RunningHost.of(cluster.host())
        .inspect(group, Long.MAX_VALUE)
        .thenCompose(
            stored ->
                adopt(
                    stored
                        .orElseThrow(() -> Catalog.invalid("this host stores no group " + group))
                        .membership()
                        .members()));
  }

  /** No host would run the replica of a member that the catalog lacks. */
  private CompletableFuture<?> adopt(List<Member> members) {
    CompletableFuture<?> added = CompletableFuture.completedFuture(true);
    for (Member member : members) {
      if (!cluster.members().contains(member.id())) {
        added =
            added.thenCompose(
                done -> administration.addHost(member.id(), Members.addressOf(member)));
      }
    }
    List<Long> hosts = members.stream().map(Member::id).toList();
    return added.thenCompose(done -> administration.create(group, hosts, true));
  }

  private String obstacle(@Nullable Placement shard) {
    List<Long> down = cluster.unreachable(cluster.hostIds());
    if (!down.isEmpty()) {
      return "waits for hosts %s; start them with the sharded program".formatted(down);
    } else if (!cluster.members().contains(cluster.self())) {
      return "waits until the other hosts have founded the catalog and added this one; see their logs";
    } else if (cluster.node().status().leader() == 0) {
      return "waits until all of hosts %s run the sharded program on their own data; 'balsa-admin status' names those that do not"
          .formatted(cluster.voters());
    }
    return "is not finished: "
        + (lastFailure.isEmpty() && shard != null
            ? cluster.describe(group).problem()
            : lastFailure);
  }
}
