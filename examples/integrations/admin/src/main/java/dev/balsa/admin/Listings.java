// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.diagnosis.status.Problem;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.HostReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RepairReport;
import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.StoredReplica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The tables of the commands that change nothing. */
@NullMarked
final class Listings {
  private Listings() {}

  static Table hosts(Survey survey, @Nullable List<Long> draining) {
    Table table =
        new Table(
            "host",
            "peer_address",
            "client_address",
            "reachable",
            "draining",
            "groups",
            "leads",
            "max_level",
            "zone",
            "max_version",
            "hash",
            "release");
    Map<Long, String> zones = Problems.zones(survey).byHost();
    for (MemberReport host : survey.newest().getHostsList()) {
      long id = host.getId();
      Optional<HostReport> report =
          Optional.ofNullable(survey.answered.get(id)).map(Survey.Host::report);
      var diagnosis = Optional.ofNullable(survey.answered.get(id)).map(Problems::decode);
      table.add(
          id,
          host.getPeerAddress(),
          host.getClientAddress(),
          report.isPresent(),
          draining == null ? null : draining.contains(id),
          report.map(HostReport::getGroupsCount).orElse(null),
          report
              .map(
                  own ->
                      own.getGroupsList().stream().filter(group -> group.getLeader() == id).count())
              .orElse(null),
          report.map(HostReport::getSupportedFeatureLevel).orElse(null),
          zones.get(id),
          diagnosis.flatMap(own -> own.supportedVersion()).orElse(null),
          diagnosis
              .filter(own -> !own.runningReleases(0).isEmpty())
              .map(
                  own ->
                      own.runningReleases(0).stream()
                          .map(each -> ReleaseId.parse(each.getValue()).hash())
                          .distinct()
                          .collect(Collectors.joining(",")))
              .orElse(null),
          report.isEmpty() ? null : diagnosis.flatMap(own -> own.release()).orElse("unknown"));
    }
    return table;
  }

  static Table groups(Survey survey, Map<Long, Set<Long>> dead) {
    Table table =
        new Table(
            "group",
            "leader",
            "term",
            "commit",
            "voters",
            "learners",
            "max_lag",
            "level",
            "version",
            "strict");
    dead.forEach(
        (id, hosts) ->
            table.add(id, null, null, null, List.copyOf(hosts), null, null, null, null, null));
    for (long id : survey.replicas.keySet()) {
      if (dead.containsKey(id)) {
        continue;
      }
      GroupReport group = survey.group(id);
      table.add(
          id,
          idOrNull(group.getLeader()),
          group.getTerm(),
          group.getCommit(),
          ids(group, true),
          ids(group, false),
          group.getMembersList().stream()
              .filter(MemberReport::hasLag)
              .map(MemberReport::getLag)
              .max(Long::compare)
              .orElse(null),
          group.getFeatureLevel(),
          group.getApplicationVersion(),
          group.getStrict());
    }
    return table;
  }

  private static List<Long> ids(GroupReport group, boolean isVoter) {
    return group.getMembersList().stream()
        .filter(member -> member.getVoter() == isVoter)
        .map(MemberReport::getId)
        .toList();
  }

  private static @Nullable Long idOrNull(long id) {
    return id == 0 ? null : id;
  }

  static Table members(Survey survey, Map<Long, Set<Long>> dead) {
    Table table =
        new Table("group", "member", "role", "state", "lag", "applied", "snapshot", "problems");
    dead.forEach(
        (id, hosts) ->
            hosts.forEach(
                host ->
                    table.add(
                        id,
                        host,
                        null,
                        absence(survey, id, host),
                        null,
                        null,
                        null,
                        problems(survey, id, host))));
    for (long id : survey.replicas.keySet()) {
      GroupReport group = survey.group(id);
      for (MemberReport member : group.getMembersList()) {
        Optional<GroupReport> own = Optional.ofNullable(survey.replicasOf(id).get(member.getId()));
        String role = member.getVoter() ? "voter" : "learner";
        String absence = absence(survey, id, member.getId());
        table.add(
            id,
            member.getId(),
            member.getId() == group.getLeader() ? "leader" : role,
            own.map(GroupReport::getState).orElse(absence),
            member.hasLag() ? member.getLag() : null,
            own.map(GroupReport::getApplied).orElse(null),
            own.map(GroupReport::getSnapshot).orElse(null),
            problems(survey, id, member.getId()));
      }
    }
    return table;
  }

  private static @Nullable List<String> problems(Survey survey, long group, long member) {
    GroupReport own = survey.replicas.getOrDefault(group, Map.of()).get(member);
    Survey.Host host = survey.answered.get(member);
    String cause = host == null ? null : host.report().getShardProblemsMap().get(group);
    if (cause != null && (own == null || own.getHaltedIndex() == 0)) {
      return List.of(cause);
    }
    return own == null ? null : List.copyOf(own.getProblemsList());
  }

  private static String absence(Survey survey, long group, long host) {
    if (survey.replicas.getOrDefault(group, Map.of()).containsKey(host)) {
      return "EMPTY";
    }
    return survey.answered.containsKey(host) ? "STOPPED" : "UNREACHABLE";
  }

  static Table unexpected(List<StoredReplica> replicas) {
    Table table = new Table("shard", "host", "founding", "term", "last", "members", "reason");
    for (StoredReplica each : replicas) {
      table.add(
          each.getGroup(),
          each.getHost(),
          Long.toHexString(each.getFoundingId()),
          each.getLastTerm(),
          each.getLastIndex(),
          List.copyOf(each.getMembersList()),
          each.getProblem());
    }
    return table;
  }

  static Table shards(Placement placement, Map<Long, Problem> outages) {
    Table table = new Table("shard", "phase", "hosts", "from", "to", "version", "problem");
    for (ShardReport shard : placement.getShardsList()) {
      // The catalog knows where a shard is, but not whether it serves.
      Problem outage = outages.get(shard.getId());
      table.add(
          shard.getId(),
          outage != null && List.of("READY", "LOST").contains(shard.getPhase())
              ? outage.kind().name()
              : shard.getPhase(),
          List.copyOf(shard.getHostsList()),
          idOrNull(shard.getFrom()),
          idOrNull(shard.getTo()),
          shard.getApplicationVersion(),
          outage != null && shard.getProblem().isEmpty()
              ? outage.name() + "; see 'status'"
              : shard.getProblem());
    }
    return table;
  }

  static Table repairs(List<HostReport> hosts) {
    Table table = new Table("host", "group", "kind", "phase", "description");
    for (HostReport host : hosts) {
      for (RepairReport repair : host.getRepairsList()) {
        table.add(
            host.getId(),
            repair.getGroup() < 0 ? null : repair.getGroup(),
            repair.getKind(),
            repair.getPhase(),
            repair.getDescription());
      }
    }
    return table;
  }
}
