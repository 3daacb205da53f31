// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.spi.DataFiles;
import dev.balsa.raft.spi.TemporaryDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library, and names files so that it finds them. Thread-safe. */
@NullMarked
final class RocksNative {
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final int MAX_ATTEMPTS = 100;

  /** Another name of a directory, for as long as the channel is open. */
  private record Alias(FileChannel channel, Path name) {}

  /** One for each directory whose own name needs it. */
  private static final Map<Path, Alias> ALIASES = new HashMap<>();

  private static boolean isLoaded;

  private RocksNative() {}

  /** By itself RocksDB unpacks the library to /tmp, and leaves it there after a kill. */
  static synchronized void load(@Nullable Path dataDirectory) throws IOException {
    if (!isLoaded && System.getenv("ROCKSDB_SHAREDLIB_DIR") == null && !DataFiles.isWindows()) {
      try (TemporaryDirectory unpacked =
          TemporaryDirectory.create(dataDirectory, /* isForCode= */ true)) {
        NativeLibraryLoader.getInstance().loadLibrary(unpacked.path().toString());
      } catch (IOException e) {
        loadInstalled(e);
      }
    }
    RocksDB.loadLibrary();
    isLoaded = true;
  }

  private static void loadInstalled(IOException cannotUnpack) throws IOException {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(null); // tries java.library.path first
    } catch (IOException | UnsatisfiedLinkError e) {
      cannotUnpack.addSuppressed(e);
      throw cannotUnpack;
    }
  }

  /**
   * The text to pass to RocksDB for this path. Its JNI code encodes a character beyond U+FFFF as
   * two surrogates, which names another file. Such a directory is reached through a descriptor
   * instead.
   */
  static String nameOf(Path path) throws IOException {
    Path full = path.toAbsolutePath();
    for (Path part = full; part != null; part = part.getParent()) {
      if (String.valueOf(part.getFileName()).codePoints().anyMatch(c -> c > 0xffff)) {
        return aliasOf(part).resolve(part.relativize(full)).toString();
      }
    }
    return path.toString();
  }

  private static synchronized Path aliasOf(Path directory) throws IOException {
    Alias known = ALIASES.get(directory);
    if (known != null && isSame(known.name, directory)) {
      return known.name;
    }
    if (known != null) {
      ALIASES.remove(directory);
      known.channel.close(); // the directory was replaced, and its databases have stopped
    }
    for (int attempt = 0; attempt < MAX_ATTEMPTS && Files.isDirectory(DESCRIPTORS); attempt++) {
      FileChannel channel = FileChannel.open(directory);
      try (Stream<Path> all = Files.list(DESCRIPTORS)) {
        List<Path> names = all.filter(name -> isSame(name, directory)).toList();
        // With several, one is another thread's and will be closed.
        if (names.size() == 1) {
          ALIASES.put(directory, new Alias(channel, names.get(0)));
          return names.get(0);
        }
      }
      channel.close();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
    throw new IOException(
        "RocksDB cannot open files in %s, whose name has a character beyond U+FFFF; rename it, or give the path through a symbolic link"
            .formatted(directory));
  }

  private static boolean isSame(Path descriptor, Path directory) {
    try {
      return Files.isSameFile(descriptor, directory);
    } catch (IOException closed) {
      return false;
    }
  }
}
