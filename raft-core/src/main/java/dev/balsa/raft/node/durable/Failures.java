// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.durable;

import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.spi.CorruptDataException;
import dev.balsa.raft.spi.TransientStorageException;
import dev.balsa.raft.util.DataFiles;
import java.io.Closeable;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Classifies what a state machine throws, by its chain of causes, or logs it at closing. */
@NullMarked
public final class Failures {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** A chain of causes can be a cycle. */
  private static final int MAX_DEPTH = 32;

  private Failures() {}

  /** Null if the failure is no corruption. */
  public static @Nullable CorruptDataException corruption(@Nullable Throwable failure) {
    CorruptDataException found = find(failure, CorruptDataException.class);
    // A machine may report any failed read as corruption, and an intact database would be
    // discarded.
    return found == null || DataFiles.isInterrupt(found) ? null : found;
  }

  /** Describes a corruption in one line. */
  static String describe(Throwable failure) {
    Throwable found = Objects.requireNonNullElse(corruption(failure), failure);
    return "the database is corrupt (%s)"
        .formatted(MachineDirectory.printable(String.valueOf(found.getMessage())));
  }

  /** Whether the cause can pass. */
  public static boolean isTransient(@Nullable Throwable failure) {
    return find(failure, TransientStorageException.class) != null;
  }

  /** Logs what closing throws. */
  public static void closeQuietly(long group, Closeable resource) {
    try {
      resource.close();
    } catch (Throwable e) {
      // The log has every entry that was not flushed.
      LOG.warn("group {}: the state machine could not be closed", group, e);
    }
  }

  private static <T extends Throwable> @Nullable T find(@Nullable Throwable from, Class<T> type) {
    Throwable cause = from;
    for (int depth = 0; cause != null && depth < MAX_DEPTH; depth++) {
      if (type.isInstance(cause)) {
        return type.cast(cause);
      }
      cause = cause.getCause();
    }
    return null;
  }
}
