// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker.support;

import dev.balsa.raft.checker.Budget;
import dev.balsa.raft.checker.Failure;
import dev.balsa.raft.checker.Linearizability;
import dev.balsa.raft.checker.Model;
import dev.balsa.raft.checker.Moment;
import dev.balsa.raft.checker.Operation;
import dev.balsa.raft.checker.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A failure as a web page that needs nothing else: a row for each process, a bar for each operation
 * from its call to its end, a line through the moments at which they take effect in the longest
 * order that was found, and the operation that has no place in it.
 */
public final class FailurePicture {
  /**
   * A period in the life of the system under test, drawn below the operations. Times are in
   * nanoseconds, on the clock of the history's {@link Moment}s. Immutable.
   *
   * @param row the name of its row, such as "member 1", in plain text; rows are sorted by name
   * @param kind decides its color
   * @param label plain text
   * @param fromNanos when it began
   * @param toNanos when it ended; {@link Long#MAX_VALUE} if it has not
   */
  public record Span(String row, Kind kind, String label, long fromNanos, long toNanos) {
    /** What a span shows. */
    public enum Kind {
      /** A member regards itself as the leader. */
      LEADER,
      /** A member has crashed or stopped. */
      DOWN,
      /** A member's process is paused. */
      PAUSED,
      /** Links between members are cut. */
      PARTITION
    }

    /** Throws {@link IllegalArgumentException} if the span ends before it begins. */
    public Span {
      Objects.requireNonNull(row, "row");
      Objects.requireNonNull(kind, "kind");
      Objects.requireNonNull(label, "label");
      if (toNanos < fromNanos) {
        throw new IllegalArgumentException(
            "toNanos must be at least fromNanos (fromNanos=%s, toNanos=%s)"
                .formatted(fromNanos, toNanos));
      }
    }
  }

  /** How many operations of the order are shown; what comes earlier is told by its state. */
  private static final int SHOWN = 60;

  private static final int MAX_LABEL = 48;

  private final Failure<?, ?, ?> failure;

  /** The end of the order, as far as it is shown. */
  private final List<? extends Failure.Placed<?, ?, ?>> order;

  /** How many operations of the order come before those that are shown. */
  private final int hidden;

  private final TreeMap<Integer, Operation<?, ?>> shown = new TreeMap<>();

  private FailurePicture(Failure<?, ?, ?> failure) {
    this.failure = failure;
    this.hidden = Math.max(0, failure.prefix().size() - SHOWN);
    this.order = failure.prefix().subList(hidden, failure.prefix().size());
    order.forEach(placed -> shown.put(placed.operation().id(), placed.operation()));
    failure.dismissed().forEach(one -> shown.put(one.operation().id(), one.operation()));
  }

  /** The page's HTML. */
  public static String html(Failure<?, ?, ?> failure) {
    return html(failure, one -> one.input() + result(one));
  }

  /** The page's HTML, with bars labeled by {@code label}. Labels are plain text. */
  public static <I, O> String html(
      Failure<?, I, O> failure, Function<Operation<I, O>, String> label) {
    return page(failure, 0, label, List.of());
  }

  /** The page's HTML, with those of the spans that overlap the operations that it shows. */
  public static String htmlWithSpans(Failure<?, ?, ?> failure, List<Span> spans) {
    return page(failure, 0, one -> one.input() + result(one), spans);
  }

  /**
   * The page's HTML for as few of the failure's operations as a search within {@code budget} finds.
   * They fail at the same operation, and are not linearizable whichever of the others are put back.
   * Runs on the calling thread.
   *
   * @param model the model with which the failure was found
   */
  public static <S, I, O> String shrunkHtml(
      Model<S, I, O> model, Failure<S, I, O> failure, Budget budget) {
    return shrunkHtml(model, failure, budget, one -> one.input() + result(one));
  }

  /**
   * As {@link #shrunkHtml(Model, Failure, Budget)}, with bars labeled in plain text by {@code
   * label}.
   */
  public static <S, I, O> String shrunkHtml(
      Model<S, I, O> model,
      Failure<S, I, O> failure,
      Budget budget,
      Function<Operation<I, O>, String> label) {
    Failure<S, I, O> shrunk = Linearizability.shrink(model, failure, budget);
    return page(shrunk, failure.operations().size() - shrunk.operations().size(), label, List.of());
  }

  private static <I, O> String page(
      Failure<?, I, O> failure,
      int removed,
      Function<Operation<I, O>, String> label,
      List<Span> spans) {
    FailurePicture picture = new FailurePicture(failure);
    Map<Integer, String> labels = new HashMap<>();
    failure
        .prefix()
        .forEach(one -> labels.put(one.operation().id(), shorten(label.apply(one.operation()))));
    failure
        .dismissed()
        .forEach(one -> labels.put(one.operation().id(), shorten(label.apply(one.operation()))));
    if (removed > 0 && failure.operations().size() <= SHOWN) {
      // What is left matters, even an operation of unknown outcome that the order does not use.
      for (Operation<I, O> one : failure.operations()) {
        picture.shown.put(one.id(), one);
        labels.put(one.id(), shorten(label.apply(one)));
      }
    }
    String blocked = "#" + failure.blocked().id() + ": " + shorten(label.apply(failure.blocked()));
    return template()
        .replace("{title}", "No place for " + escape(blocked))
        .replace("{introduction}", picture.introduction(removed))
        .replace("{drawing}", new FailureDrawing(failure, order(picture), spans, labels).svg())
        .replace("{next}", picture.nextTable())
        .replace("{order}", picture.orderTable());
  }

  private static FailureDrawing.Shown order(FailurePicture picture) {
    return new FailureDrawing.Shown(picture.order, List.copyOf(picture.shown.values()));
  }

  private static String template() {
    try (InputStream in = FailurePicture.class.getResourceAsStream("picture.html")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Keeps both ends, where the operation and its result are. The tables hold the whole text. */
  private static String shorten(String label) {
    int[] all = label.codePoints().toArray();
    int half = MAX_LABEL / 2;
    return all.length <= MAX_LABEL
        ? label
        : new String(all, 0, half) + "…" + new String(all, all.length - half, half);
  }

  private static String result(Operation<?, ?> operation) {
    return operation.output() == null ? "" : " → " + operation.output();
  }

  private String introduction(int removed) {
    StringBuilder text = new StringBuilder("<p>The history of <code>");
    text.append(escape(failure.key())).append("</code> is not linearizable. ");
    int count = failure.operations().size();
    text.append(
        count == 1
            ? "One operation shows this: its result is impossible in the initial state.</p>"
            : count
                + " operations show this: no order that respects real time explains all results up to the red line.</p>");
    if (removed > 0) {
      text.append("<p class=\"soft\">Left out: ").append(removed);
      text.append(" more that began before the red line. The violation remains whichever of them");
      text.append(" are put back. The states below follow from the remaining operations.</p>");
    }
    int unused = count - hidden - shown.size();
    if (unused > 0) {
      text.append("<p class=\"soft\">Not drawn: ").append(unused);
      text.append(" of unknown outcome that the order does not use.</p>");
    }
    if (hidden > 0) {
      text.append("<p class=\"soft\">The first ").append(hidden);
      text.append(" operations of the order are not shown. They lead to the state <code>");
      text.append(escape(failure.prefix().get(hidden - 1).state())).append("</code>.</p>");
    }
    return text.toString();
  }

  private String nextTable() {
    StringBuilder text = new StringBuilder("<table><tr><th>operation</th><th>process</th>");
    text.append("<th>asked for</th><th>was told</th><th>would be right here</th></tr>");
    for (Failure.Dismissed<?, ?> next : failure.dismissed()) {
      Operation<?, ?> one = next.operation();
      String style = one.equals(failure.blocked()) ? " class=\"blocked\"" : "";
      text.append("<tr data-op=\"").append(one.id()).append('"').append(style).append("><td>#");
      text.append(one.id()).append("</td><td>").append(one.process());
      cell(text, one.input());
      cell(text, one.output());
      cell(text, next.expected());
      text.append("</td></tr>\n");
    }
    return text.append("</table>").toString();
  }

  private String orderTable() {
    if (order.isEmpty()) {
      return "<p>No operation can come first.</p>";
    }
    StringBuilder text = new StringBuilder("<table><tr><th>operation</th>");
    text.append("<th>process</th><th>asked for</th><th>was told</th><th>state after it</th></tr>");
    for (int i = order.size() - 1; i >= 0; i--) {
      Failure.Placed<?, ?, ?> placed = order.get(i);
      Operation<?, ?> one = placed.operation();
      text.append("<tr data-op=\"").append(one.id()).append("\"><td>#");
      text.append(one.id()).append("</td><td>");
      text.append(one.process());
      cell(text, one.input());
      cell(text, one.outcome() == Outcome.OK ? one.output() : "nothing");
      cell(text, placed.state());
      text.append("</td></tr>\n");
    }
    return text.append("</table>").toString();
  }

  private static void cell(StringBuilder text, Object value) {
    text.append("</td><td class=\"op\">").append(escape(value));
  }

  public static String escape(Object value) {
    return String.valueOf(value)
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;")
        .replace("{", "&#123;");
  }
}
