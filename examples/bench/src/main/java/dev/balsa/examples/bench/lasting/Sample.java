// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.lasting;

import org.jspecify.annotations.NullMarked;

/**
 * One interval of the load, and the first member at its end.
 *
 * @param seconds from the start of the load to the end of the interval
 * @param rate commands per second
 * @param tablePercent what the alert for the session table compares with 75
 */
@NullMarked
record Sample(
    double seconds,
    double rate,
    double slowestMillis,
    double heapMebibytes,
    double diskMebibytes,
    long tablePercent) {
  static final String HEADINGS = "second  commands/s  slowest ms  heap MiB  disk MiB  table %";

  String row() {
    return "%6.0f  %10.0f  %10.0f  %8.0f  %8.0f  %7d"
        .formatted(seconds, rate, slowestMillis, heapMebibytes, diskMebibytes, tablePercent);
  }
}
