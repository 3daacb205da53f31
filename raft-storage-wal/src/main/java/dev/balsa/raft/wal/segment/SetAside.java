// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.segment;

import dev.balsa.raft.spi.StorageFinding;
import dev.balsa.raft.wal.fs.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Keeps a corrupt file under a name that no version of the log reads. */
@NullMarked
public final class SetAside {
  private static final String SUFFIX = ".corrupt";

  /** Begins the names of the files of a log that was replaced as a whole. */
  public static final String LOST_PREFIX = "lost-";

  private SetAside() {}

  public static boolean isName(String name) {
    return name.endsWith(SUFFIX) || name.startsWith(LOST_PREFIX);
  }

  /** Where this file is kept when it is set aside for the first time. */
  public static Path firstName(Path path) {
    return path.resolveSibling(path.getFileName() + SUFFIX);
  }

  /** Renames a file, if it exists, to {@code NAME.corrupt}. The caller syncs the directory. */
  public static void file(FileSystem files, Path path, Findings findings) throws IOException {
    if (!files.exists(path)) {
      return;
    }
    String name = path.getFileName().toString();
    Path target = firstName(path);
    for (int n = 2; files.exists(target); n++) {
      target = path.resolveSibling(name + "." + n + SUFFIX);
    }
    files.rename(path, target);
    String message =
        "a corrupt or replaced file was set aside as "
            + target
            + "; delete it once you no longer need it";
    findings.add(new StorageFinding(StorageFinding.Kind.SET_ASIDE, 0, 0, message));
  }
}
