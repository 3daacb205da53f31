// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.placement.Zones;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds the groups that the loss of one zone would stop. Used once, by one thread. */
@NullMarked
final class ZoneRules {
  private static final int MIN_ZONES = 3;

  private final Zones zones;
  private final boolean isSharded;
  private final Map<String, List<Long>> groupsByCriticalZone = new TreeMap<>();
  private final Set<Long> votersWithoutZone = new TreeSet<>();

  /** For each group that no move can make zone-safe, the step that does. */
  private final Map<Long, Step> resizes = new TreeMap<>();

  private boolean hasSmallGroup;

  ZoneRules(Collection<HostReport> reports) {
    ServiceRules service = new ServiceRules(reports);
    this.zones = zonesOf(reports);
    this.isSharded = service.isSharded();
    if (!zones.byHost().isEmpty()) {
      service.views().stream()
          .filter(group -> group.shard == null || group.shard.isLive())
          .forEach(this::judge);
    }
  }

  /** Each host knows its own zone best, and the others report those of the silent hosts. */
  static Zones zonesOf(Collection<HostReport> reports) {
    Map<Long, String> byHost = new TreeMap<>();
    for (HostReport report : reports) {
      report.zones.forEach(each -> byHost.putIfAbsent(each.host(), each.zone()));
      report.zones.stream()
          .filter(each -> each.host() == report.host())
          .forEach(each -> byHost.put(each.host(), each.zone()));
    }
    return new Zones(byHost);
  }

  /** Says where the successors of these hosts must run; empty if they have no zone. */
  static String whereToAdd(Zones zones, Collection<Long> hosts) {
    return hosts.stream()
        .flatMap(host -> Stream.ofNullable(zones.byHost().get(host)))
        .distinct()
        .sorted()
        .map("to keep the voters spread, a new host belongs in zone %s"::formatted)
        .collect(Collectors.joining("; "));
  }

  private void judge(GroupView group) {
    // A move has one voter more for a moment, which must not raise a notice.
    List<Long> voters =
        group.shard != null && group.shard.target() != 0 ? group.shard.replicas() : group.voters;
    if (!zones.knows(voters)) {
      voters.stream().filter(id -> !zones.byHost().containsKey(id)).forEach(votersWithoutZone::add);
      return;
    }
    for (String zone : zones.critical(voters)) {
      groupsByCriticalZone.computeIfAbsent(zone, any -> new ArrayList<>()).add(group.id);
      hasSmallGroup |= voters.size() < MIN_ZONES;
      zones
          .safeReduction(voters)
          .map(hosts -> new Step(Step.Action.RESIZE, List.of(group.id), hosts, 0, ""))
          .ifPresent(step -> resizes.put(group.id, step));
    }
  }

  Optional<List<String>> criticalZones() {
    boolean isUnknown = zones.byHost().isEmpty() || !votersWithoutZone.isEmpty();
    return isUnknown && groupsByCriticalZone.isEmpty()
        ? Optional.empty()
        : Optional.of(List.copyOf(groupsByCriticalZone.keySet()));
  }

  List<String> notices() {
    List<String> notices = new ArrayList<>();
    groupsByCriticalZone.forEach(
        (zone, groups) ->
            notices.add(
                "the loss of zone %s would stop %s; %s"
                    .formatted(zone, Step.named("group", groups), remedy(groups))));
    if (!votersWithoutZone.isEmpty()) {
      notices.add(
          "no zone is known for %s, so the loss of a zone may stop the service; give every host the setting 'zone'"
              .formatted(Step.named("host", votersWithoutZone)));
    }
    return notices;
  }

  private String remedy(List<Long> groups) {
    if (!isSharded) {
      return "place the voters in three zones, with fewer than half of them in each";
    } else if (Set.copyOf(zones.byHost().values()).size() < MIN_ZONES) {
      return "add hosts until there are three zones, and run 'balsa-admin rebalance'";
    }
    List<Step> steps = groups.stream().flatMap(id -> Stream.ofNullable(resizes.get(id))).toList();
    if (!steps.isEmpty()) {
      return "run '%s'%s"
          .formatted(steps.get(0).text(), groups.size() > 1 ? ", and then 'status' again" : "");
    }
    return hasSmallGroup
        ? "give each group three voters with 'balsa-admin resize', and run 'balsa-admin rebalance'"
        : "run 'balsa-admin rebalance'";
  }
}
