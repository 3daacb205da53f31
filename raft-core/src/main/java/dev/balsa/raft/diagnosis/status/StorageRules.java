// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FAILING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.DISK_FULL;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.health.StorageFault;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds replicas that cannot apply or catch up, and disks that are about to be too small. Older
 * releases neither make nor read its own keys, and show each fault as {@code disk-failing}.
 */
@NullMarked
record StorageRules(ServiceRules service, GroupView group) {

  /** The replicas of a host share one disk, so one of them speaks for all. */
  static Stream<String> noticeOf(HostReport report) {
    return report.replicas.stream()
        .filter(replica -> replica.has(Evidence.LOW_SPACE))
        .limit(1)
        .map(
            replica ->
                "host %s: %s; enlarge the volume (see docs/4-operate/runbook.md#disk-space-is-low)"
                    .formatted(report.host(), replica.find(Evidence.LOW_SPACE).orElseThrow()));
  }

  void addNotices(List<String> notices) {
    String name = Step.named("group", List.of(group.id));
    for (long host : group.hosts(each -> each.has(Evidence.FOREIGN_READER))) {
      notices.add(
          "%s: another program holds a read transaction on host %s, so SQLite's WAL grows without bound; end that reader (see docs/4-operate/runbook.md#disk-space-is-low)"
              .formatted(name, host));
    }
  }

  void findFaults() {
    List<ReplicaReport> full =
        group.current.stream().filter(each -> each.has(Evidence.NO_SPACE)).toList();
    List<Long> hosts = full.stream().map(ReplicaReport::host).toList();
    if (!full.isEmpty()) {
      String detail =
          full.stream()
              .map(each -> "host " + each.host() + ": " + each.detail(DISK_FAILING))
              .collect(Collectors.joining("; "));
      group.add(DISK_FULL, hosts, detail, group.step(Action.FREE_SPACE, hosts));
    }
    group.report(DISK_FULL, Action.FREE_SPACE);
    // A full log makes snapshots fail, and a leader without space makes fetches fail.
    boolean lacksSupply = full.stream().anyMatch(each -> failsAt(each, StorageFault.Step.SUPPLY));
    Predicate<ReplicaReport> fails =
        each ->
            each.has(DISK_FAILING)
                && !full.contains(each)
                && !(lacksSupply && failsAt(each, StorageFault.Step.FETCH));
    ReplicaReport failing = group.furthest(fails);
    if (failing != null && group.hosts(each -> each.has(DISK_FULL)).isEmpty()) {
      List<Long> on = group.hosts(fails);
      group.add(DISK_FAILING, on, failing.detail(DISK_FAILING), group.step(Action.CHECK_DISK, on));
    }
    List<Long> outrun =
        group.hosts(
            each ->
                isOutrun(each)
                    && new FollowerRules(group).isReplicating(each.host())
                    && Stream.of(DISK_FULL, DISK_FAILING, ProblemKind.APPLY_STALLED)
                        .noneMatch(each::has)
                    && each.haltedAt() == 0);
    if (!outrun.isEmpty()) {
      group.add(
          ProblemKind.APPLY_STALLED,
          outrun,
          "it cannot catch up; the leader's log says why",
          group.step(Action.SEND_LESS, outrun));
    }
    List<Long> running = group.voters.stream().filter(host -> !service.isDown(host)).toList();
    if (!running.isEmpty() && group.hosts(StorageRules::isStuck).containsAll(running)) {
      Step next =
          full.isEmpty()
              ? group.step(Action.CHECK_DISK, running)
              : group.step(Action.FREE_SPACE, hosts);
      group.add(ProblemKind.GROUP_BLOCKED, running, group.latest.detail(DISK_FAILING), next);
    }
  }

  static boolean lacksSpace(ReplicaReport replica) {
    return replica.has(DISK_FULL) || replica.has(Evidence.NO_SPACE);
  }

  private static boolean failsAt(ReplicaReport replica, StorageFault.Step step) {
    return replica.find(Evidence.FAILING_STEP).orElse(null) == step;
  }

  private static boolean isStuck(ReplicaReport replica) {
    return replica.has(Evidence.FAILING_STEP) && !failsAt(replica, StorageFault.Step.SUPPLY);
  }

  private boolean isOutrun(ReplicaReport replica) {
    return group.latest.has(Evidence.outrun(replica.host()));
  }

  /**
   * Whether it cannot get the state after which the leader's log begins, and so commits nothing.
   */
  boolean lacksLog(ReplicaReport replica) {
    return failsAt(replica, StorageFault.Step.FETCH)
        && replica.last().index() < group.latest.applied();
  }

  /** False for a member that cannot apply or catch up, and so could not replace another. */
  boolean isSound(long host) {
    ReplicaReport replica = group.replicaOn(host);
    return replica == null
        || (!isStuck(replica)
            && !isOutrun(replica)
            && replica.haltedAt() == 0
            && !replica.has(ProblemKind.REPAIR_BLOCKED)
            && !ProgressRules.isStalled(replica));
  }
}
