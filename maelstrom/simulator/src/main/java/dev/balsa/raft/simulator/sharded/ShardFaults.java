// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.simulator.disk.Volume;
import dev.balsa.raft.simulator.fault.ClockFaults;
import dev.balsa.raft.simulator.fault.Fault;
import dev.balsa.raft.simulator.service.DatabaseFiles;
import dev.balsa.raft.simulator.service.FileImage;
import dev.balsa.raft.simulator.time.SeededRandom;
import dev.balsa.raft.wal.sim.CrashMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The faults that need to know that a cluster runs {@link Shards}. */
@NullMarked
public final class ShardFaults {
  private ShardFaults() {}

  /** A host comes back with empty volumes. */
  public static @Nullable Runnable emptyDisk(Deployment<?> world, SeededRandom random) {
    Server<?> server = world.anyMember(random);
    if (!server.isUp() || !server.disk().mayBeReplaced()) {
      return null;
    }
    world.note("empty", server.id(), "volumes");
    server.mount(Volume.empty(server.id()), world.newDatabaseVolume());
    return Fault.BY_ITSELF;
  }

  /** One of a host's databases is deleted, and its log stays. */
  public static @Nullable Runnable lostDatabase(Deployment<?> world, SeededRandom random) {
    return changeDatabase(world, random, files -> FileImage.EMPTY);
  }

  /** One of a host's databases is overwritten. An operator deletes it when it does not open. */
  public static @Nullable Runnable corruptDatabase(Deployment<?> world, SeededRandom random) {
    return changeDatabase(world, random, FileImage::overwritten);
  }

  private static @Nullable Runnable changeDatabase(
      Deployment<?> world, SeededRandom random, UnaryOperator<FileImage> fault) {
    Server<?> server = world.anyMember(random);
    DatabaseVolume volume = server.databases;
    if (!server.isUp() || volume.directories.isEmpty() || !world.canSpare(server.id())) {
      return null;
    }
    Map.Entry<Long, Path> database =
        Deployment.pick(List.copyOf(volume.directories.entrySet()), random);
    server.crash(CrashMode.KEEP_ALL);
    if (!Files.isDirectory(database.getValue())) {
      return null;
    }
    world.note("database", server.id(), "of shard " + database.getKey() + " is lost");
    fault.apply(FileImage.of(database.getValue())).writeTo(database.getValue());
    volume.flushed.remove(database.getKey());
    volume.behind.add(database.getKey());
    return Fault.BY_ITSELF;
  }

  /** A shard of 1 to 5 replicas exists for a while, and is moved like the others. */
  public static Runnable oddSizedShard(Deployment<?> world, SeededRandom random) {
    return world.operator.createOddSized(random);
  }

  /** Kills a host in the middle of its next batch. */
  public static @Nullable Runnable crashInApply(Deployment<?> world, SeededRandom random) {
    return crashIn(world, random, DatabaseFiles.Step.APPLY);
  }

  /** Kills a host in the middle of its next flush, checkpoint or installation. */
  public static @Nullable Runnable crashInMaintenance(Deployment<?> world, SeededRandom random) {
    return crashIn(
        world,
        random,
        Deployment.pick(
            List.of(
                DatabaseFiles.Step.FLUSH,
                DatabaseFiles.Step.CHECKPOINT,
                DatabaseFiles.Step.INSTALL),
            random));
  }

  private static @Nullable Runnable crashIn(
      Deployment<?> world, SeededRandom random, DatabaseFiles.Step step) {
    ShardProgram<?, ?, ?> program = world.anyMember(random).program();
    if (program == null || world.databases().isEmpty()) {
      return null;
    }
    program.fatalStep = step;
    return () -> program.fatalStep = null;
  }

  /** A leader of some group transfers its leadership. */
  public static @Nullable Runnable transfer(Deployment<?> world, SeededRandom random) {
    Server<?> server = world.leader();
    if (server == null) {
      return null;
    }
    RaftNode<?> node =
        Deployment.pick(
            server.nodes().stream()
                .filter(each -> each.status().role() == RoleType.LEADER)
                .toList(),
            random);
    boolean isAsked =
        server.run(
            () -> {
              var unused = node.transferLeadership(0);
            });
    return isAsked ? Fault.BY_ITSELF : null;
  }

  /** As {@link ClockFaults#wrongWallClock}. */
  public static Runnable wrongWallClock(Deployment<?> world, SeededRandom random) {
    Runnable end = ClockFaults.wrongWallClock(world, random);
    world.mayTimeLag |=
        world.allMachines().stream()
            .anyMatch(server -> server.clock().epochMillis() < world.trueMillis());
    return end;
  }
}
