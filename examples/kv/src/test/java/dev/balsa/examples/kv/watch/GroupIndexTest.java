// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.examples.kv.store.KeyRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class GroupIndexTest {
  private static Arbitrary<byte[]> keys() {
    return Arbitraries.bytes()
        .between((byte) -2, (byte) 2)
        .array(byte[].class)
        .ofMinSize(1)
        .ofMaxSize(3);
  }

  @Provide
  Arbitrary<List<KeyRange>> ranges() {
    Arbitrary<KeyRange> any =
        Combinators.combine(keys(), keys().injectNull(0.1))
            .as(KeyRange::new)
            .filter(range -> !range.isEmpty());
    return Arbitraries.oneOf(any, keys().map(KeyRange::single)).list().ofMaxSize(40);
  }

  @Provide
  Arbitrary<List<byte[]>> someKeys() {
    return keys().list().ofSize(20);
  }

  @Property(tries = 500)
  void findsThoseThatHaveTheKey(
      @ForAll("ranges") List<KeyRange> ranges,
      @ForAll("someKeys") List<byte[]> keys,
      @ForAll Random random) {
    List<WatchGroup> groups = new ArrayList<>();
    Set<WatchFilter> filters = new HashSet<>();
    GroupIndex index = new GroupIndex();
    for (KeyRange range : ranges) {
      WatchFilter filter =
          new WatchFilter(range, random.nextBoolean(), random.nextBoolean(), random.nextBoolean());
      if (filters.add(filter)) {
        WatchGroup group = new WatchGroup(filter);
        groups.add(group);
        index.add(group);
      }
      if (!groups.isEmpty() && random.nextInt(3) == 0) {
        index.remove(groups.remove(random.nextInt(groups.size())));
      }
    }
    for (byte[] key : keys) {
      List<WatchGroup> found = new ArrayList<>();
      index.find(key, found::add);
      Set<WatchGroup> expected = new HashSet<>(groups);
      expected.removeIf(group -> !group.filter.range().contains(key));
      assertThat(new HashSet<>(found)).isEqualTo(expected);
      assertThat(found).as("each once").hasSameSizeAs(expected);
    }
  }

  /** An unbalanced tree would overflow the stack. */
  @Example
  void takesManyKeysInAscendingOrder() {
    GroupIndex index = new GroupIndex();
    List<WatchGroup> groups = new ArrayList<>();
    for (int i = 0; i < 50_000; i++) {
      KeyRange key = KeyRange.single(new byte[] {(byte) (i >> 8), (byte) i});
      groups.add(new WatchGroup(new WatchFilter(key, true, true, false)));
    }
    groups.forEach(index::add);
    groups.subList(0, 256).forEach(index::remove);
    List<WatchGroup> found = new ArrayList<>();
    index.find(new byte[] {0, 1}, found::add);
    index.find(new byte[] {1, 1}, found::add);
    assertThat(found).containsExactly(groups.get(257));
  }
}
