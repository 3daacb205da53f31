// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.diagnosis.status;

import dev.balsa.raft.diagnosis.status.Step.Action;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Sorts the reports by group, applies the rules to each, and finds the problems of whole hosts.
 * Used once, by one thread.
 */
@NullMarked
final class ServiceRules {
  final List<Problem> found = new ArrayList<>();

  /** The members of the catalog, or without one of any group. */
  final Set<Long> hosts = new TreeSet<>();

  CatalogReport catalog = CatalogReport.NONE;
  final Map<Long, HostReport> reports = new TreeMap<>();

  /** Whether the catalog has a leader, so that its copies are current and shards can be changed. */
  boolean hasCatalogLeader;

  /** By the same host's catalog as the shards: a lagging one may not know that a copy served. */
  final Set<Long> unfinishedCopies = new TreeSet<>();

  private final Map<Long, List<ReplicaReport>> groups = new TreeMap<>(Problem.CATALOG_FIRST);
  private final Map<Long, ShardReport> shards = new TreeMap<>();
  private final Map<Long, List<OldCopy>> copies = new TreeMap<>();

  ServiceRules(Collection<HostReport> all) {
    all.forEach(report -> reports.put(report.host(), report));
    reports
        .values()
        .forEach(report -> report.replicas.forEach(each -> replicasOf(each.group()).add(each)));
  }

  private List<ReplicaReport> replicasOf(long group) {
    return groups.computeIfAbsent(group, id -> new ArrayList<>());
  }

  /** The shard's unexpected replicas. */
  List<OldCopy> copiesOf(long group) {
    return copies.computeIfAbsent(group, id -> new ArrayList<>());
  }

  boolean isSharded() {
    return groups.containsKey(Shards.CATALOG_GROUP);
  }

  /** Whether a host that has answered keeps an unexpected replica. */
  boolean hasCopies() {
    return shards.values().stream()
        .anyMatch(row -> row.copies().stream().anyMatch(reports::containsKey));
  }

  boolean hasOneGroup() {
    return groups.size() == 1;
  }

  /** Whether the host has not answered, and no host that has is connected to it. */
  boolean isDown(long host) {
    return !reports.containsKey(host)
        && reports.values().stream().noneMatch(report -> report.connected.contains(host));
  }

  List<Problem> problems(Collection<Long> silentHosts) {
    // The other rules would take the missing catalog replicas for lost data, and offer a restore.
    if (findMixedPrograms()) {
      return found;
    }
    List<GroupView> all = views();
    // Beside a host of another service, no list of hosts or shards can be trusted.
    if (!all.isEmpty() && (isSharded() || hasOneGroup()) && hasTwoServices(all.get(0))) {
      new FoundingRules(all.get(0)).findTwoFoundings();
      return found;
    }
    if (!isSharded()) {
      all.forEach(group -> hosts.addAll(group.members()));
    }
    if (hosts.isEmpty()) {
      hosts.addAll(silentHosts);
    }
    all.forEach(this::diagnose);
    findDownHosts(all);
    findUnreachableHosts(all);
    return found;
  }

  /** Looks for a host without a catalog whose group has a member on a host with one. */
  private boolean findMixedPrograms() {
    List<Long> sharded =
        groups.getOrDefault(Shards.CATALOG_GROUP, List.of()).stream()
            .map(ReplicaReport::host)
            .toList();
    Set<Long> unconverted = new TreeSet<>();
    groups.values().stream()
        .flatMap(List::stream)
        .filter(
            replica -> replica.group() < Shards.CATALOG_GROUP && !sharded.contains(replica.host()))
        .filter(replica -> sharded.stream().anyMatch(replica.members()::containsKey))
        .forEach(replica -> unconverted.add(replica.host()));
    if (!unconverted.isEmpty()) {
      add(ProblemKind.MIXED_PROGRAMS, unconverted, "", Action.CONVERT_HOSTS, List.of());
    }
    return !unconverted.isEmpty();
  }

  int toleratedFailures() {
    return views().stream()
        .filter(group -> group.shard == null || group.shard.isLive())
        .filter(group -> !unfinishedCopies.contains(group.id))
        .mapToInt(group -> new OutageRules(this, group).toleratedFailures())
        .min()
        .orElse(0);
  }

  /** The catalog comes first. */
  List<GroupView> views() {
    if (isSharded()) {
      readCatalog(
          new GroupView(this, Shards.CATALOG_GROUP, replicasOf(Shards.CATALOG_GROUP), null));
    }
    List<GroupView> all = new ArrayList<>();
    groups.forEach(
        (id, replicas) -> {
          // Without its row, the shard is newer than every copy of the catalog that has answered.
          if (!isSharded() || id >= Shards.CATALOG_GROUP || shards.containsKey(id)) {
            all.add(new GroupView(this, id, replicas, shards.get(id)));
          }
        });
    return all;
  }

  private static boolean hasTwoServices(GroupView main) {
    return main.current.stream()
            .map(each -> each.founding().id())
            .filter(id -> id != 0)
            .distinct()
            .count()
        > 1;
  }

  /** Stops at a cause that explains what the later rules would find. */
  private void diagnose(GroupView group) {
    HistoryRules history = new HistoryRules(this, group);
    QuorumRules quorum = new QuorumRules(this, group);
    ReplicaRules replicas = new ReplicaRules(this, group);
    PlacementRules placement = new PlacementRules(this, group);
    ShardReport shard = group.shard;
    int first = found.size();
    history.findOldCopies();
    history.findUnseenRivals();
    if (shard != null && !shard.isLive()) {
      placement.findUnexpectedReplicas(shard);
      return;
    } else if (new FoundingRules(group).findTwoFoundings()
        || history.findLostWrites()
        || history.findTwoHistories()) {
      return;
    }
    replicas.findLocalFaults();
    if (quorum.findNoFounding()
        || quorum.findLostShard()
        || quorum.findNoQuorum()
        || replicas.findHalt()) {
      return;
    }
    replicas.findRepairs();
    replicas.findDifference();
    BuildRules.findOtherBuilds(this, group);
    BuildRules.findMissingCode(group);
    placement.findStrangers();
    SessionTableRules.findFullTable(group);
    new OutageRules(this, group)
        .findOutageOrElection(List.copyOf(found.subList(first, found.size())));
    if (group.hasLeader()) {
      replicas.findSupersededMembers();
    }
    if (group.hasLeader() && shard == null && group.id != Shards.CATALOG_GROUP) {
      placement.findUnpromotedLearners();
    } else if (group.hasLeader() && hasCatalogLeader) {
      placement.findTooFewReplicas();
      if (shard != null) {
        placement.findUnfinishedWork(shard);
        placement.findUnexpectedReplicas(shard);
      }
    }
  }

  private void readCatalog(GroupView group) {
    hosts.addAll(group.members());
    hasCatalogLeader = group.hasLeader();
    group.current.stream()
        .max(Comparator.comparing(ReplicaReport::leads).thenComparingLong(ReplicaReport::applied))
        .map(replica -> reports.get(replica.host()))
        .ifPresent(
            report -> {
              report.shards.forEach(shard -> shards.put(shard.group(), shard));
              report.copies.forEach(copy -> copiesOf(copy.group()).add(copy));
              catalog = report.catalog;
              unfinishedCopies.addAll(report.unfinished.keySet());
            });
    shards.keySet().forEach(this::replicasOf);
  }

  private void findDownHosts(List<GroupView> all) {
    Set<Long> down = new TreeSet<>(hosts.stream().filter(this::isDown).toList());
    found.stream()
        .filter(problem -> problem.next().action() == Action.START_HOSTS)
        .forEach(problem -> problem.hosts().forEach(down::remove));
    if (reports.isEmpty()) {
      add(ProblemKind.NO_QUORUM, down, "no host has answered", Action.START_HOSTS, List.of());
    } else if (!down.isEmpty() && !isSharded()) {
      SpareRules spares = new SpareRules(this, all);
      List<Step> replace = spares.stepsToReplace(down);
      add(ProblemKind.HOST_DOWN, down, spares.detail(down, replace), Action.START_HOSTS, replace);
    } else if (!down.isEmpty()) {
      List<Step> retire = new ArrayList<>();
      List<Long> neededForZones = new ArrayList<>();
      Zones zones = ZoneRules.zonesOf(reports.values());
      for (GroupView group : all) {
        PlacementRules placement = new PlacementRules(this, group);
        retire.addAll(placement.stepsToLeave(down));
        neededForZones.addAll(placement.neededForZones(down, zones));
      }
      String where = ZoneRules.whereToAdd(zones, neededForZones);
      if (!retire.isEmpty() || !where.isEmpty() || leavesTooFewHosts(all.get(0), down)) {
        // First, because a group that has shrunk is healthy, and does not grow again by itself.
        retire.add(0, new Step(Action.ADD_SHARD_HOSTS, List.of(), List.copyOf(down), 0, ""));
      }
      for (long host : down) {
        if (shards.values().stream().anyMatch(shard -> shard.isOn(host))) {
          retire.add(new Step(Action.DRAIN, List.of(), List.of(host), 0, ""));
        }
        retire.add(new Step(Action.REMOVE, List.of(), List.of(host), 0, ""));
      }
      add(ProblemKind.HOST_DOWN, down, where, Action.START_HOSTS, retire);
    }
  }

  /** Whether the catalog would lose a voter, or a recovered group could not grow again. */
  private boolean leavesTooFewHosts(GroupView catalogGroup, Set<Long> down) {
    long left =
        hosts.stream().filter(id -> !down.contains(id) && !catalog.draining().contains(id)).count();
    // The catalog passes on a vote that was given up for a repair only if the number is then odd.
    int due = SpareRules.dueVoters(catalogGroup).size();
    int voters = due % 2 == 1 ? due : catalogGroup.voters.size();
    return left < Math.max(voters, PlacementRules.WANTED_VOTERS);
  }

  private void findUnreachableHosts(List<GroupView> all) {
    Set<Long> cutOff = new TreeSet<>();
    all.forEach(group -> cutOff.addAll(group.cutOff()));
    hosts.stream().filter(id -> !reports.containsKey(id) && !isDown(id)).forEach(cutOff::add);
    if (!cutOff.isEmpty()) {
      String detail =
          reports.keySet().containsAll(cutOff) ? "" : "no report, but peers are connected";
      String outlook = isSharded() ? "" : new SpareRules(this, all).outlook(cutOff);
      detail += detail.isEmpty() || outlook.isEmpty() ? outlook : "; " + outlook;
      found.removeIf(problem -> problem.kind() == ProblemKind.NO_LEADER);
      add(ProblemKind.HOST_UNREACHABLE, cutOff, detail, Action.CONNECT_HOSTS, List.of());
    }
  }

  private void add(ProblemKind kind, Set<Long> on, String detail, Action next, List<Step> others) {
    List<Long> ids = List.copyOf(on);
    List<Step> steps = List.of(new Step(next, List.of(), ids, 0, ""));
    found.add(new Problem(kind, List.of(), ids, detail, steps, others));
  }
}
