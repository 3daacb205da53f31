// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * How many leaders one host gives to each of the others. Hosts that see the same counts compute
 * parts of the same plan, so together they never give a host more than it lacks.
 *
 * <p>Every move lowers the sum of the squared counts, or keeps it and goes to a host that is
 * earlier in the order of preference. So balancing ends, also if hosts differ on who is available.
 */
@NullMarked
final class BalancePlan {
  private BalancePlan() {}

  /**
   * The moves of {@code self}, by receiver.
   *
   * @param counts how many groups each available host leads, {@code self} included
   * @param preference which hosts keep one more if the total does not divide; the first ones
   */
  static Map<Long, Integer> moves(
      long self, Map<Long, Integer> counts, Comparator<Long> preference) {
    List<Long> hosts = new ArrayList<>(counts.keySet());
    hosts.sort(preference);
    int total = counts.values().stream().mapToInt(Integer::intValue).sum();
    TreeMap<Long, Integer> surplus = new TreeMap<>();
    for (int i = 0; i < hosts.size(); i++) {
      int quota = total / hosts.size() + (i < total % hosts.size() ? 1 : 0);
      surplus.put(hosts.get(i), counts.getOrDefault(hosts.get(i), 0) - quota);
    }
    // Surpluses and deficits are each laid end to end in order of id, and matched by position.
    int from = surplus.headMap(self).values().stream().mapToInt(each -> Math.max(0, each)).sum();
    int to = from + surplus.getOrDefault(self, 0);
    Map<Long, Integer> moves = new TreeMap<>();
    int position = 0;
    for (Map.Entry<Long, Integer> host : surplus.entrySet()) {
      int end = position + Math.max(0, -host.getValue());
      int count = Math.min(to, end) - Math.max(from, position);
      if (count > 0) {
        moves.put(host.getKey(), count);
      }
      position = end;
    }
    return moves;
  }
}
