// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

/** A monotonic clock, handed in so that a test or a simulator can be its master. */
@FunctionalInterface
public interface NanoClock {
  /** Nanoseconds since some fixed moment; never falls. May be called by any thread. */
  long nanoTime();

  /**
   * The wall clock, in milliseconds since 1970. It may jump either way. Only replicated time reads
   * it. The default counts from {@link #nanoTime}'s origin, which suits tests; {@code
   * RaftHost.systemClock()} has the system's. May be called by any thread.
   */
  default long epochMillis() {
    return Math.floorDiv(nanoTime(), 1_000_000);
  }
}
