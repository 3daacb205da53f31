// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.harness.network;

import dev.balsa.raft.harness.network.Network.Link;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The links that each network fault has cut, and how many messages each has affected. Faults
 * overlap, so a link is open only when none of them cuts it. Thread-safe.
 */
@NullMarked
public final class Interference {
  /** The network faults. */
  public enum Cause {
    PARTITION,
    LEADER_PARTITION,
    ISOLATION,
    LOSS,
    DUPLICATION
  }

  private final Map<Cause, Set<Link>> cuts = new ConcurrentHashMap<>();
  private final Map<Cause, Long> affected = new ConcurrentHashMap<>();

  Interference() {}

  void cut(Cause cause, Set<Link> links) {
    cuts.put(cause, Set.copyOf(links));
  }

  boolean isCut(Link link) {
    return cuts.values().stream().anyMatch(links -> links.contains(link));
  }

  /** Counts a message for each fault that cuts its link. */
  void countIfCut(Link link) {
    cuts.forEach(
        (cause, links) -> {
          if (links.contains(link)) {
            count(cause);
          }
        });
  }

  void count(Cause cause) {
    affected.merge(cause, 1L, Long::sum);
  }

  /** How many messages this fault has dropped, delayed or repeated since the last call. */
  public long drainCount(Cause cause) {
    Long count = affected.remove(cause);
    return count == null ? 0 : count;
  }
}
