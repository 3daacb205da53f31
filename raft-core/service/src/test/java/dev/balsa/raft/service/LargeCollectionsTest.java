// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The memory that writing and hashing need, and the order of many sorted keys. */
class LargeCollectionsTest {
  private static final int ENTRIES = 50_000;

  /** Boxed, so that reading the component allocates nothing. */
  record Id(Long number) {}

  record Counters(Map<Id, Long> map, Set<Id> set) {}

  private static StateHolder<Counters> filled(Map<Id, Long> map) {
    new Random(1).longs(ENTRIES).forEach(number -> map.put(new Id(number), number));
    return new StateHolder<>(Codec.of(Counters.class), new Counters(map, map.keySet()));
  }

  private static long allocatedBytesPerKey(Snapshot view) throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    view.writeTo(OutputStream.nullOutputStream()); // loads the classes
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThat(before).isPositive();
    view.writeTo(OutputStream.nullOutputStream());
    return (threads.getCurrentThreadAllocatedBytes() - before) / (2 * ENTRIES);
  }

  @Test
  void anOrderedCollectionIsWrittenWithoutMemoryForItsKeys() throws IOException {
    assertThat(allocatedBytesPerKey(filled(new LinkedHashMap<>()).snapshot())).isZero();
  }

  @Test
  void aHashTableIsHashedWithoutMemoryForItsKeys() throws IOException {
    assertThat(allocatedBytesPerKey(filled(new HashMap<>()).checks.derivedState())).isZero();
  }

  @Test
  void aHashTableIsSortedInPackedArrays() throws IOException {
    // An encoded key has 9 bytes, and an array of its own would take 32.
    assertThat(allocatedBytesPerKey(filled(new HashMap<>()).snapshot())).isLessThan(32);
  }

  record Blobs(Set<byte[]> set) {}

  @Test
  @SuppressWarnings("ArrayAsKeyOfSetOrMap") // so that the set can hold duplicates
  void keysWithLongCommonPrefixesAndDuplicatesAreSortedAsUnsignedBytes() {
    Random random = new Random(1);
    for (int size : new int[] {0, 1, 2, 1023, 1024, 1025, 5000}) {
      Set<byte[]> keys = new HashSet<>();
      while (keys.size() < size) {
        byte[] key = new byte[keys.size() < 3 ? 100_000 : random.nextInt(14)];
        for (int i = Math.max(0, key.length - 9); i < key.length; i++) {
          key[i] = (byte) random.nextInt(-1, 2);
        }
        keys.add(key);
      }
      ByteArrayOutputStream expected = new ByteArrayOutputStream();
      expected.write(1);
      expected.writeBytes(Codec.of(Integer.class).encode(size));
      keys.stream()
          .map(Codec.BYTES::encode)
          .sorted(Arrays::compareUnsigned)
          .forEach(expected::writeBytes);
      assertThat(Codec.of(Blobs.class).encode(new Blobs(keys))).isEqualTo(expected.toByteArray());
    }
  }
}
