// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.diagnosis.status.Diagnosis;
import dev.balsa.raft.diagnosis.status.HostReport;
import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.diagnosis.status.ProblemKind;
import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.placement.Zones;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.MemberReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Diagnoses a service from a survey of all its groups. */
@NullMarked
final class Problems {
  private static final Set<ProblemKind> OUTAGES =
      Set.of(
          ProblemKind.NO_QUORUM,
          ProblemKind.EMPTIED_HOSTS,
          ProblemKind.GROUP_HALTED,
          ProblemKind.COPY_STALLED,
          ProblemKind.COPYING);

  private Problems() {}

  /**
   * The result of a diagnosis.
   *
   * @param problems the most urgent first
   */
  record Result(
      List<Problem> problems,
      int toleratedFailures,
      Optional<List<String>> criticalZones,
      List<String> notices) {}

  static Result of(Calls calls) throws InterruptedException {
    Survey survey = calls.survey();
    if (!survey.twins.isEmpty()) {
      return new Result(List.of(twins(survey)), 0, Optional.empty(), List.of());
    }
    List<Survey.Host> hosts = new ArrayList<>(survey.answered.values());
    for (Survey.Host other : survey.foreign) {
      // With one id on both sides these are two services, and neither may be called an accident.
      if (survey.answered.containsKey(other.report().getId())) {
        return new Result(List.of(twoServices(survey)), 0, Optional.empty(), List.of());
      }
      hosts.add(other);
    }
    List<HostReport> reports = hosts.stream().map(Problems::decode).toList();
    List<Problem> found =
        Diagnosis.of(reports, survey.silent().stream().map(MemberReport::getId).toList())
            .problems();
    return new Result(
        found.isEmpty() ? votersWithoutLeader(survey) : found,
        Diagnosis.toleratedFailures(reports),
        Diagnosis.criticalZones(reports),
        Diagnosis.notices(reports));
  }

  /** The hosts' zones, from a survey of all groups. */
  static Zones zones(Survey survey) {
    return new Zones(
        Diagnosis.zones(survey.answered.values().stream().map(Problems::decode).toList()));
  }

  /** Either report may be the copy's, so no advice is based on them. */
  private static Problem twins(Survey survey) {
    return problem(
        ProblemKind.SUPERSEDED_REPLICA,
        List.of(survey.newest().getMainGroup()),
        survey.twins.stream().map(host -> host.report().getId()).distinct().toList(),
        "one member answers at " + survey.twins.stream().map(Survey.Host::address).toList(),
        Step.Action.STOP_COPY);
  }

  private static Problem twoServices(Survey survey) {
    String detail =
        "the hosts at %s belong to another service than those at %s; check --endpoints"
            .formatted(
                survey.foreign.stream().map(Survey.Host::address).toList(),
                survey.answered.values().stream().map(Survey.Host::address).toList());
    List<Long> main = List.of(survey.newest().getMainGroup());
    return problem(ProblemKind.TWO_FOUNDINGS, main, List.of(), detail, Step.Action.FIND_WRONG_DATA);
  }

  /** By group, the most urgent problem that keeps it from serving. */
  static Map<Long, Problem> outages(Calls calls) throws InterruptedException {
    Map<Long, Problem> outages = new HashMap<>();
    for (Problem problem : of(calls).problems()) {
      if (OUTAGES.contains(problem.kind())) {
        problem.groups().forEach(group -> outages.putIfAbsent(group, problem));
      }
    }
    return outages;
  }

  static HostReport decode(Survey.Host host) {
    try {
      return HostReport.decode(host.report().getDiagnosis().toByteArray());
    } catch (IOException e) {
      throw new AdminException(
          host.address() + ": " + e.getMessage() + "; use the balsa-admin of that host's release");
    }
  }

  /** A rollout must not stop the next host while the replicas of the last one are starting. */
  private static List<Problem> votersWithoutLeader(Survey survey) {
    List<Long> groups = new ArrayList<>();
    List<Long> hosts = new ArrayList<>();
    for (long id : survey.replicas.keySet()) {
      for (MemberReport member : survey.group(id).getMembersList()) {
        GroupReport own = survey.replicasOf(id).get(member.getId());
        if (member.getVoter() && (own == null || own.getLeader() == 0)) {
          groups.add(id);
          hosts.add(member.getId());
        }
      }
    }
    return groups.isEmpty()
        ? List.of()
        : List.of(problem(ProblemKind.NO_LEADER, groups, hosts, "", Step.Action.WAIT));
  }

  static Problem problem(
      ProblemKind kind, List<Long> groups, List<Long> hosts, String detail, Step.Action next) {
    return new Problem(
        kind, groups, hosts, detail, List.of(new Step(next, groups, hosts, 0, "")), List.of());
  }
}
