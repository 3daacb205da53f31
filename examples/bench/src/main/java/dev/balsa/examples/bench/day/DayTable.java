// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import static java.util.stream.Collectors.joining;

import dev.balsa.examples.bench.measure.Spread;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;

/**
 * A row for each event: the medians of its runs, the longest wait in any of them, and all failed
 * calls. From five runs on, also the wait in each run.
 */
@NullMarked
record DayTable(Timeline timeline, List<Window> windows) {
  private static final int MIN_RUNS_FOR_TAIL = 5;

  void print(PrintWriter out) {
    out.printf("%-37s%10s", "longest wait in ms, median of runs", "no leader");
    for (ClientKind client : ClientKind.values()) {
      out.printf("%10s", client.label());
    }
    out.printf("%11s%14s%n", "worst run", "failed calls");
    windows.stream().map(Window::event).distinct().forEach(event -> printRow(out, event));
    windows.stream().map(Window::event).distinct().forEach(event -> printRuns(out, event));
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

  /** A median hides the tail, which takes many runs to see. */
  private void printRuns(PrintWriter out, Event event) {
    List<Window> runs = windows.stream().filter(window -> window.event() == event).toList();
    if (runs.size() < MIN_RUNS_FOR_TAIL) {
      return;
    }
    out.printf("%s, each run in ascending order:%n", event.description);
    printSorted(out, "no leader", runs.stream().mapToDouble(Window::leaderlessMillis));
    for (ClientKind client : ClientKind.values()) {
      printSorted(
          out,
          client.label(),
          runs.stream().mapToDouble(run -> timeline.longestMillis(client, run.from(), run.to())));
    }
  }

  private static void printSorted(PrintWriter out, String label, DoubleStream millis) {
    out.printf(
        "  %s: %s%n", label, millis.sorted().mapToObj(DayTable::cell).collect(joining(", ")));
  }

  private static String cell(double millis) {
    return Double.isNaN(millis) ? "-" : Long.toString(Math.round(millis));
  }
}
