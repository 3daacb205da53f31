// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.util;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the numbers, durations and sizes that people write in flags and configuration files. Case,
 * surrounding white space and surrounding quotes do not matter. Each method throws an {@link
 * IllegalArgumentException} that quotes the text and shows a correct form.
 *
 * <p><b>Threads.</b> Stateless.
 */
@NullMarked
public final class Quantities {
  private static final int MAX_LENGTH = 100;

  /** Not 1,5 or 1,500 before a unit: the comma is a decimal point in many languages. */
  private static final String DECIMAL = "(\\d+(?:_\\d+)*(?:\\.\\d+)?|\\.\\d+)";

  private static final Pattern PART = Pattern.compile(DECIMAL + " *([a-z]+) *");
  private static final Pattern SIZE = Pattern.compile(DECIMAL + " *(?:([kmgt])i?)?(?:b|bytes?)?");
  private static final Pattern WHOLE =
      Pattern.compile("[+-]?(\\d+(_\\d+)*|[1-9]\\d{0,2}([, ]\\d{3})+)");

  private Quantities() {}

  /** Reads {@code 100000}, {@code 100_000} or {@code 100,000}. */
  public static long parseLong(String text) {
    String plain = plain(text);
    if (!WHOLE.matcher(plain).matches()) {
      throw invalid(text, "is not a whole number; write digits only, such as 10000");
    }
    try {
      return Long.parseLong(plain.replaceAll("[_, ]", ""));
    } catch (NumberFormatException e) {
      throw invalid(text, "is too large; the limit is " + Long.MAX_VALUE);
    }
  }

  /**
   * Reads {@code 500ms}, {@code 1.5s}, {@code 1h30m}, {@code 2 minutes}, {@code PT10S} or {@code
   * 0}. Any other number needs a unit, from nanoseconds to days.
   */
  public static Duration parseDuration(String text) {
    String plain = plain(text);
    if (plain.equals("0")) {
      return Duration.ZERO;
    }
    try {
      if (plain.startsWith("p")) {
        return Duration.ofNanos(Duration.parse(plain).toNanos());
      }
      BigDecimal nanos = BigDecimal.ZERO;
      Matcher part = PART.matcher(plain);
      do {
        if (!part.lookingAt()) {
          throw notADuration(text);
        }
        nanos = nanos.add(times(part.group(1), unit(part.group(2), text).toNanos()));
      } while (part.region(part.end(), plain.length()).regionStart() < plain.length());
      return Duration.ofNanos(rounded(nanos));
    } catch (DateTimeParseException e) {
      throw notADuration(text);
    } catch (ArithmeticException e) {
      throw invalid(text, "is too long; the limit is 106751 days");
    }
  }

  /**
   * Reads {@code 4096}, {@code 64MB}, {@code 64 MiB}, {@code 64m} or {@code 1.5Gi} as bytes. Every
   * unit, from K to T, is a power of 1024.
   */
  public static long parseBytes(String text) {
    Matcher size = SIZE.matcher(plain(text));
    if (!size.matches() || (size.group(2) == null && size.group(1).contains("."))) {
      throw invalid(text, "is not a size; write it like 4096, 512KB, 64MiB or 1.5GB");
    }
    int power = size.group(2) == null ? 0 : "kmgt".indexOf(size.group(2)) + 1;
    try {
      return rounded(times(size.group(1), 1L << (10 * power)));
    } catch (ArithmeticException e) {
      throw invalid(text, "is too large; the limit is " + Long.MAX_VALUE + " bytes");
    }
  }

  private static Duration unit(String name, String text) {
    return switch (name) {
      case "ns", "nanos", "nanosecond", "nanoseconds" -> Duration.ofNanos(1);
      case "us", "micros", "microsecond", "microseconds" -> Duration.ofNanos(1000);
      case "ms", "msec", "millis", "millisecond", "milliseconds" -> Duration.ofMillis(1);
      case "s", "sec", "secs", "second", "seconds" -> Duration.ofSeconds(1);
      case "m", "min", "mins", "minute", "minutes" -> Duration.ofMinutes(1);
      case "h", "hr", "hrs", "hour", "hours" -> Duration.ofHours(1);
      case "d", "day", "days" -> Duration.ofDays(1);
      default -> throw notADuration(text);
    };
  }

  private static BigDecimal times(String decimal, long unit) {
    return new BigDecimal(decimal.replace("_", "")).multiply(BigDecimal.valueOf(unit));
  }

  /** Upward, because 0 often means "off". */
  private static long rounded(BigDecimal value) {
    return value.setScale(0, RoundingMode.UP).longValueExact();
  }

  private static String plain(String text) {
    if (text.length() > MAX_LENGTH) {
      throw invalid(
          text.substring(0, MAX_LENGTH), "continues past the limit of 100 characters; shorten it");
    }
    return text.replaceAll("[\\h\\v]", " ")
        .strip()
        .replaceFirst("^([\"'])(.*)\\1$", "$2")
        .strip()
        .toLowerCase(Locale.ROOT)
        .replace('\u00b5', 'u');
  }

  private static IllegalArgumentException notADuration(String text) {
    return invalid(
        text, "is not a duration; write a number and a unit, like 500ms, 1.5s, 2m, 1h30m or 7d");
  }

  private static IllegalArgumentException invalid(String text, String problem) {
    return new IllegalArgumentException("'" + text.replaceAll("\\p{C}", "?") + "' " + problem);
  }
}
