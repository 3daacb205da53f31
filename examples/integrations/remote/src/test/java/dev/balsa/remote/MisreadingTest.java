// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.ByteString;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.Since;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shaped;
import dev.balsa.remote.proto.Request;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

@SuppressWarnings("ArrayRecordComponent") // values are compared by their bytes
class MisreadingTest {
  record Size(long width, long height) {}

  record Swapped(long height, long width) {}

  record Shifted(long height, long depth) {}

  record Renamed(long w, long h) {}

  record Retyped(long width, double height) {}

  record Grown(long width, long height, @Since(2) long depth, @Since(3) long weight) {}

  record GrownSwapped(long width, long height, @Since(2) long weight, @Since(3) long depth) {}

  record NameReused(long breadth, long height, @Since(2) long width) {}

  enum Color {
    RED
  }

  record Box<T>(Color color, BigDecimal price, Map<String, List<Optional<T>>> content) {}

  record Sizes(Box<Size> box) {}

  record SwappedSizes(Box<Swapped> box) {}

  record Plain(String id, long day, List<Long> counts, byte[] text) {}

  record Rich(URI link, LocalDate id, Set<Long> counts, String text) {}

  record Fractions(String id, long day, List<Double> counts, byte[] text) {}

  record Order(List<String> items, List<Long> amounts) {}

  record RenamedOrder(List<String> names, List<Long> items) {}

  record Route(Size from, Size to) {}

  record ShiftedRoute(Size via, Size from) {}

  @SuppressWarnings("unchecked")
  private static <T> byte[] encode(T value) {
    return Codec.of((Class<T>) value.getClass()).encode(value);
  }

  private static String find(Object value, Class<?> reader) {
    var difference =
        Misreading.find(
            ByteString.copyFrom(encode(value)),
            ((Shaped) Codec.of(value.getClass())).shape(),
            ((Shaped) Codec.of(reader)).shape());
    return difference == null ? null : difference.records();
  }

  private static void assertReadCorrectly(Object value, Class<?> reader) throws IOException {
    assertThat(find(value, reader)).isNull();
    assertThat(encode(Codec.of(reader).decode(encode(value)))).isEqualTo(encode(value));
  }

  private static Sizes sizes(List<Optional<Size>> list) {
    return new Sizes(new Box<>(Color.RED, BigDecimal.TEN, Map.of("a", List.of(), "b", list)));
  }

  @Test
  void aMovedOrRetypedComponentIsNamed() {
    assertThat(find(new Size(1, 2), Swapped.class))
        .isEqualTo("Size(Long width, Long height) differs from Swapped(Long height, Long width)");
    assertThat(find(new Size(1, 2), Shifted.class)).contains("Shifted(");
    assertThat(find(new Shifted(1, 2), Size.class)).contains("Shifted(");
    assertThat(find(new Size(1, 2), Retyped.class)).contains("Double height");
    assertThat(find(new Grown(1, 2, 3, 0), GrownSwapped.class)).contains("GrownSwapped(");
    assertThat(find(new Plain("a", 1, List.of(1L), new byte[0]), Fractions.class))
        .contains("List<Double> counts");
  }

  @Test
  void aRecordIsFoundAtAnyDepth() {
    Sizes nested = sizes(List.of(Optional.empty(), Optional.of(new Size(1, 2))));
    assertThat(find(nested, SwappedSizes.class)).startsWith("Size(").contains("Swapped(");
  }

  @Test
  void renamesAdditionsAndTypesWithTheSameBytesPass() throws IOException {
    assertReadCorrectly(new Size(1, 2), Renamed.class);
    assertReadCorrectly(new Size(1, 2), Grown.class);
    assertReadCorrectly(new Grown(1, 2, 0, 0), Size.class);
    assertReadCorrectly(new Size(1, 2), NameReused.class);
    assertReadCorrectly(new Plain("a", 1, List.of(1L), new byte[] {'x'}), Rich.class);
    assertReadCorrectly(new Rich(URI.create("a"), LocalDate.EPOCH, Set.of(1L), "x"), Plain.class);
  }

  @Test
  void aDifferenceThatTheValueDoesNotContainPasses() throws IOException {
    assertReadCorrectly(new Grown(1, 2, 0, 0), GrownSwapped.class);
    assertReadCorrectly(sizes(List.of(Optional.empty())), SwappedSizes.class);
  }

  @Test
  void aNameMayPassToAComponentOfAnotherListType() throws IOException {
    assertReadCorrectly(new Order(List.of("a"), List.of(1L)), RenamedOrder.class);
    assertReadCorrectly(new RenamedOrder(List.of("a"), List.of(1L)), Order.class);
    assertThat(find(new Route(new Size(1, 2), new Size(3, 4)), ShiftedRoute.class))
        .contains("ShiftedRoute(");
  }

  @Test
  void aContainerWithoutATypeArgumentDoesNotOccupyTheClient() {
    Shape empty = new Shape(Shape.Kind.CONTAINER, "List", List.of());
    Shape lists = new Shape(Shape.Kind.CONTAINER, "List", List.of(new Shape.Part("", 1, empty)));
    ByteBuffer counts = ByteBuffer.allocate(4096);
    while (counts.hasRemaining()) {
      counts.putInt(Integer.MAX_VALUE);
    }
    ByteString value = ByteString.copyFrom(counts.array());
    assertTimeoutPreemptively(
        Duration.ofSeconds(20), () -> assertThat(Misreading.find(value, lists, lists)).isNull());
  }

  @Test
  void onlyTheShapeThatDiffersIsKept() {
    Shape size = ((Shaped) Codec.of(Size.class)).shape();
    Shape swapped = ((Shaped) Codec.of(Swapped.class)).shape();
    QueryShapes own = new QueryShapes(size, size);
    assertThat(new QueryShapes(swapped, size).without(own))
        .isEqualTo(new QueryShapes(swapped, Shape.OPAQUE));
    assertThat(new QueryShapes(size, swapped).without(own))
        .isEqualTo(new QueryShapes(Shape.OPAQUE, swapped));
  }

  @Test
  void whatCannotBeComparedIsLeftToTheCodecs() {
    ByteString malformed = ByteString.copyFrom(new byte[] {9});
    assertThat(QueryShapes.of(malformed, ByteString.EMPTY)).isEqualTo(QueryShapes.UNKNOWN);
    var shape = ((Shaped) Codec.of(Size.class)).shape();
    assertThat(Misreading.find(malformed, shape, shape)).isNull();
  }

  record User(String name, String fullName) {}

  record HalfRenamedUser(String login, String fullName) {}

  record RenamedUser(String login, String name) {}

  @Test
  void aRenameThatReusesANameIsRefusedAndWorksInTwoSteps() throws IOException {
    ByteString user = ByteString.copyFrom(Codec.of(User.class).encode(new User("zoe", "Zoe Lee")));
    Function<Class<?>, QueryShapes> shapes =
        type ->
            QueryShapes.of(ByteString.copyFrom(Codec.of(type).describeRecords()), ByteString.EMPTY);
    assertThat(
            shapes
                .apply(User.class)
                .checkQuery(shapes.apply(RenamedUser.class), Request.newBuilder().setQuery(user))
                .getDetail())
        .contains("looks like a move", "choose a new name");
    assertReadCorrectly(new User("zoe", "Zoe Lee"), HalfRenamedUser.class);
    assertReadCorrectly(new HalfRenamedUser("zoe", "Zoe Lee"), RenamedUser.class);
  }
}
