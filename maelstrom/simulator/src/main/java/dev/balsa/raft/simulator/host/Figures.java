// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import org.jspecify.annotations.NullMarked;

/** How many operations of a workload's clients have ended in each way. */
@NullMarked
public record Figures(long acknowledged, long reads, long refused, long unknown) {
  /** A run in which fewer operations succeed is vacuous. */
  public static final int MIN_OPERATIONS = 300;

  public long succeeded() {
    return acknowledged + reads;
  }
}
