// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.STALE_DIRECTORY;
import static dev.balsa.raft.diagnosis.ProblemKind.SUPERSEDED_REPLICA;
import static dev.balsa.raft.diagnosis.ProblemKind.TWO_FOUNDINGS;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.model.Founding;
import java.util.Comparator;
import java.util.List;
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
        if (service.hosts.contains(old.host())) {
          group.add(
              SUPERSEDED_REPLICA,
              host,
              "it stops at the first contact",
              group.step(Action.CONNECT_HOSTS, host),
              stop);
        } else {
          group.add(SUPERSEDED_REPLICA, host, "", stop);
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
            group.step(Action.FIND_OTHER_SIDE, List.of(witness.host())));
      }
    }
  }

  /** The catalog knows the real founding of a shard; otherwise the longer log probably has it. */
  boolean findTwoFoundings() {
    Founding recorded = group.shard == null ? Founding.NONE : group.shard.founding();
    ReplicaReport real =
        group.current.stream()
            .filter(each -> !each.founding().isNone())
            .max(
                Comparator.comparing((ReplicaReport each) -> each.founding().equals(recorded))
                    .thenComparing(each -> each.last().index()))
            .orElse(group.latest);
    List<Long> others =
        group.hosts(each -> !each.founding().isNone() && !each.founding().equals(real.founding()));
    String loss = "the writes of the founding on " + Step.named("host", others) + " are lost";
    if (others.isEmpty()) {
      return false;
    } else if (group.current.stream()
        .allMatch(
            each -> each.founding().isNone() || each.founding().id() == real.founding().id())) {
      group.add(
          TWO_FOUNDINGS, others, "it was recovered twice", group.recoverFrom(real).losing(loss));
    } else {
      group.add(
          TWO_FOUNDINGS,
          others,
          "confirm that with 'wal compare', and save its writes with 'wal export'",
          group.step(Action.MOUNT_DATA, others),
          group.step(Action.EMPTY_HOSTS, others).losing(loss));
    }
    return true;
  }

  boolean findLostWrites() {
    ReplicaReport ahead = group.furthest(each -> each.has(STALE_DIRECTORY));
    if (ahead == null) {
      return false;
    }
    // Both sides of a fork report it.
    List<Long> stale =
        group.hosts(each -> group.hasLeader() ? !each.has(STALE_DIRECTORY) : !each.equals(ahead));
    String loss = "writes that host " + ahead.host() + " lacks are lost, even if acknowledged";
    group.add(
        STALE_DIRECTORY,
        stale,
        "",
        group.step(Action.MOUNT_DATA, stale),
        group.recoverFrom(ahead).losing(loss));
    return true;
  }
}
