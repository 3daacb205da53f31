// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.placement.Rebalancer;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.HostInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * If enabled, puts the hosts into three zones. The operator then rolls out new leader zones, and
 * rebalances as {@code balsa-admin} does.
 */
@NullMarked
final class ZoneWorkload {
  private static final List<String> NAMES = List.of("a", "b", "c");

  final ZoneChecker checker;

  private final Deployment<?> world;
  private final SeededRandom random;

  /** By host; empty in a run without zones. */
  private final Map<Long, String> zones = new TreeMap<>();

  /** What a host gets at its next start. */
  private List<String> leaderZones = List.of();

  ZoneWorkload(Deployment<?> world) {
    this.world = world;
    this.random = world.chance().fork("zones");
    this.checker = new ZoneChecker(world, zones);
  }

  /** Before the hosts start. */
  void enable() {
    List<String> left = new ArrayList<>(List.of("a", "a", "b", "b", "c"));
    for (long host = 1; host <= Deployment.HOSTS; host++) {
      zones.put(host, left.remove(random.below(left.size())));
    }
    leaderZones = drawLeaderZones();
    Stream.of(ShardEvent.values()).filter(ShardEvent::needsZones).forEach(world::expect);
  }

  void onSuccessor(long lost, long successor) {
    String zone = zones.get(lost);
    if (zone != null) {
      zones.put(successor, zone);
    }
  }

  void configure(long host, NodeOptions.Builder options) {
    options.zone(zones.getOrDefault(host, "")).leaderZones(leaderZones);
  }

  private List<String> drawLeaderZones() {
    List<String> left = new ArrayList<>(NAMES);
    List<String> chosen = new ArrayList<>();
    for (long count = random.between(0, NAMES.size()); count > 0; count--) {
      chosen.add(left.remove(random.below(left.size())));
    }
    return chosen.isEmpty() ? List.of("none") : chosen;
  }

  void start(long millis) {
    if (!zones.isEmpty()) {
      world.after(random.between(0, millis), this::changeLeaderZones);
      rebalanceLater();
    }
  }

  private void changeLeaderZones() {
    if (world.isOpen()) {
      leaderZones = drawLeaderZones();
      world.note("leader zones", 0, leaderZones.toString());
      restartFrom(1);
    }
  }

  private void restartFrom(long host) {
    if (host > Deployment.HOSTS) {
      world.count(ShardEvent.LEADER_ZONE, 0);
    } else if (!world.isDrill) {
      Server<?> server = world.member(host);
      server.restart();
      world.admin.after(random.between(500, 1_500), "a rollout", () -> restartFrom(host + 1));
    }
  }

  /** Like the tool, it gives up at the first failure. The catalog's voters wait for the end. */
  private void rebalanceLater() {
    world.after(
        random.between(500, 6_000),
        () -> {
          if (world.isOpen()) {
            rebalance(false, this::rebalanceLater);
          }
        });
  }

  /** Plans on a random host, makes the moves one at a time, and then runs {@code next}. */
  private void rebalance(boolean movesCatalog, Runnable next) {
    List<Rebalancer.Move> moves = new ArrayList<>();
    world.admin.once(
        "plan a rebalance",
        shards -> plan(shards, movesCatalog).thenAccept(moves::addAll),
        failure -> make(failure.isEmpty() ? moves : List.of(), next));
  }

  private static CompletableFuture<List<Rebalancer.Move>> plan(
      Shards<?, ?, ?> shards, boolean movesCatalog) {
    return shards
        .hosts()
        .thenCombine(
            shards.list(),
            (hosts, list) -> {
              Membership catalog = shards.catalog().status().membership();
              Map<Long, List<Long>> placement = new TreeMap<>();
              list.forEach(shard -> placement.put(shard.id(), shard.replicas()));
              if (movesCatalog) {
                placement.put(Shards.CATALOG_GROUP, votersOf(catalog));
              }
              List<Long> targets =
                  hosts.stream().filter(host -> !host.isDraining()).map(HostInfo::id).toList();
              return Rebalancer.plan(Zones.of(catalog), targets, placement, (id, host) -> true);
            });
  }

  private void make(List<Rebalancer.Move> moves, Runnable next) {
    if (moves.isEmpty() || world.isDrill) {
      next.run();
      return;
    }
    Rebalancer.Move move = moves.get(0);
    world.admin.once(
        "rebalance " + move,
        shards ->
            move.group() == Shards.CATALOG_GROUP
                ? world.steps.setCatalogVoters(shards, Set.copyOf(move.after()))
                : world.steps.move(shards, move.group(), move.from(), move.to()),
        failure -> {
          if (failure.isEmpty()) {
            world.count(ShardEvent.REBALANCE, 0);
          }
          make(failure.isEmpty() ? moves.subList(1, moves.size()) : List.of(), next);
        });
  }

  private static List<Long> votersOf(Membership members) {
    return Arrays.stream(members.voters().toArray()).boxed().toList();
  }

  private List<Long> groups() {
    List<Long> groups = new ArrayList<>(world.operator.live);
    groups.add(Shards.CATALOG_GROUP);
    return zones.isEmpty() ? List.of() : groups;
  }

  /** After the faults: rebalances until no group could be spread better. */
  List<String> crowdedGroups() {
    List<String> problems = new ArrayList<>(zones.isEmpty() ? List.of() : world.admin.unfinished);
    for (long group : groups()) {
      List<Long> voters = votersOf(world.placements.of(group));
      for (Server<?> target : world.members()) {
        if (!voters.contains(target.id()) && wouldSpread(voters, target.id())) {
          problems.add("group %s on %s ignores host %s".formatted(group, voters, target.id()));
        }
      }
    }
    if (!problems.isEmpty() && world.admin.unfinished.isEmpty()) {
      rebalance(true, () -> {});
    }
    return problems;
  }

  private boolean wouldSpread(List<Long> voters, long to) {
    return voters.stream()
        .anyMatch(
            from ->
                checker.largestZone(voters, from, to) < checker.largestZone(voters, from, from));
  }

  /**
   * The voters whose committed priority, or zone in the catalog, is not what their settings say.
   */
  List<String> unsettledMembers() {
    List<String> problems = new ArrayList<>();
    for (long group : groups()) {
      Membership members = world.placements.of(group);
      for (long id : votersOf(members)) {
        Member voter = members.member(id);
        String zone = zones.getOrDefault(id, "");
        int rank = leaderZones.indexOf(zone);
        if (voter.priority() != (rank < 0 ? 0 : leaderZones.size() - rank)
            || (group == Shards.CATALOG_GROUP && !voter.zone().orElse("").equals(zone))) {
          problems.add(
              "group %s has %s, with zone %s and leader zones %s"
                  .formatted(group, voter, zone, leaderZones));
        }
      }
    }
    return problems;
  }
}
