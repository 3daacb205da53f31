// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.wal.WalException;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices when a path no longer leads to the file that it led to at its first check. The file must
 * stay open, or the system could give its key to another.
 *
 * <p><b>Threads.</b> One at a time.
 */
@NullMarked
public final class WatchedPath {
  private final FileSystem files;
  private @Nullable Path watched;
  private @Nullable Object key;

  public WatchedPath(FileSystem files) {
    this.files = files;
  }

  /** Forgets any other path. Returns false if the file system cannot identify files. */
  public boolean check(Path path) throws WalException {
    Object found;
    try {
      found = files.fileKey(path);
    } catch (NoSuchFileException e) {
      throw gone(path);
    } catch (IOException e) {
      // No proof that it is gone. A failing disk is reported by the next write.
      return true;
    }
    if (path.equals(watched) && !Objects.equals(found, key)) {
      throw gone(path);
    }
    watched = path;
    key = found;
    return found != null;
  }

  private static WalException gone(Path path) {
    return new WalException(
        path
            + " was deleted, replaced or unmounted while the log was open. Put it back and start the member again; if it is lost, repair or replace the member");
  }
}
