// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/** Random values of the types that have derived codecs. A seed gives equal values in every JVM. */
final class RandomValues {
  private static final List<String> PIECES =
      List.of("a", "b", "?", "\0", "customer/", "é", "€", "😀", Character.toString(0xFFFD));

  private final Random random;
  private final Set<Type> collidingKeys;

  /**
   * {@code collidingKeys} are the types whose encodings may be equal. The last such key of a map
   * wins, so they are never put into a hash table, whose order differs between JVMs.
   */
  RandomValues(Random random, Set<Type> collidingKeys) {
    this.random = random;
    this.collidingKeys = collidingKeys;
  }

  <T> T next(Class<T> type) throws ReflectiveOperationException {
    return type.cast(value(type, random.nextInt(100) == 0 ? 3000 : 8));
  }

  /** Text with surrogates in any order. */
  String maybeMalformedText() {
    return text(List.of("a", Character.toString(0xD83D), Character.toString(0xDE00)));
  }

  private Object value(Type type, int sizeBound) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType generic) {
      return container(generic, random.nextInt(sizeBound));
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isEnum()) {
      return oneOf(List.of(plain.getEnumConstants()));
    } else if (plain.isSealed()) {
      return value(oneOf(List.of(plain.getPermittedSubclasses())), sizeBound);
    } else if (!plain.isRecord()) {
      return scalar(plain);
    }
    List<Object> components = new ArrayList<>();
    for (RecordComponent component : plain.getRecordComponents()) {
      components.add(value(component.getGenericType(), sizeBound));
    }
    return plain.getDeclaredConstructors()[0].newInstance(components.toArray());
  }

  private Object container(ParameterizedType type, int size) throws ReflectiveOperationException {
    Type[] arguments = type.getActualTypeArguments();
    List<Object> list = new ArrayList<>();
    Map<Object, Object> map = new LinkedHashMap<>();
    for (int i = 0; i < size; i++) {
      list.add(value(arguments[0], 4));
      map.put(list.get(i), arguments.length == 2 ? value(arguments[1], 4) : "");
    }
    return switch (((Class<?>) type.getRawType()).getSimpleName()) {
      case "Optional" -> list.stream().findFirst();
      case "List" -> list;
      case "Deque" -> new ArrayDeque<>(list);
      case "LinkedHashSet" -> new LinkedHashSet<>(list);
      case "SortedSet" -> new TreeSet<>(list);
      case "Set" -> oneOf(List.of(map.keySet(), new HashSet<>(list), Set.copyOf(list)));
      case "LinkedHashMap" -> map;
      case "SortedMap" -> new TreeMap<>(map);
      case "Map" -> collidingKeys.contains(arguments[0]) ? map : anyMap(map);
      default -> throw new IllegalArgumentException(type.getTypeName());
    };
  }

  private Map<Object, Object> anyMap(Map<Object, Object> linked) {
    return switch (random.nextInt(6)) {
      case 0 -> new HashMap<>(linked);
      case 1 -> new ConcurrentHashMap<>(linked);
      case 2 -> Map.copyOf(linked);
      case 3 -> Collections.unmodifiableMap(new HashMap<>(linked));
      case 4 -> Collections.unmodifiableMap(linked);
      default -> linked;
    };
  }

  private Object scalar(Class<?> type) {
    // Zero is the default of a component, and small numbers share their first bytes.
    long number = random.nextInt(4) == 0 ? 0 : random.nextLong() >> random.nextInt(Long.SIZE);
    int nanos = random.nextInt(1_000_000_000);
    return switch (type.getSimpleName()) {
      case "boolean" -> number > 0;
      case "byte" -> (byte) number;
      case "short" -> (short) number;
      case "char" -> (char) number;
      case "int", "Integer" -> (int) number;
      case "long", "Long" -> number;
      case "float" -> Float.intBitsToFloat((int) number);
      case "double" -> Double.longBitsToDouble(number);
      case "BigInteger" -> BigInteger.valueOf(number).pow(3);
      case "BigDecimal" -> BigDecimal.valueOf(number, random.nextInt(-5, 5));
      case "String" -> text(PIECES).repeat(random.nextInt(2000) == 0 ? 2000 : 1);
      case "byte[]" -> text(PIECES).getBytes(StandardCharsets.UTF_8);
      case "UUID" -> new UUID(number, random.nextLong());
      case "Instant" -> Instant.ofEpochSecond(number % 4_000_000_000L, nanos);
      case "Duration" -> Duration.ofSeconds(number, nanos);
      case "LocalDate" -> LocalDate.ofEpochDay(number % 4_000_000_000L);
      case "LocalTime" -> LocalTime.MIDNIGHT.plusNanos(number);
      case "LocalDateTime" ->
          LocalDateTime.ofEpochSecond(number % 4_000_000_000L, nanos, ZoneOffset.UTC);
      default -> throw new IllegalArgumentException(type.getName());
    };
  }

  private String text(List<String> pieces) {
    StringBuilder text = new StringBuilder();
    for (int left = random.nextInt(7); left > 0; left--) {
      text.append(oneOf(pieces));
    }
    return text.toString();
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
