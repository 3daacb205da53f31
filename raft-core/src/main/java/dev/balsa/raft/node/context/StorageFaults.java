// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.StorageFault;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The storage faults of one replica, at most one for each step. Safe for any thread. */
@NullMarked
public final class StorageFaults {
  /** Java has no type for these errors. The last is SQLite's. */
  private static final Pattern NO_SPACE =
      Pattern.compile(
          "No space left on device|not enough space on the disk|Dis[kc] quota exceeded|\\[SQLITE_FULL]");

  /** With less, a database may be unable even to open. */
  private static final long MIN_FREE_BYTES = 1 << 20;

  /** A chain of causes can be a cycle. */
  private static final int MAX_DEPTH = 32;

  private final Map<StorageFault.Step, StorageFault> faults =
      new EnumMap<>(StorageFault.Step.class);

  /** Whether an I/O error among the causes reports a full disk. */
  public static boolean isDiskFull(@Nullable Throwable failure) {
    return messagesOf(failure).anyMatch(text -> NO_SPACE.matcher(text).find());
  }

  /**
   * Whether an I/O error among the causes reports a full disk, or the directory's disk is full. The
   * message can be in an unknown language, or name only the step that has failed.
   */
  public static boolean isDiskFull(Throwable failure, Path directory) {
    return isDiskFull(failure)
        || (messagesOf(failure).findAny().isPresent()
            && DatabaseDisk.freeBytes(directory) < MIN_FREE_BYTES);
  }

  private static Stream<String> messagesOf(@Nullable Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_DEPTH)
        .filter(IOException.class::isInstance)
        .map(cause -> String.valueOf(cause.getMessage()));
  }

  public synchronized void set(StorageFault.Step step, boolean isDiskFull, String detail) {
    faults.put(step, new StorageFault(step, isDiskFull, detail));
  }

  public synchronized void clear(StorageFault.Step step) {
    faults.remove(step);
  }

  public synchronized @Nullable StorageFault worst() {
    return faults.values().stream().findFirst().orElse(null);
  }

  public synchronized boolean lacksSpace() {
    return faults.values().stream().anyMatch(StorageFault::isDiskFull);
  }
}
