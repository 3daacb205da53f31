// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.support;

import dev.balsa.raft.checker.support.FailurePicture.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** The rows of {@link Span}s below the operations of a {@link FailureDrawing}. */
@NullMarked
final class SpanDrawing {
  private static final int ROW = 24;
  private static final int GAP = 12;
  private static final double LETTER = 6.7;

  private record Row(String name, List<Span> spans) {}

  private final List<Row> rows = new ArrayList<>();
  private final List<Span> shown;
  private final double left;

  /** The times within the picture at which a span begins or ends, until they have an x. */
  private final TreeSet<Long> edges = new TreeSet<>();

  private final Map<Long, Double> xs = new TreeMap<>();
  private final long lastNanos;

  /** Shows the spans that overlap the given period, which begins at the x {@code left}. */
  SpanDrawing(List<Span> spans, long firstNanos, long lastNanos, double left) {
    this.lastNanos = lastNanos;
    this.left = left;
    this.shown =
        spans.stream()
            .filter(span -> span.toNanos() > firstNanos && span.fromNanos() <= lastNanos)
            .sorted(Comparator.comparingLong(Span::fromNanos))
            .toList();
    spans.stream().map(Span::row).distinct().sorted().forEach(this::addRows);
    shown.forEach(span -> edges.addAll(List.of(span.fromNanos(), span.toNanos())));
    edges.removeIf(nanos -> nanos <= firstNanos || nanos > lastNanos);
  }

  /** Spans of one name that overlap get further rows. */
  private void addRows(String name) {
    List<Span> rest = shown.stream().filter(span -> span.row().equals(name)).toList();
    do {
      List<Span> row = new ArrayList<>();
      List<Span> overlapping = new ArrayList<>();
      for (Span span : rest) {
        boolean fits = row.isEmpty() || row.get(row.size() - 1).toNanos() <= span.fromNanos();
        (fits ? row : overlapping).add(span);
      }
      rows.add(new Row(name, row));
      rest = overlapping;
    } while (!rest.isEmpty());
  }

  /**
   * Places the edges up to an event to the right of {@code x}, so that each label fits its span.
   *
   * @return the least x for that event
   */
  double layOutUntil(long nanos, double x) {
    while (!edges.isEmpty() && edges.first() <= nanos) {
      long edge = edges.first();
      edges.remove(edge);
      x += GAP;
      for (Span span : shown) {
        x = span.toNanos() == edge ? Math.max(x, labelEnd(span)) : x;
      }
      xs.put(edge, x);
    }
    return x + GAP;
  }

  private double from(Span span) {
    return xs.getOrDefault(span.fromNanos(), left);
  }

  private double labelEnd(Span span) {
    return from(span) + GAP + LETTER * FailureDrawing.cells(span.label());
  }

  double minWidth() {
    return shown.stream().mapToDouble(this::labelEnd).max().orElse(0);
  }

  int height() {
    return rows.size() * ROW;
  }

  /** Labels are at the right end, because the page opens there. */
  String svg(int top, double width) {
    StringBuilder svg = new StringBuilder();
    int y = top;
    for (Row row : rows) {
      String name = FailurePicture.escape(row.name);
      svg.append("<text class=\"who\" x=\"16\" y=\"" + (y + 14) + "\">" + name + "</text>\n");
      for (Span span : row.spans) {
        double to = xs.getOrDefault(span.toNanos(), width);
        svg.append(
            String.format(
                Locale.ROOT,
                "<g class=\"span %s\" data-tip=\"%s\"><rect x=\"%.1f\" y=\"%d\" width=\"%.1f\""
                    + " height=\"19\" rx=\"3\"/><text x=\"%.1f\" y=\"%d\">%s</text></g>\n",
                span.kind().name().toLowerCase(Locale.ROOT),
                FailurePicture.escape(tip(span)),
                from(span),
                y,
                to - from(span),
                to - GAP / 2.0,
                y + 14,
                FailurePicture.escape(span.label())));
      }
      y += ROW;
    }
    return svg.toString();
  }

  private String tip(Span span) {
    String end = span.toNanos() > lastNanos ? "" : " to " + FailureDrawing.millis(span.toNanos());
    return span.label() + "\nfrom " + FailureDrawing.millis(span.fromNanos()) + end;
  }
}
