// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Detects a caller that does not slow down when its commands wait. Workers that await their results
 * never have more commands open than there are workers, and a burst only shrinks. A steady caller
 * has more and more.
 *
 * <p>Workers that start slowly, or pause between calls, can be mistaken for a steady caller. That
 * gives them their place in arrival order, and no more.
 *
 * <p><b>Threads.</b> Guarded by its {@link CommandAdmission}. Times are in nanoseconds.
 */
@NullMarked
final class Growth {
  /** What arrives this soon after the line began to wait is one burst, or the start of a pool. */
  private static final long BURST = TimeUnit.MILLISECONDS.toNanos(200);

  /** For how long growth counts in full, and after how long it is forgotten. */
  private static final long RECENT = TimeUnit.SECONDS.toNanos(3);

  private static final long MEMORY = TimeUnit.SECONDS.toNanos(15);

  /** Long enough for a pool's workers to return after a batch of results. */
  private static final long PERIOD = TimeUnit.SECONDS.toNanos(1);

  private long waitingSince;
  private long grewAt;

  /** The open commands beyond which the caller has grown. */
  private int usual;

  private int openWhenGrown;
  private long periodEnd;
  private int peakOfPeriod;

  /** The work that the caller has offered in about the last period, as of {@code offeredAt}. */
  private double offered;

  private long offeredAt;

  Growth(long now) {
    waitingSince = periodEnd = offeredAt = now;
    grewAt = now - MEMORY;
  }

  boolean isGrowing(long now) {
    return now - grewAt < MEMORY;
  }

  boolean hasJustGrown(long now) {
    return now - grewAt < RECENT;
  }

  /**
   * How much later than in arrival order a growing caller is served. This rises slowly, so that a
   * steady caller grows again before it has lost much time, and workers fall back to their share.
   */
  long grace(long now) {
    return Math.max(0, now - grewAt - RECENT) / 4;
  }

  /** The part of the machine that the caller asks for. */
  double rate(long now) {
    return offered / (PERIOD + now - offeredAt);
  }

  /** A command of this cost has joined the line, or was refused. */
  void onOffered(long cost, long now) {
    offered = rate(now) * PERIOD + cost;
    offeredAt = now;
  }

  /** A command has joined the line, and {@code open} are now in the line or in the log. */
  void onArrival(int open, boolean isFirst, long now) {
    if (isFirst) {
      waitingSince = now;
      usual = peakOfPeriod = open;
    }
    if (now - waitingSince < BURST) {
      usual = Math.max(usual, open);
    } else if (open > usual + usual / 16 + 1) {
      usual = openWhenGrown = open;
      onGrown(now);
    }
    peakOfPeriod = Math.max(peakOfPeriod, open);
    if (now - periodEnd >= 0) {
      usual = Math.min(usual, peakOfPeriod);
      // Nor do workers have fewer commands open when they are served sooner. The caller is working
      // off its backlog, and must be allowed to finish that.
      if (isGrowing(now) && usual < openWhenGrown - openWhenGrown / 16) {
        openWhenGrown = usual;
        onGrown(now);
      }
      peakOfPeriod = open;
      periodEnd = now + PERIOD;
    }
  }

  /** Also called for a refusal or a full session, which hide the growth. */
  void onGrown(long now) {
    grewAt = now;
  }
}
