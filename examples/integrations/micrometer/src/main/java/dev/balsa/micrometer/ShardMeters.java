// SPDX-License-Identifier: Apache-2.0
package dev.balsa.micrometer;

import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The gauges for what only the catalog knows. Safe for any thread. */
@NullMarked
final class ShardMeters {
  private final Shards<?, ?, ?> shards;
  private final AtomicBoolean isListing = new AtomicBoolean();
  private volatile List<ShardInfo> listed = List.of();
  private volatile Set<Long> copies = Set.of();

  ShardMeters(Shards<?, ?, ?> shards) {
    this.shards = shards;
  }

  void register(MeterSet meters) {
    meters.gauge(
        "shards_lost",
        "Shards of the cluster that have no replica with data",
        () -> count(this::isLost));
    meters.gauge(
        "shards_with_problems",
        "Shards of the cluster that report a problem",
        () -> count(shard -> !shard.problem().isEmpty()));
    meters.gauge(
        "shard_replicas_down",
        "Replicas on this host that cannot start, or have failed, halted or stopped",
        () -> shards.localProblems().size());
  }

  private boolean isLost(ShardInfo shard) {
    return shard.phase() == ShardInfo.Phase.LOST && !copies.contains(shard.id());
  }

  /** A listing needs a quorum, for which a scrape must not wait. So it serves the next scrape. */
  private long count(Predicate<ShardInfo> which) {
    if (isListing.compareAndSet(false, true)) {
      var _ =
          shards
              .list()
              .thenAccept(
                  all -> {
                    copies = shards.unfinishedCopies().keySet();
                    listed = all;
                  })
              .whenComplete((done, failure) -> isListing.set(false));
    }
    return listed.stream().filter(which).count();
  }
}
