// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import org.jspecify.annotations.NullMarked;

/**
 * Separates what the commands of a machine on bytes cost from what each batch costs, such as a
 * sync. If that were charged to the commands, small batches would make them look costly, and
 * admission would keep the batches small.
 *
 * <p><b>Threads.</b> The group's apply tasks. Times are in nanoseconds.
 */
@NullMarked
final class BatchCost {
  private int earlierSize;
  private long earlierNanos;
  private long fixedNanos;
  private int largest;

  /** The part of a batch's time that its commands have caused. */
  long ofCommands(int size, long nanos) {
    // Batches of a similar size would show only noise.
    boolean isOtherSize = size >= 2 * earlierSize || 2 * size <= earlierSize;
    if (isOtherSize && earlierSize > 0) {
      long each = Math.max(0, (nanos - earlierNanos) / (size - earlierSize));
      fixedNanos = Math.max(0, Math.min(nanos, earlierNanos) - each * Math.min(size, earlierSize));
    }
    if (isOtherSize || size == earlierSize) {
      earlierSize = size;
      earlierNanos = nanos;
    }
    // Commands of mixed costs can feign a fixed cost, so a part of it counts. It is spread over the
    // largest recent batch, or the small rest of a long run would make its commands look costly.
    largest = Math.max(size, largest - largest / 4);
    return Math.max(nanos - fixedNanos, nanos / 8 * size / largest);
  }
}
