// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.diagnosis.status.Step.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Compares the hosts' builds with their groups' application versions, and with each other. Older
 * releases do not make these findings.
 */
@NullMarked
final class BuildRules {

  private BuildRules() {}

  /** As after the restore of an old backup. A shard follows its catalog's version by itself. */
  static void findMissingCode(GroupView group) {
    Long version = group.latest.find(Evidence.NO_CODE).orElse(null);
    int supported = pendingVersion(group.latest);
    if (version != null && group.shard == null && group.hasLeader()) {
      group.add(
          ProblemKind.GROUP_BLOCKED,
          group.hosts(each -> each.has(Evidence.NO_CODE)),
          "this build has no code for application version %s, and rejects commands until the raise"
              .formatted(version),
          new Step(Action.RAISE_VERSION, List.of(group.id), List.of(), supported, ""));
    }
  }

  /** 0 if the replica supports no higher version than it uses. */
  static int pendingVersion(ReplicaReport replica) {
    return replica.find(Evidence.RAISE_PENDING).map(Math::toIntExact).orElse(0);
  }

  static List<String> notices(List<GroupView> groups) {
    List<String> notices = new ArrayList<>();
    for (GroupView group : groups) {
      int supported = group.current.stream().mapToInt(BuildRules::pendingVersion).min().orElse(0);
      // While a member is down or has the old build, the deploy is not over.
      if (supported > 0
          && group.shard == null
          && group.hosts(each -> true).containsAll(group.members())
          && !group.latest.has(Evidence.NO_CODE)) {
        notices.add(
            "%s: all members support application version %s, and its new code does not run yet; once no rollback is needed, run 'balsa-admin raise-version %s' (see docs/4-operate/runbook.md#raise-pending)"
                .formatted(Step.named("group", List.of(group.id)), supported, supported));
      }
    }
    return notices;
  }

  /** No start is refused for that among founders, after a restore, or with node.accept-release. */
  static void findOtherBuilds(ServiceRules service, GroupView group) {
    RunningRelease usual = usualRelease(group);
    List<Long> odd = group.hosts(each -> RunningRelease.of(each).differsFrom(usual));
    if (!odd.isEmpty()) {
      String detail =
          "different builds run application version %s, so rows can differ; the start needs --node.accept-release=%s (see docs/4-operate/runbook.md#wrong-build)"
              .formatted(usual.version(), usual.id().hash());
      List<Step> steps =
          List.of(group.step(Action.DEPLOY_BUILD, odd), group.step(Action.CHECK, List.of()));
      service.found.add(
          new Problem(
              ProblemKind.REPLICAS_DIFFER, List.of(group.id), odd, detail, steps, List.of()));
    }
  }

  static boolean runsOtherBuild(GroupView group, ReplicaReport replica) {
    return RunningRelease.of(replica).differsFrom(usualRelease(group));
  }

  /** What most voters run at the highest version; in a tie, what the leader runs. */
  private static RunningRelease usualRelease(GroupView group) {
    List<RunningRelease> votes =
        group.current.stream()
            .filter(each -> group.voters.contains(each.host()))
            .map(RunningRelease::of)
            .toList();
    return group.current.stream()
        .sorted(GroupView.LATEST.reversed())
        .map(RunningRelease::of)
        .max(
            Comparator.comparingInt(RunningRelease::version)
                .thenComparingLong(release -> votes.stream().filter(release::fits).count()))
        .orElse(RunningRelease.NONE);
  }
}
