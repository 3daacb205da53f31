// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.storage;

import dev.balsa.raft.node.context.HostContext;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Stops the host once its log's directory is gone. Writes to open files still succeed then, and
 * would be acknowledged although no restart can find them.
 *
 * <p><b>Threads.</b> The log worker's.
 */
@NullMarked
final class DirectoryWatch {
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final HostContext context;
  private boolean hasChecked;
  private boolean isWatching;
  private long checkedNanos;

  DirectoryWatch(HostContext context) {
    this.context = context;
  }

  void maybeCheck() {
    if (hasChecked && (!isWatching || context.clock.nanoTime() - checkedNanos < BUSY_NANOS)) {
      return;
    }
    hasChecked = true;
    checkedNanos = context.clock.nanoTime();
    try {
      isWatching = context.storage.checkFilesInPlace();
    } catch (IOException e) {
      isWatching = false;
      context.state.fail("its data directory is gone", e);
    }
  }

  /** The earlier of the next check and a timer for which {@link Long#MAX_VALUE} means never. */
  long earlierOf(long otherNanos) {
    long due = checkedNanos + IDLE_NANOS;
    return isWatching && (otherNanos == Long.MAX_VALUE || due - otherNanos < 0) ? due : otherNanos;
  }
}
