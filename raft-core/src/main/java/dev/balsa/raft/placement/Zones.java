// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.placement;

import dev.balsa.raft.model.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Judges sets of voters by their hosts' zones. A set is <i>zone-safe</i> if all its hosts have a
 * zone, and a quorum survives the loss of any one zone.
 *
 * @param byHost lacks the hosts that have no zone
 */
@NullMarked
public record Zones(Map<Long, String> byHost) {
  public static Zones of(Membership members) {
    Map<Long, String> byHost = new TreeMap<>();
    members.members().forEach(each -> each.zone().ifPresent(zone -> byHost.put(each.id(), zone)));
    return new Zones(byHost);
  }

  /** The voters after one has been replaced; {@code from} need not be among them. */
  public static List<Long> moved(Collection<Long> voters, long from, long to) {
    List<Long> after = new ArrayList<>(voters);
    after.remove(Long.valueOf(from));
    after.add(to);
    after.sort(null);
    return after;
  }

  /** How many of the voters share this one's zone, itself included. 1 if it has no zone. */
  private int sizeOfZone(Collection<Long> voters, long voter) {
    String zone = byHost.get(voter);
    int size = 0;
    for (long each : voters) {
      size += each == voter || (zone != null && zone.equals(byHost.get(each))) ? 1 : 0;
    }
    return size;
  }

  /** The zones without which the other voters are no quorum. */
  public Set<String> critical(Collection<Long> voters) {
    Set<String> critical = new TreeSet<>();
    for (long voter : voters) {
      String zone = byHost.get(voter);
      if (zone != null && voters.size() - sizeOfZone(voters, voter) <= voters.size() / 2) {
        critical.add(zone);
      }
    }
    return critical;
  }

  public boolean knows(Collection<Long> hosts) {
    return byHost.keySet().containsAll(hosts);
  }

  public boolean isSafe(Collection<Long> voters) {
    return knows(voters) && critical(voters).isEmpty();
  }

  /**
   * Whether a change of voters keeps a zone-safe set so, and does not increase the number of zones
   * whose loss would stop the group.
   */
  public boolean keepsSafety(Collection<Long> before, Collection<Long> after) {
    return isSafe(before) ? isSafe(after) : critical(after).size() <= critical(before).size();
  }

  /**
   * Fewer voters that are zone-safe, if no choice of as many hosts is, so that no move can help. It
   * keeps as many of the present voters as it can.
   */
  public Optional<List<Long>> safeReduction(Collection<Long> voters) {
    if (!knows(voters) || spreadOf(voters.size(), voters).size() == voters.size()) {
      return Optional.empty();
    }
    // An even number tolerates no more failures than the odd one below it.
    for (int size = voters.size() / 2 * 2 - 1; size >= 3; size -= 2) {
      List<Long> hosts = spreadOf(size, voters);
      if (hosts.size() == size) {
        return Optional.of(hosts);
      }
    }
    return Optional.empty();
  }

  /** Up to this many hosts, with fewer than half of that number in each zone. */
  private List<Long> spreadOf(int size, Collection<Long> preferred) {
    Map<String, Integer> counts = new TreeMap<>();
    List<Long> hosts = new ArrayList<>();
    Set<Long> candidates = new LinkedHashSet<>(new TreeSet<>(preferred));
    candidates.addAll(new TreeSet<>(byHost.keySet()));
    for (long host : candidates) {
      if (hosts.size() < size
          && 2 * counts.merge(byHost.getOrDefault(host, ""), 1, Integer::sum) < size) {
        hosts.add(host);
      }
    }
    hosts.sort(null);
    return hosts;
  }

  /** The sum of the squares of the zones' sizes, which is lowest for the most even spread. */
  int crowding(Collection<Long> voters) {
    int sum = 0;
    for (long voter : voters) {
      sum += sizeOfZone(voters, voter);
    }
    return sum;
  }

  /**
   * Orders the hosts that could replace {@code from}, or be added if that is 0. First come those
   * that leave the fewest voters in the largest zone, and among them those that are known to be
   * zone-safe. Without zones all are equal.
   */
  public Comparator<Long> bestTargetFirst(Collection<Long> voters, long from) {
    return Comparator.comparing(
        to -> moved(voters, from, to),
        Comparator.<List<Long>>comparingInt(this::largestZone)
            .thenComparing(after -> !isSafe(after)));
  }

  private int largestZone(List<Long> voters) {
    return voters.stream().mapToInt(voter -> sizeOfZone(voters, voter)).max().orElse(0);
  }
}
