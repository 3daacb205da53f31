// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.diagnosis.Step.Action;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Advises on the replacement of the hosts that are down, in a service without shards. */
@NullMarked
record SpareRules(ServiceRules service, List<GroupView> groups) {
  /** The key of a leader's finding: when it will replace its silent voters, or why it cannot. */
  static final String OUTLOOK = "replacement";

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
        .map(group -> group.latest.findings().get(OUTLOOK))
        .filter(Objects::nonNull)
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

  /** What to do if these hosts are gone for good. Learners that are there come before new hosts. */
  List<Step> stepsToReplace(Set<Long> down) {
    List<Step> steps = new ArrayList<>();
    List<Long> withoutSpare = new ArrayList<>();
    List<Long> spares = spares();
    Map<Long, String> zones = Diagnosis.zones(service.reports.values());
    for (long host : down) {
      boolean isMissed = isMissed(host);
      Step remove = new Step(Action.REMOVE, List.of(), List.of(host), 0, "");
      if (isMissed && !spares.isEmpty()) {
        Long spare =
            Collections.min(
                spares,
                Comparator.comparing(each -> !Objects.equals(zones.get(each), zones.get(host))));
        spares.remove(spare);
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

  /** A removal concerns all groups of a host, so there are none unless the service has one. */
  private List<Long> spares() {
    if (!service.hasOneGroup() || !groups.get(0).hasLeader()) {
      return List.of();
    }
    GroupView group = groups.get(0);
    PlacementRules placement = new PlacementRules(service, group);
    List<Long> absent = votersToRestore(group);
    return new ArrayList<>(
        group.hosts(
            each ->
                group.members().contains(each.host())
                    && !group.voters.contains(each.host())
                    && !absent.contains(each.host())
                    && !group.latest.odd().contains(each.host())
                    && placement.isPromotable(each)));
  }
}
