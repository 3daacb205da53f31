// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.sql.Date;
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
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads back what {@link Parameters} has bound, where a driver cannot or gets it wrong. From
 * feature level 4 stored commands depend on these rules, so they must never change.
 *
 * @param zone relates local dates and times to instants
 */
@NullMarked
public record Columns(ResultSet row, ZoneId zone) {
  /** The result if the conversion, or the error for it, is left to the driver. */
  public static final Object UNKNOWN = new Object();

  private static final Set<Class<?>> LOCAL_TYPES =
      Set.of(LocalDate.class, LocalTime.class, LocalDateTime.class, OffsetDateTime.class);
  private static final Set<Class<?>> JDBC_TYPES = Set.of(Date.class, Time.class, Timestamp.class);

  /** The forms of SQLite's date functions: a date, a time or both, and an offset. */
  private static final DateTimeFormatter TEXT =
      new DateTimeFormatterBuilder()
          .appendOptional(DateTimeFormatter.ISO_LOCAL_DATE)
          .appendPattern("[ ]['T']")
          .appendOptional(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern("[XXX]")
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private static final double JULIAN_DAY_OF_1970 = 2_440_587.5;
  private static final double JULIAN_DAY_OF_10000 = 5_373_484.5;

  public @Nullable Object read(int column, Class<?> type) throws SQLException {
    Object stored = row.getObject(column);
    if (stored == null) {
      return null;
    }
    try {
      if (type == Object.class) {
        return stored instanceof java.util.Date
            ? asTime(column, stored, stored.getClass())
            : stored;
      } else if (JDBC_TYPES.contains(type)) {
        return asTime(column, stored, type);
      }
      // H2 converts its own types correctly.
      return stored instanceof String || stored instanceof Number
          ? convert(column, stored, type)
          : type == byte[].class ? row.getBytes(column) : UNKNOWN;
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
      return UNKNOWN;
    }
  }

  private Object convert(int column, Object stored, Class<?> type) throws SQLException {
    if (LOCAL_TYPES.contains(type)) {
      return asTime(column, stored, type);
    } else if (type == Instant.class) {
      return isCount(stored)
          ? instant(decimal(stored).longValue())
          : parse((String) stored, ZoneOffset.UTC).toInstant();
    } else if (type == Duration.class) {
      return Duration.ofMillis(decimal(stored).longValue());
    } else if (type == BigDecimal.class) {
      return decimal(stored);
    } else if (type == BigInteger.class) {
      return decimal(stored).setScale(0, RoundingMode.HALF_UP).toBigInteger();
    } else if (type == Byte.class) {
      return decimal(stored).byteValueExact();
    } else if (type == Short.class) {
      return decimal(stored).shortValueExact();
    } else if (type == Double.class && stored instanceof Number number) {
      return number.doubleValue();
    } else if (type == Float.class && stored instanceof Number number) {
      return number.floatValue();
    } else if (type == Character.class && stored.toString().length() == 1) {
      return stored.toString().charAt(0);
    } else if (type == UUID.class) {
      return UUID.fromString(stored.toString());
    } else if (type.isEnum()) {
      for (Object constant : type.getEnumConstants()) {
        if (((Enum<?>) constant).name().equals(stored)) {
          return constant;
        }
      }
    }
    return UNKNOWN;
  }

  /** A column of a text type stores milliseconds as digits. */
  private static boolean isCount(Object stored) {
    return stored instanceof Number || (stored instanceof String text && text.matches("-?\\d+"));
  }

  static Instant instant(long millis) {
    if (millis == Long.MAX_VALUE || millis == Long.MIN_VALUE) {
      return millis > 0 ? Instant.MAX : Instant.MIN;
    }
    return Instant.ofEpochMilli(millis);
  }

  /** A double gives the fewest digits that identify it. Double.toString varies with the JDK. */
  static BigDecimal decimal(Object stored) {
    if (!(stored instanceof Double real)) {
      return stored instanceof BigDecimal exact ? exact : new BigDecimal(stored.toString());
    }
    for (int digits = 15; ; digits++) {
      BigDecimal value = new BigDecimal(real).round(new MathContext(digits)).stripTrailingZeros();
      if (value.doubleValue() == real) {
        return value.scale() < 1 && Math.abs(real) < 1e15 ? value.setScale(1) : value;
      }
    }
  }

  private Object asTime(int column, Object stored, Class<?> type) throws SQLException {
    OffsetDateTime time;
    if (stored instanceof Double day && day >= 0 && day < JULIAN_DAY_OF_10000) {
      time = at(Math.round((day - JULIAN_DAY_OF_1970) * 86_400_000)); // from julianday()
    } else if (stored instanceof Number || (type == Timestamp.class && isCount(stored))) {
      time = at(decimal(stored).longValue());
    } else if (stored instanceof String text) {
      time = parse(text, zone);
    } else if (stored instanceof Time) {
      time = at(row.getObject(column, LocalTime.class).atDate(LocalDate.EPOCH), zone);
    } else if (stored instanceof java.util.Date) {
      time = at(row.getObject(column, LocalDateTime.class), zone);
    } else {
      return UNKNOWN;
    }
    if (type == Timestamp.class) {
      return SqlTimes.timestamp(time);
    } else if (type == Date.class) {
      OffsetDateTime day = isCount(stored) ? time : at(time.toLocalDate().atStartOfDay(), zone);
      return SqlTimes.date(day.toInstant().toEpochMilli(), day.getOffset());
    } else if (type == Time.class) {
      return SqlTimes.time(time.toInstant().toEpochMilli(), time.getOffset());
    } else if (type == LocalDate.class) {
      return time.toLocalDate();
    } else if (type == LocalTime.class) {
      return time.toLocalTime();
    }
    return type == LocalDateTime.class ? time.toLocalDateTime() : time;
  }

  static OffsetDateTime parse(String text, ZoneId zone) {
    TemporalAccessor parsed = TEXT.parse(text);
    LocalDate date = parsed.query(TemporalQueries.localDate());
    LocalTime time = parsed.query(TemporalQueries.localTime());
    if (date == null && time == null) {
      throw new DateTimeException("no date or time");
    }
    return at(
        LocalDateTime.of(
            Objects.requireNonNullElse(date, LocalDate.EPOCH),
            Objects.requireNonNullElse(time, LocalTime.MIDNIGHT)),
        Objects.requireNonNullElse(parsed.query(TemporalQueries.offset()), zone));
  }

  private OffsetDateTime at(long millis) {
    return OffsetDateTime.ofInstant(Instant.ofEpochMilli(millis), zone);
  }

  /** Unlike {@code atZone}, it keeps a time that daylight saving skips. */
  private static OffsetDateTime at(LocalDateTime local, ZoneId zone) {
    return local.atOffset(zone.getRules().getOffset(local));
  }
}
