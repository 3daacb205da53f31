// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.snapshot;

import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces a snapshot that is being read. Windows can rename and delete an open file but not
 * replace it, so there the old file is renamed first. {@link #recover} covers a crash between the
 * steps.
 *
 * <p><b>Threads.</b> Under the lock of {@link SnapshotFiles}.
 */
@NullMarked
final class ReplacedSnapshots {
  private static final Pattern NAME = Pattern.compile("(.*\\.snap)\\.\\d+\\.replaced");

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
        settle(directory, old, to);
      }
    }
  }

  /** Finishes or undoes the replacements that a crash interrupted, and lists the directory. */
  List<String> recover(Path directory) throws IOException {
    List<String> names = files.list(directory);
    List<Matcher> interrupted = names.stream().map(NAME::matcher).filter(Matcher::matches).toList();
    for (Matcher name : interrupted) {
      settle(directory, directory.resolve(name.group()), directory.resolve(name.group(1)));
    }
    return interrupted.isEmpty() ? names : files.list(directory);
  }

  private void settle(Path directory, Path old, Path named) throws IOException {
    if (files.exists(named)) {
      // The log may begin with this snapshot, so one of the two files must survive a crash.
      files.syncDirectory(directory);
      files.delete(old);
    } else {
      files.rename(old, named);
    }
  }
}
