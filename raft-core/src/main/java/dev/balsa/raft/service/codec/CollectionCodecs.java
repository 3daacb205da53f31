// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The codecs of the JDK's collections. Each is a count and then the elements or pairs, and is read
 * in the stored order. {@link CollectionWriter} decides the order of writing.
 */
@NullMarked
final class CollectionCodecs {
  /** The names in shapes, which are stored. Types that decode to the same order share one. */
  private static final Map<Class<?>, String> NAMES =
      Map.ofEntries(
          Map.entry(List.class, "List"),
          Map.entry(ArrayList.class, "List"),
          Map.entry(Deque.class, "Deque"),
          Map.entry(ArrayDeque.class, "Deque"),
          Map.entry(Set.class, "Set"),
          Map.entry(HashSet.class, "Set"),
          Map.entry(EnumSet.class, "EnumSet"),
          Map.entry(LinkedHashSet.class, "LinkedHashSet"),
          Map.entry(SortedSet.class, "SortedSet"),
          Map.entry(NavigableSet.class, "SortedSet"),
          Map.entry(TreeSet.class, "SortedSet"),
          Map.entry(Map.class, "Map"),
          Map.entry(HashMap.class, "Map"),
          Map.entry(EnumMap.class, "EnumMap"),
          Map.entry(LinkedHashMap.class, "LinkedHashMap"),
          Map.entry(SortedMap.class, "SortedMap"),
          Map.entry(NavigableMap.class, "SortedMap"),
          Map.entry(TreeMap.class, "SortedMap"));

  /** Not by ordinal, so that reordering an enum's constants changes no bytes. */
  private static final Comparator<Object> BY_NAME =
      Comparator.comparing(constant -> ((Enum<?>) constant).name());

  private CollectionCodecs() {}

  /** The name in a shape, or null if the type is not a supported collection. */
  static @Nullable String nameOf(Class<?> type) {
    return NAMES.get(type);
  }

  static boolean isUnordered(Class<?> type) {
    return "Set".equals(nameOf(type)) || "Map".equals(nameOf(type));
  }

  static boolean isSorted(Class<?> type) {
    return SortedSet.class.isAssignableFrom(type) || SortedMap.class.isAssignableFrom(type);
  }

  /** The codec of a type that {@link #nameOf} knows, given those of its type arguments. */
  static Codec<?> of(Class<?> type, List<Derived> arguments) {
    CollectionWriter writer = new CollectionWriter(type, arguments.get(0));
    Codec<Object> first = arguments.get(0).codec();
    if (type == EnumSet.class) {
      return enumSet(writer, arguments.get(0));
    } else if (type == EnumMap.class) {
      return enumMap(writer, arguments.get(0), arguments.get(1).codec());
    } else if (Map.class.isAssignableFrom(type)) {
      return map(type, writer, first, arguments.get(1).codec());
    }
    return Set.class.isAssignableFrom(type)
        ? set(type, writer, first)
        : sequence(type, writer, first);
  }

  private static Codec<Collection<Object>> sequence(
      Class<?> type, CollectionWriter writer, Codec<Object> element) {
    return Codec.of(
        writer::writeSequence,
        in -> {
          if (!List.class.isAssignableFrom(type)) {
            return readInto(new ArrayDeque<>(), element, in);
          }
          List<Object> list = readInto(new ArrayList<>(), element, in);
          return isReadOnly(type) ? Collections.unmodifiableList(list) : list;
        });
  }

  private static Codec<Set<Object>> set(
      Class<?> type, CollectionWriter writer, Codec<Object> element) {
    boolean isSorted = isSorted(type);
    return Codec.of(
        writer::writeSet,
        in -> {
          if (isSorted) {
            NavigableSet<Object> set = readInto(new TreeSet<>(), element, in);
            return isReadOnly(type) ? Collections.unmodifiableNavigableSet(set) : set;
          }
          Set<Object> set = readInto(new LinkedHashSet<>(), element, in);
          return isReadOnly(type) ? Collections.unmodifiableSet(set) : set;
        });
  }

  private static Codec<Map<Object, Object>> map(
      Class<?> type, CollectionWriter writer, Codec<Object> keys, Codec<Object> values) {
    boolean isSorted = isSorted(type);
    return Codec.of(
        (map, out) -> writer.writeMap(map, values, out),
        in -> {
          if (isSorted) {
            NavigableMap<Object, Object> map = readInto(new TreeMap<>(), keys, values, in);
            return isReadOnly(type) ? Collections.unmodifiableNavigableMap(map) : map;
          }
          Map<Object, Object> map = readInto(new LinkedHashMap<>(), keys, values, in);
          return isReadOnly(type) ? Collections.unmodifiableMap(map) : map;
        });
  }

  @SuppressWarnings({"unchecked", "rawtypes"}) // the enum is known only at run time
  private static Codec<Set<Object>> enumSet(CollectionWriter writer, Derived element) {
    return Codec.of(
        (set, out) -> {
          Set<Object> sorted = new TreeSet<>(BY_NAME);
          sorted.addAll(set);
          writer.writeSet(sorted, out);
        },
        in -> readInto((Set<Object>) EnumSet.noneOf((Class) element.type()), element.codec(), in));
  }

  @SuppressWarnings({"unchecked", "rawtypes"}) // the enum is known only at run time
  private static Codec<Map<Object, Object>> enumMap(
      CollectionWriter writer, Derived keys, Codec<Object> values) {
    return Codec.of(
        (map, out) -> {
          Map<Object, Object> sorted = new TreeMap<>(BY_NAME);
          sorted.putAll(map);
          writer.writeMap(sorted, values, out);
        },
        in -> readInto((Map<Object, Object>) new EnumMap(keys.type()), keys.codec(), values, in));
  }

  /** A class has no unmodifiable view. */
  private static boolean isReadOnly(Class<?> type) {
    return type.isInterface() && !SnapshotMode.isRestoring();
  }

  // The collections are not presized: the count may be corrupt.
  private static <T extends Collection<Object>> T readInto(
      T collection, Codec<Object> element, DataInputStream in) throws IOException {
    for (int left = Encoding.readCount(in); left > 0; left--) {
      collection.add(element.read(in));
    }
    return collection;
  }

  private static <T extends Map<Object, Object>> T readInto(
      T map, Codec<Object> keys, Codec<Object> values, DataInputStream in) throws IOException {
    for (int left = Encoding.readCount(in); left > 0; left--) {
      map.put(keys.read(in), values.read(in));
    }
    return map;
  }
}
