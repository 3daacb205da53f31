// SPDX-License-Identifier: Apache-2.0
package dev.balsa.compatibility.programs;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.TypedStateMachine;
import dev.balsa.raft.service.snapshot.SnapshotMode;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.zip.CRC32C;

/** Prints what the derived codecs of the build on its class path make of seeded random values. */
@SuppressWarnings("ArrayRecordComponent") // only encoded
public final class CodecProgram {
  private static final int VALUES = 2000;
  private static final Codec<Value> CODEC = Codec.of(Value.class);

  sealed interface Value {}

  enum Color implements Value {
    RED,
    GREEN,
    BLUE
  }

  record Numbers(
      boolean flag,
      byte tiny,
      short small,
      char letter,
      int medium,
      long large,
      float single,
      double twice,
      BigInteger whole,
      BigDecimal decimal)
      implements Value {}

  record Times(
      Instant instant, Duration duration, LocalDate date, LocalTime time, LocalDateTime both)
      implements Value {}

  record Texts(String text, byte[] bytes, UUID id, Optional<String> optional) implements Value {}

  record Grown(
      int first, @Since(2) String second, @Since(2) List<Long> third, @Since(3) long fourth)
      implements Value {}

  record Point(Color color, int x) {}

  record Plain(Map<String, Grown> byText, Map<Point, Long> byRecord, Set<Long> set)
      implements Value {}

  record Ordered(
      LinkedHashMap<String, Long> linkedMap,
      LinkedHashSet<Point> linkedSet,
      SortedMap<Long, Color> sortedMap,
      SortedSet<String> sortedSet,
      Deque<Integer> deque)
      implements Value {}

  record Nested(Map<Set<Integer>, List<Map<Color, Set<String>>>> maps) implements Value {}

  record ArrayKeys(Map<byte[], Long> map, Set<byte[]> set) implements Value {}

  record GrownKeys(Map<Grown, Long> map, LinkedHashSet<Grown> set) implements Value {}

  private CodecProgram() {}

  public static void main(String[] arguments) throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "error");
    print("shapes", CODEC::describeRecords);
    Random random = new Random(1);
    RandomValues values = new RandomValues(random, Set.of(byte[].class, Grown.class));
    for (int i = 0; i < VALUES; i++) {
      Value value = values.next(Value.class);
      String name = i + " " + value.getClass().getSimpleName();
      print(name + " command", () -> CODEC.encode(value));
      print(name + " version 1", () -> CODEC.encodeForVersion(value, 1));
      print(name + " version 2", () -> CODEC.encodeForVersion(value, 2));
      print(name + " decoded", () -> CODEC.encode(CODEC.decode(CODEC.encode(value))));
      print(name + " corrupted", () -> CODEC.encode(CODEC.decode(corrupted(value, random))));
      print(name + " text", () -> Codec.STRING.encode(values.maybeMalformedText()));
      Holder holder = new Holder(value);
      print(name + " snapshot", holder::snapshotBytes);
      print(name + " canonical", holder::canonicalBytes);
      print(name + " restored", holder::bytesAfterRestore);
    }
  }

  private static byte[] corrupted(Value value, Random random) {
    byte[] bytes = CODEC.encode(value);
    bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
    return bytes;
  }

  private static void print(String name, Callable<byte[]> encoding) throws Exception {
    try {
      byte[] bytes = encoding.call();
      CRC32C checksum = new CRC32C();
      checksum.update(bytes);
      System.out.println(name + ": bytes " + bytes.length + " " + checksum.getValue());
    } catch (IOException | IllegalArgumentException e) {
      // The text counts too, because the rejection of a malformed command is stored.
      System.out.println(name + ": " + e);
    }
  }

  private static final class Holder extends TypedStateMachine<Long, Long, Value> {
    private Value value;

    Holder(Value value) {
      super(Codec.LONG, Codec.LONG, CODEC);
      this.value = value;
    }

    @Override
    protected Long apply(Long command, long index) {
      return command;
    }

    @Override
    protected Value state() {
      return value;
    }

    @Override
    protected void restoreState(Value restored) {
      value = restored;
    }

    byte[] snapshotBytes() throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      snapshot().writeTo(bytes);
      return bytes.toByteArray();
    }

    /** What a state check hashes if {@code canonicalState()} returns the snapshot. */
    byte[] canonicalBytes() throws IOException {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      SnapshotMode.writeSorted(snapshot(), bytes);
      return bytes.toByteArray();
    }

    byte[] bytesAfterRestore() throws IOException {
      restore(new ByteArrayInputStream(snapshotBytes()));
      return snapshotBytes();
    }
  }
}
