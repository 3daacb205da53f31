// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.GROUP_HALTED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPAIRING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPAIR_BLOCKED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICAS_DIFFER;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICA_FAILED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICA_HALTED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.STATE_UNENCODABLE;
import static dev.balsa.raft.model.GatedFeature.ANY_STRING_IN_STATE;

import dev.balsa.raft.diagnosis.status.Step.Action;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds the faults of one group's single replicas. */
@NullMarked
record ReplicaRules(ServiceRules service, GroupView group) {
  private static final String SET_ASIDE = "what only its state holds is set aside, and not served";

  void findLocalFaults() {
    new StorageRules(service, group).findFaults();
    for (ReplicaReport each : group.current) {
      if (each.has(Evidence.WRONG_BUILD)) {
        // Neither a restart of the replica nor a new copy of its state would help.
        List<Long> host = List.of(each.host());
        group.add(
            REPLICA_FAILED,
            host,
            each.detail(REPLICA_FAILED),
            group.step(Action.DEPLOY_BUILD, host));
      } else if (each.has(REPLICA_FAILED)) {
        addRestart(REPLICA_FAILED, each);
      }
    }
    findUnencodableState();
    new ProgressRules(service, group).findStalls();
    new FollowerRules(group).findFaults();
  }

  private void findUnencodableState() {
    ReplicaReport any = group.furthest(each -> each.has(STATE_UNENCODABLE));
    if (any == null) {
      return;
    }
    List<Long> on = group.hosts(each -> each.has(STATE_UNENCODABLE));
    String detail = any.detail(STATE_UNENCODABLE);
    Step correct = group.step(Action.CORRECT_STATE, on);
    // Only a snapshot ends the problem, and automatic ones may be turned off.
    Step snapshot = group.step(Action.SNAPSHOT, List.of());
    if (!any.has(Evidence.NEEDS_LEVEL)) {
      Step raise =
          new Step(
              Action.RAISE_VERSION,
              List.of(group.id),
              List.of(),
              BuildRules.pendingVersion(any),
              "");
      boolean needsVersion = any.has(Evidence.NEEDS_VERSION);
      List<Step> steps =
          needsVersion ? List.of(raise, correct, snapshot) : List.of(correct, snapshot);
      service.found.add(
          new Problem(STATE_UNENCODABLE, List.of(group.id), on, detail, steps, List.of()));
    } else if (ANY_STRING_IN_STATE.isOn(group.latest.level())) {
      group.add(STATE_UNENCODABLE, on, detail + "; the group has it now", snapshot);
    } else {
      Step raise = group.step(Action.RAISE_LEVEL, List.of());
      group.add(
          STATE_UNENCODABLE, on, detail + "; a raise ends rollbacks", raise, correct, snapshot);
    }
  }

  /** A member keeps its old founding until it has the recovered state. */
  void findSupersededMembers() {
    for (ReplicaReport each : group.all) {
      List<Long> host = List.of(each.host());
      if (!group.isSuperseded(each) || !group.members().contains(each.host()) || each.leads()) {
        continue;
      }
      if (each.isOff()) {
        group.add(REPLICA_FAILED, host, "", group.step(Action.RESTART_HOSTS, host));
      } else {
        group.add(
            REPAIRING,
            host,
            "it needs the recovered state",
            group.step(Action.WAIT, host),
            group.step(Action.CONNECT_HOSTS, host));
      }
    }
  }

  boolean findHalt() {
    List<ReplicaReport> halted =
        group.current.stream()
            .filter(each -> each.has(GROUP_HALTED) || each.has(REPLICA_HALTED))
            .toList();
    long index = halted.stream().mapToLong(ReplicaReport::haltedAt).max().orElse(0);
    boolean isGroup =
        index != 0 && group.current.stream().noneMatch(each -> each.applied() >= index);
    if (!isGroup) {
      halted.forEach(each -> addRestart(REPLICA_HALTED, each));
      return false;
    }
    List<Long> on = halted.stream().map(ReplicaReport::host).toList();
    List<Long> without = group.members().stream().filter(service::isDown).sorted().toList();
    Step skip = new Step(Action.SKIP, List.of(group.id), without, index, "");
    String detail = "at index " + index;
    if (halted.stream()
        .anyMatch(each -> each.haltedAt() == index && group.details(each).hasSqlFailed())) {
      // New code cannot help, because the log holds the SQL. The skip only refuses the raise.
      group.add(
          GROUP_HALTED, on, detail + ", a migration; skip it, then deploy a corrected one", skip);
    } else {
      String loss = "the command at index " + index + " never takes effect";
      group.add(GROUP_HALTED, on, detail, group.step(Action.DEPLOY_FIX, on), skip.losing(loss));
    }
    return true;
  }

  void findRepairs() {
    List<Long> down = group.members().stream().filter(service::isDown).sorted().toList();
    for (ReplicaReport each : group.current) {
      List<Long> host = List.of(each.host());
      // With a quorum it ends once a leader reaches the replica, unless a peer has the only copy.
      if (each.has(REPAIR_BLOCKED) && !down.isEmpty() && !group.hasLeader()) {
        group.add(
            REPAIR_BLOCKED,
            down,
            each.detail(REPAIR_BLOCKED),
            group.step(Action.START_HOSTS, down),
            group.lastResorts());
      } else if (each.has(REPAIR_BLOCKED) && group.members().contains(each.host())) {
        Step giveUp =
            service.isSharded()
                ? group.recoverFrom(group.latest)
                : group.step(Action.EMPTY_HOSTS, host);
        String loss = "writes that only host " + each.host() + " has are lost";
        // Beside a leader, a recovery is refused unless the replica has stopped voting.
        Step withLeader =
            service.isSharded() && each.isIntact()
                ? group.step(Action.CONNECT_HOSTS, host)
                : group.lastResort(giveUp, loss);
        boolean isServed = group.hasLeader() && !group.latest.needsState();
        Step[] otherwise = isServed ? new Step[] {withLeader} : group.lastResorts();
        group.add(
            REPAIR_BLOCKED,
            host,
            each.detail(REPAIR_BLOCKED),
            group.step(Action.WAIT, host),
            otherwise);
      }
    }
    group.report(REPAIRING, Action.WAIT);
  }

  void findDifference() {
    List<Long> differing = group.hosts(each -> each.has(REPLICAS_DIFFER) && each.hasState());
    if (differing.isEmpty() || !group.hasLeader()) {
      return;
    }
    boolean isDecided = !group.latest.odd().isEmpty();
    List<Step> replace = new ArrayList<>();
    differing.stream()
        .filter(host -> isDecided || host != group.latest.host())
        .forEach(host -> replace.add(group.step(Action.REPLACE, List.of(host)).losing(SET_ASIDE)));
    Step check = group.step(Action.CHECK, List.of());
    replace.add(check);
    String detail =
        "find the cause first: "
            + (isDecided ? "the minority may be right" : "no majority agrees")
            + CheckReport.lastEqual(service.reports.values(), group.id);
    service.found.add(
        new Problem(
            REPLICAS_DIFFER,
            List.of(group.id),
            differing,
            detail,
            isDecided ? replace : List.of(check),
            isDecided ? List.of() : replace));
  }

  private void addRestart(ProblemKind kind, ReplicaReport replica) {
    List<Long> host = List.of(replica.host());
    Step restart =
        group.step(group.shard == null ? Action.RESTART_HOSTS : Action.RESTART_REPLICA, host);
    if (group.furthest(each -> each.hasState() && !each.isOff() && each.haltedAt() == 0) == null) {
      group.add(kind, host, replica.detail(kind), restart);
    } else {
      group.add(
          kind,
          host,
          replica.detail(kind),
          restart,
          group.step(Action.REPLACE, host).losing(SET_ASIDE));
    }
  }
}
