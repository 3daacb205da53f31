// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.tool;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/**
 * For whoever waits: how far a campaign is. One line that is written over on a terminal, one now
 * and then in a log, and nothing for what is over at once.
 */
final class Progress {
  private final boolean isTerminal = System.console() != null;
  private final long everyNanos = Duration.ofSeconds(isTerminal ? 1 : 10).toNanos();
  private final PrintWriter err;
  private final Campaign campaign;
  private final long end;
  private long showAt = System.nanoTime() + everyNanos;
  private boolean isShown;

  Progress(PrintWriter err, Campaign campaign, long end) {
    this.err = err;
    this.campaign = campaign;
    this.end = end;
  }

  void show() {
    if (System.nanoTime() - showAt < 0) {
      return;
    }
    showAt = System.nanoTime() + everyNanos;
    isShown = true;
    err.printf(isTerminal ? "\r%-99s" : "%s%n", line());
    err.flush();
  }

  private String line() {
    double seedsPerSecond = campaign.report().seeds() * 1e9 / Math.max(1, campaign.cpuNanos());
    return String.format(
        Locale.ROOT,
        "simulate: seed %d, %.1f seeds/s, %.0f virtual s/s, %.1f virtual hours, %.0f CPU min to go",
        campaign.next() - 1,
        seedsPerSecond,
        (double) campaign.report().virtualNanos() / Math.max(1, campaign.cpuNanos()),
        campaign.report().virtualNanos() / 3.6e12,
        Math.ceil((end - campaign.next()) / seedsPerSecond / 60));
  }

  void end() {
    if (isShown && isTerminal) {
      err.println();
    }
  }
}
