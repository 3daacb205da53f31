// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.model.Founding;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks when this host last saw each unfinished copy advance.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class CopyProgress {
  /** Each attempt has a founding of its own. */
  private record Advance(Founding attempt, long atMillis) {}

  private final Cluster cluster;
  private final Map<Long, Advance> latest = new ConcurrentHashMap<>();

  CopyProgress(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Notices that an attempt has begun, or that the copy has ended. */
  void update(long id) {
    Founding attempt = cluster.catalog().inventory(id).configuration().founding();
    Advance last = latest.get(id);
    if (!cluster.isUnfinishedCopy(id)) {
      latest.remove(id);
    } else if (last == null || !last.attempt().equals(attempt)) {
      latest.put(id, new Advance(attempt, cluster.dispatcher().millis()));
    }
  }

  /** This host has stored the shard's backup, or has loaded its replica. */
  void onAdvanced(long id) {
    latest.computeIfPresent(
        id, (key, last) -> new Advance(last.attempt(), cluster.dispatcher().millis()));
  }

  /** See {@link Shards#unfinishedCopies}. */
  Map<Long, Duration> idleTimes() {
    Map<Long, Duration> found = new TreeMap<>();
    for (long id : cluster.catalog().inventories.keySet()) {
      if (cluster.isUnfinishedCopy(id)) {
        Advance last = latest.get(id);
        long millis = last == null ? 0 : cluster.dispatcher().millis() - last.atMillis();
        found.put(id, Duration.ofMillis(millis));
      }
    }
    return found;
  }
}
