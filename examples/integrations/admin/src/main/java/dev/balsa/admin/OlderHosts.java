// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.diagnosis.HostReport;
import dev.balsa.raft.diagnosis.PartialReport;
import dev.balsa.raft.diagnosis.ProblemKind;
import dev.balsa.raft.model.EntryId;
import dev.balsa.remote.proto.GroupReport;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.RepairReport;
import dev.balsa.remote.proto.ShardReport;
import dev.balsa.remote.proto.StoredReplica;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Derives the reports for a diagnosis from what hosts of older releases say about themselves.
 *
 * @param placement null if the catalog cannot be read
 */
@NullMarked
record OlderHosts(Survey survey, @Nullable Placement placement) {
  private static final Map<String, ProblemKind> KINDS =
      Map.of(
          "disk full", ProblemKind.DISK_FULL,
          "disk stalled", ProblemKind.DISK_FAILING,
          "snapshots fail", ProblemKind.DISK_FAILING,
          "reopening its database", ProblemKind.DISK_FAILING,
          "database corrupt", ProblemKind.REPAIRING,
          "waiting for a peer's state", ProblemKind.REPAIRING,
          "state differs from the majority", ProblemKind.REPLICAS_DIFFER,
          "state differs from a peer's", ProblemKind.REPLICAS_DIFFER,
          "session table full", ProblemKind.SESSION_TABLE_FULL);

  HostReport reportOf(Survey.Host host) {
    long id = host.report().getId();
    PartialReport report = new PartialReport(id);
    Set<Long> connected = new TreeSet<>(survey.answered.keySet());
    Map<Long, String> failed = new TreeMap<>(host.report().getShardProblemsMap());
    for (GroupReport group : host.report().getGroupsList()) {
      Map<Long, Boolean> members =
          group.getMembersList().stream()
              .collect(Collectors.toMap(MemberReport::getId, MemberReport::getVoter));
      report.addReplica(
          group.getId(),
          group.getFeatureLevel(),
          members,
          new EntryId(group.getCommit() == 0 ? 0 : group.getTerm(), group.getCommit()),
          group.getApplied(),
          group.getLeader() == id,
          group.getHaltedIndex(),
          findings(group, host.report().getRepairsList()));
      failed.remove(group.getId());
      // A leader shows that voters run which the tool cannot reach, so they must not count as down.
      if (group.getLeader() != 0 && !survey.hasLeader(group.getId())) {
        connected.addAll(members.keySet());
      }
    }
    failed.forEach(report::addFailedReplica);
    addShards(report);
    return report.build(connected);
  }

  private static Map<ProblemKind, String> findings(GroupReport group, List<RepairReport> repairs) {
    Map<ProblemKind, String> found = new EnumMap<>(ProblemKind.class);
    for (String problem : group.getProblemsList()) {
      if (KINDS.containsKey(problem)) {
        found.put(KINDS.get(problem), problem);
      }
    }
    if (group.getHaltedIndex() > 0) {
      found.put(ProblemKind.REPLICA_HALTED, "at index " + group.getHaltedIndex());
    } else if (group.getState().equals("FAILED")) {
      found.put(ProblemKind.REPLICA_FAILED, "");
    } else if (group.getLeader() == 0) {
      found.put(ProblemKind.NO_LEADER, "");
    }
    for (RepairReport repair : repairs) {
      if (repair.getGroup() < 0 || repair.getGroup() == group.getId()) {
        boolean isBlocked = repair.getPhase().equals("BLOCKED");
        found.put(isBlocked ? ProblemKind.REPAIR_BLOCKED : ProblemKind.REPAIRING, "");
      }
    }
    return found;
  }

  private void addShards(PartialReport report) {
    if (placement == null) {
      for (long id : survey.replicas.keySet()) {
        if (survey.newest().getSharded() && id < survey.newest().getMainGroup()) {
          List<MemberReport> members = survey.group(id).getMembersList();
          report.addShard(
              id, "READY", members.stream().map(MemberReport::getId).toList(), 0, List.of());
        }
      }
      return;
    }
    Map<Long, List<Long>> copies =
        placement.getUnexpectedList().stream()
            .collect(
                Collectors.groupingBy(
                    StoredReplica::getGroup,
                    TreeMap::new,
                    Collectors.mapping(StoredReplica::getHost, Collectors.toList())));
    for (ShardReport shard : placement.getShardsList()) {
      List<Long> own = copies.getOrDefault(shard.getId(), List.of());
      report.addShard(shard.getId(), shard.getPhase(), shard.getHostsList(), shard.getTo(), own);
      copies.remove(shard.getId());
    }
    copies.forEach((id, hosts) -> report.addShard(id, "", List.of(), 0, hosts));
  }
}
