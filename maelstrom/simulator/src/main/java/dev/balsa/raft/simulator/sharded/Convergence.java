// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.service.control.TypedControl;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.time.Digests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the hosts with the catalog after the faults have ended. */
@NullMarked
record Convergence(Deployment<?> world, List<Long> created, int version) {
  /** Reads the catalog, which takes simulated time, and returns what has not settled. */
  List<String> problems() {
    List<ShardInfo> catalog = new ArrayList<>();
    ShardProgram<?, ?, ?> reader = world.members().get(0).program();
    if (reader != null) {
      reader.<List<ShardInfo>>call(
          () -> reader.shards().list(),
          (list, failure) -> {
            if (failure == null) {
              catalog.addAll(list);
            }
          });
    }
    Map<Long, Long> catalogDigests = new TreeMap<>();
    world.members().forEach(server -> readCatalogDigest(server.program(), catalogDigests));
    world.passMillis(200);
    List<Long> listed = catalog.stream().map(ShardInfo::id).toList();
    if (!listed.containsAll(created)
        || listed.stream().anyMatch(world.placements.doomed::contains)) {
      return List.of("the catalog lists the shards " + listed + " instead of " + created);
    }
    List<String> problems = new ArrayList<>();
    if (catalogDigests.size() < world.members().size()
        || Set.copyOf(catalogDigests.values()).size() > 1) {
      problems.add("not all hosts have the same catalog; digests by host: " + catalogDigests);
    }
    for (ShardInfo shard : catalog) {
      for (Membership members : configurations(shard)) {
        if (shard.phase() != ShardInfo.Phase.READY
            || !shard.deleting().isEmpty()
            || shard.version() != version
            || members.members().size() != shard.replicas().size()
            || !shard.replicas().stream().allMatch(members::isVoter)) {
          problems.add(shard + " has " + PlacementChecker.describe(members));
        }
      }
    }
    for (Server<?> server : world.members()) {
      if (server.program() == null) {
        problems.add("host " + server.id() + " is down");
      } else {
        checkHost(server.program(), catalog, problems);
      }
    }
    return List.copyOf(problems);
  }

  /** A restore can undo the newest configuration that was ever committed, so ask each replica. */
  private List<Membership> configurations(ShardInfo shard) {
    if (!world.isRewritten || shard.replicas().isEmpty()) {
      return List.of(world.placements.of(shard.id()));
    }
    return shard.replicas().stream()
        .map(
            host ->
                world
                    .member(host)
                    .node(shard.id())
                    .map(node -> node.status().membership())
                    .orElse(Membership.NONE))
        .toList();
  }

  /** The library's own state check covers only the catalog's sessions. */
  private static void readCatalogDigest(
      @Nullable ShardProgram<?, ?, ?> process, Map<Long, Long> digests) {
    if (process != null) {
      process.<GroupImage>call(
          () -> process.shards().capture(Shards.CATALOG_GROUP),
          (image, failure) -> {
            if (failure == null) {
              try (image) {
                image.copyTo(
                    (name, size, data) ->
                        digests.put(process.id(), Digests.of(data.readAllBytes())));
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            }
          });
    }
  }

  private void checkHost(
      ShardProgram<?, ?, ?> process, List<ShardInfo> catalog, List<String> problems) {
    Set<Long> wanted = new TreeSet<>(Set.of(Shards.CATALOG_GROUP));
    for (ShardInfo shard : catalog) {
      if (shard.replicas().contains(process.id())) {
        wanted.add(shard.id());
        ShardObserver<?, ?> replica = process.machines.get(shard.id());
        if (replica == null || replica.applied() < replica.checker.lastKeptEntry()) {
          problems.add("shard " + shard.id() + " lags on host " + process.id());
        }
      }
    }
    Set<Long> stored = new TreeSet<>(process.host().storedGroups());
    Set<Long> running = new TreeSet<>(process.host().runningGroups());
    if (!stored.equals(wanted) || !running.equals(wanted)) {
      problems.add(
          "host %s should have the groups %s, but stores %s and runs %s"
              .formatted(process.id(), wanted, stored, running));
    }
  }

  /** Requires that no running replica has a deadline before this time. */
  void checkDeadlines(long millis) {
    for (Server<?> server : world.members()) {
      ShardProgram<?, ?, ?> process = server.program();
      if (process == null) {
        continue;
      }
      for (ShardObserver<?, ?> replica : process.machines.values()) {
        long deadline = TypedControl.find(replica.machine).orElseThrow().deadlineMillis();
        if (deadline < millis && process.host().find(replica.shard).isPresent()) {
          replica.checker.violated(
              Property.LIVENESS,
              replica.position(),
              "a deadline is overdue by "
                  + (world.trueMillis() - deadline)
                  + " ms; onTime must remove the deadlines that it handles");
        }
      }
    }
  }
}
