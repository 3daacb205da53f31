// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.json;

import static com.google.gson.stream.JsonToken.BOOLEAN;
import static com.google.gson.stream.JsonToken.NUMBER;
import static com.google.gson.stream.JsonToken.STRING;

import com.google.gson.stream.JsonToken;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Shape;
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
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * How JSON gives a value of a built-in type. Immutable.
 *
 * @param token what it may be besides a string
 * @param hint describes the valid values in an error
 * @param parser throws a runtime exception for invalid text
 */
@NullMarked
record Scalar<T>(
    Class<T> type, Codec<T> codec, JsonToken token, String hint, Function<String, T> parser) {
  /** Parsing digits takes quadratic time, and adding 1e999999999 would stall every replica. */
  private static final int MAX_DIGITS = 1000;

  private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");
  private static final Map<String, Scalar<?>> BY_NAME = new HashMap<>();

  static {
    String limits = "of at most %s characters and a scale within %<s of 0".formatted(MAX_DIGITS);
    add(Boolean.class, BOOLEAN, "true or false", Scalar::parseBoolean);
    addWhole(Byte.class, Byte.MAX_VALUE, BigDecimal::byteValueExact);
    addWhole(Short.class, Short.MAX_VALUE, BigDecimal::shortValueExact);
    addWhole(Integer.class, Integer.MAX_VALUE, BigDecimal::intValueExact);
    addWhole(Long.class, Long.MAX_VALUE, BigDecimal::longValueExact);
    addFloating(Float.class, Float.MAX_VALUE, Float::valueOf);
    addFloating(Double.class, Double.MAX_VALUE, Double::valueOf);
    add(BigInteger.class, NUMBER, "a whole number " + limits, Scalar::parseBigInteger);
    add(BigDecimal.class, NUMBER, "a number " + limits, Scalar::parseDecimal);
    add(Character.class, STRING, "a string of one UTF-16 unit", Scalar::parseCharacter);
    add(String.class, STRING, "valid Unicode in double quotes", text -> text);
    add(byte[].class, STRING, "a string in Base64", Base64.getDecoder()::decode);
    addText(UUID.class, "123e4567-e89b-12d3-a456-426614174000", Scalar::parseUuid);
    addText(URI.class, "https://example.com/a", URI::create);
    addTime(Instant.class, "2030-01-31T12:00:00Z", Instant::parse);
    addText(Duration.class, "PT1M30S", Duration::parse);
    addText(LocalDate.class, "2030-01-31", LocalDate::parse);
    addTime(LocalTime.class, "12:00:00", LocalTime::parse);
    addTime(LocalDateTime.class, "2030-01-31T12:00:00", LocalDateTime::parse);
    addTime(OffsetDateTime.class, "2030-01-31T12:00:00+01:00", OffsetDateTime::parse);
    addText(YearMonth.class, "2030-01", YearMonth::parse);
    addTime(OffsetTime.class, "12:00:00+01:00", OffsetTime::parse);
    addText(ZoneOffset.class, "+01:00", ZoneOffset::of);
    addText(MonthDay.class, "--01-31", MonthDay::parse);
    addText(Period.class, "P1Y2M3D", Period::parse);
    add(Year.class, NUMBER, "such as 2030", text -> Year.of(parseDecimal(text).intValueExact()));
  }

  static Scalar<?> of(Shape shape) {
    return Objects.requireNonNull(BY_NAME.get(shape.name()), shape.name());
  }

  byte[] encodeText(String text) {
    return codec.encode(parser.apply(text));
  }

  byte[] encode(Object value) {
    return codec.encode(type.cast(value));
  }

  private static <T> void add(
      Class<T> type, JsonToken token, String hint, Function<String, T> parser) {
    BY_NAME.put(type.getSimpleName(), new Scalar<>(type, Codec.of(type), token, hint, parser));
  }

  private static <T> void addText(Class<T> type, String example, Function<String, T> parser) {
    add(type, STRING, "such as \"" + example + "\"", parser);
  }

  private static <T> void addTime(Class<T> type, String example, Function<String, T> parser) {
    addText(type, example, text -> parser.apply(TimeText.normalize(text)));
  }

  private static <T> void addWhole(Class<T> type, long max, Function<BigDecimal, T> exact) {
    String hint = "a whole number from %s to %s".formatted(-max - 1, max);
    add(type, NUMBER, hint, text -> exact.apply(parseDecimal(text)));
  }

  private static <T extends Number> void addFloating(
      Class<T> type, T max, Function<String, T> parser) {
    String hint = "a number from -%s to %<s".formatted(max);
    add(type, NUMBER, hint, text -> parseFloating(text, parser));
  }

  private static <T extends Number> T parseFloating(String text, Function<String, T> parser) {
    if (NOT_FINITE.contains(text)) {
      return parser.apply(text);
    }
    requireNumber(text);
    T value = parser.apply(text);
    require(Double.isFinite(value.doubleValue()));
    return value;
  }

  private static BigDecimal parseDecimal(String text) {
    requireNumber(text);
    BigDecimal value = new BigDecimal(text);
    require(value.scale() >= -MAX_DIGITS && value.scale() <= MAX_DIGITS);
    return value;
  }

  private static BigInteger parseBigInteger(String text) {
    return parseDecimal(text).toBigIntegerExact();
  }

  private static boolean parseBoolean(String text) {
    // Python, .NET and PowerShell write True into a URL.
    require(text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false"));
    return text.equalsIgnoreCase("true");
  }

  private static char parseCharacter(String text) {
    require(text.length() == 1 && !Character.isSurrogate(text.charAt(0)));
    return text.charAt(0);
  }

  /** The JDK also takes a truncated UUID, and makes another one of it. */
  private static UUID parseUuid(String text) {
    UUID value = UUID.fromString(text);
    require(value.toString().equalsIgnoreCase(text));
    return value;
  }

  /** The JDK's parsers check the syntax, but also take suffixes and other scripts' digits. */
  private static void requireNumber(String text) {
    require(text.length() <= MAX_DIGITS);
    for (int i = 0; i < text.length(); i++) {
      require("0123456789-+.eE".indexOf(text.charAt(i)) >= 0);
    }
  }

  private static void require(boolean isValid) {
    if (!isValid) {
      throw new IllegalArgumentException(); // the caller reports the path and the hint
    }
  }
}
