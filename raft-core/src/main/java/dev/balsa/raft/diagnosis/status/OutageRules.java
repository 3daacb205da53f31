// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FAILING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FULL;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NOT_REPLICATING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NO_LEADER;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NO_QUORUM;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICA_FAILED;

import dev.balsa.raft.diagnosis.status.Step.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Finds a group that cannot commit, although enough of its voters run and have their data. */
@NullMarked
record OutageRules(ServiceRules service, GroupView group) {
  private static final Set<ProblemKind> CAUSES =
      Set.of(DISK_FULL, DISK_FAILING, REPLICA_FAILED, NOT_REPLICATING);

  /**
   * Faults that are warnings on one replica are critical when they take the quorum.
   *
   * @param known the problems that the other rules have found in this group
   */
  void findOutageOrElection(List<Problem> known) {
    List<Long> failed = group.hosts(each -> each.has(REPLICA_FAILED));
    // A replica that has not started reports no configuration.
    List<Long> out =
        group.voters.isEmpty() ? failed : group.voters.stream().filter(this::isOut).toList();
    boolean isOutage = group.voters.isEmpty() || group.spareVoters(host -> !isOut(host)) < 0;
    if (isOutage && !out.isEmpty() && known.stream().noneMatch(Problem::isCritical)) {
      addOutage(out, known.stream().filter(each -> CAUSES.contains(each.kind())).toList());
    } else if (!group.hasLeader() && failed.isEmpty()) {
      Step connect = group.step(Action.CONNECT_HOSTS, group.voters);
      group.add(NO_LEADER, group.voters, "", group.step(Action.WAIT, List.of()), connect);
    }
  }

  private void addOutage(List<Long> out, List<Problem> causes) {
    List<Step> steps = new ArrayList<>();
    List<Step> alternatives = new ArrayList<>();
    causes.forEach(cause -> steps.addAll(cause.steps()));
    causes.forEach(cause -> alternatives.addAll(cause.alternatives()));
    List<Long> cutOff = group.cutOff();
    List<Long> down = out.stream().filter(service::isDown).toList();
    List<Long> reinstated = group.hosts(this::isReinstatedWhileRunning);
    if (!reinstated.isEmpty()) {
      steps.add(group.step(Action.RESTART_HOSTS, reinstated));
    }
    if (!cutOff.isEmpty()) {
      steps.add(group.step(Action.CONNECT_HOSTS, cutOff));
    } else if (steps.isEmpty()) {
      steps.add(group.step(Action.WAIT, List.of()));
      alternatives.add(group.step(Action.CONNECT_HOSTS, out));
    }
    if (!down.isEmpty()) {
      steps.add(group.step(Action.START_HOSTS, down));
    }
    String detail = causes.isEmpty() ? "no election succeeds" : "see " + causes.get(0).name();
    service.found.add(new Problem(NO_QUORUM, List.of(group.id), out, detail, steps, alternatives));
  }

  /** A replica that has heard from a successor does not vote again until it restarts. */
  private boolean isReinstatedWhileRunning(ReplicaReport replica) {
    return group.shard != null
        && group.shard.founding().equals(replica.founding())
        && group.details(replica).hasMetSuccessor();
  }

  /** How many more voters can fail before the group stops; 0 also if it has stopped. */
  int toleratedFailures() {
    StorageRules storage = new StorageRules(service, group);
    FollowerRules followers = new FollowerRules(group);
    return Math.max(
        0,
        group.spareVoters(
            host ->
                group.mayVote(host)
                    && !isOut(host)
                    && storage.isSound(host)
                    && followers.isReplicating(host)));
  }

  private boolean isOut(long host) {
    ReplicaReport replica = group.replicaOn(host);
    if (replica == null) {
      return service.isDown(host);
    }
    ReplicaDetails details = group.details(replica);
    return details.isElectionOverdue()
        || details.isFenced()
        || replica.has(REPLICA_FAILED)
        || replica.has(DISK_FULL)
        || new StorageRules(service, group).lacksLog(replica)
        || new FollowerRules(group).hasStopped(replica)
        || details.isDiskStalled();
  }
}
