// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.spi.ExponentialBackoff;
import org.jspecify.annotations.NullMarked;

/**
 * A pause that doubles with each event, from 1 to 64 election timeouts, and starts over after 256
 * without one. Times are in the unit of the election timeout that is passed in.
 */
@NullMarked
final class TransferBackoff {
  private static final int MAX_TIMEOUTS = 64;
  private static final int RESET_TIMEOUTS = 256;

  private final long electionTimeout;
  private long doublings;
  private long lastEvent;

  TransferBackoff(long electionTimeout) {
    this.electionTimeout = electionTimeout;
  }

  long pause(long now) {
    if (now - lastEvent > RESET_TIMEOUTS * electionTimeout) {
      doublings = 0;
    }
    return ExponentialBackoff.delay(electionTimeout, MAX_TIMEOUTS * electionTimeout, doublings);
  }

  /** Whether the pause after the last event is still running. */
  boolean isPausing(long now) {
    return now - lastEvent < pause(now) && doublings > 0;
  }

  void onEvent(long now) {
    boolean isFirst = pause(now) == electionTimeout;
    doublings = isFirst ? 1 : doublings + 1;
    lastEvent = now;
  }
}
