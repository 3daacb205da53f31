// SPDX-License-Identifier: Apache-2.0
package dev.balsa.server.host;

import dev.balsa.raft.backup.Backup;
import dev.balsa.raft.backup.BackupPart;
import dev.balsa.raft.backup.BackupWriter;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningHost;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The scheduled backups of one member in one founding. They are ordered by log index, because the
 * clock can jump. Files with other names are ignored.
 *
 * <p><b>Threads.</b> One at a time. The methods block.
 */
@NullMarked
record BackupFolder(Path path) {
  private static final String UNVERIFIED = "unverified.tgz";
  private static final Pattern NAME =
      Pattern.compile("\\d{8}T\\d{6}Z-index-([1-8]?\\d{1,18})\\.tar\\.gz");
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * A cluster that is founded again on empty disks has the old cluster id, and must not prune the
   * old backups. So that id serves only for a group that has no founding id.
   */
  static BackupFolder of(Path root, RaftNode<?> node) {
    Founding founding = node.status().membership().founding();
    long id = founding.isNone() ? RunningHost.of(node.host()).clusterId() : founding.id();
    String name = "founding-%016x-%s-member-%s".formatted(id, founding.index(), node.self().id());
    return new BackupFolder(root.resolve(name));
  }

  void create() throws IOException {
    if (!Files.isDirectory(path)) {
      DataFiles.createPrivateDirectories(path);
      DataFiles.syncDirectory(path.resolve(".."));
    }
  }

  /** Always uses the same file, so that killed attempts do not add up. */
  BackupWriter begin() throws IOException {
    Files.deleteIfExists(path.resolve(UNVERIFIED));
    Files.deleteIfExists(path.resolve(UNVERIFIED + ".partial"));
    return BackupWriter.to(path.resolve(UNVERIFIED));
  }

  /** Reads back what was written, and only then gives it the name of a backup. */
  BackupPart publish() throws IOException {
    BackupPart part = verify(path.resolve(UNVERIFIED));
    DataFiles.rename(path.resolve(UNVERIFIED), fileOf(part));
    DataFiles.syncDirectory(path);
    return part;
  }

  static BackupPart verify(Path file) throws IOException {
    try (Backup backup = Backup.open(file)) {
      return backup.part(1);
    }
  }

  Path fileOf(BackupPart part) {
    return path.resolve(TIME.format(part.takenAt()) + "-index-" + part.index() + ".tar.gz");
  }

  /**
   * Leaves {@code keep} backups, including the verified one. That replaces others of its own index,
   * so that an idle group does not push out its earlier states.
   *
   * @param oldestReached is one of them if they are at least 3: a rewind can start from it to reach
   *     any later index, and the two newest are still there for a restore
   * @param isAbandoned tells the backups of another history, which are kept only if there is room:
   *     their higher indexes would push out the newer backups of this one
   */
  void prune(
      BackupPart verified, int keep, Optional<Path> oldestReached, Predicate<Path> isAbandoned)
      throws IOException {
    Optional<Path> base =
        oldestReached.filter(file -> keep >= 3 && indexOf(file) < verified.index());
    int kept = base.isPresent() ? 2 : 1;
    Map<Boolean, List<Path>> files =
        upTo(verified.index()).stream().collect(Collectors.partitioningBy(isAbandoned));
    for (Path file : Stream.of(false, true).map(files::get).flatMap(List::stream).toList()) {
      if (base.equals(Optional.of(file))) {
        continue;
      }
      if (kept < keep && indexOf(file) < verified.index()) {
        kept++;
      } else if (!file.equals(fileOf(verified))) {
        Files.deleteIfExists(file);
      }
    }
  }

  /**
   * The highest index first. There are higher indexes if the cluster runs on old copies of its
   * disks.
   */
  List<Path> upTo(long index) throws IOException {
    if (Files.notExists(path)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(path)) {
      return files
          .filter(file -> indexOf(file) >= 0 && indexOf(file) <= index)
          .filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
          .sorted(
              Comparator.comparingLong(BackupFolder::indexOf)
                  .thenComparing(Path::toString)
                  .reversed())
          .toList();
    }
  }

  /** Negative for a foreign file. */
  static long indexOf(Path file) {
    Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
    return name.matches() ? Long.parseLong(name.group(1)) : -1;
  }
}
