// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.release.ReleaseId;
import dev.balsa.raft.service.control.MigrationControl;
import dev.balsa.raft.service.control.SettingsControl;
import dev.balsa.raft.service.control.TypedControl;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Compares the hosts' builds with their groups' application versions, and with each other. Older
 * releases do not make these findings.
 */
@NullMarked
final class BuildRules {
  /** Beside {@link ProblemKind#REPLICA_FAILED}: the group runs another release. */
  static final String WRONG_BUILD = "wrong-build";

  /** The group's version, and the {@link ReleaseId} of the release that runs it here. */
  static final String RELEASE = "release";

  /** The supported version, if it is above the group's. */
  static final String RAISE_PENDING = "raise-pending";

  /** The group's version, if this build has no code for it. */
  static final String NO_CODE = "no-code-for-version";

  private BuildRules() {}

  static Map<String, String> findingsOf(RaftNode<?> node) {
    Map<String, String> findings = new TreeMap<>();
    TypedControl control = TypedControl.find(node).orElse(null);
    // A replica without state does not know the group's version, and a new group raises itself.
    if (control == null
        || control.settingsControl().isNewGroup()
        || control.migrationControl().awaitsFirstRaise()) {
      return findings;
    }
    int version = control.version();
    if (version < control.supportedVersion()) {
      findings.put(RAISE_PENDING, Integer.toString(control.supportedVersion()));
    }
    if (version < control.oldestRunnableVersion()) {
      findings.put(NO_CODE, Integer.toString(version));
    } else {
      String id = control.releaseAt(version);
      if (id != null && !ReleaseId.parse(id).jarHash().isEmpty()) {
        findings.put(RELEASE, version + " " + id);
      }
    }
    return findings;
  }

  /** For a replica that does not run on the host of this node; empty if its build is not why. */
  static Map<String, String> findingsOfFailure(RaftNode<?> node, long group) {
    String finding = RunningNode.of(node).context().state.wrongBuilds.get(group);
    return finding == null
        ? Map.of()
        : Map.of(
            ProblemKind.REPLICA_FAILED.toString(),
            ReplicaReport.line("wrong build: " + finding),
            WRONG_BUILD,
            "");
  }

  /** As after the restore of an old backup. A shard follows its catalog's version by itself. */
  static void findMissingCode(GroupView group) {
    String version = group.latest.findings().get(NO_CODE);
    int supported = pendingVersion(group.latest);
    if (version != null && group.shard == null && group.hasLeader()) {
      group.add(
          ProblemKind.GROUP_BLOCKED,
          group.hosts(each -> each.findings().containsKey(NO_CODE)),
          "this build has no code for application version %s, and rejects commands until the raise"
              .formatted(version),
          new Step(Action.RAISE_VERSION, List.of(group.id), List.of(), supported, ""));
    }
  }

  /** 0 if the replica supports no higher version than it uses. */
  static int pendingVersion(ReplicaReport replica) {
    String text = replica.findings().getOrDefault(RAISE_PENDING, "");
    return text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
  }

  static List<String> notices(List<GroupView> groups) {
    List<String> notices = new ArrayList<>();
    for (GroupView group : groups) {
      int supported = group.current.stream().mapToInt(BuildRules::pendingVersion).min().orElse(0);
      // While a member is down or has the old build, the deploy is not over.
      if (supported > 0
          && group.shard == null
          && group.hosts(each -> true).containsAll(group.members())
          && !group.latest.findings().containsKey(NO_CODE)) {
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
