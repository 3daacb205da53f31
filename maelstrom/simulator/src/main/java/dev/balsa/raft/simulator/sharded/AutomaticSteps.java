// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.shard.Shards;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the replacements among the steps of the catalog's leader. The catalog does not record who
 * began a step, so the operator makes the calls that could be mistaken for one through this class.
 */
@NullMarked
final class AutomaticSteps {
  private static final Pattern MOVE =
      Pattern.compile("Move\\[shard=(\\d+), from=(\\d+), to=(\\d+)]");

  private final Deployment<?> world;
  private final List<List<Long>> askedMoves = new ArrayList<>();
  private final List<Set<Long>> askedVoters = new ArrayList<>();

  AutomaticSteps(Deployment<?> world) {
    this.world = world;
  }

  CompletableFuture<?> move(Shards<?, ?, ?> shards, long shard, long from, long to) {
    askedMoves.add(List.of(shard, from, to));
    return shards.move(shard, from, to);
  }

  CompletableFuture<?> setCatalogVoters(Shards<?, ?, ?> shards, Set<Long> hosts) {
    askedVoters.add(hosts);
    return shards.setCatalogVoters(hosts);
  }

  /** The leader has appended the command with this description. */
  void onCommand(long leader, Membership hosts, String command) {
    Matcher move = MOVE.matcher(command);
    if (move.matches()) {
      long shard = Long.parseLong(move.group(1));
      long from = Long.parseLong(move.group(2));
      long to = Long.parseLong(move.group(3));
      if (!askedMoves.contains(List.of(shard, from, to))) {
        world.replacements().onMove(leader, hosts, world.placements.of(shard).voters(), from, to);
      }
    }
  }

  /** The leader has appended this configuration of the catalog. */
  void onMembers(long leader, Membership before, Membership next) {
    long leaving = world.operator.leaving;
    boolean isRemoval =
        before.voters().contains(leaving)
            && !next.voters().contains(leaving)
            && !next.learnersNext().contains(leaving);
    if (!isRemoval && askedVoters.stream().noneMatch(hosts -> leadsTo(hosts, before, next))) {
      world.replacements().onChange(leader, Shards.CATALOG_GROUP, before, next);
    }
  }

  private static boolean leadsTo(Set<Long> voters, Membership before, Membership next) {
    return before.members().stream()
        .map(Member::id)
        .filter(id -> before.voters().contains(id) != next.voters().contains(id))
        .allMatch(id -> voters.contains(id) == next.voters().contains(id));
  }
}
