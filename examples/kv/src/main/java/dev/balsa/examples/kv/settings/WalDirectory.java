// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** etcd's {@code --wal-dir}, which is accepted where it names a part of the data directory. */
@NullMarked
public final class WalDirectory {
  private final Path wal;
  private final Path data;

  /** Relative paths start at the working directory. */
  public WalDirectory(Path wal, Path data) {
    this.wal = wal.toAbsolutePath().normalize();
    this.data = data.toAbsolutePath().normalize();
  }

  /** Whether it is the data directory or below it, with no link that could lead to another disk. */
  public boolean isInDataDirectory() {
    Path path = wal;
    while (path != null && !path.equals(data) && !Files.isSymbolicLink(path)) {
      path = path.getParent();
    }
    return data.equals(path);
  }

  /**
   * Installers create the directory in advance, but a log is only created in an empty data
   * directory. Removes nothing but empty directories below the data directory.
   */
  public void removeIfEmpty() {
    if (!isInDataDirectory()) {
      return;
    }
    try {
      for (Path path = wal; path != null && !path.equals(data); path = path.getParent()) {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
          Files.delete(path);
        }
      }
    } catch (IOException e) {
      // It has contents or is a mount point. Opening the log then fails and names it.
    }
  }
}
