// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static dev.balsa.raft.service.StateHolder.restored;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArraySet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** What collections keep in a snapshot, and what they keep in a command or result. */
class CollectionCodecsTest {
  private static final List<String> FRUIT = List.of("pear", "fig", "plum", "banana", "kiwi");

  record Plain(Map<String, Integer> map, Set<String> set) {}

  record Ordered(
      LinkedHashMap<Integer, Long> linkedMap,
      LinkedHashSet<Integer> linkedSet,
      SortedMap<Integer, Long> sortedMap,
      NavigableMap<Integer, Long> navigableMap,
      SortedSet<Integer> sortedSet,
      TreeSet<Integer> treeSet,
      Deque<Integer> deque) {
    List<List<?>> orders() {
      return List.of(
          List.copyOf(linkedMap.entrySet()),
          List.copyOf(linkedSet),
          List.copyOf(sortedMap.entrySet()),
          List.copyOf(navigableMap.entrySet()),
          List.copyOf(sortedSet),
          List.copyOf(treeSet),
          List.copyOf(deque));
    }
  }

  private static <M extends Map<String, Integer>> M filled(M map) {
    FRUIT.forEach(name -> map.put(name, name.length()));
    return map;
  }

  @Property(tries = 200)
  void declaredOrdersSurviveInCommandsAndSnapshots(@ForAll List<Integer> keys) throws IOException {
    LinkedHashMap<Integer, Long> map = new LinkedHashMap<>();
    keys.forEach(key -> map.put(key, 3L * key));
    Ordered value =
        new Ordered(
            map,
            new LinkedHashSet<>(keys),
            new TreeMap<>(map),
            new ConcurrentSkipListMap<>(map),
            new TreeSet<>(keys),
            new TreeSet<>(keys),
            new ArrayDeque<>(keys));
    Codec<Ordered> codec = Codec.of(Ordered.class);
    assertThat(codec.decode(codec.encode(value)).orders()).isEqualTo(value.orders());
    assertThat(restored(codec, value).orders()).isEqualTo(value.orders());
  }

  @Test
  void aSnapshotKeepsEachDefinedOrder() throws IOException {
    Map<String, Integer> linked = filled(new LinkedHashMap<>());
    Map<String, Integer> ownWrapper =
        new AbstractMap<>() {
          @Override
          public Set<Entry<String, Integer>> entrySet() {
            return linked.entrySet();
          }
        };
    Codec<Plain> derived = Codec.of(Plain.class);
    for (Plain state :
        List.of(
            new Plain(linked, new LinkedHashSet<>(FRUIT)),
            new Plain(filled(new TreeMap<>()), new TreeSet<>(FRUIT).descendingSet()),
            new Plain(filled(new TreeMap<>(Comparator.reverseOrder())), linked.keySet()),
            new Plain(Collections.unmodifiableMap(linked), new CopyOnWriteArraySet<>(FRUIT)),
            new Plain(ownWrapper, Collections.synchronizedSet(new LinkedHashSet<>(FRUIT))))) {
      for (Codec<Plain> codec : List.of(derived, Codec.<Plain>of(derived::write, derived::read))) {
        Plain after = restored(codec, state);
        assertThat(after.map().keySet()).containsExactlyElementsOf(state.map().keySet());
        assertThat(after.set()).containsExactlyElementsOf(state.set());
      }
    }
  }

  enum Priority {
    URGENT,
    NORMAL,
    LOW
  }

  record ByPriority(Map<Priority, Long> map, Set<Priority> set) {}

  @Test
  void aSnapshotKeepsTheOrderOfEnumCollections() throws IOException {
    Map<Priority, Long> map = new EnumMap<>(Priority.class);
    EnumSet.allOf(Priority.class).forEach(priority -> map.put(priority, 1L));
    ByPriority after =
        restored(
            Codec.of(ByPriority.class),
            new ByPriority(Collections.unmodifiableMap(map), EnumSet.allOf(Priority.class)));
    assertThat(after.map().keySet()).containsExactly(Priority.values());
    assertThat(after.set()).containsExactly(Priority.values());
  }

  @Test
  void collectionsWithoutAnOrderStaySortedInASnapshot() throws IOException {
    Map<String, Integer> hash = filled(new HashMap<>());
    for (Plain state :
        List.of(
            new Plain(hash, new HashSet<>(FRUIT)),
            new Plain(Map.copyOf(hash), Set.copyOf(FRUIT)),
            new Plain(new ConcurrentHashMap<>(hash), hash.keySet()),
            new Plain(
                Collections.unmodifiableMap(hash),
                Collections.unmodifiableSet(new HashSet<>(FRUIT))))) {
      Plain after = restored(Codec.of(Plain.class), state);
      assertThat(after.map().keySet()).containsExactly("fig", "kiwi", "pear", "plum", "banana");
      assertThat(after.set()).containsExactly("fig", "kiwi", "pear", "plum", "banana");
    }
  }

  @Test
  void outsideASnapshotTheOrderOfAMapOrSetDoesNotCount() throws IOException {
    Codec<Plain> codec = Codec.of(Plain.class);
    Plain linked = new Plain(filled(new LinkedHashMap<>()), new LinkedHashSet<>(FRUIT));
    Plain hashed = new Plain(filled(new HashMap<>()), new HashSet<>(FRUIT));
    restored(codec, linked); // must leave no mode behind on this thread
    assertThat(codec.encode(linked)).isEqualTo(codec.encode(hashed));

    ByteArrayOutputStream sorted = new ByteArrayOutputStream();
    SnapshotMode.writeSorted(new StateHolder<>(codec, linked).snapshot(), sorted);
    assertThat(sorted.toByteArray()).isEqualTo(new StateHolder<>(codec, hashed).bytes());
  }

  record Nested(
      Map<String, List<String>> lists, Optional<Set<Long>> set, SortedMap<Long, Long> sorted) {}

  @Test
  void aRestoredStateIsModifiableAndACommandIsNot() throws IOException {
    Codec<Nested> codec = Codec.of(Nested.class);
    Nested value = new Nested(Map.of("a", List.of("x")), Optional.of(Set.of(1L)), new TreeMap<>());

    Nested state = restored(codec, value);
    state.lists().get("a").add("y");
    state.lists().put("b", List.of());
    state.set().orElseThrow().add(2L);
    state.sorted().put(1L, 1L);
    assertThat(state.lists()).isEqualTo(Map.of("a", List.of("x", "y"), "b", List.of()));

    Nested command = codec.decode(codec.encode(value));
    for (Runnable change :
        List.<Runnable>of(
            () -> command.lists().get("a").add("y"),
            () -> command.lists().clear(),
            () -> command.set().orElseThrow().add(2L),
            () -> command.sorted().put(1L, 1L))) {
      assertThatThrownBy(change::run).isInstanceOf(UnsupportedOperationException.class);
    }
  }

  record Account(
      long balance,
      @Since(2) List<String> notes,
      @Since(2) Map<String, Long> limits,
      @Since(2) Deque<Long> pending) {}

  record Bank(List<Account> accounts) {}

  private static Account account(String... notes) {
    return new Account(1, List.of(notes), Map.of(), new ArrayDeque<>());
  }

  @Test
  void eachRestoredRecordGetsItsOwnModifiableDefaults() throws IOException {
    Bank bank = restored(Codec.of(Bank.class), new Bank(List.of(account(), account())));
    Account first = bank.accounts().get(0);
    first.notes().add("note");
    first.limits().put("day", 5L);
    first.pending().add(7L);
    Account second = bank.accounts().get(1);
    assertThat(second.notes()).isEmpty();
    assertThat(second.limits()).isEmpty();
    assertThat(second.pending()).isEmpty();
  }

  @Test
  void aSnapshotFailsOnlyForValuesThatItWouldLeaveOut() throws IOException {
    Codec<Bank> codec = Codec.of(Bank.class);
    Account unset = new Account(1, null, Map.of(), new ArrayDeque<>());
    StateHolder<Bank> holder = new StateHolder<>(codec, new Bank(List.of(account(), unset)));
    assertThat(SnapshotMode.write(holder.snapshot(), new ByteArrayOutputStream())).isEmpty();

    holder.state = new Bank(List.of(account(), account("early")));
    assertThatThrownBy(() -> holder.snapshot().writeTo(new ByteArrayOutputStream()))
        .hasMessageContaining("would lose Account.notes, whose");
  }

  record Key(String name, @Since(2) int part) {}

  record Keyed(Map<Key, Long> map, Set<Key> set) {}

  @Test
  void keysWithEqualEncodingsFailTheSnapshot() {
    Map<Key, Long> map = Map.of(new Key("a", 1), 1L, new Key("a", 2), 2L);
    for (Keyed state :
        List.of(
            new Keyed(map, Set.of()),
            new Keyed(new LinkedHashMap<>(map), Set.of()),
            new Keyed(Map.of(), map.keySet()))) {
      assertThatThrownBy(new StateHolder<>(Codec.of(Keyed.class), state)::bytes)
          .isInstanceOf(IOException.class)
          .hasMessageContaining("two keys of the type Key");
    }
  }

  record Token(String name) {
    @Override
    public boolean equals(Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return name.hashCode();
    }
  }

  record ByIdentity(Set<Token> tokens, Set<List<byte[]>> arrays, Set<Duration> durations) {}

  @Test
  void equalKeysThatAreComparedByIdentityFailTheSnapshot() {
    Set<Token> tokens = new LinkedHashSet<>(List.of(new Token("a"), new Token("a")));
    Set<List<byte[]>> arrays =
        new LinkedHashSet<>(List.of(List.of(new byte[1]), List.of(new byte[1])));
    Set<Duration> durations = Collections.newSetFromMap(new IdentityHashMap<>());
    durations.addAll(List.of(Duration.ofDays(1), Duration.ofDays(1)));
    for (ByIdentity state :
        List.of(
            new ByIdentity(tokens, Set.of(), Set.of()),
            new ByIdentity(Set.of(), arrays, Set.of()),
            new ByIdentity(Set.of(), Set.of(), durations))) {
      assertThatThrownBy(() -> restored(Codec.of(ByIdentity.class), state))
          .hasMessageContaining("have the same encoding");
    }
  }

  @Test
  void aSetThatChangesWhileItIsWrittenFailsTheSnapshot() {
    Set<String> growing =
        new CopyOnWriteArraySet<>(FRUIT) {
          @Override
          public Iterator<String> iterator() {
            add("lime");
            return super.iterator();
          }
        };
    assertThatThrownBy(() -> restored(Codec.of(Plain.class), new Plain(Map.of(), growing)))
        .hasMessageContaining("state() must return a copy");
  }

  @Test
  void aMapThatChangesWhileItIsWrittenFailsTheSnapshot() {
    Map<String, Integer> growing =
        new ConcurrentSkipListMap<>(Map.of("a", 1)) {
          @Override
          public Set<Map.Entry<String, Integer>> entrySet() {
            put("b", 2);
            return super.entrySet();
          }
        };
    assertThatThrownBy(
            new StateHolder<>(Codec.of(Plain.class), new Plain(growing, Set.of()))::bytes)
        .hasMessageContaining("state() must return a copy");
  }

  record Ranking(SortedSet<String> names, SortedMap<String, Long> scores) {}

  record Unsortable(SortedSet<Key> keys) {}

  @Test
  void aSortedTypeNeedsTheNaturalOrder() throws IOException {
    Codec<Ranking> codec = Codec.of(Ranking.class);
    for (Ranking own :
        List.of(
            new Ranking(new TreeSet<>(Comparator.reverseOrder()), new TreeMap<>()),
            new Ranking(new TreeSet<>(), new TreeMap<>(String.CASE_INSENSITIVE_ORDER)))) {
      assertThatThrownBy(() -> codec.encode(own)).hasMessageContaining("its own comparator");
    }
    SortedSet<String> natural = new TreeSet<>(Comparator.naturalOrder());
    natural.addAll(FRUIT);
    assertThat(codec.decode(codec.encode(new Ranking(natural, new TreeMap<>()))).names())
        .containsExactlyElementsOf(new ArrayList<>(natural));
    assertThatThrownBy(() -> Codec.of(Unsortable.class))
        .hasMessageContainingAll("Unsortable.keys", "Key is not Comparable");
  }
}
