// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Sorts RocksDB's errors into corruption, faults that can pass, and the rest. */
@NullMarked
final class RocksFailures {
  /**
   * RocksDB's own words, on POSIX systems and on Windows, for a file that it cannot open to read.
   */
  private static final Pattern UNOPENED_FILE =
      Pattern.compile(
          "(?:for (?:random read|sequentially reading)|failed to Create/Open): .*?(\\d+\\.(?:sst|blob)|MANIFEST-\\d+): ");

  private RocksFailures() {}

  /** A {@link CorruptDataException}, a {@link TransientStorageException}, or neither. */
  static IOException classify(Path directory, RocksDBException e) {
    String text = String.valueOf(e.getMessage());
    String message = "RocksDB in " + directory + ": " + e.getMessage();
    Status status = e.getStatus();
    return switch (status == null ? Status.Code.Undefined : status.getCode()) {
      // RocksDB reports any table file that it cannot open at its start as corruption.
      case Corruption ->
          isLocalLimit(text) || unopenedFile(directory, text).filter(Files::exists).isPresent()
              ? new TransientStorageException(message, e)
              : new CorruptDataException(message, e);
      case IOError -> {
        if ((text.contains("No such file") && text.matches("(?s).*(\\.sst|\\.blob|MANIFEST).*"))
            || unopenedFile(directory, text).filter(Files::notExists).isPresent()) {
          yield new CorruptDataException(message, e);
        }
        // Waiting does not help against a second user of the directory.
        yield text.contains("LOCK") && !isLocalLimit(text)
            ? new IOException(message, e)
            : new TransientStorageException(message, e);
      }
      case Busy, TimedOut, TryAgain -> new TransientStorageException(message, e);
      default -> new IOException(message, e);
    };
  }

  /** Whether the file exists shows the reason, even if the system's language is unknown. */
  private static Optional<Path> unopenedFile(Path directory, String text) {
    Matcher file = UNOPENED_FILE.matcher(text);
    return file.find() ? Optional.of(directory.resolve(file.group(1))) : Optional.empty();
  }

  private static boolean isLocalLimit(String text) {
    return text.matches(
        "(?s).*(No space left|quota exceeded|Too many open files|Cannot allocate|Permission denied).*");
  }

  /** For methods that can throw only RocksDB's exception: the host looks at the causes. */
  static RocksDBException causedBy(IOException classified, RocksDBException original) {
    RocksDBException wrapper = new RocksDBException(original.getMessage(), original.getStatus());
    wrapper.initCause(classified);
    return wrapper;
  }
}
