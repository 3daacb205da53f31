// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftHost;
import dev.balsa.raft.node.RaftHostBuilder;
import dev.balsa.raft.shard.ShardInfo;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.disk.SimulatedDisk;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.host.Cluster;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes a backup under faults while clients write, and restores it. Each shard's checker is set
 * back to its part's index, so the restored state and all later replies must fit the model there.
 */
@NullMarked
final class Backups {
  /** If so, the hosts that are stopped were never in the cluster. */
  boolean hasFoundedCluster;

  private final Deployment<?> world;
  private final DrillOperator operator;
  private final SeededRandom random;

  /** By group: the index of its part. */
  private final Map<Long, Long> indexes = new TreeMap<>();

  private @Nullable Backup backup;

  Backups(Deployment<?> world, DrillOperator operator, SeededRandom random) {
    this.world = world;
    this.operator = operator;
    this.random = random;
  }

  boolean exists() {
    return backup != null;
  }

  /** Afterwards there are writes that the backup lacks. */
  void take() {
    Map<Long, Long> acknowledged = new TreeMap<>();
    world.operator.live.forEach(id -> acknowledged.put(id, world.checker(id).seenIndex));
    Path file = world.directory.path().resolve("backup.tar");
    Runnable calm = operator.beginFaults();
    try (BackupWriter writer = BackupWriter.to(file)) {
      add(writer, Shards.CATALOG_GROUP);
      for (long shard : writer.missingShards()) {
        for (int left = random.below(5); left > 0; left--) {
          world.after(random.logUniform(1, 100), () -> world.clients.call(shard, () -> {}));
        }
        world.passMillis(random.logUniform(1, 100));
        add(writer, shard);
      }
      calm.run();
      if (world.verdict().violation() != null) {
        return;
      }
      writer.finish().parts().forEach(part -> indexes.put(part.group(), part.index()));
      backup = Backup.open(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    acknowledged.forEach(
        (shard, index) ->
            operator.require(
                Property.DURABILITY,
                indexes.getOrDefault(shard, -1L) >= index,
                "the backup lacks index " + index + " of shard " + shard + ", which a client saw"));
    world.operator.live.forEach(operator::use);
    operator.require(operator.await(() -> world.clients.isIdle()), "calls do not end");
  }

  private void add(BackupWriter writer, long group) throws IOException {
    List<byte[]> parts = new ArrayList<>();
    operator.insist(
        ShardEvent.BACKUP,
        group,
        shards -> shards.capture(group).thenAccept(image -> parts.add(bytesOf(image))));
    if (!parts.isEmpty()) {
      writer.add(new ByteArrayInputStream(parts.get(0)));
    }
  }

  private static byte[] bytesOf(GroupImage image) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (image) {
      image.writeTo(out);
    } catch (IOException e) {
      throw new OutcomeUnknownException("the copy failed: " + e.getMessage());
    }
    return out.toByteArray();
  }

  /** One attempt, unless an earlier one has succeeded. */
  void restoreShard(long shard) {
    Backup from = Objects.requireNonNull(backup);
    operator
        .info(shard)
        .filter(info -> info.phase() == ShardInfo.Phase.LOST)
        .ifPresent(
            info -> {
              setBack(shard);
              Server<?> host = world.member(Deployment.pick(info.replicas(), random));
              if (operator.callOn(
                      host, "restore " + shard, shards -> shards.restore(shard, from, Set.of()))
                  == DrillOperator.Outcome.DONE) {
                world.count(ShardEvent.RESTORE, host.id());
              }
            });
  }

  private void setBack(long shard) {
    world.groups().allowRecoveries();
    world.placements.allow(shard, 1);
    world.checker(shard).onRecoveredFrom(Objects.requireNonNull(indexes.get(shard)));
  }

  /** Stops all hosts, and founds a new cluster on these, with new volumes. */
  void restoreCluster(List<Server<?>> founders) {
    world.members().forEach(Server::retire);
    world.founders = Cluster.membersOf(founders.stream().mapToLong(Server::id));
    hasFoundedCluster = true;
    world.groups().onClusterRestored();
    world.operator.live.forEach(this::setBack);
    for (Server<?> host : founders) {
      Volume log = Volume.empty(host.id());
      DatabaseVolume databases = world.newDatabaseVolume();
      for (int kills = random.below(3); kills >= 0; kills--) {
        restoreHost(log, databases, kills == 0 ? Long.MAX_VALUE : random.logUniform(1, 200));
      }
      host.mount(log, databases);
      world.count(ShardEvent.RESTORE, host.id());
    }
    for (Server<?> host : founders) {
      host.switchOn();
      world.passMillis(random.between(0, 1_000));
    }
    operator.beginFaults().run();
  }

  /** The process is killed after so many file operations of the log. */
  private void restoreHost(Volume log, DatabaseVolume databases, long operations) {
    long first = log.files().operations();
    log.files()
        .observe(
            (operation, path, count) -> {
              if (count - first > operations) {
                throw new IOException("the restore is killed");
              }
            });
    WalConfig config =
        SimulatedDisk.config(log.files())
            .withBootMarks(random::nextLong)
            .withSpareExecutor(Runnable::run);
    RaftHostBuilder host =
        RaftHost.builder()
            .self(log.member())
            .storage(Wal.in(config, random))
            .machineDirectory(databases.path)
            .bootstrap(world.founders, Volume.CLUSTER);
    try {
      Shards.restore(host, Objects.requireNonNull(backup));
    } catch (IOException e) {
      operator.require(
          Property.RECOVERABILITY,
          log.files().operations() - first > operations,
          "the restore of host " + log.member() + " fails: " + e);
    }
    log.files().observe(null);
    log.files().crash(random.oneIn(2) ? CrashMode.LOSE_ALL : CrashMode.KEEP_PREFIX, random);
  }
}
