// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the footprint no longer counts must not stay on the heap. */
class CompactedMemoryTest {
  @Test
  void compactedValuesAndDeletedKeysBecomeUnreachable() {
    Store store = new Store();
    List<WeakReference<byte[]>> gone = new ArrayList<>();
    store.write(
        writer -> {
          for (int i = 0; i < 250; i++) {
            byte[] key = {(byte) i};
            byte[] value = new byte[8];
            writer.put(key, value, 0);
            writer.commit();
            // Every leaf keeps a key, and loses the one that separates it from its neighbor.
            if (i % 7 != 6) {
              gone.add(new WeakReference<>(key));
              gone.add(new WeakReference<>(value));
            }
          }
          for (int i = 0; i < 250; i++) {
            if (i % 7 != 6) {
              writer.delete(new KeyRange(new byte[] {(byte) i}, new byte[] {(byte) i, 0}));
              writer.commit();
            }
          }
          writer.put(new byte[] {-1}, new byte[0], 0);
          writer.compact(writer.commit());
        });
    assertThat(store.trim(Integer.MAX_VALUE)).isFalse();
    System.gc();
    assertThat(gone).allMatch(reference -> reference.refersTo(null));
    assertThat(store.state().keyCount()).isEqualTo(36);
  }
}
