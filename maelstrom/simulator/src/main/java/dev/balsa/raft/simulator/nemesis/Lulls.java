// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.nemesis;

import dev.balsa.raft.simulator.time.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Times of a run in which nothing new goes wrong and what lasts is over. Without them a seed that
 * drew many kinds of partitions has no leader for most of its time, serves nobody, and proves
 * nothing; and what a cluster makes of its wounds is seen best when it is left alone.
 */
public final class Lulls {
  private static final long SHORTEST_GAP = 4_000_000_000L;
  private static final long LONGEST_GAP = 10_000_000_000L;

  /** Enough for the slowest election, and some service after it. */
  private static final long LENGTH = 3_500_000_000L;

  private final List<Long> begins = new ArrayList<>();

  public Lulls(SeededRandom chance, long horizonNanos) {
    long at = chance.between(SHORTEST_GAP, LONGEST_GAP);
    // Otherwise a run of 10 s would often end before its first lull.
    long latestFirst = horizonNanos / 5 * 2;
    at = latestFirst >= SHORTEST_GAP ? Math.min(at, latestFirst) : at;
    while (at < horizonNanos) {
      begins.add(at);
      at += LENGTH + chance.between(SHORTEST_GAP, LONGEST_GAP);
    }
  }

  /** What is left of these strikes. */
  public Stream<Strike> spare(Stream<Strike> strikes) {
    return strikes.filter(strike -> !isInLull(strike.atNanos())).map(this::shortened);
  }

  private boolean isInLull(long nanos) {
    return begins.stream().anyMatch(begin -> nanos >= begin && nanos < begin + LENGTH);
  }

  /** The strike, over when the next lull begins. */
  private Strike shortened(Strike strike) {
    for (long begin : begins) {
      if (strike.atNanos() < begin) {
        long length = Math.min(strike.forNanos(), begin - strike.atNanos());
        return new Strike(strike.kind(), strike.atNanos(), length, strike.draw());
      }
    }
    return strike;
  }
}
