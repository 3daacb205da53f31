// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.MemberLog;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.host.Feature;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that no automatic choice crowds a zone while a better target exists: the moves of a drain,
 * and the voter that replaces a removed host in the catalog.
 *
 * <p>It cannot see when a leader chose. So a target counts as better only if every leader of the
 * catalog has had contact with it, and has known its zone, ever since the drain began.
 */
@NullMarked
final class ZoneChecker {
  /** The catalog's commands are not public, so they are recognized by their description. */
  private static final Pattern DRAIN_MOVE =
      Pattern.compile("DrainMove\\[move=Move\\[shard=(\\d+), from=(\\d+), to=(\\d+)]]");

  private final Deployment<?> world;
  private final Map<Long, String> zones;

  /** The hosts that have been usable throughout; empty unless a host is being retired. */
  private final Set<Long> usable = new TreeSet<>();

  /** By shard: each placement that a leader has seen, and so may have chosen for. */
  private final Map<Long, Set<List<Long>>> placements = new TreeMap<>();

  /** Pairs of a shard and a host that may keep an old replica of it, and so cannot take it. */
  private final Set<List<Long>> barred = new LinkedHashSet<>();

  /** By host: the catalog index up to which its log, and its applied state, have been examined. */
  private final Map<Long, Long> scanned = new TreeMap<>();

  private final Map<Long, Long> applied = new TreeMap<>();

  ZoneChecker(Deployment<?> world, Map<Long, String> zones) {
    this.world = world;
    this.zones = zones;
  }

  void onDrainBegun(long host) {
    usable.addAll(zones.keySet());
    usable.remove(host);
  }

  void onRetired() {
    usable.clear();
  }

  void afterTurn(ShardProgram<?, ?, ?> process) {
    if (usable.isEmpty() || RunningNode.of(process.shards().catalog()).servingTerm() == 0) {
      return;
    }
    Status status = process.shards().catalog().status();
    usable.removeIf(host -> host != process.id() && !isInContact(process, status, host));
    if (!status.membership().members().stream().allMatch(this::hasPublished) || world.isDrill) {
      usable.clear();
    }
    if (!Objects.equals(applied.put(process.id(), status.appliedIndex()), status.appliedIndex())) {
      process.shards().localView().rows().stream()
          .map(Shards.LocalView.Row::info)
          .filter(Objects::nonNull)
          .forEach(this::onPlacement);
    }
  }

  private static boolean isInContact(ShardProgram<?, ?, ?> process, Status status, long host) {
    return RunningHost.of(process.host()).isReachable(host)
        && status.progress().stream().anyMatch(peer -> peer.id() == host && peer.active());
  }

  private boolean hasPublished(Member member) {
    return member.zone().orElse("").equals(zones.get(member.id()));
  }

  private void onPlacement(ShardInfo shard) {
    placements.computeIfAbsent(shard.id(), id -> new LinkedHashSet<>()).add(shard.replicas());
    zones.keySet().stream()
        .filter(host -> shard.deleting().contains(host) || shard.problem().contains(host + ": "))
        .forEach(host -> barred.add(List.of(shard.id(), host)));
  }

  /** Judges the moves that have been added to this host's log of the catalog. */
  void onCatalogLog(ShardProgram<?, ?, ?> process, MemberLog log) {
    long from = Math.max(log.firstIndex(), scanned.getOrDefault(process.id(), 0L) + 1);
    scanned.put(process.id(), log.lastIndex());
    boolean replaces = world.has(Feature.REPLACE_AFTER);
    if ((usable.isEmpty() && !replaces)
        || RunningNode.of(process.shards().catalog()).servingTerm() == 0) {
      return;
    }
    RaftNode<?> catalog = process.shards().catalog();
    for (long index = from; index <= log.lastIndex(); index++) {
      Entry entry = log.entry(index);
      String text = TypedControl.find(catalog).orElseThrow().skipper().describe(entry.data());
      if (replaces) {
        world.steps.onCommand(process.id(), catalog.status().membership(), String.valueOf(text));
      }
      Matcher move = DRAIN_MOVE.matcher(String.valueOf(text));
      if (move.matches()) {
        long shard = Long.parseLong(move.group(1));
        judge(
            shard,
            placements.getOrDefault(shard, Set.of()),
            Long.parseLong(move.group(2)),
            Long.parseLong(move.group(3)));
      }
    }
  }

  /** Only the catalog's leader removes a voter, and it promotes the successor in the same step. */
  void onCatalogMembers(Membership next) {
    List<Long> before = Arrays.stream(next.outgoingVoters().toArray()).boxed().toList();
    long leaving = world.operator.leaving;
    if (before.contains(leaving)
        && !next.voters().contains(leaving)
        && !next.learnersNext().contains(leaving)) {
      Arrays.stream(next.voters().toArray())
          .filter(id -> !before.contains(id))
          .forEach(to -> judge(Shards.CATALOG_GROUP, Set.of(before), leaving, to));
    }
  }

  private void judge(long group, Set<List<Long>> possible, long from, long to) {
    List<List<Long>> fitting =
        possible.stream().filter(voters -> voters.contains(from) && !voters.contains(to)).toList();
    if (usable.isEmpty() || fitting.isEmpty()) {
      return;
    }
    world.count(ShardEvent.ZONE_CHOICE, 0);
    if (fitting.stream().allMatch(voters -> hasBetterTarget(group, voters, from, to))) {
      world.violated(
          Property.ZONES,
          "group %s on %s replaces host %s by %s, although a better one of %s was usable; zones %s"
              .formatted(group, fitting, from, to, usable, zones));
    }
  }

  private boolean hasBetterTarget(long group, List<Long> voters, long from, long to) {
    return usable.stream()
        .filter(host -> !voters.contains(host) && !barred.contains(List.of(group, host)))
        .anyMatch(host -> largestZone(voters, from, host) < largestZone(voters, from, to));
  }

  /** The size of the largest zone after a move. */
  int largestZone(List<Long> voters, long from, long to) {
    List<String> after =
        Stream.concat(voters.stream().filter(id -> id != from), Stream.of(to))
            .map(id -> zones.getOrDefault(id, ""))
            .toList();
    return after.stream().mapToInt(zone -> Collections.frequency(after, zone)).max().orElse(0);
  }
}
