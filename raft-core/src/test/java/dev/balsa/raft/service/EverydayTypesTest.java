// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.codec.DerivedCodecs;
import java.io.IOException;
import java.net.URI;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EverydayTypesTest {
  /** The orders of the ordinals, the names and the encodings all differ. */
  enum Flag {
    C,
    AA,
    @Since(2)
    B
  }

  record Flags(EnumSet<Flag> set, EnumMap<Flag, Byte> map) {}

  private static <T> void assertStored(Class<T> type, T value, String hex) throws IOException {
    byte[] golden = HexFormat.of().parseHex(hex.replace(" ", ""));
    assertThat(Codec.of(type).encode(value)).isEqualTo(golden);
    assertThat(Codec.of(type).decode(golden)).isEqualTo(value);
  }

  @Test
  void scalarsHaveAStableFormat() throws IOException {
    assertStored(
        OffsetDateTime.class,
        OffsetDateTime.parse("1970-01-02T00:00:00.000000002+01:00"),
        "0000000000000001 0000000000000002 00000e10");
    assertStored(
        OffsetTime.class,
        OffsetTime.parse("00:00:00.000000003-01:00"),
        "0000000000000003 fffff1f0");
    assertStored(ZoneOffset.class, ZoneOffset.MAX, "0000fd20");
    assertStored(Year.class, Year.of(-1), "ffffffff");
    assertStored(YearMonth.class, YearMonth.of(2024, 12), "000007e8 0c");
    assertStored(MonthDay.class, MonthDay.of(2, 29), "02 1d");
    assertStored(Period.class, Period.of(1, 14, -3), "00000001 0000000e fffffffd");
    assertStored(URI.class, URI.create("a:é"), "00000004 613ac3a9");
    assertThatThrownBy(() -> Codec.of(MonthDay.class).decode(new byte[] {2, 30}))
        .isInstanceOf(IOException.class);
  }

  @Test
  void enumCollectionsAreWrittenByName() throws IOException {
    Flags flags =
        new Flags(
            EnumSet.allOf(Flag.class), new EnumMap<>(Map.of(Flag.C, (byte) 1, Flag.AA, (byte) 2)));
    assertStored(
        Flags.class, flags, "02 00000003 00024141 000142 000143 00000002 00024141 02 000143 01");
    assertThat(Codec.of(Flags.class).requiredVersion(flags)).isEqualTo(2);
    assertThat(DerivedCodecs.shapeOf(Codec.of(Flags.class)).parts())
        .extracting(part -> part.shape().name())
        .containsExactly("EnumSet", "EnumMap");
  }

  @Test
  void appendedComponentsHaveDefaults() throws IOException {
    record Grown(
        @Since(2) EnumSet<Flag> set, @Since(2) EnumMap<Flag, Byte> map, @Since(2) Period period) {}
    assertStored(
        Grown.class,
        new Grown(EnumSet.noneOf(Flag.class), new EnumMap<>(Flag.class), Period.ZERO),
        "00");
  }

  @Test
  @SuppressWarnings("NonApiType") // the declared classes are the subject
  void classesAndWildcardsAreStoredAsTheInterfaces() throws IOException {
    record Classes(
        ArrayList<? extends Flag> list, HashSet<String> set, HashMap<String, Boolean> map) {}
    record Interfaces(List<Flag> list, Set<String> set, Map<String, Boolean> map) {}
    // A hash table has p before a.
    Map<String, Boolean> map = Map.of("p", false, "a", true);
    assertStored(
        Classes.class,
        new Classes(
            new ArrayList<>(List.of(Flag.C)), new HashSet<>(map.keySet()), new HashMap<>(map)),
        "03 00000001 000143 00000002 0000000161 0000000170 00000002 0000000161 01 0000000170 00");
    assertThat(DerivedCodecs.shapeOf(Codec.of(Classes.class)).parts())
        .isEqualTo(DerivedCodecs.shapeOf(Codec.of(Interfaces.class)).parts());
  }

  @Test
  void aUriThatCouldNotBeRestoredIsNotWritten() {
    for (String path : List.of("10:30", "a:b")) {
      URI relative = URI.create("file:/").relativize(URI.create("file:/" + path));
      assertThatThrownBy(() -> Codec.of(URI.class).encode(relative))
          .hasMessageContainingAll(path, "does not parse");
    }
  }

  @Test
  void refusalsGiveTheReasonAndAnAlternative() {
    final class Plain {}
    record Waiting(Queue<Long> ids) {}
    assertRefused(ZonedDateTime.class, "time zone rules", "OffsetDateTime");
    assertRefused(ZoneId.class, "time zone rules", "String");
    assertRefused(Currency.class, "currency list", "String");
    assertRefused(Date.class, "mutable", "Instant");
    assertRefused(long[].class, "use List");
    assertRefused(List.class, "raw type");
    assertRefused(Waiting.class, "Waiting.ids", "Deque");
    assertRefused(Plain.class, "Mapping.of(Plain.class", "@JvmRecord");
  }

  private static void assertRefused(Class<?> type, String... text) {
    assertThatThrownBy(() -> Codec.of(type))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll(text);
  }
}
