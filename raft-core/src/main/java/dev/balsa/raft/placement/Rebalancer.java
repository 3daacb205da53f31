// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Plans the moves that spread each group over the zones, and then even the hosts' counts of
 * replicas. It improves a copy of the placement until no single move helps, and returns the
 * difference. So no replica moves twice, and a plan for the result is empty.
 *
 * <p><b>Threads.</b> {@link #plan} is a pure function.
 */
@NullMarked
public final class Rebalancer {
  /**
   * One step of a plan.
   *
   * @param before the group's hosts before it, ascending
   * @param isForZones whether it spreads the group over the zones, and not only evens the counts
   */
  public record Move(long group, List<Long> before, long from, long to, boolean isForZones) {
    public List<Long> after() {
      return Zones.moved(before, from, to);
    }
  }

  private final Zones zones;
  private final BiPredicate<Long, Long> mayHost;
  private final Map<Long, List<Long>> hostsByGroup = new TreeMap<>();
  private final Map<Long, Set<Long>> groupsByHost = new TreeMap<>();

  private Rebalancer(Zones zones, BiPredicate<Long, Long> mayHost) {
    this.zones = zones;
    this.mayHost = mayHost;
  }

  /**
   * The moves in the order in which to make them. None makes its group's spread worse.
   *
   * @param hosts all that may take replicas; a replica on any other host stays there
   * @param placement the hosts of each group
   * @param mayHost whether a group, the first argument, may move to a host
   */
  public static List<Move> plan(
      Zones zones,
      Collection<Long> hosts,
      Map<Long, List<Long>> placement,
      BiPredicate<Long, Long> mayHost) {
    Rebalancer planner = new Rebalancer(zones, mayHost);
    hosts.forEach(host -> planner.groupsByHost.put(host, new TreeSet<>()));
    placement.forEach(planner::place);
    // It ends: each move lowers the crowding, or keeps that and brings two counts closer.
    do {
      placement.keySet().stream().sorted().forEach(planner::spread);
    } while (planner.evenCounts());
    List<Move> moves = new ArrayList<>();
    new TreeMap<>(placement).forEach((group, before) -> planner.addMoves(group, before, moves));
    moves.sort(Comparator.comparing(move -> !move.isForZones()));
    return moves;
  }

  private List<Long> hostsOf(long group) {
    return hostsByGroup.getOrDefault(group, List.of());
  }

  private Set<Long> groupsOn(long host) {
    return Objects.requireNonNullElseGet(groupsByHost.get(host), TreeSet::new);
  }

  private int load(long host) {
    return groupsOn(host).size();
  }

  private void place(long group, List<Long> hosts) {
    hostsOf(group).forEach(host -> groupsOn(host).remove(group));
    hosts.forEach(host -> groupsOn(host).add(group));
    hostsByGroup.put(group, hosts);
  }

  private Move move(long group, List<Long> before, long from, long to) {
    return new Move(group, before, from, to, gain(before, from, to) > 0);
  }

  private int gain(List<Long> before, long from, long to) {
    return zones.crowding(before) - zones.crowding(Zones.moved(before, from, to));
  }

  /** A host without a zone crowds none, but it would end the proof that a group is zone-safe. */
  private boolean isAllowed(long group, long from, long to) {
    List<Long> before = hostsOf(group);
    return !before.contains(to)
        && gain(before, from, to) >= 0
        && (zones.knows(List.of(to)) || !zones.isSafe(before))
        && mayHost.test(group, to);
  }

  private void spread(long group) {
    List<Long> before = hostsOf(group);
    List<Move> better = new ArrayList<>();
    for (long from : before) {
      for (long to : groupsByHost.keySet()) {
        if (groupsByHost.containsKey(from)
            && gain(before, from, to) > 0
            && isAllowed(group, from, to)) {
          better.add(move(group, before, from, to));
        }
      }
    }
    Optional<Move> best =
        better.stream()
            .min(
                Comparator.comparingInt((Move move) -> -gain(before, move.from(), move.to()))
                    .thenComparing(move -> !zones.knows(List.of(move.to())))
                    .thenComparingInt(move -> load(move.to()) - load(move.from())));
    if (best.isPresent()) {
      place(group, best.get().after());
      spread(group);
    }
  }

  /** Always takes from the fullest host that can give. Returns whether anything has moved. */
  private boolean evenCounts() {
    boolean hasMoved = false;
    Set<Long> sources = new TreeSet<>(groupsByHost.keySet());
    while (!sources.isEmpty()) {
      long from = Collections.max(sources, Comparator.comparingInt(this::load));
      if (maybeUnload(from)) {
        hasMoved = true;
      } else {
        sources.remove(from);
      }
    }
    return hasMoved;
  }

  private boolean maybeUnload(long from) {
    List<Long> targets =
        groupsByHost.keySet().stream()
            .filter(to -> load(to) < load(from) - 1)
            .sorted(Comparator.comparingInt(this::load))
            .toList();
    for (long to : targets) {
      for (long group : groupsOn(from)) {
        if (isAllowed(group, from, to)) {
          place(group, Zones.moved(hostsOf(group), from, to));
          return true;
        }
      }
    }
    return false;
  }

  /** Pairs the hosts that the group leaves with those that it enters, the best pair first. */
  private void addMoves(long group, List<Long> start, List<Move> moves) {
    List<Long> end = hostsOf(group);
    List<Long> before = start.stream().sorted().toList();
    before.stream()
        .filter(from -> !end.contains(from))
        .flatMap(
            from ->
                end.stream()
                    .filter(to -> !before.contains(to))
                    .map(to -> move(group, before, from, to)))
        .max(
            Comparator.comparingInt((Move move) -> gain(before, move.from(), move.to()))
                // Or a later move would end the zone safety that this one brings.
                .thenComparing(move -> !zones.knows(List.of(move.to()))))
        .ifPresent(
            move -> {
              moves.add(move);
              addMoves(group, move.after(), moves);
            });
  }
}
