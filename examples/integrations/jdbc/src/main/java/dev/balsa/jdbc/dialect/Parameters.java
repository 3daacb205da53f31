// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns Java values into what the drivers bind without {@code toString()} or the local time zone.
 * Stored commands depend on these rules, so they must never change.
 */
@NullMarked
public final class Parameters {
  /** H2's limit. It expands an exponent before it checks that. */
  private static final int MAX_DIGITS = 100_000;

  /** So many decimal digits survive a round trip through a double. */
  private static final int DOUBLE_DIGITS = 15;

  private static final MathContext AS_DOUBLE = new MathContext(DOUBLE_DIGITS);

  private Parameters() {}

  /**
   * The rules of a group that has recorded no settings, which may have members of older releases.
   */
  public static @Nullable Object original(@Nullable Object value) {
    if (value == null
        || value instanceof String
        || value instanceof Number
        || value instanceof Boolean) {
      return value;
    } else if (value instanceof byte[] bytes) {
      return bytes.clone(); // the journal keeps it, and the caller may reuse its array
    } else if (value instanceof Instant instant) {
      return instant.toEpochMilli();
    } else if (value instanceof Enum<?> constant) {
      return constant.name();
    } else if (value instanceof UUID) {
      return value.toString();
    }
    throw new IllegalArgumentException(
        "cannot bind a %s; pass null, a String, Number, Boolean, byte[], Instant, enum or UUID, or at feature level 3 any scalar of Codec.of"
            .formatted(value.getClass().getName()));
  }

  /**
   * Also binds what {@link #original} refuses. Strict mode corrects what that binds wrongly.
   *
   * @throws IllegalArgumentException if the database cannot hold the value
   */
  public static @Nullable Object convert(@Nullable Object value, boolean isH2, boolean isStrict) {
    if (value instanceof Optional<?> optional) {
      return convert(optional.orElse(null), isH2, isStrict);
    } else if (value instanceof Instant instant) {
      return millis(instant.getEpochSecond(), instant.getNano());
    } else if (value instanceof Duration duration) {
      return millis(duration);
    } else if (value instanceof Character character) {
      return isH2 ? character.toString() : wellFormed(character.toString());
    } else if (value instanceof LocalDate
        || value instanceof LocalTime
        || value instanceof LocalDateTime) {
      return isH2 ? value : sortableText(value);
    } else if (value instanceof Number number && (isH2 || isStrict)) {
      return isH2 ? forH2(number, isStrict) : forSqlite(number);
    } else if (value instanceof String text && isStrict && !isH2) {
      return wellFormed(text);
    }
    return original(value);
  }

  public static boolean isNaN(@Nullable Object value) {
    if (value instanceof Optional<?> optional) {
      return isNaN(optional.orElse(null));
    }
    return (value instanceof Double d && d.isNaN()) || (value instanceof Float f && f.isNaN());
  }

  /** Saturates, so that Instant.MAX is later than any other time. */
  private static long millis(long seconds, int nanos) {
    try {
      return Instant.ofEpochSecond(seconds, nanos).toEpochMilli();
    } catch (ArithmeticException | DateTimeException e) {
      return seconds < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }

  private static long millis(Duration duration) {
    long millis = millis(duration.toSeconds(), duration.toNanosPart());
    if (duration.toNanosPart() % 1_000_000 != 0
        && millis != Long.MIN_VALUE
        && millis != Long.MAX_VALUE) {
      throw new IllegalArgumentException(
          "a Duration is stored in whole milliseconds, but got "
              + duration
              + "; use truncatedTo(MILLIS), or bind toNanos()");
    }
    return millis;
  }

  /** In the format of SQLite's date functions, with the fraction only as long as it needs. */
  private static String sortableText(Object value) {
    if (value instanceof LocalDateTime both) {
      return sortableText(both.toLocalDate()) + " " + sortableText(both.toLocalTime());
    } else if (value instanceof LocalTime time) {
      return DateTimeFormatter.ISO_LOCAL_TIME.format(time);
    }
    LocalDate date = (LocalDate) value;
    if (date.getYear() < 0 || date.getYear() > 9999) {
      throw new IllegalArgumentException(
          "SQLite orders dates only in the years 0 to 9999, but got "
              + date
              + "; bind toEpochDay()");
    }
    return date.toString();
  }

  /** The driver would store a question mark, and so merge distinct keys. */
  private static String wellFormed(String text) {
    for (int i = 0; i < text.length(); ) {
      int point = text.codePointAt(i);
      if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException(
            "SQLite cannot store the unpaired surrogate U+"
                + Integer.toHexString(point)
                + "; bind it as a number");
      }
      i += Character.charCount(point);
    }
    return text;
  }

  private static Number forH2(Number number, boolean isStrict) {
    if (number instanceof BigDecimal || number instanceof BigInteger) {
      var _ = decimal(number);
    } else if (isStrict) {
      requirePrimitive(number);
    }
    return number;
  }

  /**
   * SQLite has 64-bit integers and doubles. The driver binds other numbers as text, which is larger
   * than any number.
   */
  private static Number forSqlite(Number number) {
    if (isNaN(number)) {
      throw new IllegalArgumentException("SQLite would store NaN as NULL; bind null, or a number");
    } else if (!(number instanceof BigDecimal || number instanceof BigInteger)) {
      requirePrimitive(number);
      return number instanceof Byte ? (Number) number.intValue() : number;
    }
    BigDecimal exact = decimal(number);
    boolean isLong =
        exact.precision() - exact.scale() <= 19
            && BigDecimal.valueOf(exact.longValue()).compareTo(exact) == 0;
    double real = exact.doubleValue();
    boolean isDouble =
        Double.isFinite(real) && new BigDecimal(real).round(AS_DOUBLE).compareTo(exact) == 0;
    // 100.00 stays a double, so that a division by it is no integer division. Above 2^53 a double
    // with the right digits can still differ from the integer.
    if (isLong && (exact.scale() <= 0 || !isDouble || Math.abs(real) >= 0x1p53)) {
      return exact.longValue();
    } else if (isDouble && number instanceof BigDecimal) {
      return real;
    }
    throw new IllegalArgumentException(
        "SQLite holds 64-bit integers, and decimals of up to %s digits in the range of a double, but got %s digits with the scale %s; round it, or bind it as text"
            .formatted(DOUBLE_DIGITS, exact.precision(), exact.scale()));
  }

  static BigDecimal decimal(Number number) {
    BigDecimal value =
        number instanceof BigInteger integer ? new BigDecimal(integer) : (BigDecimal) number;
    // The bits come first, because counting the digits of a huge number takes long.
    if (value.unscaledValue().bitLength() > 4 * MAX_DIGITS
        || value.scale() > MAX_DIGITS
        || value.precision() - (long) Math.min(0, value.scale()) > MAX_DIGITS) {
      throw new IllegalArgumentException(
          "a number may have %s digits, but got %s bits with the scale %s; round it"
              .formatted(MAX_DIGITS, value.unscaledValue().bitLength(), value.scale()));
    }
    return value;
  }

  private static void requirePrimitive(Number number) {
    if (!(number instanceof Long
        || number instanceof Integer
        || number instanceof Double
        || number instanceof Float
        || number instanceof Short
        || number instanceof Byte)) {
      throw new IllegalArgumentException(
          "cannot bind a "
              + number.getClass().getName()
              + "; pass its longValue() or doubleValue()");
    }
  }
}
