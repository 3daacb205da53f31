// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as etcd's flags take them. */
final class GoDuration {
  private static final Pattern PART = Pattern.compile("\\G([0-9]{1,9})(h|ms|m|s)");

  private GoDuration() {}

  /** Whether it is a duration of zero, such as {@code 0} or {@code 0s}. */
  static boolean isZero(String text) {
    return text.matches("0|(?:0+(?:h|ms|m|s)){1,4}");
  }

  /**
   * Reads a duration such as {@code 1h30m} or {@code 100ms}.
   *
   * @throws IllegalArgumentException if it is none, or zero
   */
  static Duration parse(String text) {
    Duration sum = Duration.ZERO;
    Matcher part = PART.matcher(text);
    int end = 0;
    while (part.find()) {
      long number = Long.parseLong(part.group(1));
      sum =
          sum.plus(
              switch (part.group(2)) {
                case "h" -> Duration.ofHours(number);
                case "m" -> Duration.ofMinutes(number);
                case "s" -> Duration.ofSeconds(number);
                default -> Duration.ofMillis(number);
              });
      end = part.end();
    }
    if (end != text.length() || sum.isZero()) {
      throw new IllegalArgumentException("'" + text + "' is not a duration such as 1h30m");
    }
    return sum;
  }
}
