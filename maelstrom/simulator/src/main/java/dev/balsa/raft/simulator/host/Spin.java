// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.host;

import org.jspecify.annotations.NullMarked;

/**
 * Detects that one agent spins: it runs again and again without a rest, and nothing comes of it. On
 * a real host that costs a core, which no client would notice.
 */
@NullMarked
final class Spin {
  /** Far above the runs that one request, or one pass over the files, takes without a trace. */
  static final int MAX_RUNS = 1_000;

  /** Less than a tick, and more than the simulator lets an agent with work wait. */
  static final long REST_NANOS = 6_000_000;

  /** A run that leaves its own deadline in the past is followed by another at once. */
  static final int MAX_OVERDUE_RUNS = 20;

  private long lastRunAt;
  private int runs;
  private int overdueRuns;

  /**
   * The agent has run at this time. Returns whether it spins.
   *
   * @param isOverdue whether it has found no work, and yet says that some is due
   */
  boolean onRun(long nanos, boolean hasProgressed, boolean isOverdue) {
    runs = hasProgressed || nanos - lastRunAt >= REST_NANOS ? 0 : runs + 1;
    overdueRuns = isOverdue && !hasProgressed ? overdueRuns + 1 : 0;
    lastRunAt = nanos;
    return runs > MAX_RUNS || overdueRuns > MAX_OVERDUE_RUNS;
  }
}
