// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Prints a user's value so that equal contents give equal text, also where {@code equals} or {@code
 * toString} uses identity, as for a record with an array. Sets and maps are sorted.
 */
@NullMarked
public final class Values {
  private static final ClassValue<Optional<List<Field>>> FIELDS =
      new ClassValue<>() {
        @Override
        protected Optional<List<Field>> computeValue(Class<?> type) {
          return readableFields(type);
        }
      };

  /** The objects that enclose the one being printed. */
  private final Set<Object> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());

  private Values() {}

  /** The whole value as one text. */
  public static String text(@Nullable Object value) {
    return new Values().print(value);
  }

  /** A record's component; null also if the record's module hides it. */
  public static @Nullable Object component(Object record, String name) {
    for (Field field : FIELDS.get(record.getClass()).orElse(List.of())) {
      if (field.getName().equals(name)) {
        return read(field, record);
      }
    }
    return null;
  }

  /** A line for each component of a record and each element of a collection, with its path. */
  static String lines(String name, @Nullable Object value) {
    List<String> lines = new ArrayList<>();
    new Values().addLines(name, value, lines);
    return String.join("\n", lines);
  }

  private void addLines(String path, @Nullable Object value, List<String> lines) {
    switch (value) {
      case Record record when FIELDS.get(record.getClass()).isPresent() -> {
        for (Field field : FIELDS.get(record.getClass()).orElseThrow()) {
          addLines(path + "." + field.getName(), read(field, record), lines);
        }
      }
      case Map<?, ?> map -> addLines(path, map.entrySet(), lines);
      case Collection<?> collection -> {
        List<String> elements = elements(collection);
        for (int i = 0; i < elements.size(); i++) {
          lines.add(path + (isUnordered(collection) ? ": " : "[" + i + "]: ") + elements.get(i));
        }
      }
      case null, default -> lines.add(path + ": " + print(value));
    }
  }

  private String print(@Nullable Object value) {
    if (value == null || value instanceof Number || value instanceof Enum) {
      return String.valueOf(value);
    }
    if (value instanceof CharSequence) {
      return "\"" + value + "\"";
    }
    if (!enclosing.add(value)) {
      return "(cycle)";
    }
    String text = printContent(value);
    enclosing.remove(value);
    return text;
  }

  private String printContent(Object value) {
    if (value instanceof byte[] bytes) {
      return "0x" + HexFormat.of().formatHex(bytes);
    }
    if (value instanceof ByteBuffer buffer) {
      byte[] bytes = new byte[buffer.remaining()];
      buffer.duplicate().get(bytes);
      return printContent(bytes);
    }
    if (value.getClass().isArray()) {
      return IntStream.range(0, Array.getLength(value))
          .mapToObj(i -> print(Array.get(value, i)))
          .toList()
          .toString();
    }
    if (value instanceof Map<?, ?> map) {
      return "{" + String.join(", ", elements(map.entrySet())) + "}";
    }
    if (value instanceof Collection<?> collection) {
      return elements(collection).toString();
    }
    if (value instanceof Map.Entry<?, ?> entry) {
      return print(entry.getKey()) + "=" + print(entry.getValue());
    }
    if (value instanceof Optional<?> optional) {
      return optional.map(inner -> "Optional[" + print(inner) + "]").orElse("Optional.empty");
    }
    List<Field> fields = FIELDS.get(value.getClass()).orElse(null);
    return fields == null
        ? value.toString()
        : value.getClass().getSimpleName()
            + fields.stream().map(each -> each.getName() + "=" + print(read(each, value))).toList();
  }

  private List<String> elements(Collection<?> collection) {
    Stream<String> texts = collection.stream().map(this::print);
    return (isUnordered(collection) ? texts.sorted() : texts).toList();
  }

  private static boolean isUnordered(Collection<?> collection) {
    return collection instanceof Set || collection instanceof PriorityQueue;
  }

  /** Empty for a class that prints itself, and for one whose module hides its fields. */
  private static Optional<List<Field>> readableFields(Class<?> type) {
    if (!type.isRecord() && overridesToString(type)) {
      return Optional.empty();
    }
    Stream<Field> declared =
        Stream.<Class<?>>iterate(type, each -> each != null, Class::getSuperclass)
            .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
            .filter(field -> !field.isSynthetic())
            .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
    List<Field> fields =
        (type.isRecord() ? declared : declared.sorted(Comparator.comparing(Field::getName)))
            .toList();
    return fields.stream().allMatch(Field::trySetAccessible)
        ? Optional.of(fields)
        : Optional.empty();
  }

  private static boolean overridesToString(Class<?> type) {
    try {
      return type.getMethod("toString").getDeclaringClass() != Object.class;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  private static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
