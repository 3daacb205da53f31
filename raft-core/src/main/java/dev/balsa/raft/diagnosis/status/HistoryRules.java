// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.STALE_DIRECTORY;
import static dev.balsa.raft.diagnosis.status.ProblemKind.SUPERSEDED_REPLICA;
import static dev.balsa.raft.diagnosis.status.ProblemKind.TWO_FOUNDINGS;
import static dev.balsa.raft.diagnosis.status.ProblemKind.TWO_HISTORIES;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Finds the replicas of one group that have different histories. */
@NullMarked
record HistoryRules(ServiceRules service, GroupView group) {
  void findOldCopies() {
    for (ReplicaReport old : group.all) {
      // A catalog without a leader may be the outdated side.
      if (old.leads()
          && !group.current.contains(old)
          && (group.isSuperseded(old) || (service.hasCatalogLeader && group.hasLeader()))) {
        List<Long> host = List.of(old.host());
        Step stop = group.step(Action.STOP_HOSTS, host);
        Step connect = group.step(Action.CONNECT_HOSTS, host);
        if (!service.hosts.contains(old.host())) {
          group.add(SUPERSEDED_REPLICA, host, "", stop);
        } else if (group.id != Shards.CATALOG_GROUP && group.members().contains(old.host())) {
          // A member takes the current state at the first contact.
          group.add(
              SUPERSEDED_REPLICA,
              host,
              "",
              stop,
              connect.losing("writes that only this copy has are lost"));
        } else {
          group.add(SUPERSEDED_REPLICA, host, "it stops at the first contact", connect, stop);
        }
      }
    }
  }

  /** A replica may have met another founding on a host that was not asked. */
  void findUnseenRivals() {
    boolean isSeen =
        group.all.stream()
                .map(ReplicaReport::founding)
                .filter(each -> !each.isNone())
                .distinct()
                .count()
            > 1;
    // The catalog also speaks for shards that do not run on its host.
    BooleanSupplier isExplained =
        () -> !service.hosts.containsAll(service.reports.keySet()) || service.hasCopies();
    for (ProblemKind kind : List.of(TWO_FOUNDINGS, SUPERSEDED_REPLICA)) {
      ReplicaReport witness = group.furthest(each -> each.has(kind));
      if (witness != null && !isSeen && (kind == TWO_FOUNDINGS || !isExplained.getAsBoolean())) {
        group.add(
            kind,
            List.of(),
            witness.detail(kind),
            group.step(Action.FIND_OTHER_SIDE, List.of(witness.host())),
            withoutSuccessor());
      }
    }
  }

  /** What is left for fenced replicas if the recovered group never returns. */
  private Step[] withoutSuccessor() {
    List<Long> fenced = group.hosts(each -> group.details(each).isFenced());
    Step reinstate = group.step(Action.REINSTATE_LOGS, fenced);
    // A catalog that has a leader lifts the fence of a reinstated shard by itself.
    boolean isLifted = group.shard != null && service.hasCatalogLeader;
    return fenced.isEmpty() || group.hasLeader() || isLifted
        ? new Step[0]
        : new Step[] {group.lastResort(reinstate, "the writes since the recovery are lost")};
  }

  /** The old founding may have gone on, as when the recovered host was down for a while. */
  boolean findTwoHistories() {
    if (group.id == Shards.CATALOG_GROUP) {
      return false; // The shards that it has missed are unexpected replicas.
    }
    List<OldCopy> copies = new ArrayList<>();
    Set<Long> ahead = new TreeSet<>(declining());
    if (group.shard != null) {
      List<Long> live = group.liveCopies(group.shard);
      service.copiesOf(group.id).stream()
          .filter(copy -> live.contains(copy.host()))
          .forEach(copies::add);
    } else {
      group.all.stream()
          .filter(each -> group.isSuperseded(each) && !decidesItself(each))
          .forEach(each -> copies.add(each.asCopy()));
    }
    ahead.addAll(withLaterWrites(copies));
    if (!ahead.isEmpty()) {
      addChoice(List.copyOf(ahead));
    }
    return !ahead.isEmpty();
  }

  /**
   * The members that decline the recovered state. A shard has them after {@code RaftHost.recover},
   * which does not tell the catalog to stop them.
   */
  private List<Long> declining() {
    return group.all.stream()
        .filter(each -> group.shard == null || group.shard.isOn(each.host()))
        .filter(each -> group.isSuperseded(each) && decidesItself(each) && each.has(TWO_HISTORIES))
        .map(ReplicaReport::host)
        .toList();
  }

  /** A member compares its whole log with the recovered state's, and reports what it keeps. */
  private boolean decidesItself(ReplicaReport old) {
    return group.members().contains(old.host()) && group.details(old).hasMetSuccessor();
  }

  /** The hosts of those copies that a recovery has left behind, and that may have more writes. */
  private List<Long> withLaterWrites(List<OldCopy> copies) {
    EntryId branch = group.details(group.latest).branch();
    List<OldCopy> old =
        copies.stream()
            .filter(copy -> group.latest.founding().supersedes(copy.founding()))
            .toList();
    return old.stream()
        .filter(
            copy ->
                copy.isComparableTo(branch)
                    ? copy.mayHaveCommandsAfter(branch)
                    : 2 * old.stream().filter(each -> copy.voters().contains(each.host())).count()
                        > copy.voters().size())
        .map(OldCopy::host)
        .toList();
  }

  /** Going back comes first, because it keeps the other side's files. */
  private void addChoice(List<Long> old) {
    String newLoss = "to go back: the writes since the recovery are lost";
    String oldLoss = "to keep the recovered group: the writes that only this copy has are lost";
    List<Step> choices = new ArrayList<>();
    if (group.shard == null) {
      choices.add(group.lastResort(group.step(Action.REINSTATE_LOGS, old), newLoss));
      for (long host : old) {
        boolean canFetch =
            group.all.stream().anyMatch(at -> at.host() == host && decidesItself(at));
        Action giveUp = canFetch ? Action.REPLACE : Action.EMPTY_HOSTS;
        choices.add(group.step(giveUp, List.of(host)).losing(oldLoss));
      }
    } else {
      for (long host : group.bestCopies(group.shard)) {
        if (old.contains(host)) {
          choices.add(group.lastResort(group.step(Action.REINSTATE, List.of(host)), newLoss));
        }
      }
      for (long host : old) {
        Action giveUp = declining().contains(host) ? Action.REPLACE : Action.DISCARD;
        choices.add(group.step(giveUp, List.of(host)).losing(oldLoss));
      }
    }
    Step choose = group.step(Action.CHOOSE_HISTORY, old);
    group.add(TWO_HISTORIES, old, "", choose, choices.toArray(Step[]::new));
  }

  boolean findLostWrites() {
    ReplicaReport ahead = group.furthest(each -> each.has(STALE_DIRECTORY));
    if (ahead == null) {
      return false;
    }
    if (group.spareVoters(group.hosts(each -> each.has(STALE_DIRECTORY))::contains) >= 0) {
      addFork(ahead);
      return true;
    }
    List<Long> stale =
        group.hosts(each -> group.hasLeader() ? !each.has(STALE_DIRECTORY) : !each.equals(ahead));
    group.add(STALE_DIRECTORY, stale, "", group.step(Action.MOUNT_DATA, stale), keeping(ahead));
    return true;
  }

  /**
   * Stale voters with a quorum commit entries of their own, and report it when the real log
   * contradicts those. So a report from a quorum does not show which side is stale.
   */
  private void addFork(ReplicaReport reporter) {
    Map<EntryId, ReplicaReport> logs = new LinkedHashMap<>(Map.of(reporter.last(), reporter));
    group.current.stream()
        .filter(ReplicaReport::hasState)
        .forEach(each -> logs.putIfAbsent(each.last(), each));
    List<Long> all = group.hosts(each -> true);
    group.add(
        STALE_DIRECTORY,
        all,
        "their logs contradict each other, and any of them may be the stale one",
        group.step(Action.MOUNT_DATA, all),
        logs.values().stream().map(this::keeping).distinct().toArray(Step[]::new));
  }

  private Step keeping(ReplicaReport source) {
    String loss = "writes that host " + source.host() + " lacks are lost, even if acknowledged";
    return group.lastResort(group.recoverFrom(source), loss);
  }
}
