// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Explains why a type has no derived codec, and what to declare in its place. */
@NullMarked
final class UnsupportedTypes {
  private static final String JDK_DATA =
      "decoding it depends on the JDK's %s, which can differ between members; use %s";

  private UnsupportedTypes() {}

  static String explain(Type type) {
    Type raw = type instanceof ParameterizedType generic ? generic.getRawType() : type;
    return switch (raw.getTypeName()) {
      case "java.time.ZonedDateTime", "java.util.Calendar", "java.util.GregorianCalendar" ->
          JDK_DATA.formatted("time zone rules", "OffsetDateTime or Instant");
      case "java.time.ZoneId", "java.util.TimeZone" ->
          JDK_DATA.formatted("time zone rules", "ZoneOffset, or the zone's id as a String");
      case "java.util.Currency" -> JDK_DATA.formatted("currency list", "its code as a String");
      case "java.util.Locale" -> JDK_DATA.formatted("language codes", "its tag as a String");
      case "java.util.Date", "java.sql.Date", "java.sql.Time", "java.sql.Timestamp" ->
          "it is mutable, and uses the JVM's time zone; use Instant, LocalDate or LocalTime";
      case "java.net.URL" -> "comparing it depends on DNS; use URI";
      case "java.io.File", "java.nio.file.Path" -> "it depends on the operating system; use String";
      case "java.util.OptionalInt", "java.util.OptionalLong", "java.util.OptionalDouble" ->
          "it is not built in; use Optional";
      default -> explainByKind(raw);
    };
  }

  private static String explainByKind(Type type) {
    if (!(type instanceof Class<?> plain) || plain.isArray()) {
      return "the only built-in array is byte[]; use List";
    }
    if (plain == Optional.class || CollectionCodecs.nameOf(plain) != null) {
      return "it is a raw type; declare it with type arguments, as a component of a record";
    }
    if (Collection.class.isAssignableFrom(plain) || Map.class.isAssignableFrom(plain)) {
      return "this collection is not built in; use List, Deque, Set, Map, SortedSet or SortedMap";
    }
    return "it is not a record, sealed interface, enum or built-in type (a Kotlin data class needs @JvmRecord); pass Mapping.of(%s.class, ...) to Codec.of or Protocol.of, or write a codec with Codec.of(writer, reader)"
        .formatted(plain.getSimpleName());
  }
}
