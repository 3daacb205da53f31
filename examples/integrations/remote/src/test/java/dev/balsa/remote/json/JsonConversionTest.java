// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Mapping;
import dev.balsa.raft.service.Since;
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
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** JSON is written with single quotes here. */
class JsonConversionTest {
  private static final int LIMIT = 10_000;

  enum Size {
    SMALL,
    LARGE
  }

  sealed interface Command {}

  record Line(String type, int count) {}

  record Place(List<Line> lines, Optional<String> note, @Since(2) long tip) implements Command {}

  record Rate(Map<Long, Size> sizes) implements Command {}

  enum Switch implements Command {
    ON
  }

  record Containers(
      EnumSet<Size> set,
      EnumMap<Size, Boolean> flags,
      Map<Line, Locale> pairs,
      List<Optional<Optional<Integer>>> nested,
      @Since(2) List<String> later) {}

  record Numbers(List<BigInteger> all) {}

  @Test
  void convertsEachScalar() throws IOException {
    assertForm(Boolean.class, true, "true");
    assertForm(Byte.class, Byte.MIN_VALUE, "-128");
    assertForm(Short.class, Short.MAX_VALUE, "32767");
    assertForm(int.class, -5, "-5");
    assertForm(Codec.LONG, Long.MIN_VALUE, "'-9223372036854775808'");
    assertForm(Float.class, 0.1f, "0.1");
    assertForm(Double.class, -0.0, "-0.0");
    assertForm(Double.class, Double.NEGATIVE_INFINITY, "'-Infinity'");
    assertForm(BigInteger.class, BigInteger.TWO.pow(64), "'18446744073709551616'");
    assertForm(BigDecimal.class, new BigDecimal("1.50"), "'1.50'");
    assertForm(Character.class, 'é', "'é'");
    assertForm(Codec.STRING, "a\n😀", "'a\\n😀'");
    assertForm(Codec.BYTES, new byte[] {1, -1}, "'Af8='");
    assertForm(UUID.class, new UUID(1, 2), "'00000000-0000-0001-0000-000000000002'");
    assertForm(URI.class, URI.create("urn:a:b"), "'urn:a:b'");
  }

  @Test
  void convertsEachTimeType() throws IOException {
    OffsetDateTime noon = OffsetDateTime.of(2030, 1, 31, 12, 0, 0, 0, ZoneOffset.ofHours(1));
    assertForm(OffsetDateTime.class, noon, "'2030-01-31T12:00:00+01:00'");
    assertForm(Instant.class, noon.toInstant(), "'2030-01-31T11:00:00Z'");
    assertForm(LocalDateTime.class, noon.toLocalDateTime(), "'2030-01-31T12:00:00'");
    assertForm(LocalDate.class, noon.toLocalDate(), "'2030-01-31'");
    assertForm(LocalTime.class, noon.toLocalTime(), "'12:00:00'");
    assertForm(OffsetTime.class, noon.toOffsetTime(), "'12:00:00+01:00'");
    assertForm(ZoneOffset.class, noon.getOffset(), "'+01:00'");
    assertForm(Year.class, Year.of(800), "'800'");
    assertForm(YearMonth.class, YearMonth.of(2030, 1), "'2030-01'");
    assertForm(MonthDay.class, MonthDay.of(1, 31), "'--01-31'");
    assertForm(Duration.class, Duration.ofSeconds(90), "'PT1M30S'");
    assertForm(Period.class, Period.ofDays(3), "'P3D'");
  }

  @Test
  void timesKeepTheirFractionsAndHaveSecondsAsKeys() throws IOException {
    assertForm(LocalTime.class, LocalTime.of(9, 0, 0, 500_000_000), "'09:00:00.500'");
    assertForm(Hours.class, new Hours(Map.of(LocalTime.of(9, 0), 1)), "{'open':{'09:00:00':1}}");
  }

  record Hours(Map<LocalTime, Integer> open) {}

  @Test
  void timesOfOtherLanguagesGiveTheSameBytes() {
    for (Class<?> type : List.of(OffsetDateTime.class, Instant.class)) {
      assertSameBytes(
          type,
          "'2030-01-31T12:00:00+01:00'",
          "'2030-01-31 12:00:00+01:00'",
          "'2030-01-31T12:00:00+0100'",
          "'2030-01-31 12:00:00.000000 +0100'",
          "'2030-01-31 12:00:00+01'",
          "'2030-01-31T12:00+01:00'");
      assertSameBytes(type, "'2030-01-31T12:00:00.5-03:30'", "'2030-01-31T12:00:00,500-0330'");
      assertSameBytes(type, "'2030-01-31T12:00:00Z'", "'2030-01-31 12:00:00z'");
      assertRefused(type, "'2030-01-31 12:00:00'", "found '2030-01-31 12:00:00', but expected");
      assertRefused(type, "'2030-01-31 12:00:00 0100'", "but expected");
      assertSameBytes(
          type,
          "'1890-01-31T12:00:00+00:53:28'",
          "'1890-01-31 12:00:00+00:53:28'",
          "'1890-01-31T12:00:00+005328'");
      assertRefused(type, "'2030-02-30 12:00:00+0100'", "but expected");
    }
    assertSameBytes(
        LocalDateTime.class,
        "'2030-01-31T12:00:00'",
        "'2030-01-31 12:00:00'",
        "'2030-01-31T12:00'");
    assertSameBytes(LocalTime.class, "'09:00:00'", "'09:00'");
    assertSameBytes(OffsetTime.class, "'09:00:00+01:00'", "'09:00+01:00'", "'09:00:00+0100'");
    assertRefused(LocalDateTime.class, "'2030-01-31 12:00:00+0100'", "expected LocalDateTime");
  }

  @Test
  void aZonesNameMayFollowTheOffsetButNotReplaceIt() {
    for (Class<?> type : List.of(OffsetDateTime.class, Instant.class)) {
      assertSameBytes(
          type,
          "'2030-01-31T12:00:00+01:00'",
          "'2030-01-31 12:00:00 +0100 CET'",
          "'2030-01-31 12:00:00 +0100 +0100'",
          "'2030-01-31 12:00:00 +0100 +01'");
      assertSameBytes(
          type,
          "'2030-01-31T12:00:00Z'",
          "'2030-01-31 12:00:00 +0000 UTC'",
          "'2030-01-31 12:00:00 UTC'");
      for (String zone : List.of("CST", "+0100 +0200", "+0100 PM", "UTC+1")) {
        assertRefused(type, "'2030-01-31 02:00:00 " + zone + "'", "but expected");
      }
    }
    assertRefused(LocalDateTime.class, "'2030-01-31 12:00:00 UTC'", "expected LocalDateTime");
  }

  @SuppressWarnings("ArrayRecordComponent") // only its bytes are compared
  record Bags(List<String> list, Map<String, Long> map, byte[] bytes, Optional<List<Long>> maybe) {}

  @Test
  void nullIsAnEmptyCollectionButAnAbsentOptional() {
    assertSameBytes(
        Bags.class,
        "{'list': [], 'map': {}, 'bytes': ''}",
        "{'list': null, 'map': null, 'bytes': null, 'maybe': null}");
  }

  enum Speed {
    NEXT_DAY,
    Slow,
    SLOW
  }

  record Order(String customerName, Speed speed) {}

  record Stock(Map<Size, Integer> counts) {}

  record Twins(int userId, int userID) {}

  @Test
  void namesMayDifferInCaseAndSeparators() {
    assertSameBytes(
        Order.class,
        "{'customerName': 'zoe', 'speed': 'NEXT_DAY'}",
        "{'customer_name': 'zoe', 'speed': 'next_day'}",
        "{'CustomerName': 'zoe', 'Speed': 'NextDay'}",
        "{'customer-name': 'zoe', 'SPEED': 'next-day'}");
    assertSameBytes(Command.class, "{'Switch': 'ON'}", "{'switch': 'on'}");
  }

  record Nested(List<Order> openOrders, Map<String, Map<Speed, List<Instant>>> dueAt) {}

  @Test
  void nestedValuesMayDifferTooButAStringKeyKeepsItsSpelling() throws IOException {
    String json =
        """
        {'open_orders': [{'CustomerName': 'zoe', 'speed': 'next_day'}],
         'due_at': {'Key_1': {'next_day': ['1970-01-01 01:00:00+0100'], 'Slow': null}, 'key1': null}}
        """;
    var due = Map.of(Speed.NEXT_DAY, List.of(Instant.EPOCH), Speed.Slow, List.<Instant>of());
    assertThat(parse(Codec.of(Nested.class), json))
        .isEqualTo(
            new Nested(
                List.of(new Order("zoe", Speed.NEXT_DAY)), Map.of("Key_1", due, "key1", Map.of())));
  }

  @Test
  void anExactNameWinsAndAnAmbiguousOrRepeatedOneIsRefused() throws IOException {
    assertThat(parse(Codec.of(Twins.class), "{'userID': 2, 'userId': 1}"))
        .isEqualTo(new Twins(1, 2));
    assertThat(parse(Codec.of(Speed.class), "'Slow'")).isEqualTo(Speed.Slow);
    assertRefused(Twins.class, "{'userId': 1, 'user_id': 2}", "can mean userId or userID");
    assertRefused(Speed.class, "'slow'", "can mean SLOW or Slow");
    assertRefused(
        Order.class, "{'customerName': 'a', 'customer_name': 'b'}", "send 'customerName' once");
    assertRefused(Stock.class, "{'counts': {'SMALL': 1, 'small': 2}}", "occurs twice");
  }

  private static void assertSameBytes(Class<?> type, String clean, String... others) {
    byte[] expected = JsonToBytes.convert(Codec.of(type), clean.replace('\'', '"'), LIMIT);
    for (String other : others) {
      assertThat(JsonToBytes.convert(Codec.of(type), other.replace('\'', '"'), LIMIT))
          .as(other)
          .isEqualTo(expected);
    }
  }

  @Test
  void convertsContainersAndMappedClasses() throws IOException {
    var locales =
        Mapping.of(Locale.class, String.class, Locale::toLanguageTag, Locale::forLanguageTag);
    assertForm(Codec.of(Locale.class, locales), Locale.UK, "'en-GB'");
    assertForm(
        Codec.of(Containers.class, locales),
        new Containers(
            EnumSet.allOf(Size.class),
            new EnumMap<>(Map.of(Size.SMALL, true)),
            Map.of(new Line("tea", 2), Locale.UK),
            List.of(Optional.empty(), Optional.of(Optional.empty()), Optional.of(Optional.of(1))),
            List.of()),
        "{'set':['LARGE','SMALL'],'flags':{'SMALL':true},'pairs':[[{'type':'tea','count':2},'en-GB']],'nested':[null,[null],[1]],'later':[]}");
    assertForm(Command.class, new Rate(Map.of(7L, Size.SMALL)), "{'Rate':{'sizes':{'7':'SMALL'}}}");
    assertForm(Command.class, Switch.ON, "{'Switch':'ON'}");
  }

  @Test
  void omittedComponentsTakeTheirDefaultsAndResultsShowThem() throws IOException {
    Place empty = new Place(List.of(), Optional.empty(), 0);
    assertThat(parse(Codec.of(Place.class), "{'lines': []}")).isEqualTo(empty);
    assertForm(Place.class, empty, "{'lines':[],'note':null,'tip':'0'}");
  }

  @Test
  void numbersKeepEveryDigitOrAreRefused() throws IOException {
    assertThat(parse(Codec.LONG, "9007199254740993")).isEqualTo(9007199254740993L);
    assertThat(parse(Codec.LONG, "6.0e1")).isEqualTo(60);
    assertThat(parse(Codec.of(BigDecimal.class), "0.10")).isEqualTo(new BigDecimal("0.10"));
    assertRefused(Long.class, "9223372036854775808", "to 9223372036854775807");
    assertRefused(Long.class, "1.5", "a whole number");
    assertRefused(Byte.class, "128", "from -128 to 127");
    assertRefused(Float.class, "1e39", "expected Float");
    assertRefused(Double.class, "'1d'", "expected Double");
    for (Class<?> type : List.of(Long.class, BigInteger.class, BigDecimal.class)) {
      for (String huge : List.of("1e999999999", "1e-999999999", "1e1001", "9".repeat(1001))) {
        assertRefused(type, huge, "expected " + type.getSimpleName());
      }
    }
  }

  @Test
  void errorsNameThePathAndTheExpectedType() {
    String second = "{'Place': {'lines': [{'type': 'a', 'count': 1}, LINE]}}";
    Map.of(
            "{'count': 'two'}", "[1].count: found 'two', but expected Integer",
            "{'type': 5}", "[1].type: found a number, but expected String",
            "{'type': null}", "[1].type: found null, but expected String",
            "{'type': '\\ud800'}", "[1].type: malformed JSON; a string has an unpaired surrogate",
            "{'type': 'b'}", "[1].count: found nothing, but expected Integer",
            "{'cuont': 1}",
                "[1].cuont: found the unknown name 'cuont', but expected Line: {\"type\": String, \"count\": Integer}",
            "{'count': 1, 'count': 2}", "[1].count: the field occurs twice",
            "true", "[1]: found a boolean, but expected Line")
        .forEach(
            (line, error) ->
                assertRefused(
                    Command.class, second.replace("LINE", line), "$.Place.lines" + error));
    assertRefused(Numbers.class, "{'all': [1, 'x']}", "$.all[1]: found 'x'");
    assertRefused(Command.class, "{'Steal': {}}", "expected Command: {\"Place\": ...} | ");
    assertRefused(Command.class, "{}", "found nothing, but expected Command");
    assertRefused(Command.class, "{'Switch': 'ON', 'Rate': {}}", "found a second field");
    assertRefused(Rate.class, "{'sizes': {'1': 'HUGE'}}", "Size: \"LARGE\" | \"SMALL\"");
    assertRefused(Rate.class, "{'sizes': {'x': 'SMALL'}}", "$.sizes.x: found 'x'");
    assertRefused(Rate.class, "{'sizes': [[1, 'SMALL'], [1, 'LARGE']]}", "[1]: the key occurs");
    assertRefused(UUID.class, "'1-2-3-4-5'", "expected UUID");
    assertRefused(Boolean.class, "'yes'", "true or false");
    assertRefused(Character.class, "'ab'", "expected Character");
    for (String malformed : List.of("", "{", "{Switch: 'ON'}", "{'Switch': 'ON'} 1")) {
      assertRefused(Command.class, malformed, "malformed JSON");
    }
  }

  record Part(String name, Optional<Pattern> pattern) {
    Part {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("no name");
      }
    }
  }

  record Filter(List<Part> parts) {}

  @Test
  void aConstructorOrMappingThatRefusesAValueGivesItsPath() {
    Codec<Filter> codec =
        Codec.of(
            Filter.class,
            Mapping.of(Pattern.class, String.class, Pattern::pattern, Pattern::compile));
    assertThatThrownBy(() -> parse(codec, "{'parts': [{'name': 'a'}, {'name': ''}]}"))
        .hasMessage("$.parts[1]: Part threw java.lang.IllegalArgumentException: no name");
    assertThatThrownBy(() -> parse(codec, "{'parts': [{'name': '(', 'pattern': '('}]}"))
        .hasMessageStartingWith("$.parts[0].pattern: the mapping of Pattern to String");
  }

  @Test
  void sizeAndNestingAreBounded() {
    assertRefused(Numbers.class, "{'all': " + "[".repeat(100_000), "$.all[0]: found an array");
    assertRefused(Numbers.class, "{'all': [" + "1e999,".repeat(30) + "1]}", "Bytes=10000");
    assertThatThrownBy(() -> print(Codec.STRING, "\0".repeat(2000)))
        .hasMessageContaining("maxMessageBytes=10000");
    assertThatThrownBy(() -> print(Codec.of(BigInteger.class), BigInteger.ONE.shiftLeft(40_000)))
        .hasMessageContaining("40001 bits");
    assertThat(print(Codec.of(BigDecimal.class), new BigDecimal("1e999999999")))
        .isEqualTo("'1E+999999999'");
  }

  @Test
  void customCodecsTakeNoJsonAndGiveBase64() {
    Codec<Long> custom = Codec.of(Codec.LONG::write, Codec.LONG::read);
    assertThatThrownBy(() -> parse(custom, "5")).hasMessageContaining("Codec.of(Class)");
    assertThat(print(custom, 5L)).isEqualTo("'AAAAAAAAAAU='");
  }

  @Test
  void describesTheTypes() {
    assertThat(JsonTypes.list(Codec.of(Command.class), Codec.LONG).replace("\\\"", ""))
        .contains(
            "{lines: [{type: String, count: Integer}, ...], note?: String | null, tip?: Long}",
            "{sizes: {Long: LARGE | SMALL, ...}}",
            "\"results\":{\"Long\":\"Long\"}");
  }

  private static <T> void assertForm(Class<T> type, T value, String json) throws IOException {
    assertForm(Codec.of(type), value, json);
  }

  private static <T> void assertForm(Codec<T> codec, T value, String json) throws IOException {
    assertThat(print(codec, value)).isEqualTo(json);
    assertThat(parse(codec, json)).isEqualTo(value);
  }

  private static void assertRefused(Class<?> type, String json, String error) {
    assertThatThrownBy(() -> parse(Codec.of(type), json))
        .isInstanceOf(JsonException.class)
        .hasMessageContaining(error);
  }

  private static <T> T parse(Codec<T> codec, String json) throws IOException {
    return codec.decode(JsonToBytes.convert(codec, json.replace('\'', '"'), LIMIT));
  }

  private static <T> String print(Codec<T> codec, T value) {
    byte[] json = BytesToJson.convert(codec, codec.encode(value), LIMIT);
    return new String(json, UTF_8).replace('"', '\'');
  }
}
