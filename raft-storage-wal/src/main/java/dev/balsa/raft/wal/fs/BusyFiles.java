// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.wal.fs;

import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.NullMarked;

/** Waits for a file that is in use. On Windows, virus scanners open new files for a moment. */
@NullMarked
final class BusyFiles {
  private static final int RETRIES = DataFiles.isWindows() ? 50 : 0;
  private static final long PAUSE_MILLIS = 20;

  interface Operation {
    void run() throws IOException;
  }

  private BusyFiles() {}

  /**
   * A failed flush is a plain {@link IOException} and is never retried: a second one could succeed
   * without the lost pages.
   */
  static void retry(Operation operation) throws IOException {
    for (int left = RETRIES; ; left--) {
      try {
        operation.run();
        return;
      } catch (FileSystemException e) {
        if (left == 0 || e instanceof NoSuchFileException) {
          throw e;
        }
        try {
          Thread.sleep(PAUSE_MILLIS);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw e;
        }
      }
    }
  }
}
