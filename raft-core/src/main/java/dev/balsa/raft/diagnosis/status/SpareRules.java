// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.placement.Zones;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Advises on the replacement of the hosts that are down, in a service without shards. */
@NullMarked
record SpareRules(ServiceRules service, List<GroupView> groups) {

  /** What happens about these hosts without an operator; empty if nothing is known. */
  String outlook(Set<Long> silent) {
    List<String> lines = new ArrayList<>();
    for (long host : silent) {
      if (!isMissed(host)) {
        lines.add("host " + host + " is only a learner");
      } else if (groups.stream().anyMatch(group -> awaitsPromotion(group, host))) {
        lines.add(
            "host " + host + " was joining or being repaired, so it is not replaced automatically");
      }
    }
    groups.stream()
        .flatMap(group -> group.latest.find(Evidence.OUTLOOK).stream())
        .findFirst()
        .ifPresent(lines::add);
    return String.join("; ", lines);
  }

  private boolean isMissed(long host) {
    return groups.isEmpty() || groups.stream().anyMatch(group -> isMissed(group, host));
  }

  /** Whether the group has too few voters without this host. */
  private static boolean isMissed(GroupView group, long host) {
    return !group.members().contains(host)
        || group.voters.contains(host)
        || group.voters.size() < PlacementRules.WANTED_VOTERS
        || awaitsPromotion(group, host)
        || votersToRestore(group).contains(host);
  }

  /**
   * The learners that lost their vote in a recovery. Its record outlasts their promotion, so it can
   * name one that was swapped for a spare later. That one would only make the number even.
   */
  static List<Long> votersToRestore(GroupView group) {
    List<Long> absent = new ArrayList<>(group.details(group.latest).absentVoters());
    absent.removeIf(id -> group.voters.contains(id) || !group.members().contains(id));
    int voters = group.voters.size();
    return absent.size() == 1 && voters > 1 && voters % 2 == 1 ? List.of() : absent;
  }

  static boolean awaitsPromotion(GroupView group, long host) {
    return !group.voters.contains(host) && group.details(group.latest).promoting().contains(host);
  }

  /** The voters, and the learners that get a vote without an operator, as after a repair. */
  static List<Long> dueVoters(GroupView group) {
    Stream<Long> owed = group.members().stream().filter(id -> awaitsPromotion(group, id));
    return Stream.concat(group.voters.stream(), owed).toList();
  }

  /** The hosts that would vote if these were back. */
  private Set<Long> votersWith(Set<Long> down) {
    Set<Long> voters = new TreeSet<>(down.stream().filter(this::isMissed).toList());
    groups.forEach(group -> voters.addAll(dueVoters(group)));
    return voters;
  }

  /** The outlook for these hosts, and the zones in which these steps need new hosts. */
  String detail(Set<Long> down, List<Step> steps) {
    Zones zones = ZoneRules.zonesOf(service.reports.values());
    Set<Long> voters = votersWith(down);
    List<Long> neededForZones =
        steps.stream()
            .filter(step -> step.action() == Action.ADD_NEW_HOSTS)
            .flatMap(step -> step.hosts().stream())
            .filter(host -> !zones.keepsSafety(voters, without(voters, host)))
            .toList();
    return Stream.of(outlook(down), ZoneRules.whereToAdd(zones, neededForZones))
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("; "));
  }

  /** What to do if these hosts are gone for good. Learners that are there come before new hosts. */
  List<Step> stepsToReplace(Set<Long> down) {
    List<Step> steps = new ArrayList<>();
    List<Long> withoutSpare = new ArrayList<>();
    List<Long> spares = new ArrayList<>(spares());
    Zones zones = ZoneRules.zonesOf(service.reports.values());
    Set<Long> voters = votersWith(down);
    for (long host : down) {
      boolean isMissed = isMissed(host);
      Step remove = new Step(Action.REMOVE, List.of(), List.of(host), 0, "");
      Long spare = isMissed ? bestSpare(spares, zones, voters, host) : null;
      if (spare != null) {
        spares.remove(spare);
        voters.remove(host);
        voters.add(spare);
        Step promote = groups.get(0).step(Action.PROMOTE, List.of(spare));
        // A learner that returned between the two steps would become a further voter.
        boolean isOwedVote = awaitsPromotion(groups.get(0), host);
        steps.addAll(isOwedVote ? List.of(remove, promote) : List.of(promote, remove));
      } else {
        steps.add(remove);
        withoutSpare.addAll(isMissed ? List.of(host) : List.of());
      }
    }
    if (!withoutSpare.isEmpty()) {
      // Before the removals, after which a smaller group is healthy.
      steps.add(0, new Step(Action.ADD_NEW_HOSTS, List.of(), withoutSpare, 0, ""));
    }
    steps.add(0, new Step(Action.START_EMPTY, List.of(), List.copyOf(down), 0, ""));
    return steps;
  }

  /** Prefers the host's own zone. Null if each spare would cost the group zone safety. */
  private static @Nullable Long bestSpare(
      List<Long> spares, Zones zones, Set<Long> voters, long host) {
    Map<Long, String> byHost = zones.byHost();
    // If the host's successor votes already, its removal alone leaves a zone-safe group.
    boolean isSafeWithout = zones.isSafe(without(voters, host));
    return spares.stream()
        .filter(to -> zones.keepsSafety(voters, Zones.moved(voters, host, to)))
        .filter(to -> !isSafeWithout || zones.isSafe(Zones.moved(voters, host, to)))
        .min(Comparator.comparing(to -> !Objects.equals(byHost.get(to), byHost.get(host))))
        .orElse(null);
  }

  private static List<Long> without(Set<Long> voters, long host) {
    return voters.stream().filter(id -> id != host).toList();
  }

  /** A removal concerns all groups of a host, so there are none unless the service has one. */
  private List<Long> spares() {
    if (!service.hasOneGroup() || !groups.get(0).hasLeader()) {
      return List.of();
    }
    GroupView group = groups.get(0);
    PlacementRules placement = new PlacementRules(service, group);
    List<Long> absent = votersToRestore(group);
    return List.copyOf(
        group.hosts(
            each ->
                group.members().contains(each.host())
                    && !group.voters.contains(each.host())
                    && !absent.contains(each.host())
                    && !group.latest.odd().contains(each.host())
                    && placement.isPromotable(each)));
  }
}
