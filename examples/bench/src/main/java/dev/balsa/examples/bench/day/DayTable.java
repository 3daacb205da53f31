// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import dev.balsa.examples.bench.measure.Spread;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A row for each event: the medians of its runs, the longest wait in any of them, and all failed
 * calls.
 */
@NullMarked
record DayTable(Timeline timeline, List<Window> windows) {
  void print(PrintWriter out) {
    out.printf("%-37s%10s", "longest wait in ms, median of runs", "no leader");
    for (ClientKind client : ClientKind.values()) {
      out.printf("%10s", client.label());
    }
    out.printf("%11s%14s%n", "worst run", "failed calls");
    windows.stream().map(Window::event).distinct().forEach(event -> printRow(out, event));
    out.flush();
  }

  private void printRow(PrintWriter out, Event event) {
    List<Window> runs = windows.stream().filter(window -> window.event() == event).toList();
    Spread leaderless = Spread.of(runs.stream().map(Window::leaderlessMillis).toList());
    out.printf("%-37s%10s", event.description, cell(leaderless.median()));
    double worst = 0;
    for (ClientKind client : ClientKind.values()) {
      Spread waits =
          Spread.of(
              runs.stream()
                  .map(run -> timeline.longestMillis(client, run.from(), run.to()))
                  .toList());
      out.printf("%10s", cell(waits.median()));
      worst = Math.max(worst, waits.most());
    }
    int failures = runs.stream().mapToInt(run -> timeline.failures(run.from(), run.to())).sum();
    out.printf("%11s%14s%n", cell(worst), failures);
  }

  private static String cell(double millis) {
    return Double.isNaN(millis) ? "-" : Long.toString(Math.round(millis));
  }
}
