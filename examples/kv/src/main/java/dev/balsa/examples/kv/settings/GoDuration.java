// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.settings;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Durations in the syntax of Go's {@code time.ParseDuration}. */
@NullMarked
public final class GoDuration {
  private static final Pattern PART =
      Pattern.compile("\\G([0-9]{1,19}(?:\\.[0-9]{0,19})?|\\.[0-9]{1,19})(h|ms|m|s|[uµμ]s|ns)");
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  /** Clocks in nanoseconds reach about 300 times as far. */
  private static final Duration MAX_INTERVAL = Duration.ofDays(365);

  private GoDuration() {}

  /**
   * Reads a duration such as {@code 1h30m}, {@code 1.5s} or {@code 0}.
   *
   * @throws IllegalArgumentException if it is malformed or negative
   */
  public static Duration parse(String text) {
    String parts = text.startsWith("+") ? text.substring(1) : text;
    if (parts.equals("0")) {
      return Duration.ZERO;
    }
    BigDecimal seconds = BigDecimal.ZERO;
    Matcher part = PART.matcher(parts);
    int end = 0;
    while (part.find()) {
      String unit =
          switch (part.group(2)) {
            case "h" -> "3600";
            case "m" -> "60";
            case "s" -> "1";
            case "ms" -> "1e-3";
            case "ns" -> "1e-9";
            default -> "1e-6";
          };
      seconds = seconds.add(new BigDecimal(part.group(1)).multiply(new BigDecimal(unit)));
      end = part.end();
    }
    if (end == 0 || end != parts.length() || seconds.toBigInteger().bitLength() >= Long.SIZE) {
      throw new IllegalArgumentException("'" + text + "' is not a duration such as 1h30m");
    }
    return Duration.ofSeconds(
        seconds.longValue(), seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
  }

  /**
   * Reads the period of a timer: zero, or from 100 ms to a year. A shorter one is raised, with a
   * warning.
   *
   * @throws IllegalArgumentException naming the flag
   */
  public static Duration interval(String flag, String text, Consumer<String> warn) {
    Duration interval = upToAYear(flag, text);
    if (!interval.isZero() && interval.compareTo(MIN_INTERVAL) < 0) {
      warn.accept(flag + " is raised from " + text + " to its minimum, 100ms");
      return MIN_INTERVAL;
    }
    return interval;
  }

  static Duration upToAYear(String flag, String text) {
    Duration duration;
    try {
      duration = parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(flag + ": " + e.getMessage(), e);
    }
    if (duration.compareTo(MAX_INTERVAL) > 0) {
      throw new IllegalArgumentException(flag + ": '" + text + "' is more than a year, 8760h");
    }
    return duration;
  }
}
