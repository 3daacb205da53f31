// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.service.Codec;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The command and the state of {@link ServiceProgram}'s machines. The samples use every type that a
 * derived codec supports. A retry is recognized by its encoded bytes, so it is rejected if two
 * builds encode a sample differently.
 */
public record Amount(long value, List<Sample> samples) {
  public static final Codec<Amount> CODEC = Codec.of(Amount.class);
  static final Amount ZERO = new Amount(0, List.of());

  sealed interface Sample {}

  record Primitives(boolean z, byte b, short s, char c, int i, float f, double d, Long boxed)
      implements Sample {}

  record Values(String text, UUID id, BigInteger integer, BigDecimal decimal, DayOfWeek constant)
      implements Sample {}

  record Times(Instant at, Duration duration, LocalDate date, LocalTime time, LocalDateTime both)
      implements Sample {}

  record Containers(List<Optional<byte[]>> list, Set<String> set, Map<Integer, String> map)
      implements Sample {}

  public static Amount of(long value) {
    LocalDateTime time = LocalDateTime.of(1969, 7, 20, 20, 17, 40, 5);
    return new Amount(
        value,
        List.of(
            new Primitives(true, (byte) -1, (short) -2, 'ä', -3, 0.5f, -0.25, 4L),
            new Values(
                "tëxt",
                new UUID(1, -2),
                BigInteger.TEN.pow(30).negate(),
                new BigDecimal("12.50"),
                DayOfWeek.FRIDAY),
            new Times(
                Instant.ofEpochSecond(-1, 2),
                Duration.ofSeconds(3, 4),
                time.toLocalDate(),
                time.toLocalTime(),
                time),
            new Containers(
                List.of(Optional.empty(), Optional.of(new byte[] {0, -1})),
                Set.of("b", "aa", "c"),
                Map.of(-1, "negative", 1, "positive"))));
  }

  /** The sum of the values, with the samples of the command. */
  Amount plus(Amount command) {
    return new Amount(value + command.value, command.samples);
  }

  /** The value and the encoding, for comparison between processes. */
  public String describe() {
    return value + " " + HexFormat.of().formatHex(CODEC.encode(this));
  }
}
