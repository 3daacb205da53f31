// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Date;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Converts a column for a record's component. Unlike the drivers and {@link Columns}, it never
 * truncates, and does not depend on the feature level. Stored commands depend on these rules.
 */
@NullMarked
final class ExactValues {
  private static final Map<Long, Boolean> BOOLEANS = Map.of(0L, false, 1L, true);

  /** Each function throws or returns null if the value does not fit. */
  private static final Map<Class<?>, Function<Object, @Nullable Object>> BY_TYPE =
      Map.ofEntries(
          Map.entry(String.class, value -> value instanceof UUID id ? id.toString() : null),
          Map.entry(byte[].class, value -> null),
          Map.entry(
              Character.class, value -> text(value).length() == 1 ? text(value).charAt(0) : null),
          Map.entry(
              UUID.class,
              value -> text(value).length() == 36 ? UUID.fromString(text(value)) : null),
          Map.entry(Boolean.class, value -> BOOLEANS.get(exact(value).longValueExact())),
          Map.entry(Byte.class, value -> exact(value).byteValueExact()),
          Map.entry(Short.class, value -> exact(value).shortValueExact()),
          Map.entry(Integer.class, value -> exact(value).intValueExact()),
          Map.entry(Long.class, value -> exact(value).longValueExact()),
          Map.entry(BigInteger.class, value -> exact(value).toBigIntegerExact()),
          Map.entry(BigDecimal.class, ExactValues::decimal),
          Map.entry(Float.class, value -> ifSame(value, number(value).floatValue())),
          Map.entry(Double.class, value -> ifSame(value, number(value).doubleValue())),
          Map.entry(Duration.class, value -> Duration.ofMillis(exact(value).longValueExact())),
          Map.entry(Instant.class, ExactValues::instant),
          Map.entry(LocalDate.class, value -> LocalDate.parse(text(value))),
          Map.entry(LocalTime.class, value -> LocalTime.parse(text(value))),
          Map.entry(
              LocalDateTime.class, value -> LocalDateTime.parse(text(value).replace(' ', 'T'))));

  private ExactValues() {}

  /** The column's value, in a type that depends on no time zone. Null for NULL. */
  static @Nullable Object stored(ResultSet row, int column) throws SQLException {
    Object value = row.getObject(column);
    return switch (value) {
      case Timestamp _ -> row.getObject(column, LocalDateTime.class);
      case Time _ -> row.getObject(column, LocalTime.class);
      case Date _ -> row.getObject(column, LocalDate.class);
      case Float real -> real.doubleValue(); // Float.toString varies with the JDK
      case Clob _ -> row.getString(column);
      case Blob _ -> row.getBytes(column);
      case null, default -> value;
    };
  }

  /** Null if the type cannot hold the value, or is not the type of a parameter. */
  @SuppressWarnings("unchecked") // the type is known to be an enum
  static @Nullable Object convert(Object stored, Class<?> type) {
    try {
      if (type.isEnum()) {
        return Enum.valueOf(type.asSubclass(Enum.class), text(stored));
      }
      var conversion = BY_TYPE.get(type);
      return conversion == null
          ? null
          : type.isInstance(stored) ? stored : conversion.apply(stored);
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
      return null;
    }
  }

  /** Empty unless the value is text. No conversion accepts empty text. */
  private static String text(Object value) {
    return value instanceof String text ? text : "";
  }

  /** A text column stores a number as its digits. */
  private static Number number(Object value) {
    return value instanceof Number number
        ? number
        : Parameters.decimal(new BigDecimal(text(value)));
  }

  private static BigDecimal decimal(Object value) {
    return Columns.decimal(number(value));
  }

  /** Above 2^53, the shortest digits of a double are another integer than its value. */
  private static BigDecimal exact(Object value) {
    return value instanceof Double real ? new BigDecimal(real) : decimal(value);
  }

  /** Accepts a float or double that has all digits of the value, as 0.1f has those of 0.1. */
  private static @Nullable Number ifSame(Object value, Number real) {
    if (value.equals(real.doubleValue())) {
      return real; // also infinity and NaN
    }
    BigDecimal digits = decimal(value);
    BigDecimal kept = new BigDecimal(real.doubleValue()).round(new MathContext(digits.precision()));
    return kept.compareTo(digits) == 0 ? real : null;
  }

  private static Instant instant(Object value) {
    if (value instanceof LocalDateTime local) {
      return local.toInstant(ZoneOffset.UTC);
    } else if (value instanceof OffsetDateTime time) {
      return time.toInstant();
    }
    return text(value).indexOf('-') == 4 // follows the year
        ? Columns.parse(text(value), ZoneOffset.UTC).toInstant()
        : Columns.instant(exact(value).longValueExact());
  }
}
