// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import static dev.balsa.raft.diagnosis.status.ProblemKind.NO_LEADER;
import static dev.balsa.raft.diagnosis.status.ProblemKind.REPLICA_FAILED;
import static dev.balsa.raft.diagnosis.status.ProblemKind.STALE_DIRECTORY;
import static dev.balsa.raft.model.GatedFeature.GROUP_RECOVERY;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the reports say of one group, and the remedies that several rules share. */
@NullMarked
final class GroupView {

  /** Orders the replicas of one founding by how current their configurations are. */
  static final Comparator<ReplicaReport> LATEST =
      Comparator.comparing(ReplicaReport::leads).thenComparing(ReplicaReport::last);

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
    this.latest = current.stream().max(LATEST).orElse(ReplicaReport.notRunning(id, 0, ""));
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

  @Nullable ReplicaReport replicaOn(long host) {
    return furthest(each -> each.host() == host);
  }

  ReplicaDetails details(ReplicaReport replica) {
    HostReport report = service.reports.get(replica.host());
    return report == null
        ? ReplicaDetails.NONE
        : report.details.getOrDefault(id, ReplicaDetails.NONE);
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

  /** The furthest live copy of each founding. Logs of different foundings cannot be ranked. */
  List<Long> bestCopies(ShardReport row) {
    Map<Founding, Long> best = new LinkedHashMap<>();
    liveCopies(row).forEach(host -> best.putIfAbsent(foundingOn(host), host));
    return List.copyOf(best.values());
  }

  private Founding foundingOn(long host) {
    return service.copiesOf(id).stream()
        .filter(copy -> copy.host() == host)
        .map(OldCopy::founding)
        .findAny()
        .orElse(Founding.NONE);
  }

  /** What is left if the missing replicas never return. */
  Step[] lastResorts() {
    ReplicaReport source = furthest(each -> each.hasState() || each.isOff());
    if (source != null && (shard == null || !shard.isIn(Phase.LOST))) {
      // Voters that have lost their state still form a quorum, which only a named source ends.
      boolean mustBeNamed =
          source.haltedAt() != 0
              || source.odd().contains(source.host())
              || (source.hasState()
                  && spareVoters(this::mayVote) >= 0
                  && !hosts(ReplicaReport::needsState).isEmpty());
      Step recover = recoverFrom(source);
      if (recover.action() == Action.RECOVER_FROM && !mustBeNamed) {
        recover = new Step(Action.RECOVER, recover.groups(), List.of(), 0, "");
      }
      String loss =
          hosts(ReplicaReport::needsEntry).isEmpty()
              ? "acknowledged writes that the furthest remaining replica lacks are lost; missing hosts must be stopped first"
              : "a corrupt entry that no remaining replica has intact is dropped with all later ones, even if they were acknowledged; missing hosts must be stopped first";
      return Stream.concat(
              stepsBeforeRecovery(source, recover), Stream.of(lastResort(recover, loss)))
          .toArray(Step[]::new);
    }
    if (shard != null && !service.hasCatalogLeader) {
      return new Step[0]; // The catalog may not know where the shard is now.
    } else if (shard != null && !liveCopies(shard).isEmpty()) {
      return bestCopies(shard).stream()
          .map(host -> step(Action.REINSTATE, List.of(host)))
          .map(step -> lastResort(step, "acknowledged writes that this copy lacks are lost"))
          .toArray(Step[]::new);
    }
    String loss = "all writes since the backup are lost";
    if (shard == null) {
      return new Step[] {lastResort(step(Action.RESTORE_CLUSTER, List.of()), loss)};
    }
    List<Long> down = shard.replicas().stream().filter(service::isDown).toList();
    return new Step[] {
      lastResort(step(Action.RESTORE_SHARD, down), loss),
      lastResort(
          step(Action.DELETE_SHARD, List.of()), "only without a backup: all its data is lost")
    };
  }

  /** Without these steps, a recovery would be refused, or would pass over the furthest log. */
  private Stream<Step> stepsBeforeRecovery(ReplicaReport source, Step recover) {
    if (!recover.isCommand()) {
      return Stream.of();
    } else if (source.has(REPLICA_FAILED)) {
      Action restart = shard == null ? Action.RESTART_HOSTS : Action.RESTART_REPLICA;
      return Stream.of(step(restart, List.of(source.host())));
    }
    return Stream.of();
  }

  /**
   * A step that decides which data survives. It is withheld while a running host has not reported,
   * because that one may have more. A recovery without a named source asks the hosts itself.
   */
  Step lastResort(Step step, String loss) {
    List<Long> unreported =
        Stream.of(members(), voters, shard == null ? List.<Long>of() : shard.copies())
            .flatMap(Collection::stream)
            .distinct()
            .filter(this::isUnreported)
            .toList();
    return unreported.isEmpty() || step.action() == Action.RECOVER
        ? step.losing(loss)
        : step(Action.ASK_HOSTS, unreported);
  }

  private boolean isUnreported(long host) {
    ReplicaReport replica = replicaOn(host);
    return replica == null
        ? !service.reports.containsKey(host) && !service.isDown(host)
        : replica.isOff()
            && !replica.has(REPLICA_FAILED)
            && (shard == null || !shard.isIn(Phase.LOST));
  }

  Step recoverFrom(ReplicaReport source) {
    List<Long> host = List.of(source.host());
    if (!GROUP_RECOVERY.isOn(source.level()) && !source.isOff()) {
      return step(Action.FORCE, host);
    } else if (shard != null || id == Shards.CATALOG_GROUP) {
      return step(Action.RECOVER_FROM, host);
    } else if (!service.hasOneGroup()) {
      return step(Action.RECOVER_OWN_GROUP, host);
    } else if (source.has(STALE_DIRECTORY)
        && source.isOff()
        && !details(source).equals(ReplicaDetails.NONE)
        && GROUP_RECOVERY.isOn(source.level())) {
      return step(Action.RECOVER_ALONE, host); // It runs until the others contradict it.
    }
    // The command needs a source that runs on its own log.
    boolean hasOwnLog = source.isIntact() || source.has(Evidence.WITHDRAWN);
    return source.isOff() || !hasOwnLog
        ? step(Action.FORCE, host)
        : new Step(Action.RECOVER_FROM, List.of(), host, 0, "");
  }

  /** How many of the voters that count can be spared; negative without a quorum. */
  int spareVoters(Predicate<Long> counts) {
    return Stream.of(latest.last().index() == 0 ? voters : latest.voters(), latest.outgoingVoters())
        .filter(half -> !half.isEmpty())
        .mapToInt(half -> (int) half.stream().filter(counts).count() - (half.size() / 2 + 1))
        .min()
        .orElse(0);
  }

  /** Whether this voter counts, or will without a recovery. */
  boolean mayVote(long host) {
    ReplicaReport replica = replicaOn(host);
    if (replica == null) {
      return !service.reports.containsKey(host) && !service.isDown(host);
    }
    return replica.isOff()
        ? !hasOtherDirectory(replica)
        : replica.isIntact() && !replica.needsEntry() && !isEmptied(host);
  }

  boolean isEmptied(long host) {
    ReplicaReport replica = replicaOn(host);
    return replica == null
        || replica.members().isEmpty()
        || hasOtherDirectory(replica)
        || (replica.last().index() == 0 && !replica.isIntact());
  }

  /** Whether the replica is known to run on another directory than the one that is the member. */
  boolean hasOtherDirectory(ReplicaReport replica) {
    long own = replica.incarnation();
    long bound = latest.members().getOrDefault(replica.host(), 0L);
    return own != 0 && bound != 0 && bound != own;
  }

  /** The members that have answered, but lack a connection that the group needs. */
  List<Long> cutOff() {
    return hosts(
        each ->
            !each.isOff()
                && members().contains(each.host())
                && !new FollowerRules(this).isBlocked(each)
                && (hasLeader()
                    ? each.has(NO_LEADER)
                        && (voters.contains(each.host()) || shard == null)
                        && latest.unheard().contains(each.host())
                    : each.members().keySet().stream()
                        .anyMatch(peer -> voters.contains(peer) && !reaches(each.host(), peer))));
  }

  /** True for a peer without a report, which is another problem. */
  boolean reaches(long host, long peer) {
    return !service.reports.containsKey(peer)
        || Objects.requireNonNull(service.reports.get(host)).connected.contains(peer);
  }
}
