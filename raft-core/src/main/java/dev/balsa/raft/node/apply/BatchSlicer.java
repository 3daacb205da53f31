// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides how a long run of committed entries is divided into batches, so that results and the
 * applied index are reported along the way. A typed machine's batch ends after {@link
 * #REPORT_NANOS}. Any other machine must know a batch's size in advance, so that is predicted.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class BatchSlicer {
  static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Long, and with a lower bound in entries, because a machine may sync once per batch. */
  private static final long PREDICTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int MIN_ENTRIES = 16;
  static final int MAX_ENTRIES = 4096;

  private int maxEntries = 4 * MIN_ENTRIES;
  private long unreportedNanos;

  /** The size limit of the next batch, for a machine that cannot end it early. */
  int maxEntries() {
    return maxEntries;
  }

  /** Returns whether progress should be reported now, before the worker's next task. */
  boolean onApplied(int entries, long nanos) {
    long predicted = entries * PREDICTED_NANOS / Math.max(1, nanos);
    maxEntries = (int) Math.max(MIN_ENTRIES, Math.min(MAX_ENTRIES, predicted));
    unreportedNanos += nanos;
    return unreportedNanos >= REPORT_NANOS;
  }

  void onReported() {
    unreportedNanos = 0;
  }
}
