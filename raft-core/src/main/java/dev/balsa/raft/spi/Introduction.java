// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What a member says of its cluster to one that wants to join.
 *
 * @param clusterId the cluster's id
 * @param addresses where the members listen for each other, by their ids, ascending
 * @param bound the ids among those that a leader has bound to a data directory; empty if the member
 *     does not report them
 */
public record Introduction(long clusterId, Map<Long, String> addresses, Set<Long> bound) {
  public Introduction {
    addresses = Collections.unmodifiableMap(new TreeMap<>(addresses));
    bound = Set.copyOf(bound);
  }

  /** An answer that reports no bound ids. */
  public Introduction(long clusterId, Map<Long, String> addresses) {
    this(clusterId, addresses, Set.of());
  }
}
