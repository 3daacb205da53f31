// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis;

import static dev.balsa.raft.diagnosis.ProblemKind.APPLY_STALLED;
import static dev.balsa.raft.diagnosis.ProblemKind.DISK_FAILING;
import static dev.balsa.raft.diagnosis.ProblemKind.DISK_FULL;
import static dev.balsa.raft.diagnosis.ProblemKind.EMPTIED_HOSTS;
import static dev.balsa.raft.diagnosis.ProblemKind.GROUP_HALTED;
import static dev.balsa.raft.diagnosis.ProblemKind.MEMBER_REMOVED;
import static dev.balsa.raft.diagnosis.ProblemKind.MIGRATION_REFUSED;
import static dev.balsa.raft.diagnosis.ProblemKind.MOVE_STUCK;
import static dev.balsa.raft.diagnosis.ProblemKind.NOT_ADMITTED;
import static dev.balsa.raft.diagnosis.ProblemKind.NO_LEADER;
import static dev.balsa.raft.diagnosis.ProblemKind.NO_QUORUM;
import static dev.balsa.raft.diagnosis.ProblemKind.REPAIRING;
import static dev.balsa.raft.diagnosis.ProblemKind.REPAIR_BLOCKED;
import static dev.balsa.raft.diagnosis.ProblemKind.REPLICAS_DIFFER;
import static dev.balsa.raft.diagnosis.ProblemKind.REPLICA_FAILED;
import static dev.balsa.raft.diagnosis.ProblemKind.REPLICA_HALTED;
import static dev.balsa.raft.diagnosis.ProblemKind.SESSION_TABLE_FULL;
import static dev.balsa.raft.diagnosis.ProblemKind.SHARD_LOST;
import static dev.balsa.raft.diagnosis.ProblemKind.STALE_DIRECTORY;
import static dev.balsa.raft.diagnosis.ProblemKind.SUPERSEDED_REPLICA;
import static dev.balsa.raft.diagnosis.ProblemKind.TOO_FEW_REPLICAS;
import static dev.balsa.raft.diagnosis.ProblemKind.TWO_FOUNDINGS;
import static dev.balsa.raft.diagnosis.ProblemKind.UNEXPECTED_REPLICA;

import dev.balsa.raft.diagnosis.Step.Action;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.shard.ShardInfo.Phase;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the problems of one group, and chooses their remedies. Used once, by one thread. */
@NullMarked
final class GroupRules {
  private static final int WANTED_VOTERS = 3;
  private static final int RECOVERY_FEATURE_LEVEL = 3;
  private static final List<Long> NO_HOSTS = List.of();
  private static final String SET_ASIDE = "what only its state holds is set aside, and not served";

  /** The replicas that belong to the group now: placed, and not superseded by a recovery. */
  final List<ReplicaReport> current;

  private final ServiceRules service;
  private final long id;
  private final List<ReplicaReport> all;
  private final @Nullable ShardReport shard;

  /** The replica whose configuration counts. */
  private final ReplicaReport latest;

  private final List<Long> voters;

  GroupRules(ServiceRules service, long id, List<ReplicaReport> all, @Nullable ShardReport shard) {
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

  private boolean isSuperseded(ReplicaReport replica) {
    return (shard != null && shard.founding().supersedes(replica.founding()))
        || all.stream().anyMatch(other -> other.founding().supersedes(replica.founding()));
  }

  Set<Long> members() {
    return latest.members().keySet();
  }

  boolean hasLeader() {
    return latest.leads();
  }

  void diagnose() {
    findOldCopies();
    findUnseenRivals();
    if (shard != null && !shard.isLive()) {
      findUnexpectedReplicas(shard);
      return;
    } else if (findTwoFoundings() || findLostWrites()) {
      return;
    }
    findLocalFaults();
    if (findLostShard() || findNoQuorum() || findHalt()) {
      return;
    }
    findRepairs();
    findDifference();
    findStrangers();
    report(SESSION_TABLE_FULL, Action.SET_SESSION_LIMITS);
    if (!hasLeader() && hosts(each -> each.has(REPLICA_FAILED)).isEmpty()) {
      add(NO_LEADER, voters, "", step(Action.WAIT, NO_HOSTS), step(Action.CONNECT_HOSTS, voters));
    } else if (hasLeader() && service.hasCatalogLeader) {
      findTooFewReplicas();
      if (shard != null) {
        findUnfinishedWork(shard);
        findUnexpectedReplicas(shard);
      }
    }
  }

  private void findOldCopies() {
    for (ReplicaReport old : all) {
      // A catalog without a leader may be the outdated side.
      if (old.leads()
          && !current.contains(old)
          && (isSuperseded(old) || (service.hasCatalogLeader && hasLeader()))) {
        List<Long> host = List.of(old.host());
        Step stop = step(Action.STOP_HOSTS, host);
        if (service.hosts.contains(old.host())) {
          add(
              SUPERSEDED_REPLICA,
              host,
              "it stops at the first contact",
              step(Action.CONNECT_HOSTS, host),
              stop);
        } else {
          add(SUPERSEDED_REPLICA, host, "", stop);
        }
      }
    }
  }

  /** A replica may have met another founding on a host that was not asked. */
  private void findUnseenRivals() {
    boolean isSeen =
        all.stream().map(ReplicaReport::founding).filter(each -> !each.isNone()).distinct().count()
            > 1;
    // The catalog also speaks for shards that do not run on its host.
    BooleanSupplier isExplained =
        () -> !service.hosts.containsAll(service.reports.keySet()) || service.hasCopies();
    for (ProblemKind kind : List.of(TWO_FOUNDINGS, SUPERSEDED_REPLICA)) {
      ReplicaReport witness = furthest(each -> each.has(kind));
      if (witness != null && !isSeen && (kind == TWO_FOUNDINGS || !isExplained.getAsBoolean())) {
        add(
            kind,
            NO_HOSTS,
            witness.detail(kind),
            step(Action.FIND_OTHER_SIDE, List.of(witness.host())));
      }
    }
  }

  /** The catalog knows the real founding of a shard; otherwise the longer log probably has it. */
  private boolean findTwoFoundings() {
    Founding recorded = shard == null ? Founding.NONE : shard.founding();
    ReplicaReport real =
        current.stream()
            .filter(each -> !each.founding().isNone())
            .max(
                Comparator.comparing((ReplicaReport each) -> each.founding().equals(recorded))
                    .thenComparing(each -> each.last().index()))
            .orElse(latest);
    List<Long> others =
        hosts(each -> !each.founding().isNone() && !each.founding().equals(real.founding()));
    String loss = "the writes of the founding on " + Step.named("host", others) + " are lost";
    if (others.isEmpty()) {
      return false;
    } else if (current.stream()
        .allMatch(
            each -> each.founding().isNone() || each.founding().id() == real.founding().id())) {
      add(TWO_FOUNDINGS, others, "it was recovered twice", recoverFrom(real).losing(loss));
    } else {
      add(
          TWO_FOUNDINGS,
          others,
          "confirm that with 'wal compare', and save its writes with 'wal export'",
          step(Action.MOUNT_DATA, others),
          step(Action.EMPTY_HOSTS, others).losing(loss));
    }
    return true;
  }

  private boolean findLostWrites() {
    ReplicaReport ahead = furthest(each -> each.has(STALE_DIRECTORY));
    if (ahead == null) {
      return false;
    }
    // Both sides of a fork report it.
    List<Long> stale =
        hosts(each -> hasLeader() ? !each.has(STALE_DIRECTORY) : !each.equals(ahead));
    String loss = "writes that host " + ahead.host() + " lacks are lost, even if acknowledged";
    add(
        STALE_DIRECTORY,
        stale,
        "",
        step(Action.MOUNT_DATA, stale),
        recoverFrom(ahead).losing(loss));
    return true;
  }

  private void findLocalFaults() {
    report(DISK_FULL, Action.FREE_SPACE);
    if (hosts(each -> each.has(DISK_FULL)).isEmpty()) {
      report(DISK_FAILING, Action.CHECK_DISK);
    }
    for (ReplicaReport each : current) {
      List<Long> host = List.of(each.host());
      if (each.has(REPLICA_FAILED)) {
        addRestart(REPLICA_FAILED, each);
      } else if (each.has(APPLY_STALLED) && !each.has(DISK_FAILING) && !each.has(DISK_FULL)) {
        add(APPLY_STALLED, host, "", step(Action.WAIT, host), step(Action.RESTART_HOSTS, host));
      }
    }
  }

  private void addRestart(ProblemKind kind, ReplicaReport replica) {
    List<Long> host = List.of(replica.host());
    Step restart = step(shard == null ? Action.RESTART_HOSTS : Action.RESTART_REPLICA, host);
    if (furthest(each -> each.hasState() && !each.isOff() && each.haltedAt() == 0) == null) {
      add(kind, host, replica.detail(kind), restart);
    } else {
      add(kind, host, replica.detail(kind), restart, step(Action.REPLACE, host).losing(SET_ASIDE));
    }
  }

  private boolean findLostShard() {
    if (shard == null || !shard.isIn(Phase.LOST)) {
      return false;
    } else if (!service.hasCatalogLeader) {
      return true;
    }
    List<Long> copy = liveCopies(shard).stream().limit(1).toList();
    if (copy.isEmpty()) {
      add(
          SHARD_LOST,
          shard.replicas(),
          "",
          step(Action.MOUNT_DATA, shard.replicas()),
          lastResorts());
    } else {
      add(
          SHARD_LOST,
          shard.replicas(),
          "another host has kept a copy",
          step(Action.REINSTATE, copy));
    }
    return true;
  }

  private boolean findNoQuorum() {
    List<Long> joiners = hosts(each -> each.members().isEmpty() && !each.isOff());
    if (voters.isEmpty() && joiners.size() == current.size() && !joiners.isEmpty()) {
      String detail = "no host that has answered has any; make sure that all were asked";
      add(EMPTIED_HOSTS, joiners, detail, step(Action.MOUNT_DATA, joiners), lastResorts());
      return true;
    } else if (voters.isEmpty() || hasQuorum(this::mayVote)) {
      return false;
    }
    List<Long> down = voters.stream().filter(service::isDown).toList();
    List<Long> emptied =
        voters.stream()
            .filter(host -> !down.contains(host) && !mayVote(host) && isEmptied(host))
            .toList();
    ReplicaReport blocked = furthest(each -> each.has(REPAIR_BLOCKED));
    if (!down.isEmpty()) {
      add(NO_QUORUM, down, "", step(Action.START_HOSTS, down), lastResorts());
    } else if (shard != null && !service.hasCatalogLeader) {
      return true; // Hosts start their replicas when they have the catalog.
    } else if (hasLeader() || (shard != null && shard.isIn(Phase.CREATING))) {
      return false;
    } else if (shard != null && liveCopies(shard).stream().anyMatch(voters::contains)) {
      List<Long> copy = liveCopies(shard).stream().filter(voters::contains).limit(1).toList();
      add(
          UNEXPECTED_REPLICA,
          copy,
          "the shard needs its vote",
          step(Action.REINSTATE, copy),
          lastResorts());
    } else if (!emptied.isEmpty()) {
      add(EMPTIED_HOSTS, emptied, "", step(Action.MOUNT_DATA, emptied), lastResorts());
    } else if (blocked != null && lastResorts().length > 0) {
      List<Long> on = hosts(each -> each.has(REPAIR_BLOCKED));
      add(REPAIR_BLOCKED, on, blocked.detail(REPAIR_BLOCKED), lastResorts()[0]);
    } else {
      return false;
    }
    return true;
  }

  private boolean hasQuorum(Predicate<Long> counts) {
    return Stream.of(latest.last().index() == 0 ? voters : latest.voters(), latest.outgoingVoters())
        .allMatch(half -> half.isEmpty() || 2 * half.stream().filter(counts).count() > half.size());
  }

  /** Whether this voter counts, or will without a recovery. */
  private boolean mayVote(long host) {
    ReplicaReport replica = furthest(each -> each.host() == host);
    if (replica == null) {
      return !service.reports.containsKey(host) && !service.isDown(host);
    }
    return replica.isOff() || (replica.isIntact() && !isEmptied(host));
  }

  private boolean isEmptied(long host) {
    ReplicaReport replica = furthest(each -> each.host() == host);
    boolean isKnown = replica != null && replica.incarnation() != PartialReport.UNKNOWN_INCARNATION;
    long bound = isKnown ? latest.members().getOrDefault(host, 0L) : 0;
    return replica == null
        || replica.members().isEmpty()
        || (bound != 0 && bound != replica.incarnation())
        || (replica.last().index() == 0 && !replica.isIntact());
  }

  /** What is left if the missing replicas never return. */
  private Step[] lastResorts() {
    ReplicaReport source = furthest(each -> each.hasState() || each.isOff());
    if (source != null && (shard == null || !shard.isIn(Phase.LOST))) {
      boolean mustBeNamed = source.haltedAt() != 0 || source.odd().contains(source.host());
      Step recover = recoverFrom(source);
      if (recover.action() == Action.RECOVER_FROM && !mustBeNamed) {
        recover = step(Action.RECOVER, NO_HOSTS);
      }
      return new Step[] {
        recover.losing(
            "acknowledged writes that the furthest remaining replica lacks are lost; missing hosts must stay stopped")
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
        ? new Step[] {step(Action.RESTORE_CLUSTER, NO_HOSTS).losing(loss)}
        : new Step[] {
          step(Action.RESTORE_SHARD, shard.replicas().stream().filter(service::isDown).toList())
              .losing(loss),
          step(Action.DELETE_SHARD, NO_HOSTS).losing("only without a backup: all its data is lost")
        };
  }

  private Step recoverFrom(ReplicaReport source) {
    Action action = Action.RECOVER_OWN_GROUP;
    if ((source.level() < RECOVERY_FEATURE_LEVEL && !source.isOff())
        || (!service.isSharded() && service.hasOneGroup())) {
      action = Action.FORCE;
    } else if (shard != null || id == Shards.CATALOG_GROUP) {
      action = Action.RECOVER_FROM;
    }
    return step(action, List.of(source.host()));
  }

  private boolean findHalt() {
    List<ReplicaReport> halted =
        current.stream()
            .filter(each -> each.has(GROUP_HALTED) || each.has(REPLICA_HALTED))
            .toList();
    long index = halted.stream().mapToLong(ReplicaReport::haltedAt).max().orElse(0);
    boolean isGroup = index != 0 && current.stream().noneMatch(each -> each.applied() >= index);
    if (!isGroup) {
      halted.forEach(each -> addRestart(REPLICA_HALTED, each));
      return false;
    }
    List<Long> on = halted.stream().map(ReplicaReport::host).toList();
    List<Long> without = members().stream().filter(service::isDown).sorted().toList();
    String loss = "the command at index " + index + " never takes effect";
    Step skip = new Step(Action.SKIP, List.of(id), without, index, loss);
    add(GROUP_HALTED, on, "at index " + index, step(Action.DEPLOY_FIX, on), skip);
    return true;
  }

  private void findRepairs() {
    List<Long> down = members().stream().filter(service::isDown).sorted().toList();
    for (ReplicaReport each : current) {
      List<Long> host = List.of(each.host());
      // With a quorum it ends once a leader reaches the replica, unless a peer has the only copy.
      if (each.has(REPAIR_BLOCKED) && !down.isEmpty() && !hasLeader()) {
        add(
            REPAIR_BLOCKED,
            down,
            each.detail(REPAIR_BLOCKED),
            step(Action.START_HOSTS, down),
            lastResorts());
      } else if (each.has(REPAIR_BLOCKED) && members().contains(each.host())) {
        Step giveUp = service.isSharded() ? recoverFrom(latest) : step(Action.EMPTY_HOSTS, host);
        String loss = "writes that only host " + each.host() + " has are lost";
        Step[] otherwise = hasLeader() ? new Step[] {giveUp.losing(loss)} : lastResorts();
        add(REPAIR_BLOCKED, host, each.detail(REPAIR_BLOCKED), step(Action.WAIT, host), otherwise);
      }
    }
    report(REPAIRING, Action.WAIT);
  }

  private void findDifference() {
    List<Long> differing = hosts(each -> each.has(REPLICAS_DIFFER) && each.hasState());
    if (differing.isEmpty() || !hasLeader()) {
      return;
    }
    boolean isDecided = !latest.odd().isEmpty();
    List<Step> replace = new ArrayList<>();
    differing.stream()
        .filter(host -> isDecided || host != latest.host())
        .forEach(host -> replace.add(step(Action.REPLACE, List.of(host)).losing(SET_ASIDE)));
    Step check = step(Action.CHECK, NO_HOSTS);
    replace.add(check);
    String detail =
        "find the cause first: " + (isDecided ? "the minority may be right" : "no majority agrees");
    service.found.add(
        new Problem(
            REPLICAS_DIFFER,
            List.of(id),
            differing,
            detail,
            isDecided ? replace : List.of(check),
            isDecided ? List.of() : replace));
  }

  /** The hosts that run the group, although its leader does not count them as members. */
  private void findStrangers() {
    for (ReplicaReport each : all) {
      List<Long> host = List.of(each.host());
      if (shard != null || !hasLeader() || members().contains(each.host()) || each.leads()) {
        continue;
      } else if (each.last().index() == 0) {
        add(NOT_ADMITTED, host, "", step(Action.ADD, host));
      } else if (!service.hosts.contains(each.host())) {
        add(MEMBER_REMOVED, host, "", step(Action.STOP_HOSTS, host));
      }
    }
  }

  private void findTooFewReplicas() {
    List<Long> wanted = withOtherHosts(voters, WANTED_VOTERS);
    boolean isSettled =
        shard == null
            ? id == Shards.CATALOG_GROUP
            : shard.isIn(Phase.READY) && shard.replicas().size() == voters.size();
    // The size of a group that was never recovered is its owner's choice.
    if (isSettled
        && Founding.generationOf(latest.founding().index()) > 0
        && wanted.size() > voters.size()) {
      add(TOO_FEW_REPLICAS, voters, "", step(Action.RESIZE, wanted));
    }
  }

  /** These hosts, and up to this size others that answer. Different groups get different ones. */
  private List<Long> withOtherHosts(List<Long> kept, int size) {
    Stream<Long> others =
        service.hosts.stream()
            .filter(host -> service.reports.containsKey(host) && !kept.contains(host))
            .filter(host -> !service.draining.contains(host))
            .filter(host -> shard == null || !shard.copies().contains(host))
            .sorted(Comparator.comparing(host -> (host ^ id) * 0x9e3779b97f4a7c15L));
    return Stream.concat(kept.stream(), others)
        .limit(Math.max(size, kept.size()))
        .sorted()
        .toList();
  }

  /** A drain needs a target for each replica; a shard without one has to shrink first. */
  List<Step> stepsToLeave(Set<Long> gone) {
    if (shard == null || !shard.isLive()) {
      return List.of();
    }
    List<Long> kept = shard.replicas().stream().filter(host -> !gone.contains(host)).toList();
    List<Long> next = withOtherHosts(kept, shard.replicas().size());
    return next.size() < shard.replicas().size() && !kept.isEmpty()
        ? List.of(step(Action.RESIZE, next))
        : List.of();
  }

  private void findUnfinishedWork(ShardReport row) {
    List<Long> target = List.of(row.target());
    if (row.target() != 0 && service.isDown(row.target()) && !row.isIn(Phase.CANCELLING)) {
      add(
          MOVE_STUCK,
          target,
          "",
          step(Action.START_HOSTS, target),
          step(Action.CANCEL_MOVE, NO_HOSTS));
    }
    for (long host : row.replicas()) {
      // Giving up a host that is down has its own advice.
      if (service.draining.contains(host) && !service.isDown(host) && row.isIn(Phase.READY)) {
        List<Long> drained = List.of(host);
        stepsToLeave(Set.of(host))
            .forEach(
                shrink ->
                    add(
                        MOVE_STUCK,
                        drained,
                        "no host can take its replica; or add one",
                        step(Action.CANCEL_DRAIN, drained),
                        shrink));
      }
    }
    if (row.refusedVersion() != 0) {
      Step raise = new Step(Action.RAISE_VERSION, List.of(id), NO_HOSTS, row.refusedVersion(), "");
      add(
          MIGRATION_REFUSED,
          NO_HOSTS,
          "first correct the cause that 'balsa-admin shards' shows",
          raise);
    }
  }

  private void findUnexpectedReplicas(ShardReport row) {
    for (long each : service.hasCatalogLeader ? liveCopies(row) : NO_HOSTS) {
      List<Long> host = List.of(each);
      Step discard = step(Action.DISCARD, host).losing("writes that only this copy has are lost");
      if (row.phase().isEmpty()) {
        add(
            UNEXPECTED_REPLICA,
            host,
            "the catalog lacks the shard",
            step(Action.REINSTATE, host),
            discard);
        return; // Its fellow members are reinstated with it.
      }
      add(UNEXPECTED_REPLICA, host, "", discard);
    }
  }

  private List<Long> liveCopies(ShardReport row) {
    return row.copies().stream()
        .filter(host -> service.reports.containsKey(host) && service.hosts.contains(host))
        .toList();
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

  private List<Long> hosts(Predicate<ReplicaReport> which) {
    return current.stream().filter(which).map(ReplicaReport::host).toList();
  }

  private @Nullable ReplicaReport furthest(Predicate<ReplicaReport> which) {
    return current.stream()
        .filter(which)
        .max(Comparator.comparing(ReplicaReport::last))
        .orElse(null);
  }

  private Step step(Action action, List<Long> hosts) {
    return new Step(action, List.of(id), hosts, 0, "");
  }

  /** Passes on what the replicas have found themselves. */
  private void report(ProblemKind kind, Action action) {
    ReplicaReport any = furthest(each -> each.has(kind));
    if (any != null) {
      List<Long> on = hosts(each -> each.has(kind));
      add(kind, on, any.detail(kind), step(action, on));
    }
  }

  private void add(ProblemKind kind, List<Long> on, String detail, Step next, Step... others) {
    service.found.add(new Problem(kind, List.of(id), on, detail, List.of(next), List.of(others)));
  }
}
