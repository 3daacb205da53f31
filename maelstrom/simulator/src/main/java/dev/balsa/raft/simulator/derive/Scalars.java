// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.derive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.ZoneOffset.UTC;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Draws new values of the JDK's types that a derived codec supports. */
@NullMarked
final class Scalars {
  private static final String EMOJI = "\uD83D\uDE00";

  /** Above the usual limits of 255, 1,000 and 1,024 characters. */
  private static final int MAX_LENGTH = 1_100;

  private static final List<String> NAMES = List.of("ann", "bob", "cy", "dee", "eve");

  private static final List<String> NUMBERS =
      List.of("Byte", "Short", "Integer", "Long", "Float", "Double", "BigInteger", "BigDecimal");

  /** Components that probably hold milliseconds since the epoch. */
  private static final Pattern TIME_NAME =
      Pattern.compile(".*At(Millis)?|(?i:.*(time|timestamp|deadline|until|expiry)(millis)?)");

  private static final ClassValue<Codec<Object>> CODECS =
      new ClassValue<>() {
        @Override
        @SuppressWarnings("unchecked") // it only gets values of that class
        protected Codec<Object> computeValue(Class<?> type) {
          return (Codec<Object>) Codec.of(type);
        }
      };

  private final SeededRandom random;
  private final Style style;
  private final Instant now;

  Scalars(SeededRandom random, Style style, long nowMillis) {
    this.random = random;
    this.style = style;
    this.now = Instant.ofEpochMilli(nowMillis);
  }

  static byte[] encode(Object value) {
    return CODECS.get(value.getClass()).encode(value);
  }

  /** {@code type} is the name of a shape, and {@code component} that of the value's component. */
  Object ordinary(String type, String component) {
    return switch (type) {
      case "Boolean" -> random.oneIn(2);
      case "Byte" -> (byte) Math.min(number(), Byte.MAX_VALUE);
      case "Short" -> (short) Math.min(number(), Short.MAX_VALUE);
      case "Character" -> name().charAt(0);
      case "Integer" -> (int) number();
      case "Long" ->
          TIME_NAME.matcher(component).matches() && random.oneIn(2)
              ? instant().toEpochMilli()
              : number();
      case "Float" -> number() / any(1f, 10f);
      case "Double" -> number() / any(1d, 10d);
      case "BigInteger" -> BigInteger.valueOf(number());
      case "BigDecimal" -> BigDecimal.valueOf(number(), any(0, 2));
      case "String" -> name();
      case "byte[]" -> name().getBytes(UTF_8);
      case "UUID" -> UUID.nameUUIDFromBytes(name().getBytes(UTF_8));
      case "URI" -> URI.create("https://example.com/" + name());
      case "Duration" -> duration();
      case "Period" -> Period.ofDays((int) number());
      case "Instant" -> instant();
      case "ZoneOffset" -> ZoneOffset.ofHours(any(0, 1, -8));
      case "LocalDate" -> day();
      case "LocalTime" -> LocalTime.ofInstant(instant(), UTC);
      case "LocalDateTime" -> LocalDateTime.ofInstant(instant(), UTC);
      case "OffsetTime" -> instant().atOffset(ZoneOffset.ofHours(any(0, 1))).toOffsetTime();
      case "OffsetDateTime" -> instant().atOffset(ZoneOffset.ofHours(any(0, 1)));
      case "Year" -> Year.from(day());
      case "YearMonth" -> YearMonth.from(day());
      case "MonthDay" -> MonthDay.from(day());
      default -> throw new IllegalStateException("the simulator has no values of the type " + type);
    };
  }

  /** A value that a client can send, and that a service's author easily forgets. */
  Object awkward(String type) {
    return switch (type) {
      case "Byte" -> (byte) extreme(Byte.MAX_VALUE);
      case "Short" -> (short) extreme(Short.MAX_VALUE);
      case "Integer" -> (int) extreme(Integer.MAX_VALUE);
      case "Long" -> extreme(Long.MAX_VALUE);
      case "Character" -> any('\0', ' ', '\'', '\u00e9', EMOJI.charAt(0), Character.MAX_VALUE);
      case "Float" -> any(0f, -0f, -1f, Float.MAX_VALUE, Float.POSITIVE_INFINITY, Float.NaN);
      case "Double" -> any(0d, -0d, -1d, Double.MAX_VALUE, Double.POSITIVE_INFINITY, Double.NaN);
      case "BigInteger" -> BigInteger.valueOf(extreme(Long.MAX_VALUE)).shiftLeft(any(0, 40));
      // No larger exponent, with which a correct addition would run for minutes.
      case "BigDecimal" -> BigDecimal.valueOf(any(number(), extreme(Long.MAX_VALUE)), scale());
      case "String" -> awkwardText();
      case "byte[]" -> any(new byte[0], new byte[] {0}, new byte[] {-1}, new byte[length()]);
      case "UUID" -> any(new UUID(0, 0), new UUID(-1, -1));
      case "URI" -> URI.create(any("", "a/../b", "mailto:ann@example.com", "HTTP://EXAMPLE.COM"));
      case "Duration" ->
          any(Duration.ofSeconds(extreme(Long.MAX_VALUE)), Duration.ofNanos(any(0, 1, 1_000_000)));
      case "Period" -> any(Period.ofMonths(1), Period.ofYears((int) extreme(Integer.MAX_VALUE)));
      case "Instant" -> any(Instant.EPOCH, Instant.MIN, Instant.MAX, now, now.plusNanos(1));
      case "ZoneOffset" -> any(ZoneOffset.MIN, ZoneOffset.MAX, ZoneOffset.ofHoursMinutes(5, 45));
      case "LocalDate" -> any(LocalDate.MIN, LocalDate.MAX, LocalDate.of(2032, 2, 29));
      case "LocalTime" -> any(LocalTime.MIN, LocalTime.MAX);
      case "LocalDateTime" -> any(LocalDateTime.MIN, LocalDateTime.MAX);
      case "OffsetTime" -> any(OffsetTime.MIN, OffsetTime.MAX);
      case "OffsetDateTime" -> any(OffsetDateTime.MIN, OffsetDateTime.MAX);
      case "Year" -> Year.of(any(Year.MIN_VALUE, 0, Year.MAX_VALUE));
      case "YearMonth" -> YearMonth.of(any(Year.MIN_VALUE, 0, Year.MAX_VALUE), any(1, 12));
      case "MonthDay" -> any(MonthDay.of(2, 29), MonthDay.of(12, 31));
      default -> ordinary(type, "");
    };
  }

  /** One step above or below an encoded value, such as one cent more than a balance. */
  byte[] neighbor(String type, byte[] value) throws IOException {
    int step = any(1, -1);
    Object decoded = CODECS.get(ordinary(type, "").getClass()).decode(value);
    return switch (decoded) {
      case Long number -> encode(number + step);
      case Integer number -> encode(number + step);
      case BigDecimal number -> encode(number.add(BigDecimal.valueOf(step, number.scale())));
      case Instant time -> encode(time.plusMillis(step));
      case Duration time -> encode(time.plusMillis(step));
      default -> value;
    };
  }

  static boolean isNumber(String type) {
    return NUMBERS.contains(type);
  }

  /**
   * A number between zero and an encoded one, such as a part of a price, or up to twice as large.
   *
   * @throws RuntimeException if the type cannot hold it, or the given one is not finite
   */
  byte[] belowOrAbove(String type, byte[] value) throws IOException {
    Object decoded = CODECS.get(ordinary(type, "").getClass()).decode(value);
    BigDecimal number = new BigDecimal(decoded.toString());
    // In units of the last digit, because a service may reject further decimal places.
    BigInteger units = number.unscaledValue();
    long gap = units.abs().min(BigInteger.valueOf(Long.MAX_VALUE)).longValue() - 1;
    long step = random.between(1, Math.max(1, gap)) * (units.signum() < 0 ? -1 : 1);
    BigDecimal other = number.add(BigDecimal.valueOf(any(-step, -step, step), number.scale()));
    return switch (type) {
      case "Byte" -> encode(other.byteValueExact());
      case "Short" -> encode(other.shortValueExact());
      case "Integer" -> encode(other.intValueExact());
      case "Long" -> encode(other.longValueExact());
      case "Float" -> encode(other.floatValue());
      case "Double" -> encode(other.doubleValue());
      case "BigInteger" -> encode(other.toBigIntegerExact());
      default -> encode(other);
    };
  }

  private String name() {
    int number = random.below(style.names());
    return number < NAMES.size() ? NAMES.get(number) : "name" + number;
  }

  /** Limits are usually round numbers. */
  private long number() {
    return random.oneIn(10) ? any(10, 60, 100, 1_000) : random.logUniform(1, style.maxNumber());
  }

  /** Zero, a negative number, or one that overflows when it is added or multiplied. */
  private long extreme(long max) {
    return any(0L, 0L, -1L, -number(), -max - 1, max, max - 1, max / 2 + 1, anyUpTo(max));
  }

  private long anyUpTo(long max) {
    return random.logUniform(1, max);
  }

  private int scale() {
    return any(-3, 0, 1, 3, 20);
  }

  private Duration duration() {
    return Duration.ofSeconds(anyUpTo(style.maxSeconds()));
  }

  private Instant instant() {
    return random.oneIn(5) ? now.minus(duration()) : now.plus(duration());
  }

  private LocalDate day() {
    return LocalDate.ofInstant(now, UTC).plusDays(anyUpTo(style.maxNumber()) - 2);
  }

  private int length() {
    return random.oneIn(2) ? MAX_LENGTH : (int) anyUpTo(MAX_LENGTH);
  }

  private String awkwardText() {
    return switch (random.below(6)) {
      case 0 -> "";
      case 1 -> any(" ", "Ann", "ann ", "an", "ann/bob", "ann:bob", "0", "-1", "\u00df\u0130");
      case 2 -> any("%", "_", "'", "\"", "\\", "a,b", "a\nb", "a\0b", "(*");
      case 3 -> "x".repeat(length());
      case 4 -> "x".repeat(random.below(length())) + EMOJI + name();
      // Wherever the service cuts this text, one of the two variants is cut inside an emoji.
      default -> any("", "x") + EMOJI.repeat(length() / 2 + 1);
    };
  }

  @SafeVarargs
  private <T> T any(T... choices) {
    return choices[random.below(choices.length)];
  }
}
