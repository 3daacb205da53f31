// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A directory for databases, in RAM if possible. Created on demand, deleted also on Ctrl-C. */
@NullMarked
public final class TemporaryDirectory implements AutoCloseable {
  private static final Path RAM = Path.of("/dev/shm");

  /** Containers often have only 64 MiB there, and RocksDB preallocates about 75 MiB per member. */
  private static final long MIN_FREE_BYTES = 2L << 30;

  private @Nullable Path path;
  private @Nullable Thread hook;

  public Path path() {
    if (path == null) {
      boolean isInRam = Files.isWritable(RAM) && RAM.toFile().getUsableSpace() >= MIN_FREE_BYTES;
      Path parent = isInRam ? RAM : Path.of(System.getProperty("java.io.tmpdir"));
      try {
        path = Files.createTempDirectory(parent, "balsa-simulation-");
      } catch (IOException e) {
        throw new UncheckedIOException("cannot create a directory in " + parent, e);
      }
      Path created = path;
      hook = new Thread(() -> deleteInUse(created));
      Runtime.getRuntime().addShutdownHook(hook);
    }
    return path;
  }

  /** The simulation still runs, and may add a file at any moment. */
  private static void deleteInUse(Path directory) {
    for (int left = 20; ; left--) {
      try {
        FileImage.delete(directory);
        return;
      } catch (UncheckedIOException e) {
        if (left == 0) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    if (path != null && hook != null) {
      FileImage.delete(path);
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException expected) {
        // The JVM is exiting, and the hook finds nothing to delete.
      }
    }
  }
}
