// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CodecTest {
  sealed interface Command {}

  record Deposit(String account, long cents) implements Command {}

  enum Admin implements Command {
    FREEZE {},
    THAW
  }

  private record Everything(
      boolean flag,
      int count,
      double rate,
      UUID id,
      Instant at,
      Optional<Long> limit,
      List<Command> commands,
      Map<String, Integer> names) {}

  record Tree(List<Tree> children) {}

  record Positive(long value) {
    Positive {
      if (value < 1) {
        throw new IllegalArgumentException("not positive");
      }
    }
  }

  private static final Codec<Command> COMMANDS = Codec.of(Command.class);

  @Test
  void derivedFormatIsStable() throws IOException {
    Everything value =
        new Everything(
            true,
            -1,
            2.0,
            new UUID(1, 2),
            Instant.ofEpochSecond(3, 4),
            Optional.of(5L),
            List.of(new Deposit("é", 6), Admin.FREEZE),
            Map.of("b", 8, "a", 7));
    byte[] golden =
        HexFormat.of()
            .parseHex(
                """
                08 01 ffffffff 4000000000000000 0000000000000001 0000000000000002
                0000000000000003 00000004 01 0000000000000005
                00000002 0007 4465706f736974 02 00000002 c3a9 0000000000000006
                         0005 41646d696e 0006 465245455a45
                00000002 00000001 61 00000007 00000001 62 00000008
                """
                    .replaceAll("\\s", ""));
    Codec<Everything> codec = Codec.of(Everything.class);
    assertThat(codec.encode(value)).isEqualTo(golden);
    assertThat(codec.decode(golden)).isEqualTo(value);
    for (int length = 0; length <= golden.length + 1; length++) {
      byte[] resized = Arrays.copyOf(golden, length);
      if (length != golden.length) {
        assertThatThrownBy(() -> codec.decode(resized)).isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  void equalMapsHaveEqualBytes() {
    record Names(Map<String, Long> all) {}
    TreeMap<String, Long> map = new TreeMap<>(Map.of("a", 1L, "b", 2L));
    Codec<Names> codec = Codec.of(Names.class);
    assertThat(codec.encode(new Names(map.descendingMap())))
        .isEqualTo(codec.encode(new Names(map)));
  }

  @Test
  void corruptLengthAllocatesNothing() {
    record Numbers(List<Long> all) {}
    assertThatThrownBy(() -> Codec.BYTES.decode(new byte[] {127, -1, -1, -1}))
        .hasMessage("expected 2147483647 bytes, found 0");
    assertThatThrownBy(() -> Codec.of(Numbers.class).decode(new byte[] {1, 127, -1, -1, -1}))
        .isInstanceOf(EOFException.class);
    assertThatThrownBy(() -> Codec.of(Numbers.class).decode(new byte[] {1, -1, -1, -1, -1}))
        .hasMessage("negative length -1");
  }

  @Test
  void decodingErrorsNameTheType() {
    assertThatThrownBy(() -> COMMANDS.decode(new byte[] {0, 2, 'X', '\n'}))
        .hasMessage("Command has no X?, only [Admin, Deposit]");
    assertThatThrownBy(() -> Codec.of(Deposit.class).decode(new byte[] {3}))
        .hasMessage("Deposit has 2 components, but the stored value has 3");
    assertThatThrownBy(() -> Codec.of(Positive.class).decode(Arrays.copyOf(new byte[] {1}, 9)))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("Positive threw", "not positive");
  }

  @Test
  void nullsAndMalformedTextAreRefused() {
    assertThatThrownBy(() -> COMMANDS.encode(new Deposit(null, 1)))
        .hasMessageContaining("Deposit.account is null");
    assertThatThrownBy(() -> Codec.STRING.encode("\ud800")).hasMessageContaining("surrogate");
    assertThatThrownBy(() -> Codec.STRING.decode(new byte[] {0, 0, 0, 1, -1}))
        .isInstanceOf(IOException.class);
  }

  sealed interface Ambiguous {
    record Deposit() implements Ambiguous {}
  }

  static final class Other {
    record Deposit() implements Ambiguous {}
  }

  @Test
  void unsupportedTypesAreRefusedAtOnce() {
    assertThatThrownBy(() -> Codec.of(Tree.class)).hasMessageContaining("contains itself");
    assertThatThrownBy(() -> Codec.of(Ambiguous.class)).hasMessageContaining("two subtypes");
    assertThatThrownBy(() -> Codec.of(Thread.class))
        .hasMessageContainingAll("java.lang.Thread", "Codec.of(writer, reader)");
  }

  record Pair<A, B>(A first, List<B> rest) {}

  @Test
  void ordinaryTypesHaveAStableFormat() throws IOException {
    record Ordinary(
        byte a,
        short b,
        char c,
        float d,
        BigInteger e,
        BigDecimal f,
        Duration g,
        LocalDate h,
        LocalTime i,
        LocalDateTime j,
        Set<Byte> k,
        Pair<Pair<Byte, Byte>, Short> l) {}
    Ordinary value =
        new Ordinary(
            (byte) -1,
            (short) 2,
            'c',
            1f,
            BigInteger.valueOf(128),
            new BigDecimal("-0.10"),
            Duration.ofNanos(-1),
            LocalDate.ofEpochDay(3),
            LocalTime.ofNanoOfDay(4),
            LocalDate.ofEpochDay(5).atTime(LocalTime.ofNanoOfDay(6)),
            new TreeSet<>(Set.of((byte) 7, (byte) 8)).descendingSet(),
            new Pair<>(new Pair<>((byte) 9, List.of()), List.of((short) 10)));
    String golden =
        """
        0c ff 0002 0063 3f800000 00000002 0080 00000001 f6 00000002 ffffffffffffffff 3b9ac9ff
        0000000000000003 0000000000000004 0000000000000005 0000000000000006
        00000002 07 08 02 02 09 00000000 00000001 000a
        """;
    Codec<Ordinary> codec = Codec.of(Ordinary.class);
    assertThat(HexFormat.of().formatHex(codec.encode(value)))
        .isEqualTo(golden.replaceAll("\\s", ""));
    assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
  }

  @Test
  void aCodecMayDecodeAPartWhileItsOwnStreamIsOpen() throws IOException {
    Codec<Long> sum =
        Codec.of(
            (value, out) -> {}, in -> Codec.LONG.decode(in.readNBytes(Long.BYTES)) + in.readByte());
    assertThat(sum.decode(HexFormat.of().parseHex("000000000000000503"))).isEqualTo(8);
  }

  @Test
  @SuppressWarnings("deprecation") // users' codecs may call readLine
  void aFailedDecodingLeavesNothingForTheNext() throws IOException {
    Codec<String> line =
        Codec.of(
            (value, out) -> {},
            in -> {
              throw new IOException(in.readLine());
            });
    assertThatThrownBy(() -> line.decode(new byte[] {'a', '\r', 'b', 'c'})).hasMessage("a");
    assertThat(Codec.LONG.decode(Codec.LONG.encode(7L))).isEqualTo(7);
  }

  @Test
  void errorsNameTheComponentAndTheRemedy() {
    record Job(Optional<Thread> owner) {}
    record Names(List<String> all) {}
    assertThatThrownBy(() -> Codec.of(Job.class)).hasMessageContainingAll("Job.owner", "Thread");
    assertThatThrownBy(() -> Codec.of(Pair.class))
        .hasMessageContainingAll("Pair.first", "concrete arguments");
    assertThatThrownBy(() -> Codec.of(Names.class).encode(new Names(Arrays.asList("a", null))))
        .hasMessageContaining("contains null");
    assertThatThrownBy(() -> Codec.of(Void.class).encode(null))
        .hasMessageContaining("only for results");
  }
}
