// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.shard;

import dev.balsa.raft.node.impl.RunningNode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Measures how long each host has been silent. The catalog's leader goes by the answers that it
 * receives. A follower goes by its connections, so that a change of leader does not reset the time.
 *
 * <p><b>Threads.</b> A step of the {@link Dispatcher}.
 */
@NullMarked
final class Silence {
  /** Twice the longest pause between polls. A longer gap is this host's own pause. */
  private static final long MAX_GAP_MILLIS = 1_000;

  private final Cluster cluster;
  private final Map<Long, Long> millis = new TreeMap<>();
  private final Set<Long> heard = new TreeSet<>();
  private long polledAt;
  private long term;
  private long ledMillis;

  Silence(Cluster cluster) {
    this.cluster = cluster;
    this.polledAt = cluster.dispatcher().millis();
  }

  /** Returns the milliseconds that have counted since the last call. */
  long update() {
    long now = cluster.dispatcher().millis();
    // Without a leader, this host may be the one that is cut off.
    long elapsed =
        cluster.node().status().leader() == 0 ? 0 : Math.min(now - polledAt, MAX_GAP_MILLIS);
    polledAt = now;
    long serving = RunningNode.of(cluster.node()).servingTerm();
    ledMillis = serving != 0 && serving == term ? ledMillis + elapsed : 0;
    term = serving;
    List<Long> hosts = cluster.hostIds();
    millis.keySet().retainAll(hosts);
    for (long host : hosts) {
      if (term == 0 ? cluster.host().isReachable(host) : cluster.followsCatalog(host)) {
        millis.remove(host);
        heard.add(host);
      } else {
        millis.compute(host, (key, before) -> before == null ? 0 : before + elapsed);
      }
    }
    // A silence that only a new leader's first messages reveal may be much older than it seems.
    if (term != 0 && !isConfirmed()) {
      heard.removeIf(host -> millisOf(host) <= ledMillis);
    }
    return elapsed;
  }

  /** Whether this host has led for an election timeout, in which every live host has answered. */
  boolean isConfirmed() {
    var options = cluster.host().options();
    return ledMillis > options.tick().toMillis() * options.electionTicks();
  }

  /** The silent hosts, the longest silence first. */
  List<Long> hosts() {
    return millis.keySet().stream()
        .sorted(Comparator.comparingLong(this::millisOf).reversed())
        .toList();
  }

  long millisOf(long host) {
    return millis.getOrDefault(host, 0L);
  }

  /** Whether this host saw the silence begin, as the leader or as a follower. */
  boolean hasKnownStart(long host) {
    return heard.contains(host);
  }
}
