// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.codec.StateHasher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The hash with which a state check compares derived states. */
class StateHashTest {
  record State(int before, Map<String, Set<Integer>> map, LinkedHashSet<Integer> after) {}

  private static final Codec<State> CODEC = Codec.of(State.class);

  private static long hash(int before, Map<String, Set<Integer>> map, Integer... after)
      throws IOException {
    State state = new State(before, map, new LinkedHashSet<>(List.of(after)));
    return StateHasher.hash(out -> CODEC.write(state, out), bytes -> {});
  }

  @Test
  void theOrderOfAPlainMapOrSetDoesNotCountAtAnyDepth() throws IOException {
    TreeSet<Integer> set = new TreeSet<>(Set.of(1, 2, 3));
    TreeMap<String, Set<Integer>> map = new TreeMap<>(Map.of("a", set, "b", Set.of()));
    long ascending = hash(0, map);
    map.put("a", set.descendingSet());
    assertThat(hash(0, map.descendingMap())).isEqualTo(ascending);
  }

  @Test
  void everyOtherDifferenceCounts() throws IOException {
    Set<Long> hashes = new HashSet<>();
    // All ways to give six numbers to two keys, which include swapped and moved values.
    for (int bits = 0; bits < 1 << 12; bits++) {
      Map<String, Set<Integer>> map = Map.of("a", new HashSet<>(), "b", new HashSet<>());
      for (int bit = 0; bit < 12; bit++) {
        if ((bits & (1 << bit)) != 0) {
          map.get(bit < 6 ? "a" : "b").add(bit % 6);
        }
      }
      hashes.addAll(List.of(hash(0, map, 1, 2), hash(1, map, 1, 2), hash(0, map, 2, 1)));
    }
    assertThat(hashes.size()).isEqualTo(3 << 12);
  }

  @Test
  void eachByteCountsButNotHowItIsWritten() throws IOException {
    byte[] data = new byte[2051];
    new Random(1).nextBytes(data);
    long singly =
        StateHasher.hash(
            out -> {
              for (byte each : data) {
                out.writeByte(each);
              }
            },
            bytes -> {});
    assertThat(StateHasher.hash(out -> out.write(data), bytes -> {})).isEqualTo(singly);
    for (int i = 0; i < data.length; i++) {
      byte[] changed = data.clone();
      changed[i]++;
      assertThat(StateHasher.hash(out -> out.write(changed), bytes -> {})).isNotEqualTo(singly);
    }
  }

  @Test
  void aChangedHashNeedsANewFormat() throws IOException {
    assertThat(StateHasher.FORMAT).isOne();
    assertThat(hash(7, Map.of("a", Set.of(1, 2), "b", Set.of()), 3)).isEqualTo(0x72AE889CADCFBA90L);
  }

  @Test
  void progressIsReportedWithinASetAndCanCancelTheHash() throws IOException {
    Set<Integer> large = Set.copyOf(new Random(1).ints(20_000).boxed().toList());
    State state = new State(0, Map.of("a", large), new LinkedHashSet<>());
    List<Integer> reports = new ArrayList<>();
    StateHasher.hash(out -> CODEC.write(state, out), reports::add);
    assertThat(reports).allMatch(bytes -> bytes < 10_000);
    assertThat(reports.stream().mapToInt(bytes -> bytes).sum())
        .isEqualTo(CODEC.encode(state).length);

    assertThatThrownBy(
            () ->
                StateHasher.hash(
                    out -> CODEC.write(state, out),
                    bytes -> {
                      throw new IOException("cancelled");
                    }))
        .hasMessage("cancelled");
  }
}
