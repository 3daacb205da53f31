// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.MEMBER_REMOVED;
import static dev.balsa.raft.diagnosis.ProblemKind.MIGRATION_REFUSED;
import static dev.balsa.raft.diagnosis.ProblemKind.MOVE_STUCK;
import static dev.balsa.raft.diagnosis.ProblemKind.NOT_ADMITTED;
import static dev.balsa.raft.diagnosis.ProblemKind.TOO_FEW_REPLICAS;
import static dev.balsa.raft.diagnosis.ProblemKind.UNEXPECTED_REPLICA;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds where one group runs on other hosts than it should. */
@NullMarked
record PlacementRules(ServiceRules service, GroupView group) {
  private static final int WANTED_VOTERS = 3;
  private static final int CHOSEN_SIZE_LEVEL = 4;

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
        // Without the promotion, a forced group would count as healthy with its one voter.
        List<Action> actions =
            group.id == Shards.CATALOG_GROUP
                ? List.of(Action.ADD)
                : List.of(Action.ADD_LEARNER, Action.PROMOTE);
        List<Step> steps = actions.stream().map(action -> group.step(action, host)).toList();
        service.found.add(new Problem(NOT_ADMITTED, List.of(group.id), host, "", steps, List.of()));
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
        && wanted.size() > group.voters.size()) {
      String detail =
          "to keep a smaller size, resize to that"
              + (group.latest.level() < CHOSEN_SIZE_LEVEL ? " after 'raise-level'" : "");
      group.add(TOO_FEW_REPLICAS, group.voters, detail, group.step(Action.RESIZE, wanted));
    }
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
    for (long each : group.liveCopies(row)) {
      List<Long> host = List.of(each);
      Step discard =
          group.step(Action.DISCARD, host).losing("writes that only this copy has are lost");
      if (row.phase().isEmpty()) {
        group.add(
            UNEXPECTED_REPLICA,
            host,
            "the catalog lacks the shard",
            group.step(Action.REINSTATE, host),
            discard);
        return; // Its fellow members are reinstated with it.
      }
      group.add(UNEXPECTED_REPLICA, host, "", discard);
    }
  }

  /** These hosts, and up to this size others that answer. Different groups get different ones. */
  private List<Long> withOtherHosts(List<Long> kept, int size) {
    Stream<Long> others =
        service.hosts.stream()
            .filter(host -> service.reports.containsKey(host) && !kept.contains(host))
            .filter(host -> !service.catalog.draining().contains(host))
            .filter(host -> group.shard == null || !group.shard.copies().contains(host))
            .sorted(Comparator.comparing(host -> (host ^ group.id) * 0x9e3779b97f4a7c15L));
    return Stream.concat(kept.stream(), others)
        .limit(Math.max(size, kept.size()))
        .sorted()
        .toList();
  }
}
