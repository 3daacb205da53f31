// SPDX-License-Identifier: Apache-2.0
package dev.balsa.rocksdb;

import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Sorts RocksDB's errors into corruption, faults that can pass, and the rest. */
@NullMarked
final class RocksFailures {
  private RocksFailures() {}

  /** A {@link CorruptDataException}, a {@link TransientStorageException}, or neither. */
  static IOException classify(Path directory, RocksDBException e) {
    String text = String.valueOf(e.getMessage());
    String message = "RocksDB in " + directory + ": " + text;
    Status status = e.getStatus();
    return switch (status == null ? Status.Code.Undefined : status.getCode()) {
      // RocksDB reports any table file that it cannot open at its start as corruption.
      case Corruption ->
          isLocalLimit(text)
              ? new TransientStorageException(message, e)
              : new CorruptDataException(message, e);
      case IOError -> {
        if (text.contains("No such file") && text.matches("(?s).*(\\.sst|\\.blob|MANIFEST).*")) {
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
