// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.snapshot.PagedRows;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PagedRowsTest {
  private static final int KEYS = 3000;

  private final Random random = new Random(1);
  private final PagedRows rows = new PagedRows(SessionRows::compare);
  private final NavigableMap<byte[], byte[]> model = SessionRows.newMap();

  @Test
  void behavesLikeOneSortedMapAndSharedPagesNeverChange() {
    for (int round = 0; round < 40; round++) {
      List<Map<byte[], byte[]>> shared = rows.share();
      List<byte[]> before = List.copyOf(model.values());
      // Whole ranges, so that pages split and become empty, the first one too.
      int first = round % 3 == 0 ? 0 : random.nextInt(KEYS);
      for (int id = first; id < first + KEYS / 4; id++) {
        change(id, round % 2 == 0);
        change(KEYS / 2 + random.nextInt(KEYS), random.nextBoolean());
      }
      compareQueries();
      assertThat(shared.stream().flatMap(page -> page.values().stream()).toList())
          .isEqualTo(before);
    }
  }

  @Test
  void aWriteAfterASnapshotCopiesOnePage() {
    for (int id = 0; id < KEYS; id++) {
      change(id, true);
    }
    List<Map<byte[], byte[]>> before = rows.share();
    change(0, true);
    List<Map<byte[], byte[]>> after = rows.share();
    assertThat(after.get(0)).isNotSameAs(before.get(0)).hasSizeLessThanOrEqualTo(256);
    for (int page = 1; page < before.size(); page++) {
      assertThat(after.get(page)).isSameAs(before.get(page));
    }
  }

  private void change(int id, boolean isPut) {
    byte[] key = SessionRows.sessionKey(id);
    byte[] value = {(byte) random.nextInt()};
    assertThat(isPut ? rows.put(key, value) : rows.remove(key))
        .isSameAs(isPut ? model.put(key, value) : model.remove(key));
  }

  private void compareQueries() {
    assertThat(rows.size()).isEqualTo(model.size());
    assertThat(rows.firstKey()).isEqualTo(model.firstKey());
    for (int id = 0; id < 2 * KEYS; id += 1 + random.nextInt(50)) {
      byte[] key = SessionRows.sessionKey(id);
      byte[] last = SessionRows.sessionKey(id + random.nextLong(600));
      assertThat(rows.get(key)).isSameAs(model.get(key));
      assertThat(rows.floorKey(key)).isEqualTo(model.floorKey(key));
      assertThat(rows.keys(key, last, (any, row) -> true))
          .isEqualTo(List.copyOf(model.subMap(key, true, last, true).keySet()));
    }
  }
}
