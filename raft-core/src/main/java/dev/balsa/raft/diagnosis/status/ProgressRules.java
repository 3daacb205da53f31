// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.APPLY_STALLED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FAILING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FULL;
import static dev.balsa.raft.diagnosis.status.ProblemKind.GROUP_BLOCKED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICA_FAILED;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.health.ApplyProgress;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds state machines that are behind or blocked, and advises by their progress. */
@NullMarked
record ProgressRules(ServiceRules service, GroupView group) {

  private static ApplyProgress progressOf(ReplicaReport replica) {
    return replica.find(Evidence.PROGRESS).orElse(ApplyProgress.PAUSED);
  }

  /** Whether the replica is behind, and neither advances nor replays. */
  static boolean isStalled(ReplicaReport replica) {
    ApplyProgress progress = progressOf(replica);
    return replica.has(APPLY_STALLED)
        && progress != ApplyProgress.ADVANCING
        && progress != ApplyProgress.CATCHING_UP;
  }

  /** Whether all replicas are blocked. One that runs but has not reported may still serve. */
  boolean isBlocked() {
    return !group.current.isEmpty()
        && group.current.stream().allMatch(each -> progressOf(each) == ApplyProgress.BLOCKED)
        && group.members().stream()
            .allMatch(host -> group.replicaOn(host) != null || service.isDown(host));
  }

  void findStalls() {
    if (isBlocked()) {
      List<Long> hosts = group.hosts(each -> true);
      String detail = "inside one command or query for a minute; the logs have its stack";
      group.add(GROUP_BLOCKED, hosts, detail, group.step(Action.RESTART_HOSTS, hosts));
      return;
    }
    group.current.stream()
        .filter(each -> each.has(APPLY_STALLED))
        .filter(each -> Stream.of(REPLICA_FAILED, DISK_FAILING, DISK_FULL).noneMatch(each::has))
        .forEach(this::advise);
  }

  private void advise(ReplicaReport replica) {
    List<Long> host = List.of(replica.host());
    Step wait = group.step(Action.WAIT, host);
    Step sendLess = group.step(Action.SEND_LESS, host);
    Step restart = group.step(Action.RESTART_HOSTS, host);
    ApplyProgress progress = progressOf(replica);
    if (progress == ApplyProgress.ADVANCING && group.latest.has(APPLY_STALLED)) {
      group.add(APPLY_STALLED, host, "it advances, but too slowly", sendLess);
    } else if (progress == ApplyProgress.ADVANCING) {
      group.add(APPLY_STALLED, host, "it advances", wait, sendLess);
    } else if (isCatchingUp(replica.host())) {
      group.add(APPLY_STALLED, host, "a replay or a migration runs; do not restart", wait);
    } else if (progress == ApplyProgress.PAUSED) {
      group.add(APPLY_STALLED, host, "", wait, restart);
    } else {
      group.add(APPLY_STALLED, host, "nothing has advanced for a minute", restart);
    }
  }

  /** In any group: they share the host's apply threads, and a restart would hit them all. */
  private boolean isCatchingUp(long host) {
    return Objects.requireNonNull(service.reports.get(host)).replicas.stream()
        .anyMatch(each -> progressOf(each) == ApplyProgress.CATCHING_UP);
  }
}
