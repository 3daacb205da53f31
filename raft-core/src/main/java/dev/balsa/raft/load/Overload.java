// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.load;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides how long a new request may have to wait in a queue. A long queue is no overload, because
 * callers that await their results slow down by themselves. A long queue that keeps growing is.
 *
 * <p>Refusals hide whether it would still grow, so a <em>probe</em> allows the normal wait for up
 * to 3 s. Refused callers return in its first half. Growth is what arrives beyond that in the
 * second.
 *
 * <pre>
 * state       wait   next
 * normal      20 s   a probe, once the wait is over 4.5 s
 * probe       20 s   overloaded if the queue has grown, and otherwise normal
 * overloaded  3 s    a probe after 5 s and then every 15 s, or normal once refusals have ceased
 * sustained   1 s    the same; the overload has lasted 30 s
 * </pre>
 *
 * <p>The waits are those for the default request timeout. A longer one lengthens them all, and a
 * shorter one shortens only those during overload.
 *
 * <p><b>Threads.</b> One at a time. Times are in nanoseconds.
 */
@NullMarked
public final class Overload {
  /** The default retry time: a shorter overload may be a burst that retries get through. */
  private static final Duration SUSTAINED = Duration.ofSeconds(30);

  private static final long FIRST_PROBE = TimeUnit.SECONDS.toNanos(5);
  private static final long BETWEEN_PROBES = TimeUnit.SECONDS.toNanos(15);
  private static final long PROBE = TimeUnit.SECONDS.toNanos(3);

  /** Longer than the pause between two retries, and the wait of the retry in its line. */
  private static final long QUIET = TimeUnit.MILLISECONDS.toNanos(2500);

  private static final long MIN_TIMEOUT = TimeUnit.SECONDS.toNanos(5);

  /** A queue has grown if it is longer by this fraction. */
  private static final double GROWTH = 0.05;

  /** Or by this much waiting time: a client's queue that has grown for 30 s adds less than 5 %. */
  private static final double GROWTH_NANOS = 0.5e9;

  /** What each half of a probe adds at about 1.7 times the capacity. */
  private static final double FAST_GROWTH = 0.18;

  /** Slow growth counts after so many probes in a row. Workers that change members cause less. */
  private static final int LASTING_PROBES = 3;

  private final long normalWait;
  private final long longWait;
  private final long overloadedWait;
  private final long sustainedWait;

  private boolean isOverloaded;
  private long overloadedSince;
  private long nextProbe;

  /** When a request was last refused, or held back by its caller. */
  private long pressedAt;

  private boolean isProbing;
  private long probeStart;
  private int growingProbes;
  private long firstLength;
  private long peakLength;
  private long lateRefusals;
  private boolean hasHiddenGrowth;

  public Overload(Duration requestTimeout) {
    long timeout = Math.min(requestTimeout.toNanos(), Long.MAX_VALUE / 16);
    this.normalWait = Math.max(timeout, MIN_TIMEOUT) * 4;
    this.longWait = Math.max(timeout, MIN_TIMEOUT) / 10 * 9;
    this.overloadedWait = timeout / 5 * 3;
    this.sustainedWait = timeout / 5;
  }

  /** Whether a caller with this retry time means to outlast a sustained overload. */
  public static boolean isPatient(Duration retryTime) {
    return retryTime.compareTo(SUSTAINED) > 0;
  }

  /**
   * Whether a line that holds so many places or bytes must leave the free ones to shorter lines. So
   * a limit refuses the longest line first, and a sole caller still gets 94 % of it.
   */
  public static boolean isCrowding(long held, long free) {
    return held / 16 > Math.max(0, free);
  }

  /** The longest wait that is admitted now. */
  public long maxWait(long now) {
    if (!isShortened()) {
      return normalWait;
    }
    return isSustained(now) ? sustainedWait : overloadedWait;
  }

  /** True also during the probes of an overload. */
  public boolean isOverloaded() {
    return isOverloaded;
  }

  /** Whether less than the normal wait is admitted. */
  public boolean isShortened() {
    return isOverloaded && !isProbing;
  }

  public boolean isSustained(long now) {
    return isOverloaded && now - overloadedSince >= SUSTAINED.toNanos();
  }

  /** A request that would have waited this long was refused. In a probe, that is growth. */
  public void onRefused(long wait, long now) {
    pressedAt = now;
    if (isProbing && wait > longWait && now - probeStart >= PROBE / 2) {
      lateRefusals++;
    }
  }

  /** A caller holds further requests back, or has lost some, so the queue cannot show growth. */
  public void onHiddenGrowth(long now) {
    pressedAt = now;
    hasHiddenGrowth = true;
  }

  /**
   * Called several times a second.
   *
   * @param length the requests in the queue
   * @param wait how long the last of them has to wait
   * @return whether the queue must now be cut back to {@link #maxWait}
   */
  public boolean update(long length, long wait, long now) {
    return update(length, wait, true, false, now);
  }

  /**
   * The same, with what else is known about the queue.
   *
   * @param isSteep whether its callers ask for much more than they get
   * @param isWidespread whether many callers fall behind together
   */
  public boolean update(long length, long wait, boolean isSteep, boolean isWidespread, long now) {
    // An empty queue is not updated, so its probe and that probe's findings may be hours old.
    isProbing &= length > 0 || now - pressedAt <= QUIET;
    growingProbes = length > 0 ? growingProbes : 0;
    if (isShortened() && now - pressedAt > QUIET && wait <= maxWait(now) / 2) {
      isOverloaded = false;
    }
    if (!isProbing && (isOverloaded ? now - nextProbe >= 0 : wait > longWait)) {
      isProbing = true;
      probeStart = now;
      firstLength = length;
      peakLength = lateRefusals = 0;
      hasHiddenGrowth = false;
    }
    if (isProbing && now - probeStart < PROBE / 2) {
      peakLength = Math.max(peakLength, length);
    }
    boolean hasSecondHalf = isProbing && now - probeStart >= PROBE / 2;
    boolean isOutrun = hasSecondHalf && isOutrun(length, wait, isSteep, isWidespread);
    // An overload resumes at the first growth. A new one must last, or a pool that is still
    // starting its workers would be refused.
    boolean isDecided = (isOverloaded && isOutrun) || (isProbing && now - probeStart >= PROBE);
    if (isDecided) {
      growingProbes = length > firstLength && wait > longWait && !isOutrun ? growingProbes + 1 : 0;
    }
    return isDecided && endProbe(isOutrun, now);
  }

  private boolean isOutrun(long length, long wait, boolean isSteep, boolean isWidespread) {
    double growth = Math.min(GROWTH, GROWTH_NANOS / Math.max(1, wait));
    boolean hasGrown = length + lateRefusals > (1 + growth) * peakLength + 1;
    if (isOverloaded) {
      return hasHiddenGrowth || (hasGrown && wait > sustainedWait);
    }
    // A queue that grows slowly, or in one step, may still settle at a wait that is acceptable.
    boolean isFast =
        peakLength > (1 + FAST_GROWTH) * firstLength && length > (1 + FAST_GROWTH) * peakLength;
    boolean isCertain = (isSteep && (isFast || isWidespread)) || lateRefusals > 0;
    boolean isLasting =
        wait > normalWait / 2 && growingProbes >= LASTING_PROBES && length > firstLength;
    return (hasHiddenGrowth || isLasting || (hasGrown && isCertain)) && wait > longWait;
  }

  private boolean endProbe(boolean isOutrun, long now) {
    nextProbe = now + (isOverloaded ? BETWEEN_PROBES : FIRST_PROBE);
    if (isOutrun && !isOverloaded) {
      overloadedSince = now;
    }
    isOverloaded = isOutrun;
    isProbing = false;
    pressedAt = now;
    return isOutrun;
  }
}
