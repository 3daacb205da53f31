// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.health;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A run of failures. It distinguishes a minute of them from one burst, which a rate over a minute
 * cannot do in a service with few calls.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Streak {
  private static final long LASTING_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MIN_FAILURES = 3;

  private final LongSupplier nanoTime;
  private final long maxGapNanos;
  private volatile long failures;
  private long firstNanos;
  private long lastNanos;

  /** A run ends after {@code maxGap} without a failure. */
  public Streak(LongSupplier nanoTime, Duration maxGap) {
    this.nanoTime = nanoTime;
    this.maxGapNanos = maxGap.toNanos();
  }

  public synchronized void onFailure() {
    long before = failures();
    lastNanos = nanoTime.getAsLong();
    if (before == 0) {
      firstNanos = lastNanos;
    }
    failures = before + 1;
  }

  /** Ends the run. Without one it takes no lock, so it can be called for each success. */
  public void end() {
    if (failures != 0) {
      synchronized (this) {
        failures = 0;
      }
    }
  }

  /** The length of the current run; 0 if there is none. */
  public synchronized long failures() {
    return nanoTime.getAsLong() - lastNanos > maxGapNanos ? 0 : failures;
  }

  /** Whether the current run has several failures. */
  public boolean isRepeated() {
    return failures() >= MIN_FAILURES;
  }

  /** Whether it has several, which span a minute. */
  public synchronized boolean isLasting() {
    return isRepeated() && lastNanos - firstNanos >= LASTING_NANOS;
  }
}
