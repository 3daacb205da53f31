// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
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
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The codecs of the JDK's collections. Each is a count and then the elements or pairs, and is read
 * in the stored order. The declared type and the {@link SnapshotMode} decide the order of writing.
 */
@NullMarked
final class CollectionCodecs {
  /** The names in shapes, which are stored. Types that decode to the same order share one. */
  private static final Map<Class<?>, String> NAMES =
      Map.ofEntries(
          Map.entry(List.class, "List"),
          Map.entry(Deque.class, "Deque"),
          Map.entry(ArrayDeque.class, "Deque"),
          Map.entry(Set.class, "Set"),
          Map.entry(LinkedHashSet.class, "LinkedHashSet"),
          Map.entry(SortedSet.class, "SortedSet"),
          Map.entry(NavigableSet.class, "SortedSet"),
          Map.entry(TreeSet.class, "SortedSet"),
          Map.entry(Map.class, "Map"),
          Map.entry(LinkedHashMap.class, "LinkedHashMap"),
          Map.entry(SortedMap.class, "SortedMap"),
          Map.entry(NavigableMap.class, "SortedMap"),
          Map.entry(TreeMap.class, "SortedMap"));

  /** The class that encloses those of {@code Set.of}, {@code Map.of} and {@code copyOf}. */
  private static final Class<?> IMMUTABLE = Set.of().getClass().getNestHost();

  private static final Set<Class<?>> HASH_TABLES =
      Set.of(HashMap.class, ConcurrentHashMap.class, IdentityHashMap.class, WeakHashMap.class);

  private CollectionCodecs() {}

  /** The name in a shape, or null if the type is not a supported collection. */
  static @Nullable String nameOf(Class<?> type) {
    return NAMES.get(type);
  }

  static boolean isSorted(Class<?> type) {
    return SortedSet.class.isAssignableFrom(type) || SortedMap.class.isAssignableFrom(type);
  }

  /** The codec of a type that {@link #nameOf} knows, given those of its type arguments. */
  static Codec<?> of(Class<?> type, List<Codec<Object>> arguments) {
    if (Map.class.isAssignableFrom(type)) {
      return map(type, arguments.get(0), arguments.get(1));
    }
    return Set.class.isAssignableFrom(type)
        ? set(type, arguments.get(0))
        : sequence(type, arguments.get(0));
  }

  private static Codec<Collection<Object>> sequence(Class<?> type, Codec<Object> element) {
    return Codec.of(
        (values, out) -> {
          out.writeInt(values.size());
          for (Object value : values) {
            element.write(nonNull(value), out);
          }
        },
        in -> {
          if (type != List.class) {
            return readInto(new ArrayDeque<>(), element, in);
          }
          List<Object> list = readInto(new ArrayList<>(), element, in);
          return isReadOnly(type) ? Collections.unmodifiableList(list) : list;
        });
  }

  private static Codec<Set<Object>> set(Class<?> type, Codec<Object> element) {
    boolean isSorted = isSorted(type);
    return Codec.of(
        (set, out) -> {
          if (isSorted) {
            requireNaturalOrder(((SortedSet<?>) set).comparator());
          }
          KeyEncoder encoder = new KeyEncoder(element);
          List<byte[]> encoded = new ArrayList<>();
          for (Object value : set) {
            encoded.add(encoder.encode(value));
          }
          if (type == Set.class && !keepsOrder(set, set)) {
            encoded.sort(Arrays::compareUnsigned);
          }
          out.writeInt(encoded.size());
          for (byte[] bytes : encoded) {
            out.write(bytes);
          }
        },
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
      Class<?> type, Codec<Object> keys, Codec<Object> values) {
    boolean isSorted = isSorted(type);
    return Codec.of(
        (map, out) -> {
          if (isSorted) {
            requireNaturalOrder(((SortedMap<?, ?>) map).comparator());
          }
          if (type == Map.class && !keepsOrder(map, map.keySet())) {
            writeByEncodedKey(map, new KeyEncoder(keys), values, out);
          } else {
            writeInOrder(map, new KeyEncoder(keys), values, out);
          }
        },
        in -> {
          if (isSorted) {
            NavigableMap<Object, Object> map = readInto(new TreeMap<>(), keys, values, in);
            return isReadOnly(type) ? Collections.unmodifiableNavigableMap(map) : map;
          }
          Map<Object, Object> map = readInto(new LinkedHashMap<>(), keys, values, in);
          return isReadOnly(type) ? Collections.unmodifiableMap(map) : map;
        });
  }

  private static void writeInOrder(
      Map<Object, Object> map, KeyEncoder keys, Codec<Object> values, DataOutputStream out)
      throws IOException {
    int count = map.size();
    out.writeInt(count);
    for (Map.Entry<Object, Object> entry : map.entrySet()) {
      out.write(keys.encode(entry.getKey()));
      values.write(nonNull(entry.getValue()), out);
      count--;
    }
    // A concurrent map does not throw when it is changed, and a wrong count could not be read back.
    if (count != 0) {
      throw new IOException("a map changed while it was encoded; state() must return a copy");
    }
  }

  private static void writeByEncodedKey(
      Map<Object, Object> map, KeyEncoder keys, Codec<Object> values, DataOutputStream out)
      throws IOException {
    Map<byte[], Object> sorted = new TreeMap<>(Arrays::compareUnsigned);
    for (Map.Entry<Object, Object> entry : map.entrySet()) {
      sorted.put(keys.encode(entry.getKey()), nonNull(entry.getValue()));
    }
    out.writeInt(sorted.size());
    for (Map.Entry<byte[], Object> entry : sorted.entrySet()) {
      out.write(entry.getKey());
      values.write(entry.getValue(), out);
    }
  }

  /**
   * Whether a plain {@code Set} or {@code Map} is written as it iterates. A retry must have the
   * same bytes, so commands and results never are. A snapshot is, unless the collection is known to
   * have no order: that differs between JVMs, and would keep a simulation's seed from replaying.
   */
  private static boolean keepsOrder(Object collection, Set<Object> keys) {
    // The JDK's wrappers return the spliterator of what they wrap. Linked types have their own.
    return SnapshotMode.keepsOrder()
        && collection.getClass().getNestHost() != IMMUTABLE
        && !HASH_TABLES.contains(keys.spliterator().getClass().getNestHost());
  }

  /** The comparator is not stored, so the decoded collection would have another order. */
  private static void requireNaturalOrder(@Nullable Comparator<?> comparator) throws IOException {
    if (comparator != null && !comparator.equals(Comparator.naturalOrder())) {
      throw new IOException(
          "a sorted map or set has its own comparator, which cannot be stored; make its keys Comparable, or declare a LinkedHashMap or LinkedHashSet and sort it again after decoding");
    }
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

  private static Object nonNull(@Nullable Object element) {
    if (element == null) {
      throw new IllegalArgumentException(
          "a list, set or map contains null; use Optional for a value that may be absent");
    }
    return element;
  }

  /** Encodes the keys of one map, or the elements of one set. */
  private static final class KeyEncoder {
    private final Codec<Object> codec;

    /** Only for a snapshot: a stored result must be encoded as earlier releases encode it. */
    private final @Nullable Set<ByteBuffer> seen =
        SnapshotMode.isWriting() ? new HashSet<>() : null;

    KeyEncoder(Codec<Object> codec) {
      this.codec = codec;
    }

    byte[] encode(@Nullable Object key) throws IOException {
      Object value = nonNull(key);
      byte[] bytes = codec.encode(value);
      // A member that restored the snapshot would have one entry where the others have two.
      if (seen != null && !seen.add(ByteBuffer.wrap(bytes))) {
        throw new IOException(
            "two keys of the type %s in one map or set have the same encoding. They may hold equal arrays, or differ only in a @Since component before the raise; use keys that are equal when their encodings are"
                .formatted(value.getClass().getSimpleName()));
      }
      return bytes;
    }
  }
}
