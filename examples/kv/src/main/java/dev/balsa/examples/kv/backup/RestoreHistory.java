// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.backup;

import dev.balsa.raft.wal.engine.OfflineRecovery;
import dev.balsa.raft.wal.engine.RecoveryReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The earlier restores of a backup, kept in the file {@code .NAME.restores} beside it. Two restores
 * with the same bump issue the same revisions, and so the same fencing tokens. The backup's place
 * is all that they are known to share: the first one's data directory is usually lost by then.
 */
@NullMarked
final class RestoreHistory {
  private static final Pattern LINE =
      Pattern.compile("checksum=(-?\\d{1,10}) bump=(\\d{1,19}) cluster=(\\w+) member=(\\w+) (.+)");

  /**
   * One run of the restore command.
   *
   * @param checksum of the backup, because a later one may have the same name
   * @param cluster the id of the new cluster, in hexadecimal
   * @param member the id of the restored member, in hexadecimal
   */
  record Restore(long checksum, long bump, String cluster, String member, Path directory) {
    private boolean isRepeatedBy(Restore next) {
      boolean isOtherFounder = cluster.equals(next.cluster) && !member.equals(next.member);
      return checksum == next.checksum && bump >= next.bump && !isOtherFounder && mayHaveServed();
    }

    /** False only if its directory still holds nothing but the backup. */
    private boolean mayHaveServed() {
      try {
        RecoveryReport log = OfflineRecovery.of(directory).inspect();
        return !Long.toHexString(log.clusterId()).equals(cluster)
            || log.groups().stream().anyMatch(group -> !group.last().equals(Restoration.BEGINNING));
      } catch (IOException goneOrInUse) {
        return true;
      }
    }
  }

  private final Path file;

  RestoreHistory(Path backup) {
    this.file = backup.resolveSibling("." + backup.getFileName() + ".restores");
  }

  /** Refuses a restore that would issue the revisions of an earlier one again. */
  void requireNewRevisions(Restore next) throws IOException {
    List<String> lines = Files.isReadable(file) ? Files.readAllLines(file) : List.of();
    Restore highest = null;
    for (Restore earlier : lines.stream().flatMap(line -> parse(line).stream()).toList()) {
      if ((highest == null || earlier.bump > highest.bump) && earlier.isRepeatedBy(next)) {
        highest = earlier;
      }
    }
    if (highest != null) {
      throw new IOException(
          ("this backup was restored before, into %s (see %s), so revisions and fencing tokens"
                  + " could repeat. Restore and start every member with --initial-cluster-token"
                  + " restore-%s. If no client has used that restore, add --bump-revision %s"
                  + " instead")
              .formatted(
                  highest.directory, file, RevisionBump.numberAbove(highest.bump), next.bump));
    }
  }

  /** Empty for a line that a crash has cut short. */
  private static Optional<Restore> parse(String line) {
    Matcher fields = LINE.matcher(line);
    if (!fields.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        new Restore(
            Long.parseLong(fields.group(1)),
            Long.parseUnsignedLong(fields.group(2)),
            fields.group(3),
            fields.group(4),
            Path.of(fields.group(5))));
  }

  /** Only warns if it cannot: a backup on a read-only volume must still be restorable. */
  void add(Restore done) {
    String line =
        "checksum=%s bump=%s cluster=%s member=%s %s\n"
            .formatted(done.checksum, done.bump, done.cluster, done.member, done.directory);
    try {
      Files.writeString(
          file,
          line,
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND,
          StandardOpenOption.SYNC);
    } catch (IOException e) {
      SnapshotCommand.warn(
          "cannot record this restore in %s; give a later restore of this backup --initial-cluster-token restore-%s"
              .formatted(file, RevisionBump.numberAbove(done.bump)));
    }
  }
}
