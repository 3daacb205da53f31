// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.EMPTIED_HOSTS;
import static dev.balsa.raft.diagnosis.ProblemKind.NO_LEADER;
import static dev.balsa.raft.diagnosis.ProblemKind.NO_QUORUM;
import static dev.balsa.raft.diagnosis.ProblemKind.REPAIR_BLOCKED;
import static dev.balsa.raft.diagnosis.ProblemKind.REPLICA_FAILED;
import static dev.balsa.raft.diagnosis.ProblemKind.SHARD_LOST;
import static dev.balsa.raft.diagnosis.ProblemKind.UNEXPECTED_REPLICA;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.shard.ShardInfo.Phase;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds out whether one group lacks the voters or the data to serve. */
@NullMarked
record QuorumRules(ServiceRules service, GroupView group) {
  boolean findLostShard() {
    if (group.shard == null || !group.shard.isIn(Phase.LOST)) {
      return false;
    } else if (!service.hasCatalogLeader) {
      return true;
    }
    List<Long> copy = group.liveCopies(group.shard).stream().limit(1).toList();
    if (copy.isEmpty()) {
      group.add(
          SHARD_LOST,
          group.shard.replicas(),
          "",
          group.step(Action.MOUNT_DATA, group.shard.replicas()),
          group.lastResorts());
    } else {
      group.add(
          SHARD_LOST,
          group.shard.replicas(),
          "another host has kept a copy",
          group.step(Action.REINSTATE, copy));
    }
    return true;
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
    } else if (group.voters.isEmpty() || hasQuorum(this::mayVote)) {
      return false;
    }
    List<Long> down = group.voters.stream().filter(service::isDown).toList();
    List<Long> emptied =
        group.voters.stream()
            .filter(host -> !down.contains(host) && !mayVote(host) && isEmptied(host))
            .toList();
    ReplicaReport blocked = group.furthest(each -> each.has(REPAIR_BLOCKED));
    if (!down.isEmpty()) {
      group.add(NO_QUORUM, down, "", group.step(Action.START_HOSTS, down), group.lastResorts());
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
    } else if (blocked != null && group.lastResorts().length > 0) {
      List<Long> on = group.hosts(each -> each.has(REPAIR_BLOCKED));
      group.add(REPAIR_BLOCKED, on, blocked.detail(REPAIR_BLOCKED), group.lastResorts()[0]);
    } else {
      return false;
    }
    return true;
  }

  void findElection() {
    if (!group.hasLeader() && group.hosts(each -> each.has(REPLICA_FAILED)).isEmpty()) {
      Step connect = group.step(Action.CONNECT_HOSTS, group.voters);
      group.add(NO_LEADER, group.voters, "", group.step(Action.WAIT, List.of()), connect);
    }
  }

  private boolean hasQuorum(Predicate<Long> counts) {
    return Stream.of(
            group.latest.last().index() == 0 ? group.voters : group.latest.voters(),
            group.latest.outgoingVoters())
        .allMatch(half -> half.isEmpty() || 2 * half.stream().filter(counts).count() > half.size());
  }

  /** Whether this voter counts, or will without a recovery. */
  private boolean mayVote(long host) {
    ReplicaReport replica = group.furthest(each -> each.host() == host);
    if (replica == null) {
      return !service.reports.containsKey(host) && !service.isDown(host);
    }
    return replica.isOff() ? !hasOtherDirectory(replica) : replica.isIntact() && !isEmptied(host);
  }

  private boolean isEmptied(long host) {
    ReplicaReport replica = group.furthest(each -> each.host() == host);
    return replica == null
        || replica.members().isEmpty()
        || hasOtherDirectory(replica)
        || (replica.last().index() == 0 && !replica.isIntact());
  }

  /** Whether the replica is known to run on another directory than the one that is the member. */
  private boolean hasOtherDirectory(ReplicaReport replica) {
    long own = replica.incarnation();
    long bound = group.latest.members().getOrDefault(replica.host(), 0L);
    return own != 0 && own != PartialReport.UNKNOWN_INCARNATION && bound != 0 && bound != own;
  }
}
