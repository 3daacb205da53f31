// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the collections of one declared type. That type and the {@link SnapshotMode} decide the
 * order. The elements of a list or set count as its keys. Immutable.
 */
@NullMarked
final class CollectionWriter {
  /** The classes of {@code Set.of}, {@code Map.of} and {@code copyOf}. */
  private static final ClassValue<Boolean> IS_IMMUTABLE =
      nestedIn(Set.of(Set.of().getClass().getNestHost()));

  private static final ClassValue<Boolean> IS_OF_HASH_TABLE =
      nestedIn(
          Set.of(HashMap.class, ConcurrentHashMap.class, IdentityHashMap.class, WeakHashMap.class));

  /** Declared as {@code Set} or {@code Map} or their hash tables, which promise no order. */
  private final boolean isPlain;

  private final boolean isSorted;
  private final Derived keys;
  private final int newestKeyComponent;

  CollectionWriter(Class<?> type, Derived keys) {
    this.isPlain = CollectionCodecs.isUnordered(type);
    this.isSorted = CollectionCodecs.isSorted(type);
    this.keys = keys;
    this.newestKeyComponent = keys.shape().newestComponent();
  }

  void writeSequence(Collection<Object> elements, DataOutputStream out) throws IOException {
    int left = elements.size();
    out.writeInt(left);
    for (Object element : elements) {
      writeKey(element, out);
      left--;
    }
    requireUnchanged(left, "list or set");
  }

  void writeSet(Set<Object> set, DataOutputStream out) throws IOException {
    if (isSorted) {
      requireNaturalOrder(((SortedSet<?>) set).comparator());
    }
    if (isPlain && out instanceof StateHasher hasher) {
      out.writeInt(set.size());
      hasher.writeUnordered(set, this::writeKey);
    } else if (isPlain && !keepsOrder(set, set)) {
      SortedKeys sorted = sort(set);
      requireDistinct(sorted);
      out.writeInt(sorted.size());
      for (int rank = 0; rank < sorted.size(); rank++) {
        sorted.write(rank, out);
      }
    } else {
      if (needsDuplicateCheck()) {
        requireDistinct(sort(set));
      }
      writeSequence(set, out);
    }
  }

  void writeMap(Map<Object, Object> map, Codec<Object> values, DataOutputStream out)
      throws IOException {
    if (isSorted) {
      requireNaturalOrder(((SortedMap<?, ?>) map).comparator());
    }
    if (isPlain && out instanceof StateHasher hasher) {
      out.writeInt(map.size());
      hasher.writeUnordered(map.entrySet(), (entry, to) -> writeEntry(entry, values, to));
    } else if (isPlain && !keepsOrder(map, map.keySet())) {
      writeByEncodedKey(map, values, out);
    } else {
      if (needsDuplicateCheck()) {
        requireDistinct(sort(map.keySet()));
      }
      writeInOrder(map, values, out);
    }
  }

  private void writeInOrder(Map<Object, Object> map, Codec<Object> values, DataOutputStream out)
      throws IOException {
    int left = map.size();
    out.writeInt(left);
    for (Map.Entry<Object, Object> entry : map.entrySet()) {
      writeEntry(entry, values, out);
      left--;
    }
    requireUnchanged(left, "map");
  }

  private void writeByEncodedKey(
      Map<Object, Object> map, Codec<Object> values, DataOutputStream out) throws IOException {
    SortedKeys sorted = new SortedKeys(keys.codec(), map.size());
    List<Object> valuesByIndex = new ArrayList<>(map.size());
    for (Map.Entry<Object, Object> entry : map.entrySet()) {
      sorted.add(nonNull(entry.getKey()));
      valuesByIndex.add(nonNull(entry.getValue()));
    }
    sorted.sort();
    requireDistinct(sorted);
    out.writeInt(sorted.distinctCount());
    for (int rank = 0; rank < sorted.size(); rank++) {
      // In a command or result, the last of the keys with one encoding wins.
      if (!sorted.equalsNext(rank)) {
        sorted.write(rank, out);
        values.write(valuesByIndex.get(sorted.indexAt(rank)), out);
      }
    }
  }

  private void writeKey(@Nullable Object key, DataOutputStream out) throws IOException {
    keys.codec().write(nonNull(key), out);
  }

  private void writeEntry(
      Map.Entry<Object, Object> entry, Codec<Object> values, DataOutputStream out)
      throws IOException {
    writeKey(entry.getKey(), out);
    values.write(nonNull(entry.getValue()), out);
  }

  private SortedKeys sort(Set<Object> set) throws IOException {
    SortedKeys sorted = new SortedKeys(keys.codec(), set.size());
    for (Object key : set) {
      sorted.add(nonNull(key));
    }
    sorted.sort();
    return sorted;
  }

  /**
   * Whether a plain {@code Set} or {@code Map} is written as it iterates. A retry must have the
   * same bytes, so commands and results never are. A snapshot is, unless the collection is known to
   * have no order: that differs between JVMs, and would keep a simulation's seed from replaying.
   */
  private static boolean keepsOrder(Object collection, Set<Object> keys) {
    if (!SnapshotMode.keepsOrder()) {
      return false;
    }
    // The JDK's wrappers return the spliterator of what they wrap. Linked types have their own.
    return keys.size() < 2
        || !(IS_IMMUTABLE.get(collection.getClass())
            || IS_OF_HASH_TABLE.get(keys.spliterator().getClass()));
  }

  /** Cached, because {@code getNestHost} is a native call. */
  private static ClassValue<Boolean> nestedIn(Set<Class<?>> hosts) {
    return new ClassValue<>() {
      @Override
      protected Boolean computeValue(Class<?> type) {
        return hosts.contains(type.getNestHost());
      }
    };
  }

  private boolean needsDuplicateCheck() {
    boolean losesComponents = newestKeyComponent > 1 && newestKeyComponent > Encoding.version();
    return (!keys.isOneToOne() || losesComponents) && SnapshotMode.isWriting();
  }

  /**
   * A member that restored the snapshot would have one entry where the others have two. Only a
   * snapshot fails: a stored result must be encoded as earlier releases encode it.
   */
  private void requireDistinct(SortedKeys sorted) throws IOException {
    if (sorted.distinctCount() < sorted.size() && SnapshotMode.isWriting()) {
      throw new IOException(
          "two keys of the type %s in one map or set have the same encoding. They may hold equal arrays, or differ only in a @Since component before the raise; use keys that are equal when their encodings are"
              .formatted(keys.type().getSimpleName()));
    }
  }

  /** A concurrent collection does not throw when it is changed, and a wrong count is unreadable. */
  private static void requireUnchanged(int unwritten, String kind) throws IOException {
    if (unwritten != 0) {
      throw new IOException(
          "a " + kind + " changed while it was encoded; state() must return a copy");
    }
  }

  /** The comparator is not stored, so the decoded collection would have another order. */
  private static void requireNaturalOrder(@Nullable Comparator<?> comparator) throws IOException {
    if (comparator != null && !comparator.equals(Comparator.naturalOrder())) {
      throw new IOException(
          "a sorted map or set has its own comparator, which cannot be stored; make its keys Comparable, or declare a LinkedHashMap or LinkedHashSet and sort it again after decoding");
    }
  }

  private static Object nonNull(@Nullable Object element) {
    if (element == null) {
      throw new IllegalArgumentException(
          "a list, set or map contains null; use Optional for a value that may be absent");
    }
    return element;
  }
}
