// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.TypedStateMachine;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds where two objects of a user's classes differ, by reflection, so that a failure can name the
 * field. A differing value is reported before a differing order.
 *
 * <p><b>Threads.</b> The one that owns the objects.
 */
@NullMarked
final class Difference {
  private static final int MAX_DEPTH = 200;
  private static final int MAX_SHOWN = 200;

  /** A path such as {@code waiters[printer]}, and what each object has there. */
  record Place(String path, String expected, String actual, boolean isOrder) {}

  /** Each mutable object of the user's is compared once, which ends cycles. */
  private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

  private final List<String> valuePaths = new ArrayList<>();

  private int depth;
  private @Nullable Place value;
  private @Nullable Place order;
  private boolean isComplete = true;
  private boolean hasReorderedTable;

  private Difference() {}

  /** For a state machine, only the fields of the user's classes count. */
  static Difference between(@Nullable Object expected, @Nullable Object actual) {
    Difference difference = new Difference();
    difference.compare("", expected, actual);
    return difference;
  }

  /** The first differing value, and the first differing order. */
  List<Place> places() {
    return Stream.concat(Stream.ofNullable(value), Stream.ofNullable(order)).toList();
  }

  /** The path of every differing value. */
  List<String> valuePaths() {
    return valuePaths;
  }

  /** The first differing order. */
  @Nullable Place order() {
    return order;
  }

  /** Whether a hash table or heap iterates differently, while no ordered collection does. */
  boolean reordersOnlyTables() {
    return hasReorderedTable && order == null;
  }

  /** False also if a part could not be compared. */
  boolean isNone() {
    return isComplete && places().isEmpty();
  }

  static String show(@Nullable Object object) {
    String text =
        String.valueOf(object != null && object.getClass().isArray() ? elements(object) : object);
    text = text.length() > MAX_SHOWN ? text.substring(0, MAX_SHOWN) + "..." : text;
    return text.replaceAll("\\p{Cntrl}", "?");
  }

  @SuppressWarnings("ReferenceEquality") // a shared object needs no comparison
  private void compare(String path, @Nullable Object expected, @Nullable Object actual) {
    if (expected == actual || (isBuiltInCodec(expected) && isBuiltInCodec(actual))) {
      return;
    }
    if (expected == null || actual == null) {
      onValue(path, expected, actual);
    } else if (depth == MAX_DEPTH) {
      isComplete = false;
    } else if (expected instanceof Record || isOfJdk(expected) || visited.add(expected)) {
      depth++;
      compareParts(path, expected, actual);
      depth--;
    }
  }

  /** It holds no state, and its method handles cannot be compared. */
  private static boolean isBuiltInCodec(@Nullable Object object) {
    return object instanceof Codec<?>
        && object.getClass().getPackageName().equals(Codec.class.getPackageName());
  }

  private void compareParts(String path, Object expected, Object actual) {
    if (expected instanceof Map<?, ?> one && actual instanceof Map<?, ?> other) {
      compareKeys(path, one.keySet(), other.keySet(), hasOrder(one, one.keySet()));
      if (one.keySet().equals(other.keySet())) {
        // Copied, because get changes a map that is in access order.
        Map<?, ?> copy = new LinkedHashMap<>(other);
        one.forEach((key, part) -> compare(path + "[" + show(key) + "]", part, copy.get(key)));
      }
    } else if (expected instanceof Set<?> one && actual instanceof Set<?> other) {
      compareKeys(path, one, other, hasOrder(one, one));
    } else if (expected instanceof Collection<?> one && actual instanceof Collection<?> other) {
      compareLists(
          path, new ArrayList<>(one), new ArrayList<>(other), one instanceof PriorityQueue);
    } else if (expected instanceof Optional<?> one && actual instanceof Optional<?> other) {
      compare(path, one.orElse(null), other.orElse(null));
    } else if (expected instanceof AtomicReference<?> one
        && actual instanceof AtomicReference<?> other) {
      compare(path, one.get(), other.get());
    } else if (!expected.getClass().equals(actual.getClass())) {
      onValue(path, expected, actual);
    } else if (expected.getClass().isArray()) {
      compareLists(path, elements(expected), elements(actual), false);
    } else if (expected instanceof Number
        || expected instanceof CharSequence
        || expected instanceof AtomicBoolean
        || expected instanceof BitSet) {
      // By text, because AtomicLong and StringBuilder do not define equals.
      if (!expected.toString().equals(actual.toString())) {
        onValue(path, expected, actual);
      }
    } else if ((expected instanceof Comparable<?> && isOfJdk(expected) && !expected.equals(actual))
        || expected instanceof Enum<?>) {
      onValue(path, expected, actual);
    } else if (isOfJdk(expected)) {
      isComplete &= expected.equals(actual);
    } else {
      compareFields(path, expected, actual);
    }
  }

  private static boolean hasOrder(Object collection, Set<?> keys) {
    // OrderedPMap and OrderedPSet do not report their order.
    return keys.spliterator().hasCharacteristics(Spliterator.ORDERED)
        || collection.getClass().getName().startsWith("org.pcollections.Ordered");
  }

  private void compareKeys(String path, Set<?> expected, Set<?> actual, boolean hasOrder) {
    if (!expected.equals(actual)) {
      onValue(path, expected, actual);
    } else if (!new ArrayList<>(expected).equals(new ArrayList<>(actual))) {
      onPermutation(path, expected, actual, hasOrder);
    }
  }

  private void compareLists(String path, List<?> expected, List<?> actual, boolean isHeap) {
    if (expected.size() != actual.size()) {
      onValue(path, expected, actual);
    } else if (!expected.equals(actual) && isPermutation(expected, actual)) {
      onPermutation(path, expected, actual, !isHeap);
    } else {
      for (int i = 0; i < expected.size(); i++) {
        compare(path + "[" + i + "]", expected.get(i), actual.get(i));
      }
    }
  }

  private static boolean isPermutation(List<?> expected, List<?> actual) {
    List<?> left = new ArrayList<>(actual);
    return expected.stream().allMatch(left::remove);
  }

  private void compareFields(String path, Object expected, Object actual) {
    for (Class<?> type = expected.getClass();
        type != null && type != TypedStateMachine.class;
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (Modifier.isStatic(field.getModifiers()) || field.isSynthetic()) {
          continue;
        }
        if (Modifier.isTransient(field.getModifiers())) {
          isComplete = false; // the user says that it is not replicated
          continue;
        }
        try {
          var _ = field.trySetAccessible(); // if not, get throws
          String name = path.isEmpty() ? field.getName() : path + "." + field.getName();
          compare(name, field.get(expected), field.get(actual));
        } catch (IllegalAccessException e) {
          isComplete = false;
        }
      }
    }
  }

  private static boolean isOfJdk(Object object) {
    return object.getClass().getName().startsWith("java.");
  }

  private static List<?> elements(Object array) {
    List<@Nullable Object> elements = new ArrayList<>();
    for (int i = 0; i < Array.getLength(array); i++) {
      elements.add(Array.get(array, i));
    }
    return elements;
  }

  private void onValue(String path, @Nullable Object expected, @Nullable Object actual) {
    valuePaths.add(path);
    if (value == null) {
      value = new Place(path, show(expected), show(actual), false);
    }
  }

  private void onPermutation(String path, Object expected, Object actual, boolean hasOrder) {
    if (!hasOrder) {
      hasReorderedTable = true;
    } else if (order == null) {
      order = new Place(path, show(expected), show(actual), true);
    }
  }
}
