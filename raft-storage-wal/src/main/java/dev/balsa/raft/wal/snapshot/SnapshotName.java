// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.format.StoredSnapshot;
import dev.balsa.raft.wal.fs.StorageFile;
import dev.balsa.raft.wal.segment.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** What the name of a finished snapshot file says. */
@NullMarked
public record SnapshotName(long group, EntryId id) {
  /** Group, index and term; the last two are not negative. */
  private static final Pattern NAME =
      Pattern.compile("(\\p{XDigit}{16})-([0-7]\\p{XDigit}{15})-([0-7]\\p{XDigit}{15})\\.snap");

  /** Null for the name of any other file. */
  public static @Nullable SnapshotName parse(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches()
        ? new SnapshotName(hex(parts, 1), new EntryId(hex(parts, 3), hex(parts, 2)))
        : null;
  }

  private static long hex(Matcher parts, int part) {
    return HexFormat.fromHexDigitsToLong(parts.group(part));
  }

  /** The finished snapshots whose headers match their names, by group and index. Only reads. */
  public static List<StoredSnapshot> list(WalConfig config) throws IOException {
    Path directory = config.directory().resolve(DataDirectory.SNAPSHOTS);
    List<StoredSnapshot> found = new ArrayList<>();
    for (String name :
        ReplacedSnapshots.finishedFiles(config.fileSystem().list(directory)).values()) {
      SnapshotName stated = parse(ReplacedSnapshots.originalName(name));
      if (stated == null) {
        continue;
      }
      Path path = directory.resolve(name);
      try (StorageFile file = config.fileSystem().openForReading(path)) {
        SnapshotHeader header = SnapshotHeader.read(path, file);
        if (stated.equals(new SnapshotName(header.group(), header.snapshot().id()))) {
          found.add(new StoredSnapshot(header.clusterId(), header.group(), header.snapshot()));
        }
      } catch (WalException e) {
        LoggerFactory.getLogger(SnapshotName.class).debug("{} has no readable header", path, e);
      }
    }
    return found;
  }
}
