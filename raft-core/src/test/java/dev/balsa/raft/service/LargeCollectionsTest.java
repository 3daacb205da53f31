// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.balsa.raft.service.codec.Streams;
import dev.balsa.raft.spi.StateMachine.Snapshot;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The memory that writing and hashing need, and the order of many sorted keys. */
class LargeCollectionsTest {
  private static final int ENTRIES = 50_000;

  record Id(long number) {}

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

  record Account(String owner, long cents, int changes, double rate) {}

  record Accounts(Map<String, Account> map) {}

  @Test
  void asciiStringsAndNumbersAreWrittenAndHashedWithoutGarbage() throws IOException {
    Map<String, Account> map = new LinkedHashMap<>();
    for (int i = 0; i < ENTRIES; i++) {
      map.put("account " + i, new Account("owner " + i, i, i, i));
    }
    StateHolder<Accounts> holder = new StateHolder<>(Codec.of(Accounts.class), new Accounts(map));
    assertThat(allocatedBytesPerKey(holder.snapshot())).isZero();
    assertThat(allocatedBytesPerKey(holder.checks.derivedState())).isZero();
  }

  @Test
  void stringsAndNumbersHaveTheSameBytesWithAndWithoutTheShortcuts() throws IOException {
    List<String> owners =
        List.of(
            "long name",
            "",
            "a\0\177",
            "a\200",
            "a\u0141",
            "b",
            "x".repeat(1024),
            "y".repeat(1025));
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    ByteArrayOutputStream actual = new ByteArrayOutputStream();
    DataOutputStream plain = new DataOutputStream(expected);
    DataOutputStream unlocked = new Streams.UnlockedOutput(actual);
    double unusualNan = Double.longBitsToDouble(-1);
    for (String owner : owners) {
      Codec.of(Account.class).write(new Account(owner, Long.MIN_VALUE, -2, unusualNan), unlocked);
      plain.writeByte(4);
      Codec.BYTES.write(owner.getBytes(StandardCharsets.UTF_8), plain);
      plain.writeLong(Long.MIN_VALUE);
      plain.writeInt(-2);
      plain.writeDouble(unusualNan);
    }
    assertThat(actual.toByteArray()).isEqualTo(expected.toByteArray());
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
