// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.GroupImage;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.model.Member;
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
import dev.balsa.raft.simulator.host.Feature;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.Wal;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.sim.CrashMode;
import dev.balsa.raft.wal.sim.IoObserver.Operation;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes a backup under faults while clients write, and restores it. Each shard's checker is set
 * back to its part's index, so the restored state and all later replies must fit the model there.
 */
@NullMarked
final class Backups {
  private static final List<Operation> FAILING_OPERATIONS =
      List.of(Operation.READ, Operation.WRITE, Operation.FORCE);

  private final Deployment<?> world;
  private final DrillOperator operator;
  private final SeededRandom random;
  private final SeededRandom errors;

  /** By group: the index of its part. */
  private final Map<Long, Long> indexes = new TreeMap<>();

  private @Nullable Backup backup;

  Backups(Deployment<?> world, DrillOperator operator, SeededRandom random) {
    this.world = world;
    this.operator = operator;
    this.random = random;
    this.errors = world.chance().fork("backup errors");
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

  /** Adds the group's part to the list. */
  static AdminClient.Action capture(long group, List<byte[]> parts) {
    return shards ->
        shards
            .capture(group)
            .thenAccept(image -> parts.add(bytesOf(image)))
            .exceptionallyCompose(e -> CompletableFuture.failedFuture(asUnknown(e)));
  }

  private void add(BackupWriter writer, long group) throws IOException {
    List<byte[]> parts = new ArrayList<>();
    AdminClient.Action capture = capture(group, parts);
    // A part that is returned in spite of the error is used, and must be whole.
    if (group != Shards.CATALOG_GROUP && errors.oneIn(2)) {
      List<Member> replicas = world.placements.of(group).members();
      Server<?> host = world.member(Deployment.pick(replicas, errors).id());
      callWithDiskError(ShardEvent.BACKUP_DISK_ERROR, host, capture);
    }
    operator.insist(ShardEvent.BACKUP, group, capture);
    if (!parts.isEmpty()) {
      writer.add(new ByteArrayInputStream(parts.get(0)));
    }
  }

  /**
   * One call, during which an operation of the host's log fails, or its databases do. Returns
   * whether the call succeeded anyway.
   */
  private boolean callWithDiskError(ShardEvent event, Server<?> host, AdminClient.Action action) {
    boolean[] hasEnded = {false};
    boolean[] isDone = {false};
    world.admin.once(
        () -> host,
        event.toString(),
        shards -> {
          if (world.has(Feature.DATABASES) && errors.oneIn(2)) {
            host.hosted().isStorageFailing = true;
          } else {
            host.disk().failAt(Deployment.pick(FAILING_OPERATIONS, errors));
          }
          return action
              .on(shards)
              .exceptionallyCompose(e -> CompletableFuture.failedFuture(asUnknown(e)));
        },
        failure -> {
          failure.ifPresent(any -> world.count(event, host.id()));
          hasEnded[0] = true;
          isDone[0] = failure.isEmpty();
        });
    operator.briefly(() -> operator.await(() -> hasEnded[0]));
    host.hosted().isStorageFailing = false;
    host.disk().heal();
    return isDone[0];
  }

  /** These calls fail with what the disk has thrown, which no other call may. */
  private static Throwable asUnknown(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof IOException ? new OutcomeUnknownException(cause.toString()) : failure;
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

  /**
   * Restores the shard, and confirms a backup that the host cannot check. That is always right,
   * because a simulation has one service, and its copies take no keys from their sources.
   */
  static AdminClient.Action restore(long shard, Backup backup, RestoreOptions options) {
    return shards ->
        shards
            .restore(shard, backup, Set.of(), options)
            .exceptionallyCompose(
                failure ->
                    needsConfirmation(failure)
                        ? shards.restore(
                            shard,
                            backup,
                            Set.of(),
                            options.ofService(backup.info().source().serviceText()))
                        : CompletableFuture.failedFuture(failure));
  }

  private static boolean needsConfirmation(Throwable failure) {
    String message = String.valueOf(failure.getMessage());
    return message.contains("may have been divided") || message.contains("cannot check that");
  }

  /** One attempt, unless an earlier one has succeeded. */
  void restoreShard(long shard, boolean mayFail) {
    Backup from = Objects.requireNonNull(backup);
    operator
        .info(shard)
        .filter(info -> info.phase() == ShardInfo.Phase.LOST)
        .ifPresent(
            info -> {
              setBack(shard);
              // An interrupted attempt has installed the backup, and this one sets that aside.
              world.allMachines().forEach(each -> each.databases.beginRestore(shard));
              Server<?> host = world.member(Deployment.pick(info.replicas(), random));
              AdminClient.Action restore = restore(shard, from, RestoreOptions.DEFAULTS);
              boolean isDone =
                  (mayFail && errors.oneIn(2))
                      ? callWithDiskError(ShardEvent.RESTORE_DISK_ERROR, host, restore)
                      : operator.callOn(host, "restore " + shard, restore)
                          == DrillOperator.Outcome.DONE;
              if (isDone) {
                world.count(ShardEvent.RESTORE, host.id());
              }
            });
  }

  private void setBack(long shard) {
    world.groups().allowRecoveries();
    world.placements.allow(shard, 1);
    world.checker(shard).rewindTo(Objects.requireNonNull(indexes.get(shard)));
  }

  /** Stops all hosts, and founds a new cluster on these, with new volumes. */
  void restoreCluster(List<Server<?>> founders) {
    world.members().forEach(Server::retire);
    world.founders = Cluster.membersOf(founders.stream().mapToLong(Server::id));
    world.groups().onClusterRestored();
    world.orders().expectNewCluster();
    world.operator.live.forEach(this::setBack);
    for (Server<?> host : founders) {
      Volume log = Volume.empty(host.id());
      DatabaseVolume databases = world.newDatabaseVolume();
      // A restore that returns in spite of an error is not repeated, and must be whole.
      boolean isRestored = false;
      for (int left = random.below(3); left >= 0 && !isRestored; left--) {
        isRestored =
            restoreHost(log, databases, left == 0 ? Long.MAX_VALUE : random.logUniform(1, 200));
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

  /** After so many file operations of the log the process is killed, or only the next one fails. */
  private boolean restoreHost(Volume log, DatabaseVolume databases, long operations) {
    long first = log.files().operations();
    boolean isKilled = errors.oneIn(2);
    log.files()
        .observe(
            (operation, path, count) -> {
              if (count - first > operations && isKilled) {
                throw new IOException("the restore is killed");
              } else if (count - first - 1 == operations) {
                world.count(ShardEvent.RESTORE_DISK_ERROR, log.member());
                throw new IOException("Input/output error at " + operation + " " + path);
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
            .bootstrap(world.founders, "restore-1");
    boolean isRestored = false;
    try {
      Shards.restore(host, Objects.requireNonNull(backup));
      isRestored = !isKilled;
    } catch (IOException e) {
      operator.require(
          Property.RECOVERABILITY,
          log.files().operations() - first > operations,
          "the restore of host " + log.member() + " fails: " + e);
    }
    log.files().observe(null);
    log.files().crash(random.oneIn(2) ? CrashMode.LOSE_ALL : CrashMode.KEEP_PREFIX, random);
    return isRestored;
  }
}
