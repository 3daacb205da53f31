// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.raft.spi.TransientStorageException;
import dev.balsa.raft.util.DataFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Syncs a large file in steps while it is written. One sync at the end would hold up the Raft log's
 * syncs on the same disk. Never for an open database, whose locks a second descriptor would drop.
 * Not thread-safe.
 */
@NullMarked
public final class PacedSync {
  /** A disk of 100 MB/s writes this in 80 ms. */
  private static final int STEP_BYTES = 8 << 20;

  private final Path file;
  private long unsynced;
  private @Nullable IOException failure;

  PacedSync(Path file) {
    this.file = file;
  }

  /** Copies to a new file with the same permissions, which is durable on return. */
  public static void copy(Path source, Path target) throws IOException {
    try (FileChannel in = FileChannel.open(source);
        FileChannel out =
            DataFiles.openPrivate(
                target, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE))) {
      if (Files.getFileAttributeView(source, PosixFileAttributeView.class) != null) {
        Files.setPosixFilePermissions(target, Files.getPosixFilePermissions(source));
      }
      for (long done = 0; done < in.size(); ) {
        done += in.transferTo(done, STEP_BYTES, out);
        out.force(true);
      }
    }
  }

  /** Does not throw, so that native code can call it. */
  void onWritten(long bytes) {
    unsynced += bytes;
    if (unsynced >= STEP_BYTES && failure == null) {
      unsynced = 0;
      try {
        Dialect.sync(file);
      } catch (IOException e) {
        failure = e;
      }
    }
  }

  /** A later sync could report success for the pages that a failed one has lost. */
  void requireNoFailure() throws TransientStorageException {
    if (failure != null) {
      throw new TransientStorageException("cannot sync " + file + ": " + failure, failure);
    }
  }
}
