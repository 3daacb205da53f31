// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.util.DataFiles;
import dev.balsa.raft.util.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library, and names files so that it finds them. Thread-safe. */
@NullMarked
final class RocksNative {

  private static boolean isLoaded;

  private RocksNative() {}

  /** Before a data directory is known. The manual promises to run with a {@code noexec} /tmp. */
  static void loadEarly() throws IOException {
    try {
      load(null);
    } catch (IOException unusable) {
      load(Path.of("").toAbsolutePath());
    }
  }

  /** By itself RocksDB unpacks the library to /tmp, and leaves it there after a kill. */
  static synchronized void load(@Nullable Path dataDirectory) throws IOException {
    if (!isLoaded && System.getenv("ROCKSDB_SHAREDLIB_DIR") == null && !DataFiles.isWindows()) {
      try (TemporaryDirectory unpacked = TemporaryDirectory.create(dataDirectory)) {
        NativeLibraryLoader.getInstance().loadLibrary(unpacked.path().toString());
      } catch (UnsatisfiedLinkError e) {
        throw new IOException(
            "cannot load RocksDB's native library (%s); if that directory is mounted with noexec, set java.io.tmpdir to one that is not"
                .formatted(e.getMessage()),
            e);
      }
    }
    RocksDB.loadLibrary();
    isLoaded = true;
  }

  /**
   * The text to pass to RocksDB for this path. Its JNI code encodes a character beyond U+FFFF as
   * two surrogates, which would name another file.
   */
  static String nameOf(Path path) throws IOException {
    if (path.toAbsolutePath().toString().codePoints().anyMatch(c -> c > 0xffff)) {
      throw new IOException(
          "RocksDB cannot open files in %s, whose path has a character beyond U+FFFF; rename the directory, or give the path through a symbolic link"
              .formatted(path));
    }
    return path.toString();
  }
}
