// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The codecs of the PCollections library's types. Each has the bytes and the shape of a JDK
 * collection, and is converted from that after reading. The types are found by name, so that Balsa
 * does not depend on the library.
 */
@NullMarked
final class PersistentCodecs {
  private static final String PACKAGE = "org.pcollections";

  /** A JDK type, and the static method that converts it. */
  private record Conversion(Class<?> storedAs, String owner, String method, Class<?> parameter) {}

  private PersistentCodecs() {}

  private static @Nullable Conversion conversionTo(Class<?> type) {
    if (!type.getPackageName().equals(PACKAGE)) {
      return null;
    }
    return switch (type.getSimpleName()) {
      case "PSortedMap", "TreePMap" ->
          new Conversion(SortedMap.class, "TreePMap", "fromSortedMap", SortedMap.class);
      case "PSortedSet", "TreePSet" ->
          new Conversion(SortedSet.class, "TreePSet", "fromSortedSet", SortedSet.class);
      case "OrderedPMap" -> new Conversion(LinkedHashMap.class, "OrderedPMap", "from", Map.class);
      case "OrderedPSet" ->
          new Conversion(LinkedHashSet.class, "OrderedPSet", "from", Collection.class);
      case "PMap", "HashPMap" -> new Conversion(Map.class, "HashTreePMap", "from", Map.class);
      case "PSet", "MapPSet" -> new Conversion(Set.class, "HashTreePSet", "from", Collection.class);
      case "PVector", "TreePVector" ->
          new Conversion(List.class, "TreePVector", "from", Collection.class);
      // No PStack: ConsPStack.from is recursive, so a long one could be written but not restored.
      default -> null;
    };
  }

  /** The JDK's counterpart of a persistent collection; any other type itself. */
  static Class<?> storedAs(Class<?> type) {
    Conversion conversion = conversionTo(type);
    return conversion == null ? type : conversion.storedAs;
  }

  /** The codec of a type, given that of its {@link #storedAs}. */
  static Derived adapt(Class<?> type, Derived stored) {
    Conversion conversion = conversionTo(type);
    if (conversion == null) {
      return stored;
    }
    Method factory = factory(type, conversion);
    boolean isHashed = stored.type() == Map.class || stored.type() == Set.class;
    Codec<Object> codec =
        Codec.of(
            (value, out) -> {
              if (isHashed) {
                requireRestorable(value, type, factory.getReturnType());
              }
              stored.codec().write(value, out);
            },
            in -> {
              try {
                return factory.invoke(null, stored.codec().read(in));
              } catch (ReflectiveOperationException e) {
                throw RecordCodec.failure(type, e.getCause() == null ? e : e.getCause());
              }
            });
    return Derived.of(type, codec, stored.shape(), stored.isOneToOne(), stored.parts());
  }

  private static Method factory(Class<?> type, Conversion conversion) {
    try {
      return Class.forName(PACKAGE + "." + conversion.owner, true, type.getClassLoader())
          .getMethod(conversion.method, conversion.parameter);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "cannot derive a codec for %s: %s.%s is missing; use PCollections 4 or 5"
              .formatted(type.getName(), conversion.owner, conversion.method),
          e);
    }
  }

  /** A member that restored an ordered collection as a hashed one would iterate differently. */
  private static void requireRestorable(Object value, Class<?> declared, Class<?> restored)
      throws IOException {
    if (!restored.isInstance(value) && SnapshotMode.isWriting()) {
      throw new IOException(
          "a %s holds a %s, but would be restored as a %s, which has another order; declare the component as %2$s"
              .formatted(
                  declared.getSimpleName(),
                  value.getClass().getSimpleName(),
                  restored.getSimpleName()));
    }
  }
}
