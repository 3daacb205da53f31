// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.checker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.checker.support.FailurePicture;
import dev.balsa.raft.checker.support.FailurePicture.Span;
import dev.balsa.raft.checker.support.FailurePicture.Span.Kind;
import dev.balsa.raft.checker.support.Recorder;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The numbers and the spans in a {@link FailurePicture}. */
class PictureTimelineTest {
  private record Box(double from, double to, double y) {}

  /** #0 fails, #2 takes effect before #1, and #3 is wrong. So no id is a position in the order. */
  private static Failure<?, ?, ?> failure() {
    Recorder<Long, Long> recorder = new Recorder<>();
    recorder.call(1, 0, 1L).failed(5);
    var slow = recorder.call(1, 100, 2L);
    recorder.call(2, 200, 3L).ok(300, 3L);
    slow.ok(400, 5L);
    recorder.call(2, 500, 0L).ok(600, 3L);
    Model<Long, Long, Long> sums = Model.of(0L, (a, b) -> new Model.Step<>(a + b, a + b));
    return Linearizability.check(sums, recorder.history()).failure();
  }

  @Test
  void circlesBarsAndTablesUseTheNumbersOfTheTextReport() {
    String page = FailurePicture.html(failure());

    assertThat(failure().toString())
        .containsSubsequence("#2 process 2: 3 -> 3", "#1 process 1: 2 -> 5", "#3 process 2: 0");
    assertThat(all(page, "<circle[^>]*><text[^>]*>(\\d+)<")).containsExactly("2", "1");
    assertThat(page.replace("</tspan>", "")).contains(">#2 3 → 3<", ">#1 2 → 5<", ">#3 0 → 3<");
    assertThat(all(page, "<tr data-op[^>]*><td[^>]*>([^<]*)<")).containsExactly("#3", "#1", "#2");
  }

  @Test
  void spansKeepTheirOrderAmongTheEvents() {
    String page =
        FailurePicture.htmlWithSpans(
            failure(),
            List.of(
                new Span("a", Kind.LEADER, "leads", 0, 250),
                new Span("a", Kind.DOWN, "down for a short time", 410, 411),
                new Span("a", Kind.PARTITION, "cut", 240, Long.MAX_VALUE),
                new Span("a", Kind.PAUSED, "too early", 0, 100),
                new Span("a", Kind.PAUSED, "too late", 601, 700)));
    Box leader = box(page, "span leader");
    Box down = box(page, "span down");
    Box cut = box(page, "span partition");
    Box first = box(page, "data-op=\"1\"");
    Box second = box(page, "data-op=\"2\"");
    Box third = box(page, "data-op=\"3\"");

    assertThat(List.of(leader.from, first.from, second.from, cut.from, leader.to, second.to))
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(List.of(second.to, first.to, down.from, down.to, third.from, third.to, cut.to))
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(down.to - down.from).as("space for its label").isGreaterThan(140);
    assertThat(down.y).isEqualTo(leader.y).isNotEqualTo(cut.y);
    assertThat(page).doesNotContain("too early", "too late");
  }

  @Test
  void overlappingCallsOfOneProcessGetTheirOwnRows() {
    Recorder<Long, Long> recorder = new Recorder<>();
    var abandoned = recorder.call(1, 0, 1L);
    recorder.call(1, 1, 1L).ok(2, 1L);
    abandoned.ok(3, 2L);
    recorder.call(1, 4, 1L).ok(5, 9L);
    Model<Long, Long, Long> sums = Model.of(0L, (a, b) -> new Model.Step<>(a + b, a + b));
    String page = FailurePicture.html(Linearizability.check(sums, recorder.history()).failure());

    assertThat(box(page, "data-op=\"0\"").y)
        .isNotEqualTo(box(page, "data-op=\"1\"").y)
        .isEqualTo(box(page, "data-op=\"2\"").y);
  }

  @Test
  void aSpansTextStaysText() {
    Span span = new Span("<u>", Kind.DOWN, "<b>\"{next}%s", 0, 450);

    assertThat(FailurePicture.htmlWithSpans(failure(), List.of(span)))
        .doesNotContain("<u>", "<b>")
        .contains("&lt;u&gt;", "&lt;b&gt;&quot;&#123;next}%s");
  }

  @Test
  void aSpanCannotEndBeforeItBegins() {
    assertThatThrownBy(() -> new Span("a", Kind.DOWN, "", 2, 1))
        .hasMessage("toNanos must be at least fromNanos (fromNanos=2, toNanos=1)");
  }

  private static List<String> all(String page, String regex) {
    return Pattern.compile(regex).matcher(page).results().map(found -> found.group(1)).toList();
  }

  private static Box box(String page, String after) {
    Matcher rect = Pattern.compile("<rect x=\"(.*?)\" y=\"(.*?)\" width=\"(.*?)\"").matcher(page);
    assertThat(rect.find(page.indexOf(after))).isTrue();
    double from = Double.parseDouble(rect.group(1));
    return new Box(
        from, from + Double.parseDouble(rect.group(3)), Double.parseDouble(rect.group(2)));
  }
}
