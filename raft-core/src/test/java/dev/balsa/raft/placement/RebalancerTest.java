// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.placement.Rebalancer.Move;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** The planner's properties, judged without the help of {@link Zones}. */
class RebalancerTest {
  private final Map<Long, String> zones = new TreeMap<>();
  private final Map<Long, List<Long>> placement = new TreeMap<>();
  private List<Long> hosts;
  private BiPredicate<Long, Long> mayHost = (shard, host) -> true;

  /** The shards begin on the first few hosts, as after a cluster has grown. */
  private void draw(long seed, int hostCount, int zoneCount, int shards) {
    Random random = new Random(seed);
    zones.clear();
    placement.clear();
    hosts = LongStream.rangeClosed(1, hostCount).boxed().toList();
    if (zoneCount > 0) {
      hosts.forEach(host -> zones.put(host, "z" + random.nextInt(zoneCount)));
    }
    List<Long> used = new ArrayList<>(hosts.subList(0, 1 + random.nextInt(hostCount)));
    for (long shard = 1; shard <= shards; shard++) {
      Collections.shuffle(used, random);
      int size = Math.min(used.size(), random.nextInt(3) > 0 ? 3 : 1 + random.nextInt(7));
      placement.put(shard, used.subList(0, size).stream().sorted().toList());
    }
  }

  private List<Move> plan() {
    return Rebalancer.plan(new Zones(zones), hosts, placement, mayHost);
  }

  private String zone(long host) {
    return zones.getOrDefault(host, "only " + host);
  }

  private Map<String, Integer> sizes(Collection<Long> voters) {
    Map<String, Integer> sizes = new HashMap<>();
    voters.forEach(host -> sizes.merge(zone(host), 1, Integer::sum));
    return sizes;
  }

  private int largest(List<Long> voters) {
    return Collections.max(sizes(voters).values());
  }

  private boolean isSafe(List<Long> voters) {
    return zones.keySet().containsAll(voters) && 2 * largest(voters) < voters.size();
  }

  private Map<Long, Integer> counts() {
    Map<Long, Integer> counts = new TreeMap<>();
    hosts.forEach(host -> counts.put(host, 0));
    placement.values().forEach(on -> on.forEach(host -> counts.merge(host, 1, Integer::sum)));
    return counts;
  }

  /** Checks what holds for every plan, and returns it. */
  private List<Move> carryOut() {
    List<Move> moves = plan();
    Set<List<Long>> touched = new HashSet<>();
    for (Move move : moves) {
      List<Long> before = placement.get(move.group());
      assertThat(before.equals(move.before())).as("begins where the last move ended").isTrue();
      assertThat(before.contains(move.from()) && !before.contains(move.to())).isTrue();
      assertThat(mayHost.test(move.group(), move.to())).isTrue();
      assertThat(touched.add(List.of(move.group(), move.from()))).as("moves once").isTrue();
      assertThat(touched.add(List.of(move.group(), move.to()))).as("moves once").isTrue();
      assertThat(move.after()).hasSameSizeAs(before).contains(move.to());
      assertThat(largest(move.after())).isLessThanOrEqualTo(largest(before));
      assertThat(isSafe(move.after()) || !isSafe(before)).as("stays safe: %s", move).isTrue();
      placement.put(move.group(), move.after());
    }
    assertThat(moves.stream().dropWhile(Move::isForZones).toList()).noneMatch(Move::isForZones);
    assertThat(plan()).as("a second plan").isEmpty();
    return moves;
  }

  private void assertSpreadAndEven() {
    Collection<Integer> capacities = sizes(hosts).values();
    Map<Long, Integer> counts = counts();
    for (List<Long> voters : placement.values()) {
      int fewer = largest(voters) - 1;
      assertThat(capacities.stream().mapToInt(each -> Math.min(each, fewer)).sum())
          .as("the voters that fit with one fewer in the largest zone of %s", voters)
          .isLessThan(voters.size());
      Map<String, Integer> sizes = sizes(voters);
      for (long from : voters) {
        for (long to : hosts) {
          boolean keepsSpread =
              zone(from).equals(zone(to))
                  || sizes.getOrDefault(zone(to), 0) < sizes.get(zone(from));
          if (!voters.contains(to) && keepsSpread && counts.get(from) > counts.get(to) + 1) {
            throw new AssertionError(voters + " could move to " + to + " in " + counts);
          }
        }
      }
    }
  }

  @Property(tries = 100)
  @Tag("slow")
  void spreadsAsFarAsPossibleAndThenEvensTheCounts(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 12) int hostCount,
      @ForAll @IntRange(max = 5) int zoneCount,
      @ForAll @IntRange(max = 30) int shards) {
    draw(seed, hostCount, zoneCount, shards);
    carryOut();
    assertSpreadAndEven();
  }

  @Property(tries = 3)
  @Tag("slow")
  void plansAThousandShardsOnThirtyHosts(
      @ForAll long seed, @ForAll @IntRange(max = 5) int zoneCount) {
    draw(seed, 30, zoneCount, 1_000);
    carryOut();
    assertSpreadAndEven();
  }

  @Property(tries = 300)
  @Tag("slow")
  void copesWithMissingZonesAndBarredHosts(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 12) int hostCount,
      @ForAll @IntRange(min = 1, max = 5) int zoneCount,
      @ForAll @IntRange(max = 20) int shards) {
    draw(seed, hostCount, zoneCount, shards);
    Random random = new Random(seed);
    zones.keySet().removeIf(host -> random.nextInt(4) == 0);
    mayHost = (shard, host) -> (shard + host) % 5 != 0;
    carryOut();
  }

  @Test
  void doublingTheHostsMovesHalfTheReplicas() {
    hosts = LongStream.rangeClosed(1, 6).boxed().toList();
    hosts.forEach(host -> zones.put(host, "z" + host % 3));
    LongStream.rangeClosed(1, 100).forEach(shard -> placement.put(shard, List.of(1L, 2L, 3L)));
    assertThat(carryOut()).hasSize(150).noneMatch(Move::isForZones);
    assertThat(counts().values()).containsOnly(50);
  }
}
