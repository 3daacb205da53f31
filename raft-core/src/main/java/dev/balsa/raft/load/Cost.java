// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The mean time that recent commands or queries have taken.
 *
 * <p><b>Threads.</b> One at a time. Times are in nanoseconds.
 */
@NullMarked
public final class Cost {
  /** So much work is needed before a mean may cause a refusal. A cold JVM's first ones are high. */
  public static final long PROOF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Beyond this many samples, or that much work, the earlier samples lose half their weight. */
  private static final int MAX_SAMPLES = 1024;

  private final int minSamples;
  private double nanos;
  private double samples;

  /** Follows a change within half a second of work. */
  public Cost() {
    this(0);
  }

  /** Also remembers about so many samples, so that one costly sample does not multiply the mean. */
  public Cost(int minSamples) {
    this.minSamples = minSamples;
  }

  public void add(long elapsedNanos) {
    if ((nanos > PROOF_NANOS && samples > minSamples) || samples > MAX_SAMPLES) {
      nanos /= 2;
      samples /= 2;
    }
    nanos += (double) elapsedNanos;
    samples++;
  }

  public void clear() {
    nanos = samples = 0;
  }

  public boolean isKnown() {
    return samples > 0;
  }

  /** 0 if it is not known. */
  public long mean() {
    return isKnown() ? (long) (nanos / samples) : 0;
  }

  /** The mean, filled up to eight samples with this value. */
  public long meanNear(long expectedNanos) {
    double missing = Math.max(0, 8 - samples);
    return (long) ((nanos + missing * expectedNanos) / (samples + missing));
  }

  /** One migration, slow command or GC pause says nothing about the requests behind it. */
  public static final class Cap {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** For how long a slow sample makes the next slow one count in full. */
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private long slowNanos;
    private long slowEnd;

    /** How much counts of a sample that has ended at {@code now}. */
    public long counted(long elapsedNanos, long now) {
      if (elapsedNanos <= SLOW_NANOS) {
        return elapsedNanos;
      }
      long before = now - elapsedNanos - slowEnd < REPEAT_NANOS ? slowNanos : 0;
      slowNanos = elapsedNanos;
      slowEnd = now;
      return Math.min(elapsedNanos, Math.max(SLOW_NANOS, before));
    }
  }
}
