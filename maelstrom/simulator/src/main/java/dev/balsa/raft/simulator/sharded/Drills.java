// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.OfflineRecovery;
import dev.balsa.raft.wal.sim.SimulatedFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** What each {@link Drill} does and requires. */
@NullMarked
final class Drills {
  private final Deployment<?> world;
  private final DrillOperator operator;
  private final SeededRandom random;

  Drills(Deployment<?> world, DrillOperator operator, SeededRandom random) {
    this.world = world;
    this.operator = operator;
    this.random = random;
  }

  private void rewriteHistory() {
    world.isRewritten = true;
    world.placements.isOff = true;
  }

  private List<ShardInfo> catalog(String when) {
    Optional<List<ShardInfo>> shards = operator.list();
    operator.require(shards.isPresent(), "the catalog does not serve " + when);
    return shards.orElse(List.of());
  }

  /**
   * Takes a snapshot of every volume, and restores them all. Between the earlier snapshots and the
   * later ones, a shard is created, moved or written to.
   */
  void restoreSnapshots() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.HOSTS);
    Map<Long, Volume> logs = new TreeMap<>();
    Map<Long, FileImage> databases = new TreeMap<>();
    List<Runnable> snapshots = new ArrayList<>();
    for (Server<?> host : hosts) {
      snapshots.add(() -> logs.put(host.id(), new Volume(host.disk().volume())));
      snapshots.add(() -> databases.put(host.id(), host.databases.image()));
    }
    if (random.oneIn(3)) {
      // All logs first, as by one job for each kind of volume.
      List<Runnable> byHost = List.copyOf(snapshots);
      snapshots.sort(Comparator.comparingInt(snapshot -> byHost.indexOf(snapshot) % 2));
    }
    Map<Long, Long> indexes = new TreeMap<>();
    world.operator.live.forEach(
        id -> indexes.put(id, world.checker(id).lastEntryUpTo(Long.MAX_VALUE)));
    int earlier = (int) random.between(1, snapshots.size() - 1);
    snapshots.subList(0, earlier).forEach(Runnable::run);
    changeSomething();
    world.passMillis(random.between(500, 3_000));
    snapshots.subList(earlier, snapshots.size()).forEach(Runnable::run);

    rewriteHistory();
    indexes.forEach((id, index) -> world.checker(id).onRestoredTo(index));
    hosts.forEach(Server::retire);
    for (Server<?> host : hosts) {
      DatabaseVolume restored = world.newDatabaseVolume();
      Objects.requireNonNull(databases.get(host.id())).writeTo(restored.path);
      host.mount(Objects.requireNonNull(logs.get(host.id())), restored);
    }
    for (Server<?> host : hosts) {
      host.switchOn();
      world.passMillis(random.between(0, 1_000));
    }
    world.passMillis(3_000);
    String when = "after all hosts were restored from snapshots";
    operator.requireServed(when);
    requireNoStrayLeaders(catalog(when));
    operator.createAndUse(operator.anyHosts(Deployment.REPLICAS));
  }

  private void changeSomething() {
    List<ShardInfo> shards = catalog("before the restore");
    if (shards.isEmpty()) {
      return;
    }
    ShardInfo shard = Deployment.pick(shards, random);
    switch (random.below(3)) {
      case 0 -> {
        long created = operator.createAndUse(operator.anyHosts(Deployment.REPLICAS));
        world.checker(created).isForfeited = true;
      }
      case 1 -> operator.moveAny(shard);
      default -> {
        IntStream.range(0, 5).forEach(call -> operator.serves(shard.id()));
        world.checker(shard.id()).isForfeited = true;
      }
    }
  }

  private void requireNoStrayLeaders(List<ShardInfo> shards) {
    for (ShardInfo shard : shards) {
      operator.require(
          !shard.problem().isEmpty()
              || operator.await(
                  () -> world.members().stream().noneMatch(host -> leadsUnplaced(host, shard))),
          "a host outside the placement leads shard "
              + shard.id()
              + ", and no problem is reported");
    }
  }

  private static boolean leadsUnplaced(Server<?> host, ShardInfo shard) {
    return !shard.replicas().contains(host.id())
        && host.nodes().stream()
            .anyMatch(
                node -> node.group() == shard.id() && node.status().role() == RoleType.LEADER);
  }

  /** Forces one host, and lets the others join empty. Only the survivor's shards can return. */
  void force() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.HOSTS);
    Server<?> survivor = hosts.get(0);
    Set<Long> kept = Set.copyOf(survivor.host().storedGroups());
    rewriteHistory();
    hosts.forEach(Server::retire);
    SimulatedFileSystem files = survivor.disk().volume().image();
    long clusterId;
    try {
      clusterId = OfflineRecovery.of(SimulatedDisk.config(files)).forceMembership().clusterId();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    world.founders = Cluster.membersOf(LongStream.of(survivor.id()));
    survivor.mount(new Volume(survivor.id(), Volume.CLUSTER, files), survivor.databases);
    survivor.switchOn();
    for (Server<?> host : hosts.subList(1, hosts.size())) {
      operator.call(
          "add host " + host.id(),
          shards -> shards.addHost(host.id(), Cluster.addressOf(host.id())));
      host.mount(Volume.joining(host.id(), clusterId), world.newDatabaseVolume());
      host.switchOn();
    }
    world.operator.live.retainAll(kept);
    operator.requireServed("after a forced recovery");
    for (ShardInfo shard : catalog("after a forced recovery")) {
      boolean looksReady = shard.phase() == ShardInfo.Phase.READY && shard.problem().isEmpty();
      operator.require(
          !looksReady || operator.serves(shard.id()),
          "shard " + shard.id() + " was lost in a forced recovery, and is listed as ready");
    }
  }

  /** One or two hosts start once without their volumes, and then get them back. */
  void startUnmounted() {
    List<Server<?>> hosts = operator.anyHosts(random.between(1, 3));
    operator.createAndUse(hosts);
    List<Server<?>> unmounted = hosts.subList(0, hosts.size() / 2 + 1);
    rewriteHistory();
    List<Runnable> returns = new ArrayList<>();
    for (Server<?> host : unmounted) {
      Volume log = host.disk().volume();
      DatabaseVolume databases = host.databases;
      host.mount(Volume.empty(host.id()), world.newDatabaseVolume());
      returns.add(() -> host.mount(log, databases));
    }
    world.passMillis(random.between(4_000, 8_000));
    returns.forEach(Runnable::run);
    if (!List.copyOf(world.operator.live).stream().allMatch(operator::serves)) {
      unmounted.forEach(this::reinstate);
    }
    operator.requireServed(
        "after hosts " + DrillOperator.idsOf(unmounted) + " started once without their volumes");
  }

  private void reinstate(Server<?> host) {
    host.retire();
    SimulatedFileSystem files = host.disk().volume().image();
    try {
      OfflineRecovery.of(SimulatedDisk.config(files)).reinstate();
      host.mount(new Volume(host.id(), Volume.CLUSTER, files), host.databases);
    } catch (IOException e) {
      world.note("reinstate", host.id(), "is refused: " + e.getMessage());
    }
    host.switchOn();
  }

  /** One of the two hosts of a shard gets new disks. The other still has all the data. */
  void replaceDiskUnderSmallShard() {
    List<Server<?>> hosts = operator.anyHosts(2);
    long shard = operator.createAndUse(hosts);
    if (shard == 0) {
      return;
    }
    Server<?> emptied = hosts.get(0);
    emptied.mount(Volume.empty(emptied.id()), world.newDatabaseVolume());
    if (!operator.serves(shard)
        && operator.move(shard, emptied.id(), DrillOperator.idsOf(hosts))
            == DrillOperator.Outcome.PENDING) {
      operator.require(
          operator.call("cancel", shards -> shards.cancelMove(shard))
              != DrillOperator.Outcome.PENDING,
          "shard "
              + shard
              + " lost one of two disks, and neither a move nor its cancellation ends");
    }
  }

  /** A shard is created on a host that has just died for good. Some call must lead to a shard. */
  void createOnDeadHost() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.REPLICAS);
    Set<Long> ids = DrillOperator.idsOf(hosts);
    long shard = world.operator.newShard(hosts.size());
    Server<?> dead = hosts.get(0);
    dead.retire();
    if (operator.call("create " + shard, shards -> shards.create(shard, ids))
        != DrillOperator.Outcome.PENDING) {
      return;
    }
    operator.move(shard, dead.id(), ids);
    Set<Long> living = DrillOperator.idsOf(operator.anyHosts(Deployment.REPLICAS));
    if (operator.call("create again", shards -> shards.create(shard, living))
            != DrillOperator.Outcome.DONE
        && !operator.serves(shard)) {
      operator.call("delete", shards -> shards.delete(shard));
      operator.call("create anew", shards -> shards.create(shard, living));
    }
    operator.require(
        operator.serves(shard),
        "shard " + shard + " was created on a dead host, and no call makes it serve");
  }

  /**
   * One wall clock is an hour behind, and a shard that has been idle loses its leader. A lease that
   * starts from a stale time would end early.
   */
  void idleWithSlowClock() {
    List<Server<?>> hosts = operator.anyHosts(Deployment.REPLICAS);
    long shard = operator.createAndUse(hosts);
    hosts.get(0).clock().setWallError(-Duration.ofHours(1).toMillis());
    world.passMillis(random.between(10_000, 30_000));
    for (Server<?> host : hosts) {
      if (host.nodes().stream()
          .anyMatch(node -> node.group() == shard && node.status().role() == RoleType.LEADER)) {
        host.retire();
        world.after(random.between(1_000, 3_000), host::switchOn);
      }
    }
    IntStream.range(0, 5)
        .forEach(
            call -> operator.require(operator.serves(shard), "shard " + shard + " does not serve"));
  }
}
