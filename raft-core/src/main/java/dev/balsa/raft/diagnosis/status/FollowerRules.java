// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.HOST_UNREACHABLE;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NOT_REPLICATING;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.health.FollowerFault;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the members that run, but that their leader cannot replicate to. The evidence is the
 * leader's, and a member's own report only supplies the cause.
 */
@NullMarked
record FollowerRules(GroupView group) {

  /** What a replica can find that does not explain why it stores nothing. */
  private static final EnumSet<ProblemKind> UNRELATED =
      EnumSet.of(
          ProblemKind.NO_LEADER,
          ProblemKind.NOT_ADMITTED,
          ProblemKind.REPAIRING,
          ProblemKind.SESSION_TABLE_FULL,
          ProblemKind.STATE_UNENCODABLE);

  private boolean has(long host, FollowerFault fault) {
    return group.latest.find(Evidence.follower(host)).orElse(null) == fault;
  }

  /** Whether nothing that the leader has seen speaks against this member. */
  boolean isReplicating(long host) {
    ReplicaReport replica = group.replicaOn(host);
    return !has(host, FollowerFault.SILENT)
        && !has(host, FollowerFault.STUCK)
        && (replica == null || !(isBlocked(replica) || failsToFetch(replica)));
  }

  /**
   * A loop may also be idle for lack of work, but not while it is sent heartbeats, or runs the
   * timers of a voter that has peers and knows a leader.
   */
  boolean isBlocked(ReplicaReport replica) {
    boolean hasTimers =
        group.voters.contains(replica.host())
            && group.members().size() > 1
            && replica.isIntact()
            && !replica.has(ProblemKind.NO_LEADER);
    return replica.has(Evidence.LOOP_BLOCKED)
        && (hasTimers || has(replica.host(), FollowerFault.SILENT));
  }

  private boolean failsToFetch(ReplicaReport replica) {
    return has(replica.host(), FollowerFault.FETCHING) && replica.has(Evidence.FETCH_STALLED);
  }

  /** Whether the member stores nothing, and no other rule has a cause for that. */
  boolean hasStopped(ReplicaReport replica) {
    if (failsToFetch(replica)) {
      // Its failed fetches also show as disk-failing, so that is no other cause.
      return !StorageRules.lacksSpace(replica) && !group.latest.has(ProblemKind.DISK_FAILING);
    }
    return (isBlocked(replica) || has(replica.host(), FollowerFault.STUCK))
        && !hasOtherCause(replica);
  }

  private boolean hasOtherCause(ReplicaReport replica) {
    return replica.isOff()
        || group.hasOtherDirectory(replica)
        || EnumSet.complementOf(UNRELATED).stream().anyMatch(replica::has);
  }

  void findFaults() {
    for (ReplicaReport replica : group.current) {
      if (hasStopped(replica)) {
        addStopped(replica);
      } else if (has(replica.host(), FollowerFault.SILENT)
          && !hasOtherCause(replica)
          && !group.cutOff().contains(replica.host())) {
        addSilent(replica);
      }
    }
  }

  private void addStopped(ReplicaReport replica) {
    List<Long> host = List.of(replica.host());
    String name = Step.named("host", host);
    if (isBlocked(replica)) {
      String detail = "the event loop of " + name + " is blocked";
      group.add(NOT_REPLICATING, host, detail, group.step(Action.UNBLOCK_LOOP, host));
    } else {
      String what =
          failsToFetch(replica) ? "its snapshot does not arrive" : "acknowledges no entries";
      String detail = name + " answers its leader, but " + what;
      group.add(NOT_REPLICATING, host, detail, group.step(Action.CHECK_PATH, host));
    }
  }

  private void addSilent(ReplicaReport replica) {
    List<Long> host = List.of(replica.host());
    String name = Step.named("host", host);
    if (group.latest.unheard().contains(replica.host())) {
      // Its loop may have been blocked for too short a time to be reported.
      group.add(
          HOST_UNREACHABLE,
          host,
          name + " runs, but its answers do not reach its leader",
          group.step(Action.CONNECT_HOSTS, host),
          group.step(Action.UNBLOCK_LOOP, host));
    } else {
      group.add(
          NOT_REPLICATING,
          host,
          name + " answers again, but has stored nothing yet",
          group.step(Action.WAIT, host),
          group.step(Action.CHECK_PATH, host));
    }
  }
}
