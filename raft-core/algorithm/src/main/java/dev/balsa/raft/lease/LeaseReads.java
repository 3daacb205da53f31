// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.lease;

import org.jspecify.annotations.NullMarked;

/**
 * A group's settings for lease reads. They are part of its replicated {@code Membership}.
 * Immutable.
 *
 * <p>{@code RaftNode} needs only these settings. A host on {@code RawNode} must raise the group to
 * {@link #FEATURE_LEVEL} before {@code proposeLeaseReads}, call {@code observeClock} on every
 * member, and check {@code readLease} for each read.
 *
 * <p>Lease reads are linearizable only while every member's monotonic clock runs at the rate of
 * real time, within {@code maxClockDrift}. A clock that stops or jumps breaks that; see
 * docs/3-build/requests.md.
 *
 * @param lengthNanos for how long a leader serves reads alone after it sent heartbeats that a
 *     quorum answered. At most 10 seconds; zero turns lease reads off
 * @param maxClockDrift by which fraction each clock may be fast or slow, from 0 to 0.5
 */
@NullMarked
public record LeaseReads(long lengthNanos, double maxClockDrift) {
  private static final long MAX_NANOS = 10_000_000_000L;

  /** The feature level that a group needs for lease reads. */
  public static final int FEATURE_LEVEL = 2;

  /** The default: every linearizable read uses ReadIndex. */
  public static final LeaseReads OFF = new LeaseReads(0, 0);

  /**
   * Checks the ranges.
   *
   * @throws IllegalArgumentException if a value is outside its range
   */
  public LeaseReads {
    if (lengthNanos < 0 || lengthNanos > MAX_NANOS) {
      throw new IllegalArgumentException(
          "the lease length must be 0 to 10000 ms, but is "
              + (double) lengthNanos / 1e6
              + " ms; two heartbeat intervals suit most groups");
    }
    if (!(maxClockDrift >= 0 && maxClockDrift <= 0.5)) {
      throw new IllegalArgumentException(
          "maxClockDrift must be 0 to 0.5 (maxClockDrift="
              + maxClockDrift
              + "); it is a fraction, so use 0.1 for 10%");
    }
    maxClockDrift = lengthNanos == 0 ? 0 : maxClockDrift;
  }

  /** Leases of this length, for clocks that are at most 10% fast or slow. */
  public static LeaseReads ofMillis(long millis) {
    // The cast saturates, where a product of longs could overflow into the valid range.
    return new LeaseReads((long) ((double) millis * 1e6), 0.1);
  }

  /** The same length with another bound, a fraction from 0 to 0.5. */
  public LeaseReads withMaxClockDrift(double fraction) {
    return new LeaseReads(lengthNanos, fraction);
  }

  /** Whether the length is above zero. */
  public boolean isOn() {
    return lengthNanos > 0;
  }

  /**
   * For how long a new leader commits nothing: a lease on the slowest clock, timed by the fastest.
   */
  public long successorWaitNanos() {
    double ratio = (1 + maxClockDrift) / (1 - maxClockDrift);
    return (long) Math.ceil((double) lengthNanos * ratio);
  }
}
