// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.overload;

import dev.balsa.examples.bench.overload.Caller.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.NullMarked;

/** What became of some clients' calls, by the second in which each was due. For any thread. */
@NullMarked
final class Tally {
  private final long startNanos;
  private final long[][] outcomes;
  private final long[] slowestMillis;
  private final int latencyFromSecond;
  private final Histogram latencyMillis = new Histogram(2);
  private long servedInTime;
  private long open;

  /** The percentiles are those of the served calls from {@code latencyFromSecond} on. */
  Tally(long startNanos, int seconds, int latencyFromSecond) {
    this.startNanos = startNanos;
    this.outcomes = new long[Outcome.values().length][seconds];
    this.slowestMillis = new long[seconds];
    this.latencyFromSecond = latencyFromSecond;
  }

  /** Adds a call that was due so many milliseconds after the start. */
  synchronized void add(long dueMillis, CompletableFuture<Outcome> call) {
    open++;
    var _ = call.thenAccept(outcome -> onEnded(dueMillis, outcome));
  }

  private synchronized void onEnded(long dueMillis, Outcome outcome) {
    long nowMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    int second = (int) (dueMillis / 1000);
    open--;
    row(outcome)[second]++;
    if (outcome == Outcome.SERVED) {
      long millis = Math.max(1, nowMillis - dueMillis);
      servedInTime += nowMillis <= 1000L * seconds() ? 1 : 0;
      slowestMillis[second] = Math.max(slowestMillis[second], millis);
      if (second >= latencyFromSecond) {
        latencyMillis.recordValue(millis);
      }
    }
  }

  @SuppressWarnings("EnumOrdinal") // never stored
  private long[] row(Outcome outcome) {
    return outcomes[outcome.ordinal()];
  }

  int seconds() {
    return slowestMillis.length;
  }

  synchronized boolean isComplete() {
    return open == 0;
  }

  /** The calls that were served before the load ended. */
  synchronized long servedInTime() {
    return servedInTime;
  }

  synchronized long count(Outcome outcome, int second) {
    return row(outcome)[second];
  }

  long countFrom(Outcome outcome, int second) {
    return IntStream.range(second, seconds()).mapToLong(each -> count(outcome, each)).sum();
  }

  /** 0 if no call of this second was served. */
  synchronized long slowestMillis(int second) {
    return slowestMillis[second];
  }

  synchronized long percentileMillis(double percent) {
    return latencyMillis.getValueAtPercentile(percent);
  }
}
