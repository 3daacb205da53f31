// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.util.ExponentialBackoff;
import org.jspecify.annotations.NullMarked;

/**
 * A pause that doubles with each event, from 1 to 4,096 election timeouts. It starts over after 256
 * without an event, or after four pauses if that is longer. Times are in the unit of the election
 * timeout that is passed in.
 */
@NullMarked
final class TransferBackoff {
  private static final int MAX_TIMEOUTS = 4096;
  private static final int RESET_TIMEOUTS = 256;

  private final long electionTimeout;
  private long doublings;
  private long lastEvent;

  TransferBackoff(long electionTimeout) {
    this.electionTimeout = electionTimeout;
  }

  long pause(long now) {
    long pause =
        ExponentialBackoff.delay(electionTimeout, MAX_TIMEOUTS * electionTimeout, doublings);
    if (now - lastEvent <= Math.max(RESET_TIMEOUTS * electionTimeout, 4 * pause)) {
      return pause;
    }
    doublings = 0;
    return electionTimeout;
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
