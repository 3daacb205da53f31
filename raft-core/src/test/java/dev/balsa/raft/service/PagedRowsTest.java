// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.balsa.raft.service.codec.Encoding;
import dev.balsa.raft.service.snapshot.PagedRows;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PagedRowsTest {
  private static final int KEYS = 3000;

  private final Random random = new Random(1);
  private final PagedRows rows = new PagedRows();
  private final NavigableMap<byte[], byte[]> model = SessionRows.newMap();

  @Test
  void behavesLikeOneSortedMapAndViewsNeverChange() {
    for (int round = 0; round < 40; round++) {
      Snapshot view = rows.view();
      byte[] before = encodedModel();
      changeMany(round);
      assertThat(Encoding.bytes(view::writeTo)).isEqualTo(before);
      view.release();
      changeMany(round);
      compareQueries();
    }
    List.copyOf(model.keySet()).forEach(key -> change(key, false));
    compareQueries();
  }

  @Test
  void releasingOneViewTwiceLeavesAnotherIntact() {
    changeMany(0);
    Snapshot kept = rows.view();
    byte[] before = encodedModel();
    Snapshot released = rows.view();
    released.release();
    released.release();
    changeMany(3);
    assertThat(Encoding.bytes(kept::writeTo)).isEqualTo(before);
    assertThatIOException()
        .isThrownBy(() -> released.writeTo(OutputStream.nullOutputStream()))
        .withMessageContaining("released too early");
  }

  /** Whole ranges, so that nodes split and become empty, the first one too. */
  private void changeMany(int round) {
    int first = round % 3 == 0 ? 0 : random.nextInt(KEYS);
    for (int id = first; id < first + KEYS / 4; id++) {
      change(SessionRows.sessionKey(id), round % 2 == 0);
      // Short keys of the two kinds that share a tree. Some are prefixes of others.
      byte[] key = new byte[1 + random.nextInt(12)];
      for (int at = 1; at < key.length; at++) {
        key[at] = (byte) -random.nextInt(2);
      }
      key[0] = random.nextBoolean() ? SessionRows.KEY : SessionRows.EXPIRED_KEY;
      change(key, random.nextBoolean());
    }
  }

  private void change(byte[] key, boolean isPut) {
    int length = Long.BYTES + random.nextInt(random.nextInt(500) == 0 ? 50_000 : 50);
    byte[] value = ByteBuffer.allocate(length).putLong(random.nextInt(1000)).array();
    Arrays.fill(value, Long.BYTES, length, (byte) random.nextInt());
    assertThat(rows.set(key, isPut ? value : null))
        .isEqualTo(isPut ? model.put(key, value) : model.remove(key));
  }

  private byte[] encodedModel() {
    return Encoding.bytes(
        out -> {
          for (Map.Entry<byte[], byte[]> row : model.entrySet()) {
            Encoding.writeBytes(row.getKey(), out);
            Encoding.writeBytes(row.getValue(), out);
          }
        });
  }

  private long timeOf(byte[] key) {
    return RowBytes.longAt(model.get(key), 0);
  }

  private void compareQueries() {
    assertThat(rows.size()).isEqualTo(model.size());
    for (int id = 0; id < 2 * KEYS; id += 1 + random.nextInt(100)) {
      byte[] key = SessionRows.sessionKey(id);
      byte[] last = SessionRows.sessionKey(id + random.nextLong(600));
      assertThat(rows.get(key)).isEqualTo(model.get(key));
      assertThat(rows.floorKey(key)).isEqualTo(model.floorKey(key));
      assertThat(rows.keys(key, last).toArray())
          .isEqualTo(model.subMap(key, true, last, true).keySet().toArray());
    }
    for (byte kind : new byte[] {SessionRows.SESSION, SessionRows.KEY, SessionRows.EXPIRED_KEY}) {
      List<byte[]> keys = model.keySet().stream().filter(key -> key[0] == kind).toList();
      assertThat(rows.oldest(kind))
          .isEqualTo(keys.stream().mapToLong(this::timeOf).min().orElse(PagedRows.NO_TIME));
      assertThat(rows.keysUntil(kind, 20, 30).toArray())
          .isEqualTo(keys.stream().filter(key -> timeOf(key) <= 20).limit(30).toArray());
    }
  }
}
