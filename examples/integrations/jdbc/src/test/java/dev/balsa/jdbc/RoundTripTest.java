// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.balsa.raft.service.Since;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.TimeZone;
import java.util.UUID;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * Every type that binds reads back equal, on both databases, with and without strict mode, and in
 * any default time zone: in a client's read at once, and in a command from feature level 4.
 */
class RoundTripTest {
  private static final long FIRST_DAY = LocalDate.of(0, 1, 1).toEpochDay();
  private static final long LAST_DAY = LocalDate.of(9999, 12, 31).toEpochDay();
  private static final List<Replica> REPLICAS = new ArrayList<>();
  private static Path root;

  /** What is bound to a column, and what its getters must return. */
  record Sample(String column, Object bound, Object expected, List<RowMapper<?>> getters) {
    static Sample of(String column, Object value, RowMapper<?>... getters) {
      return reading(column, value, value, getters);
    }

    /** Adds getObject with the value's class, by index and by label. */
    static Sample reading(String column, Object bound, Object expected, RowMapper<?>... getters) {
      List<RowMapper<?>> all = new ArrayList<>(List.of(getters));
      all.add(row -> row.getObject(1, expected.getClass()));
      all.add(row -> row.getObject(column, expected.getClass()));
      return new Sample(column, bound, expected, all);
    }
  }

  /** Each component is named after its type, and is empty unless the query has such a column. */
  private record AnyType(
      @Since(2) Optional<String> aString,
      @Since(2) Optional<Character> aCharacter,
      @Since(2) Optional<DayOfWeek> aDayOfWeek,
      @Since(2) Optional<UUID> aUUID,
      @Since(2) Optional<byte[]> aBytes,
      @Since(2) Optional<Boolean> aBoolean,
      @Since(2) Optional<Byte> aByte,
      @Since(2) Optional<Short> aShort,
      @Since(2) Optional<Integer> aInteger,
      @Since(2) Optional<Long> aLong,
      @Since(2) Optional<BigInteger> aBigInteger,
      @Since(2) Optional<Double> aDouble,
      @Since(2) Optional<Float> aFloat,
      @Since(2) Optional<BigDecimal> aBigDecimal,
      @Since(2) Optional<LocalDate> aLocalDate,
      @Since(2) Optional<LocalTime> aLocalTime,
      @Since(2) Optional<LocalDateTime> aLocalDateTime,
      @Since(2) Optional<Instant> aInstant,
      @Since(2) Optional<Duration> aDuration) {}

  @BeforeContainer
  static void openReplicas() throws IOException {
    root = Files.createTempDirectory("round-trip");
    for (SqlDatabase database : List.of(SqlDatabase.sqlite(), SqlDatabase.h2())) {
      String table =
          "CREATE TABLE v (id INT, s VARCHAR, n BIGINT, f DOUBLE PRECISION, d %s, b BOOLEAN, y VARBINARY, u UUID, dt DATE, tm TIME(9), ts TIMESTAMP(9))"
              .formatted(database.dialect.isH2() ? "DECFLOAT" : "DECIMAL");
      for (int mode = 0; mode < 4; mode++) {
        Path directory = root.resolve("m" + REPLICAS.size());
        Replica replica = new Replica(database, new Replica.Log(), directory, false, table).start();
        REPLICAS.add(replica);
        replica.batch(replica.settings(mode % 2 == 0));
        if (mode >= 2) {
          replica.batch(Replica.Log.level(4));
        }
        replica.write("INSERT INTO v (id) VALUES (1)");
      }
    }
  }

  @AfterContainer
  static void closeReplicas() throws IOException {
    REPLICAS.forEach(Replica::close);
    REPLICAS.clear();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  @Property(tries = 500)
  @Tag("slow")
  void everyTypeReadsBackEqual(@ForAll("samples") Sample sample, @ForAll("zones") String zone) {
    TimeZone original = TimeZone.getDefault();
    TimeZone.setDefault(TimeZone.getTimeZone(zone));
    try {
      REPLICAS.forEach(replica -> check(replica, sample));
    } finally {
      TimeZone.setDefault(original);
    }
  }

  private static void check(Replica replica, Sample sample) {
    String update = "UPDATE v SET " + sample.column + " = ?";
    String select = "SELECT " + sample.column + " FROM v";
    Replica.Body verify =
        db -> {
          for (RowMapper<?> getter : sample.getters) {
            assertThat((Object) db.map(select, getter).get(0))
                .as("getter %s on %s", sample.getters.indexOf(getter), db.context.directory())
                .usingComparator(RoundTripTest::compare)
                .isEqualTo(sample.expected);
          }
          return "equal";
        };
    assertThat(replica.write(update, sample.bound)).isEqualTo("1");
    replica.read(verify);
    if (replica.featureLevel() == 4) {
      assertThat(replica.run(verify)).isEqualTo("equal");
    }

    String name = "a" + sample.expected.getClass().getSimpleName().replace("byte[]", "Bytes");
    Replica.Body asRecord =
        db -> {
          String named = "SELECT %s AS %s FROM v".formatted(sample.column, name);
          AnyType record = db.map(named, RowMapper.of(AnyType.class)).get(0);
          var value = (Optional<?>) AnyType.class.getDeclaredMethod(name).invoke(record);
          return compare(value.orElseThrow(), sample.expected);
        };
    assertThat(replica.read(asRecord)).isEqualTo(0);
    assertThat(replica.run(asRecord)).isEqualTo("0"); // at any feature level

    replica.write(update, Optional.empty());
    RowMapper<Boolean> isNull =
        row -> row.getObject(1, sample.expected.getClass()) == null && row.wasNull();
    assertThat(replica.read(db -> db.map(select, isNull))).isEqualTo(List.of(true));
  }

  /** A decimal keeps its value, but not its scale. */
  private static int compare(Object actual, Object expected) {
    if (actual instanceof BigDecimal one && expected instanceof BigDecimal other) {
      return one.compareTo(other);
    }
    return Objects.deepEquals(actual, expected) ? 0 : 1;
  }

  @Provide
  Arbitrary<String> zones() {
    return Arbitraries.of(
        "UTC", "America/New_York", "America/Sao_Paulo", "Asia/Kathmandu", "Pacific/Apia");
  }

  @Provide
  Arbitrary<Sample> samples() {
    return Arbitraries.oneOf(texts(), numbers(), times());
  }

  private static Arbitrary<Sample> texts() {
    Arbitrary<Character> characters = Arbitraries.chars().filter(c -> !Character.isSurrogate(c));
    return Arbitraries.oneOf(
        Arbitraries.oneOf(
                Arbitraries.strings().ofMaxLength(20), Arbitraries.of("a\0b", "😀", "007"))
            .map(value -> Sample.of("s", value, row -> row.getString(1))),
        characters.map(value -> Sample.of("s", value, row -> row.getString(1).charAt(0))),
        Arbitraries.of(DayOfWeek.class)
            .map(value -> Sample.of("s", value, row -> DayOfWeek.valueOf(row.getString(1)))),
        Combinators.combine(Arbitraries.longs(), Arbitraries.longs(), Arbitraries.of("s", "u"))
            .as((high, low, column) -> Sample.of(column, new UUID(high, low))),
        Arbitraries.bytes()
            .array(byte[].class)
            .ofMaxSize(9)
            .map(value -> Sample.of("y", value, row -> row.getBytes(1))));
  }

  private static Arbitrary<Sample> numbers() {
    // Both databases store -0.0 as 0.0, and SQLite has no NaN.
    Arbitrary<Double> doubles =
        Arbitraries.oneOf(
            Arbitraries.randomValue(random -> Double.longBitsToDouble(random.nextLong()))
                .filter(value -> !value.isNaN()),
            Arbitraries.of(0.0, 0.1, 3.0, Double.MIN_VALUE, Double.NEGATIVE_INFINITY));
    Arbitrary<BigDecimal> decimals =
        Combinators.combine(
                Arbitraries.longs().between(-999_999_999_999_999L, 999_999_999_999_999L),
                Arbitraries.integers().between(0, 30))
            .as((digits, scale) -> BigDecimal.valueOf(digits, scale));
    return Arbitraries.oneOf(
        Arbitraries.of(true, false).map(value -> Sample.of("b", value, row -> row.getBoolean(1))),
        Arbitraries.bytes().map(value -> Sample.of("n", value, row -> row.getByte(1))),
        Arbitraries.shorts().map(value -> Sample.of("n", value, row -> row.getShort(1))),
        Arbitraries.integers().map(value -> Sample.of("n", value, row -> row.getInt(1))),
        Arbitraries.longs().map(value -> Sample.of("n", value, row -> row.getLong(1))),
        Arbitraries.longs()
            .map(BigInteger::valueOf)
            .map(value -> Sample.of("d", value, row -> row.getBigDecimal(1).toBigIntegerExact())),
        doubles.map(value -> Sample.of("f", value, row -> row.getDouble(1))),
        doubles.map(value -> Sample.of("f", value.floatValue() + 0f, row -> row.getFloat(1))),
        decimals.map(value -> Sample.of("d", value, row -> row.getBigDecimal(1))));
  }

  private static Arbitrary<Sample> times() {
    // With days that daylight saving or the Gregorian calendar has shortened or skipped.
    Arbitrary<LocalDate> dates =
        Arbitraries.oneOf(
            Arbitraries.longs().between(FIRST_DAY, LAST_DAY).map(LocalDate::ofEpochDay),
            Arbitraries.of("2030-03-10", "2018-11-04", "2011-12-30", "1582-10-10")
                .map(LocalDate::parse));
    Arbitrary<LocalTime> times =
        Arbitraries.oneOf(
            Arbitraries.randomValue(
                random -> LocalTime.ofNanoOfDay(random.nextLong(86_400_000_000_000L))),
            Arbitraries.of("00:00", "02:30", "12:00:00.5", "23:59:59.999999999")
                .map(LocalTime::parse));
    Arbitrary<LocalDateTime> both = Combinators.combine(dates, times).as(LocalDateTime::of);
    return Arbitraries.oneOf(
        dates.map(
            value ->
                Sample.of(
                    "dt",
                    value,
                    row -> row.getDate(1).toLocalDate(),
                    row -> row.getDate("dt", utc()).toLocalDate(),
                    row -> row.getTimestamp(1).toLocalDateTime().toLocalDate())),
        times.map(
            value ->
                Sample.of(
                    "tm",
                    value,
                    row ->
                        row.getTime(1)
                            .toLocalTime()
                            .with(
                                ChronoField.NANO_OF_SECOND,
                                value.get(ChronoField.NANO_OF_SECOND)))),
        both.map(
            value ->
                Sample.of(
                    "ts",
                    value,
                    row -> row.getTimestamp(1).toLocalDateTime(),
                    row -> row.getObject(1, Timestamp.class).toLocalDateTime(),
                    RoundTripTest::byInstantInUtc)),
        Combinators.combine(both, Arbitraries.of("n", "s"))
            .as((value, column) -> instant(column, value.toInstant(ZoneOffset.UTC))),
        Arbitraries.of(Instant.MIN, Instant.MAX).map(value -> Sample.of("n", value)),
        Arbitraries.longs()
            .map(Duration::ofMillis)
            .map(value -> Sample.of("n", value, row -> Duration.ofMillis(row.getLong(1)))));
  }

  private static Sample instant(String column, Instant value) {
    return Sample.reading(
        column,
        value,
        value.truncatedTo(ChronoUnit.MILLIS),
        row -> row.getTimestamp(1).toInstant(),
        row -> Instant.ofEpochMilli(row.getLong(1)));
  }

  private static LocalDateTime byInstantInUtc(ResultSet row) throws SQLException {
    return LocalDateTime.ofInstant(row.getTimestamp(1, utc()).toInstant(), ZoneOffset.UTC);
  }

  private static Calendar utc() {
    return Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT);
  }
}
