// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.StateHolder.restored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.codec.DerivedCodecs;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.pcollections.HashPMap;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.MapPSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;

/** Components that have the types of PCollections. */
class PersistentCodecsTest {
  private static final List<String> FRUIT = List.of("pear", "fig", "plum", "banana", "kiwi");

  record Classes(
      TreePMap<String, TreePVector<String>> sortedMap,
      TreePSet<String> sortedSet,
      OrderedPMap<String, Long> linkedMap,
      OrderedPSet<String> linkedSet,
      HashPMap<String, Long> map,
      MapPSet<String> set) {}

  record Interfaces(
      PSortedMap<String, PVector<String>> sortedMap,
      PSortedSet<String> sortedSet,
      OrderedPMap<String, Long> linkedMap,
      OrderedPSet<String> linkedSet,
      PMap<String, Long> map,
      PSet<String> set) {}

  record OfJdk(
      SortedMap<String, List<String>> sortedMap,
      SortedSet<String> sortedSet,
      LinkedHashMap<String, Long> linkedMap,
      LinkedHashSet<String> linkedSet,
      Map<String, Long> map,
      Set<String> set) {}

  private static final Codec<Classes> CLASSES = Codec.of(Classes.class);

  private static Classes sample(List<String> names) {
    Map<String, Long> map = new LinkedHashMap<>();
    names.forEach(name -> map.put(name, (long) name.length()));
    return new Classes(
        TreePMap.singleton("b", TreePVector.from(names)).plus("aa", TreePVector.empty()),
        TreePSet.from(names),
        OrderedPMap.from(map),
        OrderedPSet.from(names),
        HashTreePMap.from(map),
        HashTreePSet.from(names));
  }

  @Test
  void contentsAndOrdersSurviveInCommandsAndSnapshots() throws IOException {
    Classes value = sample(FRUIT);
    for (Classes after : List.of(CLASSES.decode(CLASSES.encode(value)), restored(CLASSES, value))) {
      assertThat(after).isEqualTo(value).hasToString(value.toString());
      assertThat(restored(CLASSES, after)).isEqualTo(value);
      assertThat(after.sortedMap().plus("ab", TreePVector.empty()).keySet())
          .containsExactly("aa", "ab", "b");
    }
  }

  @Test
  void aServiceCanSwitchBetweenThemAndTheJdkTypes() throws IOException {
    assertInterchangeable(Codec.of(Interfaces.class));
    assertInterchangeable(Codec.of(OfJdk.class));
  }

  private static <T> void assertInterchangeable(Codec<T> other) throws IOException {
    byte[] bytes = CLASSES.encode(sample(FRUIT));
    assertThat(other.encode(restored(other, other.decode(bytes)))).isEqualTo(bytes);
    assertThat(DerivedCodecs.shapeOf(other).parts())
        .isEqualTo(DerivedCodecs.shapeOf(CLASSES).parts());
  }

  record Grown(
      long id,
      @Since(2) PVector<Long> list,
      @Since(2) PMap<Long, Long> map,
      @Since(2) TreePSet<Long> set) {}

  @Test
  void anAddedComponentIsEmptyInOlderData() throws IOException {
    Codec<Grown> codec = Codec.of(Grown.class);
    Grown empty = new Grown(1, TreePVector.empty(), HashTreePMap.empty(), TreePSet.empty());
    assertThat(codec.encode(empty)).hasSize(1 + Long.BYTES);
    assertThat(codec.decode(codec.encode(empty))).isEqualTo(empty);
    assertThat(restored(codec, empty)).isEqualTo(empty);
  }

  record Loose(PMap<String, Long> map, PSortedSet<String> set) {}

  @Test
  void anOrderThatARestoreWouldLoseFailsTheSnapshot() {
    Codec<Loose> codec = Codec.of(Loose.class);
    Loose sorted = new Loose(TreePMap.<String, Long>empty(), TreePSet.empty());
    assertThatThrownBy(() -> restored(codec, sorted))
        .hasMessageContainingAll("a PMap holds a TreePMap", "declare the component as TreePMap");
    Loose reversed = new Loose(HashTreePMap.empty(), TreePSet.from(FRUIT).descendingSet());
    assertThatThrownBy(() -> restored(codec, reversed)).hasMessageContaining("its own comparator");
  }

  @Test
  void largeCollectionsAreRestoredWithoutOverflowingTheStack() throws IOException {
    Classes large = sample(IntStream.range(0, 20_000).mapToObj(Integer::toString).toList());
    assertThat(restored(CLASSES, large)).isEqualTo(large);
  }
}
