// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.bench.lasting;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** The samples as SVG: a panel for each figure, with a scale that starts at zero. */
@NullMarked
final class LastingPlot {
  private record Panel(String title, ToDoubleFunction<Sample> figure) {}

  private static final List<Panel> PANELS =
      List.of(
          new Panel("Commands per second, half of them with a key", Sample::rate),
          new Panel("Slowest command, ms", Sample::slowestMillis),
          new Panel("A member's heap after a full GC, MiB", Sample::heapMebibytes),
          new Panel("A member's directory, MiB", Sample::diskMebibytes));

  private static final int LEFT = 60;
  private static final int WIDTH = 800;
  private static final int HEIGHT = 90;
  private static final int PITCH = HEIGHT + 36;

  private final StringBuilder svg = new StringBuilder();
  private final List<Sample> samples;
  private final int timeToLiveSeconds;
  private final double endSeconds;

  LastingPlot(List<Sample> samples, int timeToLiveSeconds) {
    this.samples = samples;
    this.timeToLiveSeconds = timeToLiveSeconds;
    endSeconds = samples.get(samples.size() - 1).seconds();
  }

  String draw() {
    int bottom = PANELS.size() * PITCH;
    add(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %d %d' font-family='sans-serif' font-size='11'>",
        LEFT + WIDTH + 30, bottom + 50);
    add("<rect width='100%%' height='100%%' fill='white'/>");
    for (int i = 0; i < PANELS.size(); i++) {
      drawPanel(PANELS.get(i), (i + 1) * PITCH);
    }
    for (int second = 0; second <= endSeconds; second += timeToLiveSeconds) {
      add("<text x='%.1f' y='%d' text-anchor='middle'>%d s</text>", x(second), bottom + 18, second);
    }
    add(
        "<text x='%d' y='%d'>Each column is one time to live. In the shaded ones, the JVMs warm up and the table fills.</text>",
        LEFT, bottom + 40);
    return svg.append("</svg>\n").toString();
  }

  private void drawPanel(Panel panel, int bottom) {
    int top = bottom - HEIGHT;
    long max = roundUp(samples.stream().mapToDouble(panel.figure()).max().orElseThrow());
    add("<text x='%d' y='%d' font-size='13'>%s</text>", LEFT, top - 8, panel.title());
    add(
        "<path d='M%d %d H%.1f V%d H%d z' fill='#f1f5f9'/>",
        LEFT, top, x(2.0 * timeToLiveSeconds), bottom, LEFT);
    for (int second = 0; second <= endSeconds; second += timeToLiveSeconds) {
      add("<path d='M%.1f %d V%d' stroke='#cbd5e1'/>", x(second), top, bottom);
    }
    for (int half = 0; half <= 2; half++) {
      int y = bottom - half * HEIGHT / 2;
      add("<path d='M%d %d h%d' stroke='#cbd5e1'/>", LEFT, y, WIDTH);
      add("<text x='%d' y='%d' text-anchor='end'>%,d</text>", LEFT - 6, y + 4, half * max / 2);
    }
    StringBuilder points = new StringBuilder();
    for (Sample sample : samples) {
      double y = bottom - HEIGHT * panel.figure().applyAsDouble(sample) / max;
      points.append(String.format(Locale.ROOT, "%.1f,%.1f ", x(sample.seconds()), y));
    }
    add("<polyline fill='none' stroke='#1d4ed8' stroke-width='1.5' points='%s'/>", points);
  }

  /** A round number that leaves some space above the value. */
  private static long roundUp(double value) {
    double unit = Math.pow(10, Math.floor(Math.log10(Math.max(10, value))));
    return Math.round(unit * (Math.floor(1.05 * value / unit) + 1));
  }

  private double x(double seconds) {
    return LEFT + WIDTH * seconds / endSeconds;
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency
  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
