// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.balsa.raft.service.codec.DerivedCodecs;
import dev.balsa.raft.service.shape.Shape;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecordShapesTest {
  record Box<T>(T value) {}

  enum Color {
    RED,
    BLUE
  }

  enum Fewer {
    RED
  }

  enum More {
    BLUE,
    GREEN,
    RED,
    @Since(2)
    PINK
  }

  record Base(int a, int b) {}

  record Renamed(Integer x, int b) {}

  record Shifted(int b, int c) {}

  record Retyped(int a, float b) {}

  record Shorter(int a) {}

  record Grown(int a, int b, @Since(2) long c, @Since(3) String d) {}

  record Redated(int a, @Since(2) int b) {}

  record Nested(Map<String, List<Box<Base>>> all) {}

  record NestedShifted(Map<String, List<Box<Shifted>>> all) {}

  record NestedSet(Map<String, Set<Box<Base>>> all) {}

  private static Shape shape(Class<?> type) {
    return DerivedCodecs.shapeOf(Codec.of(type));
  }

  private static String conflict(Class<?> own, Class<?> recorded, int version) {
    return shape(own).conflictWith(shape(recorded).at(version), version);
  }

  @Test
  void renamesAndAdditionsAreCompatible() {
    assertThat(conflict(Renamed.class, Base.class, 1)).isNull();
    assertThat(conflict(Grown.class, Base.class, 1)).isNull();
    assertThat(conflict(Base.class, Grown.class, 1)).isNull();
    assertThat(conflict(More.class, Color.class, 1)).isNull();
  }

  @Test
  void otherChangesConflictAtAnyDepth() {
    assertThat(conflict(Shifted.class, Base.class, 1)).contains("has moved");
    assertThat(conflict(Retyped.class, Base.class, 1)).contains("Retyped.b", "Float", "Integer");
    assertThat(conflict(Shorter.class, Base.class, 1)).contains("has lost");
    assertThat(conflict(Grown.class, Base.class, 2)).contains("without @Since above 2");
    assertThat(conflict(Redated.class, Base.class, 1)).contains("@Since of b");
    assertThat(conflict(Fewer.class, Color.class, 1)).isEqualTo("Fewer lacks BLUE");
    assertThat(conflict(NestedShifted.class, Nested.class, 1)).contains("Shifted(", "has moved");
    assertThat(conflict(NestedSet.class, Nested.class, 1)).contains("NestedSet.all", "Set<Box>");
  }

  record Paint(Map<String, Optional<Color>> colors) {}

  record NewPaint(Map<String, Optional<More>> colors) {}

  @Test
  void anUnrecordedConstantIsFoundInsideACommand() {
    assertThat(unrecorded(More.RED)).isNull();
    assertThat(unrecorded(More.PINK)).isNull();
    assertThat(unrecorded(More.GREEN)).isEqualTo("Color.GREEN");
  }

  private static String unrecorded(More color) {
    return DerivedCodecs.unrecorded(
        Codec.of(NewPaint.class),
        new NewPaint(Map.of("a", Optional.of(color))),
        shape(Paint.class),
        1);
  }

  @Test
  void onlySilentDifferencesCountBetweenAClientAndAServer() throws IOException {
    Codec<Base> server = Codec.of(Base.class);
    for (Class<?> harmless : List.of(Renamed.class, Grown.class, Shorter.class, String.class)) {
      assertThat(server.findMisreadRecord(Codec.of(harmless).describeRecords())).isEmpty();
    }
    assertThat(server.findMisreadRecord(Codec.of(Retyped.class).describeRecords())).isPresent();
    byte[] nested = Codec.of(NestedShifted.class).describeRecords();
    assertThat(Codec.of(Nested.class).findMisreadRecord(nested).orElseThrow()).contains("Shifted(");
    assertThatThrownBy(() -> server.findMisreadRecord(Arrays.copyOf(nested, 20)))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> server.findMisreadRecord(new byte[1 << 20]))
        .hasMessageContaining("262144");
  }

  @Test
  void trailingDefaultsAndLaterComponentsAreLeftOut() throws IOException {
    Codec<Grown> codec = Codec.of(Grown.class);
    byte[] old = Codec.of(Base.class).encode(new Base(1, 2));
    Grown full = new Grown(1, 2, 3, "d");
    assertThat(codec.decode(old)).isEqualTo(new Grown(1, 2, 0, ""));
    assertThat(codec.encode(new Grown(1, 2, 0, ""))).isEqualTo(old);
    assertThat(codec.encodeForVersion(full, 1)).isEqualTo(old);
    assertThat(codec.decode(codec.encodeForVersion(full, 2))).isEqualTo(new Grown(1, 2, 3, ""));
    assertThat(codec.decode(codec.encode(full))).isEqualTo(full);
    assertThat(codec.requiredVersion(new Grown(1, 2, 0, "d"))).isEqualTo(3);
    assertThat(codec.newestComponentVersion()).isEqualTo(3);
    assertThatThrownBy(() -> codec.decode(Codec.of(Shorter.class).encode(new Shorter(1))))
        .hasMessageContaining("the stored value has 1");
  }

  record AllAdded(
      @Since(2) boolean flag,
      @Since(2) char letter,
      @Since(2) double real,
      @Since(2) BigDecimal amount,
      @Since(2) Duration time,
      @Since(2) Optional<Color> color,
      @Since(2) List<Base> list,
      @Since(2) Set<Base> set,
      @Since(2) Map<String, Base> map) {}

  record NoDefault(@Since(2) Instant at) {}

  record NotTrailing(@Since(2) int a, int b) {}

  @Test
  void anAddedComponentMustTrailAndHaveADefault() throws IOException {
    Codec<AllAdded> codec = Codec.of(AllAdded.class);
    AllAdded empty =
        new AllAdded(
            false,
            (char) 0,
            0,
            BigDecimal.ZERO,
            Duration.ZERO,
            Optional.empty(),
            List.of(),
            Set.of(),
            Map.of());
    assertThat(codec.decode(new byte[] {0})).isEqualTo(empty);
    assertThat(codec.encode(empty)).containsExactly(0);
    assertThat(codec.requiredVersion(empty)).isEqualTo(1);
    assertThatThrownBy(() -> Codec.of(NoDefault.class))
        .hasMessageContainingAll("NoDefault.at", "Optional<Instant>");
    assertThatThrownBy(() -> Codec.of(NotTrailing.class))
        .hasMessageContainingAll("NotTrailing.b", "at the end");
  }

  /** Has one value as its state and as every result. */
  private static final class Constant<T> extends TypedStateMachine<Long, T, T>
      implements Versioned {
    private T value;

    Constant(Codec<T> codec, T value) {
      super(Codec.LONG, codec, codec);
      this.value = value;
    }

    @Override
    protected T apply(Long command, long index) {
      return value;
    }

    @Override
    protected T state() {
      return value;
    }

    @Override
    protected void restoreState(T state) {
      value = state;
    }

    @Override
    public int supportedVersion() {
      return 3;
    }

    byte[] snapshotAfter(String key) throws Exception {
      table.applyCommand(new Operation.Keyed(key, Log.amount(1)), 1, () -> value);
      endBatch(1);
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      snapshot().writeTo(out);
      return out.toByteArray();
    }
  }

  @Test
  void resultsAndStateHaveTheOldBytesUntilTheRaise() throws Exception {
    Codec<Grown> derived = Codec.of(Grown.class);
    Codec<Grown> wrapped =
        Codec.of((value, out) -> out.write(derived.encode(value)), derived::read);
    for (Codec<Grown> codec : List.of(derived, wrapped)) {
      assertThatThrownBy(() -> new Constant<>(codec, new Grown(1, 2, 3, "d")).snapshotAfter("a"))
          .hasMessageContaining("would lose Grown.c and Grown.d");
      Constant<Grown> next = new Constant<>(codec, new Grown(1, 2, 0, ""));
      assertThat(next.snapshotAfter("a"))
          .isEqualTo(new Constant<>(Codec.of(Base.class), new Base(1, 2)).snapshotAfter("a"));
      next.control.apply(new Operation.Version(2));
      next.value = new Grown(1, 2, 3, "");
      next.restore(new ByteArrayInputStream(next.snapshotAfter("b")));
      assertThat(next.value).isEqualTo(new Grown(1, 2, 3, ""));
    }
  }
}
