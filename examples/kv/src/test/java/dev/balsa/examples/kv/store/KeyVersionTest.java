// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KeyVersionTest {
  private static final byte[] BYTES = {1};
  private static final long[] NUMBERS = {
    0, 1, -1, Integer.MAX_VALUE, 1L << 31, (1L << 31) + 1, 1L << 32, Long.MAX_VALUE, Long.MIN_VALUE
  };

  @Test
  void numbersOfAnySizeAreKept() {
    for (long created : NUMBERS) {
      for (long modified : NUMBERS) {
        for (long count : NUMBERS) {
          for (long lease : NUMBERS) {
            KeyVersion put = KeyVersion.of(BYTES, BYTES, created, modified, 7, count, lease);
            assertThat(numbers(put)).containsExactly(created, modified, 7, count, lease);
          }
        }
      }
    }
  }

  @Test
  void aTombstoneHasOnlyItsRevisionAndPosition() {
    assertThat(numbers(KeyVersion.tombstone(BYTES, 9, 7))).containsExactly(0, 9, 7, 0, 0);
  }

  private static long[] numbers(KeyVersion of) {
    return new long[] {
      of.createRevision(), of.modRevision(), of.position(), of.version(), of.lease()
    };
  }
}
