// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.state.NumberSink;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The window against a plain queue. */
class InflightsTest {
  private record Sent(long lastIndex, long bytes) {}

  @Property(tries = 300)
  void agreesWithAPlainQueueWhileItsLimitsChange(
      @ForAll @IntRange(min = 1, max = 60) int firstMaxCount,
      @ForAll @Size(max = 200) List<@IntRange(max = 999) Integer> script) {
    int maxCount = firstMaxCount;
    long maxBytes = 2000;
    Inflights window = new Inflights(maxCount, maxBytes);
    Deque<Sent> twin = new ArrayDeque<>();
    long last = 0;
    for (int step : script) {
      int argument = step / 10;
      switch (step % 10) {
        case 0, 1, 2, 3, 4, 5, 6 -> {
          if (!window.isFull()) {
            last += 1 + argument % 3;
            window.add(last, argument);
            twin.add(new Sent(last, argument));
          }
        }
        case 7, 8 -> {
          long index = last - argument % 20;
          window.freeTo(index);
          twin.removeIf(sent -> sent.lastIndex() <= index);
        }
        default -> {
          if (argument == 0) {
            window.clear();
            twin.clear();
          } else {
            maxCount = 1 + argument % 60;
            maxBytes = 1 + argument * 30L;
            window.limit(maxCount, maxBytes);
          }
        }
      }
      long bytes = twin.stream().mapToLong(Sent::bytes).sum();
      assertThat(window.count()).isEqualTo(twin.size());
      assertThat(window.bytes()).isEqualTo(bytes);
      assertThat(window.isFull()).isEqualTo(twin.size() >= maxCount || bytes >= maxBytes);
    }
  }

  @Test
  @Tag("R-53")
  void theByteCounterReturnsToZero() {
    Inflights window = new Inflights(100, 1000);
    for (int i = 1; i <= 40; i++) {
      window.add(i, i);
    }
    window.freeTo(40);
    assertThat(window.bytes()).isZero();
    assertThat(window.count()).isZero();
  }

  @Test
  void refusesMoreThanItHolds() {
    Inflights window = new Inflights(1, 1000);
    window.add(1, 1);
    assertThatThrownBy(() -> window.add(2, 1)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void oneAppendMayBeLargerThanTheWindow() {
    Inflights window = new Inflights(10, 100);
    assertThat(window.isFull()).isFalse();
    window.add(1, 5000);
    assertThat(window.isFull()).isTrue();
  }

  /** What is told is what is in the window, wherever that stands in memory. */
  @Test
  void tellsItsContent() {
    Inflights moved = new Inflights(100, 1000);
    moved.add(1, 9);
    moved.add(2, 7);
    moved.freeTo(1);
    moved.add(3, 8);
    Inflights same = new Inflights(100, 1000);
    same.add(2, 7);
    same.add(3, 8);
    assertThat(told(moved)).isEqualTo(told(same));
    same.freeTo(2);
    assertThat(told(same)).isNotEqualTo(told(moved));
    same.add(4, 7);
    Inflights otherIndex = new Inflights(100, 1000);
    otherIndex.add(3, 8);
    otherIndex.add(5, 7);
    Inflights otherSize = new Inflights(100, 1000);
    otherSize.add(3, 8);
    otherSize.add(4, 6);
    assertThat(told(same)).isNotEqualTo(told(otherIndex)).isNotEqualTo(told(otherSize));
  }

  private static long[] told(Inflights window) {
    return NumberSink.encodingOf(window::encodeState);
  }
}
