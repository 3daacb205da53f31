// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.shard.UnexpectedReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks Containment, Inventory and Recoverability. Each method returns what is wrong, a line each.
 */
@NullMarked
final class RecoveryChecker {
  /** The groups that a host stores, and those of them that run. */
  record Host(long id, Set<Long> stored, Set<Long> running) {}

  private RecoveryChecker() {}

  /** Before the operator acts, all shards serve that the fault has not touched. */
  static List<String> containment(List<Long> shards, Set<Long> touched, LongPredicate serves) {
    return shards.stream()
        .filter(shard -> !touched.contains(shard) && !serves.test(shard))
        .map(shard -> "shard " + shard + " has all its data, and does not serve")
        .toList();
  }

  /** A superseded replica that has met its successor is kept, follows no leader, and reports it. */
  static List<String> fencing(long shard, @Nullable Status old) {
    if (old == null || old.last().index() == 0) {
      return List.of("a superseded replica of shard " + shard + " was not kept");
    }
    return old.leader() == 0 && old.foundingConflict().contains("is superseded")
        ? List.of()
        : List.of("a superseded replica of shard " + shard + " is not fenced: " + old);
  }

  /** A replica outside its placement is stopped and listed, and a listed one exists. */
  static List<String> inventory(
      List<ShardInfo> catalog, List<UnexpectedReplica> listed, Host host) {
    Set<Long> unplaced = new TreeSet<>(host.stored());
    unplaced.remove(Shards.CATALOG_GROUP);
    catalog.stream()
        .filter(shard -> shard.replicas().contains(host.id()) || shard.to() == host.id())
        .forEach(shard -> unplaced.remove(shard.id()));
    Set<Long> reported = new TreeSet<>();
    listed.stream()
        .filter(copy -> copy.host() == host.id())
        .forEach(copy -> reported.add(copy.shard()));
    unplaced.addAll(reported);
    List<String> problems = new ArrayList<>();
    for (long shard : unplaced) {
      String replica = "the unexpected replica of shard " + shard + " on host " + host.id();
      if (host.running().contains(shard)) {
        problems.add(replica + " runs");
      } else if (!reported.contains(shard)) {
        problems.add(replica + " is not listed");
      } else if (!host.stored().contains(shard)) {
        problems.add(replica + " is listed, and has no files");
      }
    }
    return problems;
  }

  /** After the operator's calls, a shard with data on some host serves, and any other is lost. */
  static List<String> recoverability(
      List<ShardInfo> catalog, Set<Long> withData, LongPredicate serves) {
    List<String> problems = new ArrayList<>();
    for (long shard : withData) {
      if (!serves.test(shard)) {
        problems.add("a host has the data of shard " + shard + ", and no call makes it serve");
      }
    }
    for (ShardInfo shard : catalog) {
      if (!withData.contains(shard.id()) && shard.phase() != ShardInfo.Phase.LOST) {
        problems.add("no host has the data of " + shard);
      }
    }
    return problems;
  }
}
