// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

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
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A hidden, private directory for files that are needed briefly, also where {@code /tmp}
 * is read-only or {@code noexec}. It is created in the first usable one of: {@code java.io.tmpdir}
 * unless that is {@code /tmp}, the data directory, {@code java.io.tmpdir}, the working directory
 * and the home directory. What a killed process has left there is deleted first.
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
  }

  /**
   * Creates one.
   *
   * @param dataDirectory an existing directory of this process; null if it has none
   * @param isForCode whether a native library must be able to load from it
   * @throws IOException naming each place that was tried
   */
  public static TemporaryDirectory create(@Nullable Path dataDirectory, boolean isForCode)
      throws IOException {
    Path system = Path.of(System.getProperty("java.io.tmpdir"));
    Set<Path> parents = new LinkedHashSet<>();
    parents.add(dataDirectory != null && system.equals(Path.of("/tmp")) ? dataDirectory : system);
    parents.add(dataDirectory == null ? system : dataDirectory);
    parents.add(system);
    parents.add(Path.of("").toAbsolutePath());
    parents.add(Path.of(System.getProperty("user.home")));
    IOException failure =
        new IOException(
            "none of %s is writable%s; set java.io.tmpdir to a directory that is"
                .formatted(parents, isForCode ? " and mounted without noexec" : ""));
    for (Path parent : parents) {
      try {
        deleteAbandoned(parent);
        TemporaryDirectory created = new TemporaryDirectory(parent);
        created.claim(isForCode);
        return created;
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
    }
    throw failure;
  }

  private void claim(boolean isForCode) throws IOException {
    try {
      var _ = lock.lock();
      lock.write(ByteBuffer.allocate(1)); // an empty file is one that is about to be locked
      Path probe = path.resolve(LOCK);
      if (isForCode && !(probe.toFile().setExecutable(true) && Files.isExecutable(probe))) {
        throw new IOException("cannot execute files in " + path);
      }
    } catch (IOException e) {
      close();
      throw e;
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
