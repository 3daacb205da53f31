// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.shape;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Period;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The values of record components that an encoding leaves out. Part of the stored format. */
@NullMarked
public final class Defaults {
  private static final Map<String, Object> BY_TYPE =
      Map.ofEntries(
          Map.entry("Boolean", false),
          Map.entry("Byte", (byte) 0),
          Map.entry("Short", (short) 0),
          Map.entry("Character", (char) 0),
          Map.entry("Integer", 0),
          Map.entry("Long", 0L),
          Map.entry("Float", 0f),
          Map.entry("Double", 0d),
          Map.entry("BigInteger", BigInteger.ZERO),
          Map.entry("BigDecimal", BigDecimal.ZERO),
          Map.entry("Duration", Duration.ZERO),
          Map.entry("Period", Period.ZERO),
          Map.entry("String", ""),
          Map.entry("byte[]", new byte[0]),
          Map.entry("Optional", Optional.empty()),
          Map.entry("List", List.of()),
          Map.entry("Set", Set.of()),
          Map.entry("Map", Map.of()));

  private Defaults() {}

  /** Null if the type has no default. */
  public static @Nullable Object of(Shape shape) {
    boolean isBuiltIn = shape.kind() == Shape.Kind.SCALAR || shape.kind() == Shape.Kind.CONTAINER;
    return isBuiltIn ? BY_TYPE.get(shape.name()) : null;
  }

  public static boolean isDefault(Object value) {
    return switch (value) {
      case byte[] bytes -> bytes.length == 0;
      case Collection<?> elements -> elements.isEmpty();
      case Map<?, ?> map -> map.isEmpty();
      default -> value.equals(BY_TYPE.get(value.getClass().getSimpleName()));
    };
  }
}
