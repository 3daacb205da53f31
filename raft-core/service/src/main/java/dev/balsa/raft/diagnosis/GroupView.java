// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.NO_LEADER;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the reports say of one group, and the remedies that several rules share. */
@NullMarked
final class GroupView {
  private static final int RECOVERY_FEATURE_LEVEL = 3;

  /** The replicas that belong to the group now: placed, and not superseded by a recovery. */
  final List<ReplicaReport> current;

  private final ServiceRules service;
  final long id;
  final List<ReplicaReport> all;
  final @Nullable ShardReport shard;

  /** The replica whose configuration counts. */
  final ReplicaReport latest;

  final List<Long> voters;

  GroupView(ServiceRules service, long id, List<ReplicaReport> all, @Nullable ShardReport shard) {
    this.service = service;
    this.id = id;
    this.all = all;
    this.shard = shard;
    this.current =
        all.stream()
            .filter(each -> (shard == null || shard.isOn(each.host())) && !isSuperseded(each))
            .toList();
    this.latest =
        current.stream()
            .max(Comparator.comparing(ReplicaReport::leads).thenComparing(ReplicaReport::last))
            .orElse(ReplicaReport.notRunning(id, 0, ""));
    this.voters =
        latest.last().index() == 0 && shard != null
            ? shard.replicas()
            : Stream.concat(latest.voters().stream(), latest.outgoingVoters().stream())
                .distinct()
                .toList();
  }

  boolean isSuperseded(ReplicaReport replica) {
    return (shard != null && shard.founding().supersedes(replica.founding()))
        || all.stream().anyMatch(other -> other.founding().supersedes(replica.founding()));
  }

  Set<Long> members() {
    return latest.members().keySet();
  }

  boolean hasLeader() {
    return latest.leads();
  }

  List<Long> hosts(Predicate<ReplicaReport> which) {
    return current.stream().filter(which).map(ReplicaReport::host).toList();
  }

  @Nullable ReplicaReport furthest(Predicate<ReplicaReport> which) {
    return current.stream()
        .filter(which)
        .max(Comparator.comparing(ReplicaReport::last))
        .orElse(null);
  }

  Step step(Action action, List<Long> hosts) {
    return new Step(action, List.of(id), hosts, 0, "");
  }

  /** Passes on what the replicas have found themselves. */
  void report(ProblemKind kind, Action action) {
    ReplicaReport any = furthest(each -> each.has(kind));
    if (any != null) {
      List<Long> on = hosts(each -> each.has(kind));
      add(kind, on, any.detail(kind), step(action, on));
    }
  }

  void add(ProblemKind kind, List<Long> on, String detail, Step next, Step... others) {
    service.found.add(new Problem(kind, List.of(id), on, detail, List.of(next), List.of(others)));
  }

  List<Long> liveCopies(ShardReport row) {
    return row.copies().stream()
        .filter(host -> service.reports.containsKey(host) && service.hosts.contains(host))
        .toList();
  }

  /** What is left if the missing replicas never return. */
  Step[] lastResorts() {
    ReplicaReport source = furthest(each -> each.hasState() || each.isOff());
    if (source != null && (shard == null || !shard.isIn(Phase.LOST))) {
      boolean mustBeNamed = source.haltedAt() != 0 || source.odd().contains(source.host());
      Step recover = recoverFrom(source);
      if (recover.action() == Action.RECOVER_FROM && !mustBeNamed) {
        recover = step(Action.RECOVER, List.of());
      }
      return new Step[] {
        recover.losing(
            "acknowledged writes that the furthest remaining replica lacks are lost; missing hosts must be stopped first")
      };
    }
    if (shard != null && !service.hasCatalogLeader) {
      return new Step[0]; // The catalog may not know where the shard is now.
    } else if (shard != null && !liveCopies(shard).isEmpty()) {
      Step reinstate = step(Action.REINSTATE, liveCopies(shard).subList(0, 1));
      return new Step[] {reinstate.losing("writes that this copy lacks are lost")};
    }
    String loss = "all writes since the backup are lost";
    return shard == null
        ? new Step[] {step(Action.RESTORE_CLUSTER, List.of()).losing(loss)}
        : new Step[] {
          step(Action.RESTORE_SHARD, shard.replicas().stream().filter(service::isDown).toList())
              .losing(loss),
          step(Action.DELETE_SHARD, List.of()).losing("only without a backup: all its data is lost")
        };
  }

  Step recoverFrom(ReplicaReport source) {
    Action action = Action.RECOVER_OWN_GROUP;
    if ((source.level() < RECOVERY_FEATURE_LEVEL && !source.isOff())
        || (!service.isSharded() && service.hasOneGroup())) {
      action = Action.FORCE;
    } else if (shard != null || id == Shards.CATALOG_GROUP) {
      action = Action.RECOVER_FROM;
    }
    return step(action, List.of(source.host()));
  }

  /** The members that have answered, but lack a connection that the group needs. */
  List<Long> cutOff() {
    return hosts(
        each ->
            !each.isOff()
                && members().contains(each.host())
                && (hasLeader()
                    ? each.has(NO_LEADER)
                        && (voters.contains(each.host()) || shard == null)
                        && latest.unheard().contains(each.host())
                    : each.members().keySet().stream()
                        .anyMatch(peer -> voters.contains(peer) && !reaches(each.host(), peer))));
  }

  /** True for a peer without a report, which is another problem. */
  private boolean reaches(long host, long peer) {
    return !service.reports.containsKey(peer)
        || Objects.requireNonNull(service.reports.get(host)).connected.contains(peer);
  }
}
