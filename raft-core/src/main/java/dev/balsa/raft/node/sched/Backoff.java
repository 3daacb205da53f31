// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import dev.balsa.raft.util.ExponentialBackoff;

/**
 * How long to wait after something has failed that is to be tried again: one tick, and after each
 * further failure twice as long, up to a bound.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
public final class Backoff {
  private final int mostTicks;
  private long failures;
  private long until;

  /**
   * No pause is under way.
   *
   * @param mostTicks how long one is at most, at least 1
   */
  public Backoff(int mostTicks) {
    this.mostTicks = mostTicks;
  }

  /** Something has failed at this tick. */
  public void begin(long now) {
    until = now + ExponentialBackoff.delay(1, mostTicks, failures++);
  }

  /** The tick at which the last pause is over. */
  public long until() {
    return until;
  }

  /** All is well: the next pause will be a short one. */
  public void end() {
    failures = 0;
  }
}
