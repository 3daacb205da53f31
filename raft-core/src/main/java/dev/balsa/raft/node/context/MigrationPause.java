// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.node.NanoClock;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks whether a migration delays this host's state machines. It covers the whole host, because
 * groups share their apply threads.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class MigrationPause {
  private final NanoClock clock;

  /** The time for the flush that follows a migration, and for the commands that have waited. */
  private final long catchUpNanos;

  private int running;
  private long endsAt;

  MigrationPause(NanoClock clock, Duration requestTimeout) {
    this.clock = clock;
    this.catchUpNanos = 2 * requestTimeout.toNanos();
    this.endsAt = clock.nanoTime();
  }

  /** A migration begins or ends. */
  public synchronized void onRunning(boolean isRunning) {
    running += isRunning ? 1 : -1;
    endsAt = clock.nanoTime() + catchUpNanos;
  }

  /** Whether a migration is running, or has just ended. */
  public synchronized boolean isActive() {
    return running > 0 || clock.nanoTime() - endsAt < 0;
  }
}
