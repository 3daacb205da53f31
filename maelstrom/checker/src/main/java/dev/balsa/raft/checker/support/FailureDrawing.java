// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.support;

import dev.balsa.raft.checker.Failure;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The drawing of a {@link FailurePicture}. Events are as far apart as needed to be told apart, not
 * as they were in time: what matters is their order.
 */
public final class FailureDrawing {
  private static final int LABELS = 110;
  private static final int COLUMN = 46;
  private static final int ROW = 50;
  private static final int TOP = 34;
  private static final int BAR = 22;
  private static final double LETTER = 7.3;

  /**
   * What is to be drawn.
   *
   * @param order the end of the order
   * @param operations the operations of that order, and those that have no place in it
   */
  public record Shown(
      List<? extends Failure.Placed<?, ?, ?>> order, List<? extends Operation<?, ?>> operations) {}

  private final Failure<?, ?, ?> failure;
  private final Shown shown;
  private final SpanDrawing spans;
  private final TreeMap<Long, Integer> columns = new TreeMap<>();
  private final Map<Integer, String> labels;

  /** By column, the time of its event. */
  private final List<Long> times;

  /** By column, its x; one more marks the end of the last column. */
  private final double[] xs;

  /** By row, its last operation. A process whose calls overlap has several rows. */
  private final List<Operation<?, ?>> rows = new ArrayList<>();

  private final Map<Integer, Integer> rowById = new TreeMap<>();
  private final TreeSet<Integer> unplaced = new TreeSet<>();
  private final StringBuilder svg = new StringBuilder();

  public FailureDrawing(
      Failure<?, ?, ?> failure,
      Shown shown,
      List<FailurePicture.Span> spans,
      Map<Integer, String> labels) {
    this.labels = labels;
    this.failure = failure;
    this.shown = shown;
    long last = failure.blocked().deadline();
    TreeMap<Long, Long> events = new TreeMap<>();
    for (Operation<?, ?> operation : shown.operations) {
      events.put(operation.call().event(), operation.call().nanos());
      if (operation.end() != null && operation.end().event() <= last) {
        events.put(operation.end().event(), operation.end().nanos());
      }
    }
    events.keySet().forEach(event -> columns.put(event, columns.size()));
    times = List.copyOf(events.values());
    this.spans = new SpanDrawing(spans, times.get(0), events.get(last), LABELS);
    xs = layOut();
    shown.operations.stream()
        .sorted(Comparator.comparingLong(operation -> operation.process()))
        .forEach(this::assignRow);
    failure.dismissed().forEach(one -> unplaced.add(one.operation().id()));
  }

  private void assignRow(Operation<?, ?> operation) {
    int row = 0;
    while (row < rows.size() && !canFollow(rows.get(row), operation)) {
      row++;
    }
    if (row == rows.size()) {
      rows.add(operation);
    }
    rows.set(row, operation);
    rowById.put(operation.id(), row);
  }

  private static boolean canFollow(Operation<?, ?> last, Operation<?, ?> next) {
    return last.process() == next.process()
        && last.end() != null
        && last.end().event() < next.call().event();
  }

  /** Widens columns until each bar that ends in the picture is as long as its label. */
  private double[] layOut() {
    double[] all = new double[columns.size() + 1];
    for (int column = 0; column < all.length; column++) {
      all[column] = column == 0 ? LABELS + COLUMN / 2.0 : all[column - 1] + COLUMN;
      if (column > 0 && column < times.size()) {
        all[column] = Math.max(all[column], spans.layOutUntil(times.get(column), all[column - 1]));
      }
      for (Operation<?, ?> one : shown.operations) {
        if (one.end() != null && columns.getOrDefault(one.end().event(), -1) == column) {
          all[column] =
              Math.max(all[column], all[columns.get(one.call().event())] + labelWidth(one));
        }
      }
    }
    return all;
  }

  private double labelWidth(Operation<?, ?> operation) {
    return 12 + LETTER * cells("#" + operation.id() + " " + labels.get(operation.id()));
  }

  /** In a monospaced font, where East Asian characters and emoji take two cells. */
  static int cells(String text) {
    return text.codePoints().map(c -> c < 0x2600 ? 1 : 2).sum();
  }

  public String svg() {
    int axis = TOP + rows.size() * ROW + 16;
    int height = axis + 10 + spans.height();
    double width = Math.max(Math.max(wallX() + 60, LABELS + 220), spans.minWidth());
    for (Operation<?, ?> one : shown.operations) {
      width = Math.max(width, x(one.call().event()) + labelWidth(one) + 16);
    }
    line("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" height=\"%d\">", width, height);
    for (int row = 0; row < rows.size(); row++) {
      drawLane(rows.get(row).process(), row, width);
    }
    drawAxis(axis);
    svg.append(spans.svg(axis + 10, width));
    line(
        "<line class=\"wall\" x1=\"%1$.1f\" x2=\"%1$.1f\" y1=\"22\" y2=\"%2$d\"/>",
        wallX(), axis - 12);
    line(
        "<text class=\"walltext\" x=\"%.1f\" y=\"16\">#%d must have taken effect by here</text>",
        Math.max(wallX() + 8, LABELS + 210), failure.blocked().id());
    shown.operations.forEach(this::drawBar);
    drawPath();
    return svg.append("</svg>").toString();
  }

  private void line(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }

  private double x(long event) {
    return xs[columns.get(event)];
  }

  private double wallX() {
    return x(failure.blocked().deadline());
  }

  private int y(Operation<?, ?> operation) {
    return TOP + rowById.get(operation.id()) * ROW + ROW / 2 + 6;
  }

  private void drawLane(long process, int row, double width) {
    int y = TOP + row * ROW;
    if (row % 2 == 0) {
      line("<rect class=\"lane\" x=\"0\" y=\"%d\" width=\"%.0f\" height=\"%d\"/>", y, width, ROW);
    }
    line("<text class=\"who\" x=\"16\" y=\"%d\">process %d</text>", y + ROW / 2 + 10, process);
  }

  /** Counts from the history's own origin, as the simulator's trace does. */
  private void drawAxis(int y) {
    line("<text class=\"axis\" x=\"16\" y=\"%d\">seconds</text>", y);
    double free = 0;
    String previous = "";
    for (int column = 0; column < times.size(); column++) {
      String time = String.format(Locale.ROOT, "%.3f", times.get(column) / 1e9);
      if (xs[column] >= free && !time.equals(previous)) {
        line("<text class=\"axis time\" x=\"%.1f\" y=\"%d\">%s</text>", xs[column], y, time);
        free = xs[column] + LETTER * (time.length() + 1);
        previous = time;
      }
    }
  }

  private void drawBar(Operation<?, ?> operation) {
    long last = failure.blocked().deadline();
    boolean endsHere = operation.end() != null && operation.end().event() <= last;
    double from = x(operation.call().event());
    double to = endsHere ? x(operation.end().event()) : wallX() + 36;
    int top = y(operation) - BAR / 2;
    line(
        "<g class=\"bar %s\" data-op=\"%d\" data-tip=\"%s\">",
        style(operation), operation.id(), FailurePicture.escape(tip(operation)));
    if (operation.outcome() == Outcome.UNKNOWN && endsHere) {
      line("<path class=\"tail\" d=\"M%.1f %d H%.1f\"/>", to, y(operation), wallX() + 36);
    }
    line(
        "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" rx=\"6\"/>",
        from, top, to - from, BAR);
    line(
        "<text x=\"%.1f\" y=\"%d\"><tspan class=\"id\">#%d </tspan>%s</text></g>",
        from + 6, top - 4, operation.id(), FailurePicture.escape(labels.get(operation.id())));
  }

  private String style(Operation<?, ?> operation) {
    if (operation.equals(failure.blocked())) {
      return "blocked";
    }
    if (operation.outcome() == Outcome.UNKNOWN) {
      return "unknown";
    }
    return unplaced.contains(operation.id()) ? "waits" : "ok";
  }

  private static String tip(Operation<?, ?> operation) {
    StringBuilder text = new StringBuilder(operation.toString());
    text.append("\ncalled at ").append(millis(operation.call().nanos()));
    if (operation.end() == null) {
      text.append(", has not ended");
    } else {
      String how = operation.outcome() == Outcome.UNKNOWN ? ", given up at " : ", ended at ";
      text.append(how).append(millis(operation.end().nanos()));
    }
    return text.toString();
  }

  static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.6f ms", nanos / 1e6);
  }

  /** Each operation takes effect as early as the order allows. */
  private void drawPath() {
    List<List<Integer>> gaps = new ArrayList<>();
    columns.forEach((event, column) -> gaps.add(new ArrayList<>()));
    int gap = 0;
    for (int i = 0; i < shown.order.size(); i++) {
      gap = Math.max(gap, columns.get(shown.order.get(i).operation().call().event()));
      gaps.get(gap).add(i);
    }
    StringBuilder path = new StringBuilder();
    StringBuilder points = new StringBuilder();
    for (int column = 0; column < gaps.size(); column++) {
      List<Integer> here = gaps.get(column);
      for (int i = 0; i < here.size(); i++) {
        double x = xs[column] + (xs[column + 1] - xs[column]) * (i + 1.0) / (here.size() + 1);
        addPoint(here.get(i), x, path, points);
      }
    }
    if (!path.isEmpty()) {
      line("<path class=\"path\" d=\"%s\"/>", path);
    }
    svg.append(points);
  }

  private void addPoint(int place, double x, StringBuilder path, StringBuilder points) {
    Failure.Placed<?, ?, ?> placed = shown.order.get(place);
    int y = y(placed.operation());
    path.append(String.format(Locale.ROOT, "%s%.1f %d", path.isEmpty() ? "M" : " L", x, y));
    // Not its position in the order: the text report and the tables know only the id.
    int number = placed.operation().id();
    String tip = placed.operation() + "\nstate after it: " + placed.state();
    points.append(
        String.format(
            Locale.ROOT,
            "<g class=\"point\" data-op=\"%d\" data-tip=\"%s\"><circle cx=\"%.1f\" cy=\"%d\""
                + " r=\"%d\"/><text x=\"%.1f\" y=\"%d\">%d</text></g>%n",
            placed.operation().id(),
            FailurePicture.escape(tip),
            x,
            y,
            Math.max(9, 3 + 3 * String.valueOf(number).length()),
            x,
            y + 4,
            number));
  }
}
