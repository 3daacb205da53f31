// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.MEMBER_REMOVED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.MIGRATION_REFUSED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.MOVE_STUCK;
import static dev.balsa.raft.diagnosis.status.ProblemKind.NOT_ADMITTED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPAIRING;
import static dev.balsa.raft.diagnosis.status.ProblemKind.TOO_FEW_REPLICAS;
import static dev.balsa.raft.diagnosis.status.ProblemKind.TWO_FOUNDINGS;
import static dev.balsa.raft.diagnosis.status.ProblemKind.UNEXPECTED_REPLICA;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Finds where one group runs on other hosts than it should. */
@NullMarked
record PlacementRules(ServiceRules service, GroupView group) {
  static final int WANTED_VOTERS = 3;

  /** The hosts that run the group, although its leader does not count them as members. */
  void findStrangers() {
    for (ReplicaReport each : group.all) {
      List<Long> host = List.of(each.host());
      if (group.shard != null
          || !group.hasLeader()
          || group.members().contains(each.host())
          || each.leads()) {
        continue;
      }
      if (each.last().index() == 0) {
        Action add = group.id == Shards.CATALOG_GROUP ? Action.ADD : Action.ADD_LEARNER;
        group.add(NOT_ADMITTED, host, "", group.step(add, host));
      } else if (!service.hosts.contains(each.host())) {
        group.add(MEMBER_REMOVED, host, "", group.step(Action.STOP_HOSTS, host));
      }
    }
  }

  void findTooFewReplicas() {
    int size = service.catalog.chosenSizes().getOrDefault(group.id, WANTED_VOTERS);
    List<Long> wanted = withOtherHosts(group.voters, size);
    boolean isSettled =
        group.shard == null
            ? group.id == Shards.CATALOG_GROUP
            : group.shard.isIn(Phase.READY) && group.shard.replicas().size() == group.voters.size();
    // The size of a group that was never recovered is its owner's choice.
    if (isSettled
        && Founding.generationOf(group.latest.founding().index()) > 0
        && !group.latest.founding().isCopy()
        && wanted.size() > group.voters.size()) {
      String detail = "since a recovery; to keep a smaller size, resize to that";
      group.add(TOO_FEW_REPLICAS, group.voters, detail, group.step(Action.RESIZE, wanted));
    }
  }

  /** Without shards, only the operator promotes a learner. */
  void findUnpromotedLearners() {
    List<Long> absent = SpareRules.votersToRestore(group);
    List<ReplicaReport> learners =
        group.current.stream()
            .filter(
                each ->
                    group.members().contains(each.host()) && !group.voters.contains(each.host()))
            .sorted(
                Comparator.comparing((ReplicaReport each) -> !absent.contains(each.host()))
                    .thenComparing(each -> !isPromotable(each)))
            .toList();
    // A learner that the leader will promote keeps its place, or there would be one voter too many.
    long owed =
        group.members().stream().filter(id -> SpareRules.awaitsPromotion(group, id)).count();
    long voters = group.voters.size() + owed;
    for (ReplicaReport learner : learners) {
      List<Long> host = List.of(learner.host());
      boolean isNeeded =
          SpareRules.awaitsPromotion(group, learner.host())
              ? group.voters.size() < WANTED_VOTERS
              : voters++ < WANTED_VOTERS;
      if (!isNeeded && !absent.contains(learner.host())) {
        continue;
      }
      if (isPromotable(learner)) {
        group.add(
            TOO_FEW_REPLICAS,
            group.voters,
            "a learner has caught up",
            group.step(Action.PROMOTE, host));
      } else {
        group.add(REPAIRING, host, "a learner is catching up", group.step(Action.WAIT, host));
      }
    }
  }

  /** Logs cannot be compared while they grow, but this one has the entry that added it. */
  boolean isPromotable(ReplicaReport learner) {
    // Its host's callers, clock and free space say nothing about its state.
    return learner.hasOnly(
            Evidence.RELEASE,
            Evidence.RAISE_PENDING,
            Evidence.NO_CODE,
            Evidence.CALL_NOTICES,
            Evidence.TIME_LEAD,
            Evidence.LOW_SPACE,
            Evidence.FOREIGN_READER)
        && learner.hasState()
        && new FollowerRules(group).isReplicating(learner.host())
        && !BuildRules.runsOtherBuild(group, learner)
        && learner.members().equals(group.latest.members())
        && !group.details(group.latest).promoting().contains(learner.host());
  }

  /** A drain needs a target for each replica; a shard without one has to shrink first. */
  List<Step> stepsToLeave(Set<Long> gone) {
    if (group.shard == null || !group.shard.isLive()) {
      return List.of();
    }
    List<Long> kept = group.shard.replicas().stream().filter(host -> !gone.contains(host)).toList();
    List<Long> next = withOtherHosts(kept, group.shard.replicas().size());
    return next.size() < group.shard.replicas().size() && !kept.isEmpty()
        ? List.of(group.step(Action.RESIZE, next))
        : List.of();
  }

  /** The hosts among these whose place no remaining host can take without a loss of zone safety. */
  List<Long> neededForZones(Set<Long> gone, Zones zones) {
    List<Long> voters = group.shard == null ? SpareRules.dueVoters(group) : group.shard.replicas();
    List<Long> kept = voters.stream().filter(host -> !gone.contains(host)).toList();
    boolean isSpread =
        (group.shard != null && !group.shard.isLive())
            || zones.keepsSafety(voters, withOtherHosts(kept, voters.size()));
    return isSpread ? List.of() : voters.stream().filter(gone::contains).toList();
  }

  void findUnfinishedWork(ShardReport row) {
    List<Long> target = List.of(row.target());
    if (row.target() != 0 && service.isDown(row.target()) && !row.isIn(Phase.CANCELLING)) {
      group.add(
          MOVE_STUCK,
          target,
          "",
          group.step(Action.START_HOSTS, target),
          group.step(Action.CANCEL_MOVE, List.of()));
    }
    for (long host : row.replicas()) {
      // Giving up a host that is down has its own advice.
      if (service.catalog.draining().contains(host)
          && !service.isDown(host)
          && row.isIn(Phase.READY)) {
        List<Long> drained = List.of(host);
        stepsToLeave(Set.of(host))
            .forEach(
                shrink ->
                    group.add(
                        MOVE_STUCK,
                        drained,
                        "no host can take its replica; or add one",
                        group.step(Action.CANCEL_DRAIN, drained),
                        shrink));
      }
    }
    if (row.refusedVersion() != 0) {
      Step raise =
          new Step(Action.RAISE_VERSION, List.of(group.id), List.of(), row.refusedVersion(), "");
      group.add(
          MIGRATION_REFUSED,
          List.of(),
          "first correct the cause that 'balsa-admin shards' shows",
          raise);
    }
  }

  void findUnexpectedReplicas(ShardReport row) {
    if (!service.hasCatalogLeader) {
      return;
    }
    List<Long> best = group.bestCopies(row);
    if (row.phase().isEmpty() && !best.isEmpty()) {
      findMissedShard(best);
    } else {
      group
          .liveCopies(row)
          .forEach(host -> group.add(UNEXPECTED_REPLICA, List.of(host), "", discard(host)));
    }
  }

  /** The fellow members of a copy are reinstated with it. */
  private void findMissedShard(List<Long> copies) {
    String detail = "the catalog lacks the shard";
    if (copies.size() == 1) {
      group.add(
          UNEXPECTED_REPLICA,
          copies,
          detail,
          group.step(Action.REINSTATE, copies),
          discard(copies.get(0)));
      return;
    }
    Step[] choices =
        copies.stream()
            .map(host -> group.step(Action.REINSTATE, List.of(host)))
            .map(step -> group.lastResort(step, "the writes of the other copies are lost"))
            .toArray(Step[]::new);
    group.add(TWO_FOUNDINGS, copies, detail, group.step(Action.CHOOSE_HISTORY, copies), choices);
  }

  private Step discard(long host) {
    return group
        .step(Action.DISCARD, List.of(host))
        .losing("writes that only this copy has are lost");
  }

  /**
   * These hosts, and up to this size others that answer. Among those that are equally good for the
   * zones, different groups get different ones.
   */
  private List<Long> withOtherHosts(List<Long> kept, int size) {
    List<Long> others =
        service.hosts.stream()
            .filter(host -> service.reports.containsKey(host) && !kept.contains(host))
            .filter(host -> !service.catalog.draining().contains(host))
            .filter(host -> group.shard == null || !group.shard.copies().contains(host))
            .sorted(Comparator.comparingLong(host -> (host ^ group.id) * 0x9e3779b97f4a7c15L))
            .collect(Collectors.toCollection(ArrayList::new));
    List<Long> chosen = new ArrayList<>(kept);
    while (chosen.size() < size && !others.isEmpty()) {
      Zones zones = ZoneRules.zonesOf(service.reports.values());
      Long next = Collections.min(others, zones.bestTargetFirst(chosen, 0));
      others.remove(next);
      chosen.add(next);
    }
    return chosen.stream().sorted().toList();
  }
}
