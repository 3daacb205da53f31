// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.time;

import dev.balsa.raft.node.NanoClock;
import java.util.function.LongSupplier;

/** A member's monotonic clock: begins anywhere, may be fast or slow, stand still, or jump ahead. */
public final class MemberClock implements NanoClock {
  /** 2030-01-01T00:00:00Z. */
  public static final long FIRST_EPOCH_MILLIS = 1_893_456_000_000L;

  private static final int FROZEN = -1_000;
  private static final long NEVER = Long.MAX_VALUE;

  private final LongSupplier world;
  private final Runnable onChange;
  private final long begin;

  /** What it showed when its rate changed last, and when that was. */
  private long shown;

  private long changedAt;

  /** How much it is ahead of the world's after a second, in milliseconds. */
  private int perMille;

  /** How far the wall clock alone is ahead. */
  private long wallErrorMillis;

  /** How far the monotonic clock has jumped without the wall clock. */
  private long jumpedAloneMillis;

  /** All that it has gained or lost by drifting and freezing until its rate changed last. */
  private long strayedNanos;

  /**
   * A clock that goes right.
   *
   * @param world tells the nanoseconds since the world began
   * @param begin what it shows then
   * @param onChange what to do when its rate has changed, or it has jumped
   */
  public MemberClock(LongSupplier world, long begin, Runnable onChange) {
    this.world = world;
    this.shown = begin;
    this.begin = begin;
    this.onChange = onChange;
  }

  @Override
  public long nanoTime() {
    return nanos();
  }

  /** Starts equal on all members, then drifts, freezes and jumps with the monotonic clock. */
  @Override
  public long epochMillis() {
    return FIRST_EPOCH_MILLIS + wallErrorMillis + (nanos() - begin) / 1_000_000 - jumpedAloneMillis;
  }

  public long nanos() {
    long elapsed = world.getAsLong() - changedAt;
    return shown + elapsed + elapsed / 1000 * perMille;
  }

  /** How long it takes in the world until it shows this; for ever if it stands still. */
  public long worldNanosUntil(long nanos) {
    if (nanos <= nanos()) {
      return 0;
    }
    return perMille == FROZEN ? NEVER : (nanos - nanos()) * 1000 / (1000 + perMille);
  }

  /** From now on it is that much too fast, or too slow if negative. */
  public void drift(int newPerMille) {
    change(0, newPerMille);
  }

  /** Sets the wall clock this far ahead, or behind if negative. The monotonic clock goes on. */
  public void setWallError(long millis) {
    wallErrorMillis = millis;
  }

  /** The sum of all that it has gained and all that it has lost. Jumps do not count. */
  public long strayedNanos() {
    return strayedNanos + (world.getAsLong() - changedAt) / 1000 * Math.abs(perMille);
  }

  public void freeze() {
    change(0, FROZEN);
  }

  /** The monotonic clock alone jumps ahead. */
  public void stepMonotonic(long millis) {
    jumpedAloneMillis += millis;
    step(millis * 1_000_000);
  }

  /** Both clocks jump ahead. */
  public void step(long nanos) {
    change(nanos, perMille);
  }

  private void change(long step, int newPerMille) {
    strayedNanos = strayedNanos();
    shown = nanos() + step;
    changedAt = world.getAsLong();
    perMille = newPerMille;
    onChange.run();
  }
}
