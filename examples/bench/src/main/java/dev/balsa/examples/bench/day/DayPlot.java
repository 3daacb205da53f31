// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.day;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * Latency over time as SVG: a panel for each client, on a logarithmic scale, with the events
 * behind.
 */
@NullMarked
final class DayPlot {
  private static final int LEFT = 80;
  private static final int TOP = 85;
  private static final int WIDTH = 800;
  private static final int PANEL_HEIGHT = 96;
  private static final int PANEL_GAP = 20;
  private static final int BOTTOM =
      TOP + ClientKind.values().length * (PANEL_HEIGHT + PANEL_GAP) - PANEL_GAP;
  private static final List<String> DECADES = List.of("1 ms", "10 ms", "100 ms", "1 s", "10 s");

  private final StringBuilder svg = new StringBuilder();
  private final Timeline timeline;
  private final List<Window> windows;
  private final int first;
  private final int end;
  private final int stepsPerPoint;

  DayPlot(Timeline timeline, List<Window> windows) {
    this.timeline = timeline;
    this.windows = windows;
    first = windows.get(0).from();
    end = windows.get(windows.size() - 1).to();
    stepsPerPoint = (end - first) / WIDTH + 1;
  }

  String draw() {
    add(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' font-size='11'>",
        LEFT + WIDTH + 40, BOTTOM + 30);
    add("<rect width='100%%' height='100%%' fill='white'/>");
    add(
        "<text x='%d' y='20' font-size='14'>Longest wait of the calls that were due in each %d ms</text>",
        LEFT, 1000L * stepsPerPoint / timeline.stepsPerSecond());
    windows.forEach(this::drawWindow);
    int top = TOP;
    for (ClientKind client : ClientKind.values()) {
      drawScale(client, top);
      drawWaits(client, top);
      top += PANEL_HEIGHT + PANEL_GAP;
    }
    drawTimeAxis();
    return svg.append("</svg>\n").toString();
  }

  private void drawWindow(Window window) {
    String color =
        switch (window.event()) {
          case QUIET -> "#f8fafc";
          case SNAPSHOT -> "#dcfce7";
          case RESTART -> "#e0f2fe";
          case KILL -> "#fee2e2";
          case FREEZE -> "#fef3c7";
          case PARTITION -> "#ede9fe";
        };
    double left = x(window.from());
    double width = x(window.to()) - left;
    add(
        "<rect x='%.1f' y='%d' width='%.1f' height='%d' fill='%s'/>",
        left, TOP, width, BOTTOM - TOP, color);
    add(
        "<text transform='translate(%.1f %d) rotate(-55)'>%s</text>",
        left + width / 2, TOP - 4, window.event().label());
  }

  private void drawScale(ClientKind client, int top) {
    add(
        "<text transform='translate(20 %d) rotate(-90)' text-anchor='middle' font-size='13'>%s</text>",
        top + PANEL_HEIGHT / 2, client.label());
    for (int decade = 0; decade < DECADES.size(); decade++) {
      double y = y(top, Math.pow(10, decade));
      add("<path d='M%d %.1f h%d' stroke='#cbd5e1' stroke-width='0.6'/>", LEFT, y, WIDTH);
      add(
          "<text x='%d' y='%.1f' text-anchor='end'>%s</text>",
          LEFT - 6, y + 4, DECADES.get(decade));
    }
  }

  private void drawWaits(ClientKind client, int top) {
    StringBuilder points = new StringBuilder();
    for (int step = first; step < end; step += stepsPerPoint) {
      double millis = timeline.longestMillis(client, step, Math.min(end, step + stepsPerPoint));
      points.append(String.format(Locale.ROOT, "%.1f,%.1f ", x(step), y(top, millis)));
    }
    add("<polyline fill='none' stroke='#1d4ed8' stroke-linejoin='round' points='%s'/>", points);
  }

  private void drawTimeAxis() {
    int seconds = (end - first) / timeline.stepsPerSecond();
    int interval = 10 * (seconds / 120 + 1);
    for (int second = 0; second <= seconds; second += interval) {
      double x = x(first + second * timeline.stepsPerSecond());
      add("<path d='M%.1f %d v5' stroke='#64748b'/>", x, BOTTOM);
      add("<text x='%.1f' y='%d' text-anchor='middle'>%d s</text>", x, BOTTOM + 18, second);
    }
  }

  private double x(int step) {
    return LEFT + (double) WIDTH * (step - first) / (end - first);
  }

  private static double y(int top, double millis) {
    return top + PANEL_HEIGHT * (1 - Math.log10(Math.max(1, millis)) / (DECADES.size() - 1));
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency
  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
