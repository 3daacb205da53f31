// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.cluster;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The area of the library that a run concentrates on. It sets how the shards are treated. */
@NullMarked
public enum Focus {
  /** A run without further groups. */
  NONE(0, 0, 0, 0, 0, 0, 0),
  SESSIONS(100, 100, 400, 2_000, 100, 100, 1_000),
  DURABLE(150, 15, 60, 400, 50, 20, 2_000),
  GROUP_CHURN(100, 20, 30, 400, 60, 40, 2_000),
  SLEEP(150, 6, 8, 200, 0, 0, 3_000),
  LEASES(150, 40, 200, 2_000, 20, 20, 1_000),

  /** As {@link #LEASES}, but the clocks drift by more than the stated bound. */
  LEASES_BAD_CLOCKS(150, 40, 200, 2_000, 20, 20, 1_000);

  /**
   * A {@link #SLEEP} run has rounds of this length. Things happen only in a round's opening, since
   * almost anything wakes a group and would hide a lost wake-up.
   */
  public static final long ROUND_NANOS = 2_400_000_000L;

  public static final long OPENING_NANOS = 400_000_000;

  /** The longest time between two steps of a shard. The odds below are per step. */
  final long stepNanos;

  /** For each replica; a third as likely while the shard is idle. */
  final int stopOneIn;

  final int evictOneIn;
  final int deleteOneIn;
  final int idleOneIn;
  final int maxIdleSteps;

  /** How long a stopped or deleted replica stays away at most. */
  final long maxDownNanos;

  Focus(
      int stepMillis,
      int stopOneIn,
      int evictOneIn,
      int deleteOneIn,
      int idleOneIn,
      int maxIdleSteps,
      int maxDownMillis) {
    this.stepNanos = stepMillis * 1_000_000L;
    this.stopOneIn = stopOneIn;
    this.evictOneIn = evictOneIn;
    this.deleteOneIn = deleteOneIn;
    this.idleOneIn = idleOneIn;
    this.maxIdleSteps = maxIdleSteps;
    this.maxDownNanos = maxDownMillis * 1_000_000L;
  }

  public boolean hasLeases() {
    return this == LEASES || this == LEASES_BAD_CLOCKS;
  }

  /** Whether shards are to be left alone at this time. */
  boolean isQuiet(long nanos) {
    return this == SLEEP && nanos % ROUND_NANOS >= OPENING_NANOS;
  }

  /** How many shards exist at a time. Those that sleep cost nothing. */
  int maxShards() {
    return this == SLEEP ? 6 : hasLeases() ? 1 : 3;
  }

  /** The name of its profile; empty for {@link #NONE}. */
  public String profile() {
    return this == NONE ? "" : name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
