// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.backup.RestoreOptions;
import dev.balsa.raft.shard.Shards;
import dev.balsa.raft.simulator.check.Property;
import dev.balsa.raft.simulator.coverage.ShardEvent;
import dev.balsa.raft.simulator.coverage.Withheld;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Backs up one shard or the whole service while clients write and other faults go on. Most backups
 * then replace a shard: while it serves, or after its deletion.
 */
@NullMarked
final class BackupWorkload {
  private static final long RETRY_MILLIS = 200;

  /** A shard that the catalog's part lists may be deleted before its turn. */
  private static final int MAX_ATTEMPTS = 25;

  private final Deployment<?> world;
  private final SeededRandom random;
  private final long shard;
  private final long earlierRewinds;
  private final long seenIndex;
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final BackupWriter writer = BackupWriter.to(bytes);

  BackupWorkload(Deployment<?> world, SeededRandom random) {
    this.world = world;
    this.random = random;
    this.shard = Deployment.pick(world.operator.lasting(), random);
    this.earlierRewinds = world.checker(shard).rewinds;
    this.seenIndex = world.checker(shard).seenIndex;
  }

  void begin() {
    capture(random.oneIn(2) ? Shards.CATALOG_GROUP : shard, MAX_ATTEMPTS);
  }

  private void after(long millis, Runnable step) {
    world.admin.after(millis, "the backup of shard " + shard, step);
  }

  private void capture(long group, int attempts) {
    List<byte[]> parts = new ArrayList<>();
    world.admin.once(
        "back up " + group,
        Backups.capture(group, parts),
        failure -> {
          if (failure.isEmpty()) {
            add(parts.get(0));
          } else if (attempts > 1) {
            after(RETRY_MILLIS, () -> capture(group, attempts - 1));
          }
        });
  }

  private void add(byte[] part) {
    try {
      writer.add(new ByteArrayInputStream(part));
      List<Long> missing = writer.missingShards();
      if (missing.isEmpty()) {
        finish();
      } else {
        after(random.logUniform(1, 100), () -> capture(missing.get(0), MAX_ATTEMPTS));
      }
    } catch (IOException e) {
      world.violated(Property.DURABILITY, "a backup cannot be written or read: " + e);
    }
  }

  /** Whether the shard still has the history that was backed up. */
  private boolean isCurrent() {
    return world.checker(shard).rewinds == earlierRewinds && world.operator.live.contains(shard);
  }

  private void finish() throws IOException {
    long index = writer.finish().part(shard).map(BackupPart::index).orElse(-1L);
    Path file = Files.createTempFile(world.directory.path(), "backup", ".tar");
    Backup backup = Backup.open(Files.write(file, bytes.toByteArray()));
    world.count(ShardEvent.BACKUP, 0);
    if (isCurrent() && index < seenIndex) {
      world.violated(
          Property.DURABILITY,
          "the backup lacks index " + seenIndex + " of shard " + shard + ", which a client saw");
    }
    after(random.logUniform(1, 2_000), () -> maybeRestore(backup, index));
  }

  private void maybeRestore(Backup backup, long index) {
    if (!world.isOpen()
        || !isCurrent()
        || !world.marks().allows(world.mayRewind(shard), Withheld.OVERLAPPING_REWIND)
        || !world.placements.of(Shards.CATALOG_GROUP).keepsOrigin()
        || !world.marks().allows(world.versions.tracksSchemas(), Withheld.USER_SCHEMA)) {
      return;
    }
    world.beginRewind(shard);
    world.groups().allowRecoveries();
    world.placements.allow(shard, 1);
    world.checker(shard).restoringTo = index;
    if (random.oneIn(3) && world.operator.lasting().size() > 1) {
      world.operator.delete(
          shard, () -> whenDeleted(() -> restore(backup, ShardEvent.RESTORE_DELETED)));
    } else {
      restore(backup, ShardEvent.RESTORE_LIVE);
    }
  }

  private void whenDeleted(Runnable next) {
    if (world.members().stream()
        .anyMatch(host -> host.isUp() && host.host().storedGroups().contains(shard))) {
      after(RETRY_MILLIS, () -> whenDeleted(next));
    } else {
      next.run();
    }
  }

  private void restore(Backup backup, ShardEvent event) {
    world.allMachines().forEach(host -> host.databases.beginRestore(shard));
    RestoreOptions options = RestoreOptions.DEFAULTS.replacing();
    world.admin.insist(
        event,
        shard,
        Backups.restore(shard, backup, options),
        () -> {
          world.checker(shard).restoringTo = ShardChecker.NO_RESTORE;
          if (world.placements.doomed.remove(shard)) {
            world.operator.live.add(shard);
          }
          world.resizes.restore(shard, world::endRewind);
        });
  }
}
