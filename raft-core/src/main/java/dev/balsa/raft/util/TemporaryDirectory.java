// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A hidden, private directory for files that are needed briefly, also where {@code /tmp} is
 * read-only or {@code noexec}. What a killed process has left there is deleted first.
 *
 * <p><b>Threads.</b> Any. The operations block.
 */
@NullMarked
public final class TemporaryDirectory implements AutoCloseable {
  private static final String PREFIX = ".balsa-tmp-";

  /** This JVM must not open its own lock files again: closing them would drop the locks. */
  private static final String OWN_PREFIX = PREFIX + UUID.randomUUID() + "-";

  private static final String LOCK = "lock";

  private final Path path;
  private final FileChannel lock;

  private TemporaryDirectory(Path parent) throws IOException {
    path = Files.createTempDirectory(parent.toAbsolutePath(), OWN_PREFIX);
    try {
      lock =
          FileChannel.open(
              path.resolve(LOCK), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    } catch (IOException e) {
      delete(path);
      throw e;
    }
    try {
      var _ = lock.lock();
      lock.write(ByteBuffer.allocate(1)); // an empty file is one that is about to be locked
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /**
   * Creates one in the data directory. If there is none, or the user has changed {@code
   * java.io.tmpdir}, it creates one there.
   */
  public static TemporaryDirectory create(@Nullable Path dataDirectory) throws IOException {
    Path system = Path.of(System.getProperty("java.io.tmpdir"));
    Path parent = dataDirectory != null && system.equals(Path.of("/tmp")) ? dataDirectory : system;
    try {
      deleteAbandoned(Files.createDirectories(parent));
      return new TemporaryDirectory(parent);
    } catch (IOException e) {
      throw new IOException(
          "cannot create a temporary directory in %s (%s); set java.io.tmpdir to a writable directory"
              .formatted(parent, e),
          e);
    }
  }

  private static void deleteAbandoned(Path parent) throws IOException {
    try (DirectoryStream<Path> found = Files.newDirectoryStream(parent, PREFIX + "*")) {
      for (Path other : found) {
        if (!String.valueOf(other.getFileName()).startsWith(OWN_PREFIX) && isAbandoned(other)) {
          delete(other);
        }
      }
    }
  }

  /** The lock proves that its owner has ended, also across containers. */
  private static boolean isAbandoned(Path other) {
    try (FileChannel file = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
      return Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          && file.size() > 0
          && file.tryLock() != null;
    } catch (IOException | OverlappingFileLockException e) {
      return false; // another user's, or another class loader's
    }
  }

  /** The directory, for files without subdirectories. */
  public Path path() {
    return path;
  }

  /**
   * Deletes the directory; a library that was loaded from it stays usable. What cannot be deleted
   * now, as a loaded library on Windows, is deleted by a later process.
   */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      // The lock ends with this process.
    }
    delete(path);
  }

  private static void delete(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      // The lock file goes last, so that a later process recognizes what this one cannot delete.
      for (Path file : files.filter(each -> !each.endsWith(LOCK)).toList()) {
        Files.deleteIfExists(file);
      }
      Files.deleteIfExists(directory.resolve(LOCK));
      Files.deleteIfExists(directory);
    } catch (IOException | UncheckedIOException e) {
      // A later process deletes the rest.
    }
  }
}
