// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalConfig;
import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the log in a directory with one that was built in a subdirectory, and keeps the old
 * files in another. The directory itself is never renamed, because it may be a mount point.
 *
 * <p>An empty marker file records the phase. Before it exists the old log is untouched; while it
 * exists the log does not open, and {@link #finish} continues after a crash.
 *
 * <p><b>Threads.</b> One, which holds the directory's lock.
 */
@NullMarked
public final class DirectorySwap {
  private static final String STAGING = "recovery-staging";
  private static final String KEPT = "before-recovery-";
  private static final String MOVING_OUT = "recovery-moving-out-";
  private static final String MOVING_IN = "recovery-moving-in";

  private final FileSystem files;
  private final Path directory;

  public DirectorySwap(WalConfig config) {
    this.files = config.fileSystem();
    this.directory = config.directory();
  }

  /** Refuses a directory with these names if it holds parts of two logs. */
  static void requireFinished(Path directory, List<String> names) throws WalException {
    if (names.stream().anyMatch(DirectorySwap::isMarker)) {
      throw new WalException(
          "an offline recovery of "
              + directory
              + " was interrupted. Nothing is lost; run the same command again to finish it");
    }
  }

  private static boolean isMarker(String name) {
    return name.startsWith(MOVING_OUT) || name.equals(MOVING_IN);
  }

  public boolean isUnfinished() throws IOException {
    return files.list(directory).stream().anyMatch(DirectorySwap::isMarker);
  }

  /** Where the new log is built. */
  public Path staging() {
    return directory.resolve(STAGING);
  }

  /** Deletes what is left in the staging directory. */
  public void discardStaging() throws IOException {
    for (Path parent : List.of(staging().resolve(DataDirectory.SNAPSHOTS), staging())) {
      if (!files.exists(parent)) {
        continue;
      }
      for (String name : files.list(parent)) {
        if (!name.equals(DataDirectory.SNAPSHOTS)) {
          files.delete(parent.resolve(name));
        }
      }
      files.syncDirectory(parent);
      files.delete(parent);
    }
    files.syncDirectory(directory);
  }

  /** Swaps the logs; returns the directory that now holds the old one. */
  public Path swap() throws IOException {
    int number = 1;
    while (files.exists(directory.resolve(KEPT + number))) {
      number++;
    }
    files.create(directory.resolve(MOVING_OUT + number)).close();
    finish();
    return directory.resolve(KEPT + number);
  }

  /** Completes a swap that has begun; does nothing otherwise. */
  public void finish() throws IOException {
    Path movingIn = directory.resolve(MOVING_IN);
    for (String name : files.list(directory)) {
      if (name.startsWith(MOVING_OUT)) {
        files.syncDirectory(directory);
        moveLog(directory, directory.resolve(KEPT + name.substring(MOVING_OUT.length())));
        files.rename(directory.resolve(name), movingIn);
      }
    }
    if (files.exists(movingIn)) {
      // Otherwise a power cut could bring the first phase back, which would move the new files out.
      files.syncDirectory(directory);
      moveLog(staging(), directory);
      files.delete(movingIn);
      files.syncDirectory(directory);
      discardStaging();
    }
  }

  private void moveLog(Path from, Path to) throws IOException {
    move(
        from,
        to,
        name ->
            Segment.isSegmentName(name)
                || name.equals(FormerClusters.NAME)
                || name.equals(DurableEnd.NAME)
                || name.equals(StateFile.NAME));
    move(
        from.resolve(DataDirectory.SNAPSHOTS),
        to.resolve(DataDirectory.SNAPSHOTS),
        name -> name.endsWith(".snap") || name.endsWith(".part") || name.endsWith(".replaced"));
  }

  private void move(Path from, Path to, Predicate<String> isWanted) throws IOException {
    files.createDirectories(to);
    // The operator may be root, and the member another user.
    files.copyOwner(directory, to);
    for (String name : files.list(from)) {
      if (isWanted.test(name)) {
        files.copyOwner(directory, from.resolve(name));
        files.move(from.resolve(name), to.resolve(name));
      }
    }
    // An earlier process may have moved the last file and died before it synced.
    files.syncDirectory(to);
    if (files.exists(from)) {
      files.syncDirectory(from);
    }
  }
}
