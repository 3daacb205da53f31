// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.measure;

import java.util.List;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/**
 * What one run, or the median of several, has shown.
 *
 * @param operationsPerSecond completed without error
 * @param p50Micros half of the operations took at most this long
 * @param p99Micros ninety-nine in a hundred took at most this long
 * @param errors requests that failed
 * @param cpuSecondsPer100k what the servers' processes used for 100,000 operations; NaN if they are
 *     not on this machine
 * @param diskBytesPerOperation what those processes together wrote to disk; NaN if unknown
 */
public record Measurement(
    double operationsPerSecond,
    double p50Micros,
    double p99Micros,
    long errors,
    double cpuSecondsPer100k,
    double diskBytesPerOperation) {

  /**
   * Of one run.
   *
   * @param latencies in nanoseconds, of all operations completed without error
   */
  public static Measurement of(
      Histogram latencies, double seconds, long errors, double cpuSeconds, double diskBytes) {
    long completed = latencies.getTotalCount();
    return new Measurement(
        completed / seconds,
        completed == 0 ? Double.NaN : latencies.getValueAtPercentile(50) / 1e3,
        completed == 0 ? Double.NaN : latencies.getValueAtPercentile(99) / 1e3,
        errors,
        completed == 0 ? Double.NaN : cpuSeconds * 100_000 / completed,
        completed == 0 ? Double.NaN : diskBytes / completed);
  }

  /** Each figure's median by itself; errors are summed, since a median would hide them. */
  public static Measurement median(List<Measurement> runs) {
    return new Measurement(
        median(runs, Measurement::operationsPerSecond),
        median(runs, Measurement::p50Micros),
        median(runs, Measurement::p99Micros),
        runs.stream().mapToLong(Measurement::errors).sum(),
        median(runs, Measurement::cpuSecondsPer100k),
        median(runs, Measurement::diskBytesPerOperation));
  }

  private static double median(List<Measurement> runs, ToDoubleFunction<Measurement> figure) {
    return Spread.of(runs.stream().map(figure::applyAsDouble).toList()).median();
  }
}
