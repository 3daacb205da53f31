// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a snapshot that is being read. Windows can rename and delete an open file but not
 * replace it, so there the old file is renamed first. {@link #recover} covers a crash between the
 * steps; code that reads the directory before that uses {@link #finishedFiles}.
 *
 * <p><b>Threads.</b> Under the lock of {@link SnapshotFiles}.
 */
@NullMarked
public final class ReplacedSnapshots {
  private static final Pattern NAME = Pattern.compile("(.*\\.snap)\\.(\\d{1,18})\\.replaced");
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedSnapshots.class);

  private final FileSystem files;

  /** A deleted file may keep its name until its last reader closes it, so no name is reused. */
  private long count;

  ReplacedSnapshots(FileSystem files) {
    this.files = files;
  }

  /** The caller syncs the directory. */
  void replace(Path directory, Path from, Path to) throws IOException {
    try {
      files.rename(from, to);
    } catch (AccessDeniedException e) {
      if (!files.exists(from) || !files.exists(to)) {
        throw e;
      }
      count++;
      Path old = directory.resolve(to.getFileName() + "." + count + ".replaced");
      files.rename(to, old);
      try {
        files.syncDirectory(directory);
        files.rename(from, to);
      } finally {
        // After a failed flush the new name may not be durable, so a failure deletes nothing.
        if (!files.exists(to)) {
          files.rename(old, to);
        }
      }
      discard(directory, old);
    }
  }

  /** The name that a file had before it was replaced; any other name is returned as it is. */
  public static String originalName(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches() ? parts.group(1) : name;
  }

  /** Maps the name of each finished snapshot to the file among these that a start would use. */
  public static SortedMap<String, String> finishedFiles(List<String> names) {
    SortedMap<String, String> found = new TreeMap<>();
    for (String name : names) {
      if (SnapshotFiles.isFinishedName(originalName(name))) {
        found.merge(originalName(name), name, (a, b) -> generation(a) > generation(b) ? a : b);
      }
    }
    return found;
  }

  private static long generation(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches() ? Long.parseLong(parts.group(2)) : Long.MAX_VALUE;
  }

  /** Finishes or undoes the replacements that a crash interrupted, and lists the directory. */
  List<String> recover(Path directory) throws IOException {
    List<String> names = files.list(directory);
    List<String> interrupted =
        names.stream()
            .filter(NAME.asMatchPredicate())
            .sorted(Comparator.comparingLong(ReplacedSnapshots::generation).reversed())
            .toList();
    for (String name : interrupted) {
      count = Math.max(count, generation(name));
      Path named = directory.resolve(originalName(name));
      if (files.exists(named)) {
        discard(directory, directory.resolve(name));
      } else {
        files.rename(directory.resolve(name), named);
      }
    }
    return interrupted.isEmpty() ? names : files.list(directory);
  }

  private void discard(Path directory, Path old) throws IOException {
    // The log may begin with this snapshot, so one of the two files must survive a crash.
    files.syncDirectory(directory);
    try {
      files.delete(old);
    } catch (FileSystemException e) {
      LOG.warn("Cannot remove {}; the next start tries again: {}", old, e.toString());
    }
  }
}
