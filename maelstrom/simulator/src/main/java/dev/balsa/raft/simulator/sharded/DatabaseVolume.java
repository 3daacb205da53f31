// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.sharded;

import dev.balsa.raft.simulator.coverage.Excuse;
import dev.balsa.raft.simulator.coverage.Marks;
import dev.balsa.raft.simulator.service.FileImage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** A host's machine directory, and what the checkers know of the databases in it. */
@NullMarked
final class DatabaseVolume {
  final Path path;

  /** By shard: the index that its database has acknowledged as durable. */
  final Map<Long, Long> flushed = new TreeMap<>();

  /** By shard: the newest release that has opened its files, here or where they came from. */
  final Map<Long, Integer> schemas = new TreeMap<>();

  /** By shard: the directory of its database. */
  final Map<Long, Path> directories = new TreeMap<>();

  /** The shards whose database was lost or overwritten, and may need another host's state. */
  final Set<Long> behind = new TreeSet<>();

  /** By shard that this host restores: the name that its database gets when it is set aside. */
  private final Map<Long, Path> nextSetAside = new TreeMap<>();

  DatabaseVolume(Path path) {
    this.path = path;
  }

  void forget(long shard) {
    flushed.remove(shard);
    directories.remove(shard);
    behind.remove(shard);
    schemas.remove(shard);
  }

  /** From now on, a restore may set this shard's database aside. */
  void beginRestore(long shard) {
    // An earlier attempt may have set it aside, and have ended before it opened the next one.
    if (!isSetAside(shard)) {
      nextSetAside.put(shard, nextSetAsideOf(shard));
    }
  }

  private boolean isSetAside(long shard) {
    Path aside = nextSetAside.get(shard);
    return aside != null && Files.exists(aside);
  }

  private Path nextSetAsideOf(long shard) {
    int number = 1;
    while (Files.exists(path.resolve("lost-replaced-" + number + "-group-" + shard))) {
      number++;
    }
    return path.resolve("lost-replaced-" + number + "-group-" + shard);
  }

  /** What its database has made durable. That goes with the files if a restore sets them aside. */
  long promised(long shard, Marks marks) {
    if (isSetAside(shard)) {
      if (flushed.remove(shard) != null) {
        marks.on(Excuse.REPLACED_DATABASE);
      }
      nextSetAside.put(shard, nextSetAsideOf(shard));
    }
    return flushed.getOrDefault(shard, 0L);
  }

  void forgetAll() {
    flushed.clear();
    directories.clear();
    behind.clear();
    schemas.clear();
  }

  /** Its files now, as a snapshot of the volume has them. */
  FileImage image() {
    return Files.isDirectory(path) ? FileImage.of(path) : FileImage.EMPTY;
  }
}
