// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.diagnosis.status.Step;
import dev.balsa.raft.placement.Rebalancer;
import dev.balsa.raft.placement.Rebalancer.Move;
import dev.balsa.raft.placement.Zones;
import dev.balsa.raft.shard.Shards;
import dev.balsa.remote.proto.CreateRequest;
import dev.balsa.remote.proto.MemberReport;
import dev.balsa.remote.proto.MoveRequest;
import dev.balsa.remote.proto.Placement;
import dev.balsa.remote.proto.ShardReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** Plans with the {@link Rebalancer}, and makes one move at a time. The service stores no plan. */
@NullMarked
@Command(
    name = "rebalance",
    description = "Spread each group over the zones, and the replicas evenly over the hosts.")
final class RebalanceCommand extends PlacementCommands.Planned {
  @Override
  public Integer call() throws InterruptedException, IOException {
    Calls calls = tool.connect(0);
    Survey survey = calls.survey();
    if (!survey.newest().getSharded()) {
      throw new AdminException("this service has one group and no shards; use add and remove");
    } else if (!survey.silent().isEmpty()) {
      throw new AdminException(
          "hosts %s do not answer; start them, or drain and remove them, before you rebalance"
              .formatted(survey.silent().stream().map(MemberReport::getId).toList()));
    }
    Zones zones = Problems.zones(survey);
    Map<Long, List<Long>> groups = settledShards(calls.placement());
    List<String> warnings = new ArrayList<>();
    Map<Long, List<Long>> withLearners = votersOfShardsWithLearners(survey, groups);
    if (!withLearners.isEmpty()) {
      warnings.add(
          "shards %s have learners, and stay where they are; use 'move', or drop the learners with 'resize'"
              .formatted(withLearners.keySet()));
    }
    List<Move> moves = plan(calls, zones, groups, withLearners.keySet(), warnings);

    groups.putAll(withLearners);
    groups.put(Shards.CATALOG_GROUP, catalogVoters(survey));
    moves.forEach(move -> groups.put(move.group(), move.after()));
    long unsafe =
        groups.values().stream().filter(each -> zones.knows(each) && !zones.isSafe(each)).count();
    if (unsafe > 0) {
      warnings.add(
          "%s of %s groups will not survive the loss of a zone; each needs three voters or more, and hosts in three zones"
              .formatted(unsafe, groups.size()));
    }
    groups.forEach((id, voters) -> adviseResize(id, voters, zones).ifPresent(warnings::add));
    if (moves.isEmpty() && !isDryRun) {
      warnings.forEach(tool.terminal::warn);
      tool.terminal.done("nothing to move");
    } else if (isConfirmed(table(moves, zones), warnings, "makes " + count(moves))) {
      makeAll(calls, moves);
      tool.terminal.done("rebalanced with " + count(moves));
    }
    return 0;
  }

  private static Optional<String> adviseResize(long group, List<Long> voters, Zones zones) {
    return zones
        .safeReduction(voters)
        .map(hosts -> new Step(Step.Action.RESIZE, List.of(group), hosts, 0, "").text())
        .map(
            command ->
                "no move can make %s voters zone-safe; run '%s'".formatted(voters.size(), command));
  }

  /** The hosts of each shard. Refuses a placement that is about to change. */
  private static Map<Long, List<Long>> settledShards(Placement placement) {
    if (placement.getDrainingCount() > 0) {
      throw new AdminException(
          "hosts %s are draining; remove them, or run 'cancel-drain', before you rebalance"
              .formatted(placement.getDrainingList()));
    }
    Map<Long, List<Long>> shards = new TreeMap<>();
    for (ShardReport shard : placement.getShardsList()) {
      if (!shard.getPhase().equals("READY")) {
        throw new AdminException(
            "shard %s is %s, and a rebalance needs all shards READY; see 'shards' and 'status'"
                .formatted(shard.getId(), shard.getPhase()));
      }
      shards.put(shard.getId(), shard.getHostsList());
    }
    return shards;
  }

  /**
   * A converted group keeps its learners. The planner takes every replica for a voter, and a move
   * makes its target one, so a plan could put such a shard's quorum into one zone.
   */
  private static Map<Long, List<Long>> votersOfShardsWithLearners(
      Survey survey, Map<Long, List<Long>> shards) {
    Map<Long, List<Long>> found = new TreeMap<>();
    for (long id : shards.keySet()) {
      List<MemberReport> members =
          survey.replicas.containsKey(id) ? survey.group(id).getMembersList() : List.of();
      if (!members.stream().allMatch(MemberReport::getVoter)) {
        found.put(id, voters(members));
      }
    }
    return found;
  }

  private static List<Long> catalogVoters(Survey survey) {
    return voters(survey.newest().getHostsList());
  }

  private static List<Long> voters(List<MemberReport> members) {
    return members.stream().filter(MemberReport::getVoter).map(MemberReport::getId).toList();
  }

  private static List<Move> plan(
      Calls calls,
      Zones zones,
      Map<Long, List<Long>> shards,
      Set<Long> fixed,
      List<String> warnings)
      throws InterruptedException {
    Survey survey = calls.survey();
    List<Long> hosts = survey.newest().getHostsList().stream().map(MemberReport::getId).toList();
    if (!zones.byHost().isEmpty() && !zones.knows(hosts)) {
      warnings.add(
          "hosts %s have no zone, so they get no replica of a zone-safe shard"
              .formatted(hosts.stream().filter(id -> !zones.knows(List.of(id))).toList()));
    }
    // Every host has a replica of the catalog, so its voters are no part of the counts.
    Map<Long, List<Long>> catalog = Map.of(Shards.CATALOG_GROUP, catalogVoters(survey));
    List<Move> moves = new ArrayList<>(Rebalancer.plan(zones, hosts, catalog, (id, host) -> true));
    // A host cannot take a shard of which it keeps an unexpected replica.
    Set<List<Long>> kept =
        calls.unexpected().stream()
            .map(each -> List.of(each.getGroup(), each.getHost()))
            .collect(Collectors.toSet());
    moves.addAll(
        Rebalancer.plan(
            zones,
            hosts,
            shards,
            (id, host) -> !fixed.contains(id) && !kept.contains(List.of(id, host))));
    return moves;
  }

  private static String count(List<Move> moves) {
    return moves.size() + (moves.size() == 1 ? " move" : " moves");
  }

  private static Table table(List<Move> moves, Zones zones) {
    Table table = new Table("shard", "from", "from_zone", "to", "to_zone", "reason");
    for (Move move : moves) {
      table.add(
          move.group() == Shards.CATALOG_GROUP ? "catalog" : (Object) move.group(),
          move.from(),
          zones.byHost().get(move.from()),
          move.to(),
          zones.byHost().get(move.to()),
          move.isForZones() ? "zones" : "counts");
    }
    return table;
  }

  private void makeAll(Calls calls, List<Move> moves) throws InterruptedException {
    for (int done = 0; done < moves.size(); done++) {
      tool.terminal.progress("rebalance", "move " + (done + 1) + " of " + moves.size());
      try {
        make(calls, moves.get(done));
      } catch (AdminException e) {
        tool.terminal.warn(
            "stopped after %s of %s; run 'rebalance' again for the rest"
                .formatted(done, count(moves)));
        throw e;
      }
    }
  }

  private void make(Calls calls, Move move) throws InterruptedException {
    long id = move.group();
    boolean isCatalog = id == Shards.CATALOG_GROUP;
    // The question, or the moves before this one, may have taken long.
    Map<Long, List<Long>> shards = settledShards(calls.placement());
    if (!isCatalog && !move.before().equals(shards.get(id))) {
      throw new AdminException("shard " + id + " has moved or been deleted since the plan");
    }
    CreateRequest voters =
        CreateRequest.newBuilder().setShard(id).addAllHosts(move.after()).build();
    MoveRequest replica =
        MoveRequest.newBuilder().setShard(id).setFrom(move.from()).setTo(move.to()).build();
    calls.watch(
        move.from(),
        stub -> isCatalog ? stub.resize(voters) : stub.move(replica),
        placement -> placement.getShardsList().forEach(tool.terminal::progress));
  }
}
