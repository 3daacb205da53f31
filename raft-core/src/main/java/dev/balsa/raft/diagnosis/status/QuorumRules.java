// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.EMPTIED_HOSTS;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NO_QUORUM;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPAIR_BLOCKED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.SHARD_LOST;
import static dev.balsa.raft.diagnosis.status.ProblemKind.TORN_WRITE;
import static dev.balsa.raft.diagnosis.status.ProblemKind.UNEXPECTED_REPLICA;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds out whether one group lacks the voters or the data to serve. */
@NullMarked
record QuorumRules(ServiceRules service, GroupView group) {
  /** One step, such as storing or loading a copy, takes under a minute for each gigabyte. */
  private static final long STALL_MINUTES = 5;

  /** A member that a peer has recognized as emptied belongs to a cluster that exists. */
  boolean findNoFounding() {
    List<Long> waiting = group.hosts(each -> each.has(ProblemKind.NOT_FOUNDED));
    if (waiting.isEmpty()
        || group.current.stream()
            .anyMatch(
                each ->
                    each.has(REPAIR_BLOCKED)
                        || each.has(ProblemKind.REPAIRING)
                        || !(waiting.contains(each.host()) || each.members().isEmpty()))) {
      return false;
    }
    Step init =
        group
            .step(Action.INIT, List.of())
            .losing("only for a new, restored or imported cluster, with all its founders running");
    group.add(ProblemKind.NOT_FOUNDED, waiting, "", group.step(Action.FIND_CLUSTER, waiting), init);
    return true;
  }

  boolean findLostShard() {
    if (group.shard == null || !group.shard.isIn(Phase.LOST)) {
      return false;
    } else if (!service.hasCatalogLeader) {
      return true;
    }
    List<Long> hosts = group.shard.replicas();
    if (service.unfinishedCopies.contains(group.id)) {
      addUnfinishedCopy(hosts);
      return true;
    }
    String detail = group.liveCopies(group.shard).isEmpty() ? "" : "another host has kept a copy";
    group.add(SHARD_LOST, hosts, detail, group.step(Action.MOUNT_DATA, hosts), group.lastResorts());
    return true;
  }

  /** Only the host that receives a copy sees its steps, so any host's progress counts. */
  private void addUnfinishedCopy(List<Long> hosts) {
    boolean isStalled =
        service.reports.values().stream()
            .flatMap(report -> Stream.ofNullable(report.unfinished.get(group.id)))
            .allMatch(copy -> copy.idleMillis() >= TimeUnit.MINUTES.toMillis(STALL_MINUTES));
    Step repeat = group.step(Action.REPEAT_COPY, hosts);
    if (isStalled) {
      group.add(ProblemKind.COPY_STALLED, hosts, "for " + STALL_MINUTES + " minutes", repeat);
    } else {
      group.add(ProblemKind.COPYING, hosts, "", repeat);
    }
  }

  boolean findNoQuorum() {
    List<Long> joiners = group.hosts(each -> each.members().isEmpty() && !each.isOff());
    if (group.voters.isEmpty() && joiners.size() == group.current.size() && !joiners.isEmpty()) {
      String detail = "no host that has answered has any; make sure that all were asked";
      group.add(
          EMPTIED_HOSTS,
          joiners,
          detail,
          group.step(Action.MOUNT_DATA, joiners),
          group.lastResorts());
      return true;
    } else if (group.voters.isEmpty() || group.spareVoters(group::mayVote) >= 0) {
      return false;
    }
    List<Long> down = group.voters.stream().filter(service::isDown).toList();
    List<Long> emptied =
        group.voters.stream()
            .filter(host -> !down.contains(host) && !group.mayVote(host) && group.isEmptied(host))
            .toList();
    ReplicaReport blocked = group.furthest(each -> each.has(REPAIR_BLOCKED));
    if (!down.isEmpty()) {
      Step start = group.step(Action.START_HOSTS, down);
      ReplicaReport waiting = group.furthest(ReplicaReport::needsEntry);
      String detail =
          waiting == null
              ? ""
              : "on host " + waiting.host() + ": " + waiting.detail(REPAIR_BLOCKED);
      boolean isTorn = waiting != null && waiting.has(Evidence.TORN);
      group.add(isTorn ? TORN_WRITE : NO_QUORUM, down, detail, start, group.lastResorts());
    } else if (group.shard != null && !service.hasCatalogLeader) {
      return true; // Hosts start their replicas when they have the catalog.
    } else if (group.hasLeader() || (group.shard != null && group.shard.isIn(Phase.CREATING))) {
      return false;
    } else if (group.shard != null
        && group.liveCopies(group.shard).stream().anyMatch(group.voters::contains)) {
      List<Long> copy =
          group.liveCopies(group.shard).stream().filter(group.voters::contains).limit(1).toList();
      group.add(
          UNEXPECTED_REPLICA,
          copy,
          "the shard needs its vote",
          group.step(Action.REINSTATE, copy),
          group.lastResorts());
    } else if (!emptied.isEmpty()) {
      group.add(
          EMPTIED_HOSTS, emptied, "", group.step(Action.MOUNT_DATA, emptied), group.lastResorts());
    } else if (blocked != null && group.lastResorts().length > 0 && !mayStillGetEntry()) {
      List<Long> on = group.hosts(each -> each.has(REPAIR_BLOCKED));
      group.add(REPAIR_BLOCKED, on, blocked.detail(REPAIR_BLOCKED), group.lastResorts()[0]);
    } else {
      return false;
    }
    return true;
  }

  /** Whether a member that is absent or cut off may have an intact copy of a corrupt entry. */
  private boolean mayStillGetEntry() {
    return !group.hosts(ReplicaReport::needsEntry).isEmpty()
        && !(group.hosts(each -> !each.isOff()).containsAll(group.members())
            && group.cutOff().isEmpty());
  }
}
