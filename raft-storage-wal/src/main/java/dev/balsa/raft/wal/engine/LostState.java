// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.engine;

import dev.balsa.raft.spi.DirectoryState;
import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.FileSystem;
import dev.balsa.raft.wal.recovery.RehearsalFileSystem;
import dev.balsa.raft.wal.segment.DataDirectory;
import dev.balsa.raft.wal.segment.Segment;
import dev.balsa.raft.wal.segment.SetAside;
import dev.balsa.raft.wal.segment.StateFile;
import dev.balsa.raft.wal.snapshot.ReplacedSnapshots;
import dev.balsa.raft.wal.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Accounts for what a member found out about its own directory: that it is an older copy, or that
 * it replaces a log that was set aside and has not caught up since.
 */
@NullMarked
final class LostState {
  private static final Pattern SET_ASIDE =
      Pattern.compile(SetAside.LOST_PREFIX + "(\\p{XDigit}+)-(.+\\.(wal|snap|replaced))\\.old");

  private LostState() {}

  /**
   * Adds the losses to the log, and takes each group from the set-aside files if they have more.
   */
  static void applyTo(OfflineLog log) throws IOException {
    DirectoryState state = StateFile.stateOf(log.config, log.identity);
    if (state.refusal() != null || !state.withdrawnGroups().isEmpty()) {
      log.losses.add("the directory lacks writes that it acknowledged (" + state.finding() + ")");
    }
    SortedSet<Long> behind = new TreeSet<>(state.formerGroups());
    behind.removeIf(group -> isSettled(log, group));
    if (behind.isEmpty()) {
      return;
    }
    log.losses.add(
        "this member lost its log and has not caught up in groups "
            + behind
            + "; what is readable of its set-aside files is used");
    SortedSet<String> incarnations = new TreeSet<>();
    for (String name : log.config.fileSystem().list(log.config.directory())) {
      Matcher parts = SET_ASIDE.matcher(name);
      if (parts.matches()) {
        incarnations.add(parts.group(1));
      }
    }
    for (String incarnation : incarnations) {
      OfflineLog former;
      try {
        former = OfflineLog.open(asBefore(log.config, incarnation));
      } catch (WalException e) {
        log.losses.add("the set-aside files of incarnation " + incarnation + " are unreadable");
        continue;
      }
      log.adoptFurther(former, behind);
    }
  }

  /** A leader binds a new incarnation after everything that the old one can have acknowledged. */
  private static boolean isSettled(OfflineLog log, long id) {
    OfflineGroup group = log.groups.get(id);
    if (group == null) {
      return log.tombstones.containsKey(id);
    }
    return group.membership().binds(log.identity.member());
  }

  /** A view of the directory in which this incarnation's files have their former names. */
  private static WalConfig asBefore(WalConfig config, String incarnation) throws IOException {
    FileSystem view = new RehearsalFileSystem(config.fileSystem());
    Path root = config.directory();
    for (Path directory : List.of(root, root.resolve(DataDirectory.SNAPSHOTS))) {
      List<String> names = view.list(directory);
      for (String name : names) {
        if (Segment.isSegmentName(name)
            || SnapshotFiles.isFinishedName(ReplacedSnapshots.originalName(name))) {
          view.delete(directory.resolve(name));
        }
      }
      for (String name : names) {
        Matcher parts = SET_ASIDE.matcher(name);
        if (parts.matches() && parts.group(1).equals(incarnation)) {
          view.rename(directory.resolve(name), directory.resolve(parts.group(2)));
        }
      }
    }
    return config.withFileSystem(view);
  }
}
