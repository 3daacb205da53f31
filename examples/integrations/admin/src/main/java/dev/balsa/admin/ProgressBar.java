// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.backup.BackupProgress;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** One line on a terminal that is drawn over and over. It prints nothing anywhere else. */
@NullMarked
final class ProgressBar {
  private static final int CELLS = 24;
  private static final int MAX_COLUMNS = 79;
  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final PrintWriter err;
  private final boolean isTerminal;
  private int columns;
  private long drawnNanos;

  ProgressBar(PrintWriter err, boolean isTerminal) {
    this.err = err;
    this.isTerminal = isTerminal;
  }

  void show(String activity, BackupProgress progress) {
    if (columns > 0 && progress.fraction() < 1 && System.nanoTime() - drawnNanos < PERIOD_NANOS) {
      return;
    }
    int filled = (int) (CELLS * Math.min(1, progress.fraction()));
    show(
        String.format(
            Locale.ROOT,
            "%s [%s%s] %3d%%  %s  group %d of %d",
            activity,
            "#".repeat(filled),
            "-".repeat(CELLS - filled),
            (int) (100 * progress.fraction()),
            size(progress.bytes()),
            progress.finishedParts() + 1,
            progress.parts()));
  }

  void show(String text) {
    if (isTerminal) {
      // A line that wraps cannot be drawn over.
      String line = text.substring(0, Math.min(text.length(), MAX_COLUMNS));
      err.print("\r" + line + " ".repeat(Math.max(0, columns - line.length())));
      err.flush();
      columns = line.length();
      drawnNanos = System.nanoTime();
    }
  }

  /** Erases the line, so that other output can follow. */
  void clear() {
    if (columns > 0) {
      err.print("\r" + " ".repeat(columns) + "\r");
      err.flush();
      columns = 0;
    }
  }

  static String size(long bytes) {
    return bytes < 1_000_000
        ? Math.round(Math.ceil(bytes / 1e3)) + " kB"
        : String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
  }
}
