// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.testkit.TestNode;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The cache against a plain list; slices stay as they were whatever comes after. */
class EntryCacheTest {
  private static final byte[] SMALL = {1};
  private static final byte[] LARGE = new byte[100_000];

  private record Handed(List<Entry> slice, List<Entry> copy) {}

  @Property(tries = 300)
  void agreesWithAPlainList(@ForAll @Size(max = 400) List<@IntRange(max = 9999) Integer> script) {
    EntryCache cache = new EntryCache(1);
    List<Entry> twin = new ArrayList<>();
    List<Handed> handed = new ArrayList<>();
    long first = 1;
    long term = 1;
    for (int step : script) {
      int argument = step / 10;
      switch (step % 10) {
        case 0, 1, 2, 3, 4, 5 -> {
          // One of eight fills a chunk by its size.
          byte[] command = argument % 8 == 0 ? LARGE : SMALL;
          EntryId id = new EntryId(term, first + twin.size());
          Entry entry = Entry.of(id, EntryType.NORMAL, command);
          cache.append(entry);
          twin.add(entry);
        }
        case 6 -> {
          int kept = argument % (twin.size() + 1);
          cache.truncateFrom(first + kept);
          twin.subList(kept, twin.size()).clear();
          term++;
        }
        case 7 -> {
          if (!twin.isEmpty()) {
            cache.evictFirst();
            twin.remove(0);
            first++;
          }
        }
        case 8 -> {
          if (argument % 20 == 0) {
            first = argument;
            cache.reset(first);
            twin.clear();
          }
        }
        default -> {
          if (!twin.isEmpty()) {
            int from = argument % twin.size();
            List<Entry> slice =
                cache.slice(first + from, first + twin.size() - 1, 1 + argument * 3L);
            int count = countWithin(twin.subList(from, twin.size()), 1 + argument * 3L);
            assertThat(slice).isEqualTo(twin.subList(from, from + count));
            handed.add(new Handed(slice, List.copyOf(slice)));
          }
        }
      }
      assertThat(cache.firstIndex()).isEqualTo(first);
      assertThat(cache.lastIndex()).isEqualTo(first + twin.size() - 1);
      assertThat(cache.bytes()).isEqualTo(twin.stream().mapToLong(Entry::bytes).sum());
      for (int i = 0; i < twin.size(); i++) {
        assertThat(cache.entry(first + i)).isSameAs(twin.get(i));
      }
    }
    for (Handed each : handed) {
      assertThat(each.slice()).isEqualTo(each.copy());
    }
  }

  /** As many as fit, or one. */
  private static int countWithin(List<Entry> entries, long maxBytes) {
    int count = 1;
    long bytes = entries.get(0).bytes();
    while (count < entries.size() && bytes + entries.get(count).bytes() <= maxBytes) {
      bytes += entries.get(count++).bytes();
    }
    return count;
  }

  /** Were as many large entries to stay as small ones, they would fill the heap. */
  @Test
  @Timeout(60)
  void ofLargeEntriesThatWereEvictedFewStayInMemory() {
    EntryCache cache = new EntryCache(1);
    List<WeakReference<Entry>> entries = new ArrayList<>();
    for (int i = 1; i <= 40; i++) {
      Entry entry = Entry.of(TestNode.id(1, i), EntryType.NORMAL, new byte[400_000]);
      cache.append(entry);
      entries.add(new WeakReference<>(entry));
    }
    assertThat(cache.slice(1, 40, Long.MAX_VALUE)).extracting(Entry::index).hasSize(40).isSorted();
    for (int i = 1; i < 40; i++) {
      cache.evictFirst();
    }
    while (entries.stream().filter(entry -> entry.get() != null).count() > 3) {
      System.gc();
    }
    assertThat(cache.entry(40).index()).isEqualTo(40);
  }

  @Test
  void aSliceMayFillItsBytesToTheLast() {
    EntryCache cache = new EntryCache(1);
    cache.append(TestNode.entry(1, 1));
    cache.append(TestNode.entry(1, 2));
    long bytes = cache.bytes();
    assertThat(cache.slice(1, 2, bytes)).hasSize(2);
    assertThat(cache.slice(1, 2, bytes - 1)).hasSize(1);
  }

  @Test
  void refusesAGap() {
    EntryCache cache = new EntryCache(5);
    assertThatThrownBy(() -> cache.append(TestNode.entry(1, 6)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void anEmptyRangeIsAnEmptyList() {
    EntryCache cache = new EntryCache(1);
    cache.append(TestNode.entry(1, 1));
    assertThat(cache.slice(1, 0, 100)).isEmpty();
  }

  @Test
  void aSliceRefusesPositionsOutsideOfIt() {
    EntryCache cache = new EntryCache(1);
    cache.append(TestNode.entry(1, 1));
    cache.append(TestNode.entry(1, 2));
    List<Entry> slice = cache.slice(1, 1, 1000);
    assertThat(slice).hasSize(1);
    assertThatThrownBy(() -> slice.get(1)).isInstanceOf(IndexOutOfBoundsException.class);
    assertThatThrownBy(() -> slice.add(TestNode.entry(1, 3)))
        .isInstanceOf(UnsupportedOperationException.class);
  }
}
