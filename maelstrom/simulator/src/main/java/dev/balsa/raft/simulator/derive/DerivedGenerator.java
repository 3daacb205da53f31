// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.derive;

import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import dev.balsa.raft.service.shape.Shaped;
import dev.balsa.raft.simulator.search.Draw;
import dev.balsa.raft.simulator.search.DrawContext;
import dev.balsa.raft.simulator.search.EarlierResults;
import dev.balsa.raft.simulator.search.EarlierResults.Picker;
import dev.balsa.raft.simulator.search.Slot;
import dev.balsa.raft.simulator.service.Values;
import dev.balsa.raft.simulator.time.Payloads;
import dev.balsa.raft.simulator.time.SeededRandom;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Generates the values of a derived codec. It writes their bytes and lets the codec decode them, so
 * the records' constructors and the mappings run as they do for a client's request.
 */
@NullMarked
public final class DerivedGenerator<T> implements Draw.Generator<T> {
  /** After so many rejections by a constructor or mapping, a draw takes the part's example. */
  private static final int TRIES = 20;

  private static final int TRIES_FOR_EXAMPLE = 5_000;
  private static final int NEIGHBOR_ONE_IN = 10;
  private static final int MAX_ELEMENTS = 3;
  private static final int MAX_AWKWARD_ELEMENTS = 40;

  private static final Map<Codec<?>, Class<?>> BUILT_IN =
      Map.of(Codec.LONG, Long.class, Codec.STRING, String.class, Codec.BYTES, byte[].class);

  /** One place in the codec's type. */
  private static final class Node {
    final Shape shape;
    final Class<?> type;
    final Slot slot;
    final List<Node> children = new ArrayList<>();
    Draw.@Nullable Generator<?> replacement;

    /** An accepted value. It is null only until {@link #prepare} has found one. */
    byte @Nullable [] example;

    Node(Shape shape, Class<?> type, Slot slot) {
      this.shape = shape;
      this.type = Replacements.wrap(type);
      this.slot = slot;
    }

    boolean hasReplacement() {
      return replacement != null || children.stream().anyMatch(Node::hasReplacement);
    }

    /** Whether it is a number, or a record such as {@code Money(amount, currency)} around one. */
    boolean isQuantity() {
      if (slot.isIdentifier()) {
        return false;
      }
      return shape.kind() == Kind.RECORD
          ? type.isRecord()
              && children.size() <= 2
              && children.stream().filter(Node::isQuantity).count() == 1
          : shape.kind() == Kind.SCALAR && Scalars.isNumber(shape.name());
    }

    /** Whether it is stored as a whole number, and so can take one of another width. */
    boolean isInteger() {
      return shape.kind() == Kind.SCALAR && List.of("Long", "Integer").contains(shape.name());
    }
  }

  private final Codec<T> codec;
  private final Shaped shaped;
  private final Replacements replacements;
  private @Nullable Node root;
  private boolean variesCase;

  /** {@code remedy} is the call that takes a written generator instead. */
  public DerivedGenerator(Codec<T> codec, Replacements replacements, String remedy) {
    Class<?> builtIn = BUILT_IN.get(codec);
    if (!((builtIn == null ? codec : Codec.of(builtIn)) instanceof Shaped derived)) {
      throw new IllegalArgumentException(
          "the simulator cannot derive values from a custom codec, but only from one of Codec.of(Class) or Protocol.of; write a generator, and call "
              + remedy);
    }
    this.codec = codec;
    this.shaped = derived;
    this.replacements = replacements;
  }

  /** The lowest application version that any type of command needs. */
  public int lowestVersion() {
    return shaped.shape().parts().stream().mapToInt(Part::since).min().orElse(1);
  }

  /**
   * Takes the current replacements, and finds an example of each part.
   *
   * @throws IllegalArgumentException if a constructor or mapping rejects all that is drawn
   */
  public void prepare() {
    root = prepare(shaped.shape(), new Slot("", ""), null);
  }

  /** Reuses some texts in upper case, since a new unique index often fails on such pairs. */
  public void varyCase() {
    variesCase = true;
  }

  private Node prepare(Shape shape, Slot slot, Draw.@Nullable Generator<?> ofComponent) {
    Node node = new Node(shape, shaped.typeOf(shape), slot);
    Draw.Generator<?> ofType = replacements.find(node.type, "");
    node.replacement = ofComponent == null ? ofType : ofComponent;
    if (node.replacement == null && shape.kind() != Kind.ENUM) {
      for (Part part : shape.parts()) {
        node.children.add(
            shape.kind() == Kind.RECORD
                ? prepare(
                    part.shape(),
                    new Slot(shape.name(), part.name()),
                    replacements.find(node.type, part.name()))
                : prepare(part.shape(), slot, null));
      }
    }
    EarlierResults none = new EarlierResults(() -> 0);
    Writer writer = new Writer(SeededRandom.ofSeed(0), none::pick, none.newContext());
    node.example = writer.draw(node, Style.of(0), TRIES_FOR_EXAMPLE);
    return node;
  }

  @Override
  public T next(SeededRandom random, Picker earlier, DrawContext context) {
    if (root == null) {
      throw new IllegalStateException("prepare was not called");
    }
    Writer writer = new Writer(SeededRandom.ofSeed(random.nextLong()), earlier, context);
    try {
      return codec.decode(writer.draw(root, Style.of(context.runSeed()), TRIES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Draws the parts of one value. */
  private final class Writer {
    private final SeededRandom random;
    private final Picker earlier;
    private final DrawContext context;

    /** Nested collections stay small, or a command could exceed the limit on its size. */
    private int openCollections;

    Writer(SeededRandom random, Picker earlier, DrawContext context) {
      this.random = random;
      this.earlier = earlier;
      this.context = context;
    }

    /** Bytes that the part's constructor or mapping accepts. */
    byte[] draw(Node node, Style style, int tries) {
      Throwable rejection = null;
      for (int i = 0; i < tries; i++) {
        // The run's pools may hold no acceptable value, so later tries use others.
        byte[] bytes = propose(node, i < 2 ? style : Style.of(random.nextLong()));
        try {
          shaped.check(node.shape, bytes);
          return bytes;
        } catch (IOException | RuntimeException | AssertionError e) {
          rejection = e;
        }
      }
      if (node.example == null) {
        throw new IllegalArgumentException(
            "all %s values that were drawn for %s%s are rejected, the last with: %s\nSupply valid ones with values(%2$s.class, chance -> ...), or those of one component with values(record, name, chance -> ...)"
                .formatted(
                    tries,
                    node.type.getSimpleName(),
                    node.slot.owner().isEmpty() ? "" : " in " + node.slot,
                    Payloads.describe(rejection)),
            rejection);
      }
      return node.example;
    }

    private byte[] propose(Node node, Style style) {
      if (node.replacement != null) {
        return replace(node, node.replacement.next(random, earlier, context));
      }
      boolean isAwkward = random.oneIn(style.awkwardOneIn());
      Scalars scalars = new Scalars(random, style, context.nowMillis());
      byte[] reused = isAwkward ? null : reuse(node, scalars);
      if (reused != null) {
        return reused;
      }
      if (node.shape.kind() == Kind.SCALAR) {
        String type = node.shape.name();
        return Scalars.encode(
            isAwkward ? scalars.awkward(type) : scalars.ordinary(type, node.slot.component()));
      }
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try {
        writeParts(node, style, isAwkward, new DataOutputStream(bytes));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return bytes.toByteArray();
    }

    private byte[] replace(Node node, @Nullable Object value) {
      try {
        if (value == null) {
          throw new IllegalArgumentException("use Optional for a value that may be absent");
        }
        return encode(node, value);
      } catch (IllegalArgumentException | ArithmeticException | ClassCastException e) {
        throw new IllegalArgumentException(
            "the function that was passed to values returned %s, which is no valid %s%s: %s"
                .formatted(
                    Payloads.describe(value),
                    node.type.getSimpleName(),
                    node.slot.owner().isEmpty() ? "" : " for " + node.slot,
                    e.getMessage()),
            e);
      }
    }

    /** Null if the part should get a new value. */
    private byte @Nullable [] reuse(Node node, Scalars scalars) {
      boolean isWholeRecord = node.slot.owner().isEmpty() && !node.children.isEmpty();
      if (isWholeRecord || node.shape.kind() == Kind.CONTAINER || node.hasReplacement()) {
        return null;
      }
      long seed = random.nextLong();
      Object value =
          context.reuse(
              node.slot,
              type -> node.type.isAssignableFrom(type) || (node.isInteger() && isInteger(type)),
              seed);
      if (value == null) {
        return null;
      }
      boolean wantsNeighbor = random.oneIn(NEIGHBOR_ONE_IN) && node.shape.kind() == Kind.SCALAR;
      try {
        if (wantsNeighbor && variesCase && value instanceof String text) {
          return encode(node, text.toUpperCase(Locale.ROOT));
        }
        if (node.isQuantity()
            && context.varies(node.slot, SeededRandom.ofSeed(seed).fork("vary"))) {
          return belowOrAbove(node, value, scalars);
        }
        byte[] bytes = encode(node, value);
        return wantsNeighbor ? scalars.neighbor(node.shape.name(), bytes) : bytes;
      } catch (IOException | RuntimeException e) {
        return null; // it is out of range, or a generic record with other type arguments
      }
    }

    private byte[] belowOrAbove(Node node, Object value, Scalars scalars) throws IOException {
      if (node.shape.kind() == Kind.SCALAR) {
        return scalars.belowOrAbove(node.shape.name(), encode(node, value));
      }
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      bytes.write(node.children.size());
      for (Node child : node.children) {
        Object part = Objects.requireNonNull(Values.component(value, child.slot.component()));
        bytes.write(child.isQuantity() ? belowOrAbove(child, part, scalars) : encode(child, part));
      }
      return bytes.toByteArray();
    }

    private byte[] encode(Node node, Object value) {
      if (node.isInteger() && isInteger(value.getClass())) {
        long number = ((Number) value).longValue();
        return node.shape.name().equals("Long")
            ? Scalars.encode(number)
            : Scalars.encode(Math.toIntExact(number));
      }
      return shaped.encode(node.shape, node.type.cast(value));
    }

    /** The formats are in docs/6-internals/session-format.md. */
    private void writeParts(Node node, Style style, boolean isAwkward, DataOutputStream out)
        throws IOException {
      List<Part> parts = node.shape.parts();
      if (node.shape.kind() == Kind.ENUM) {
        out.writeUTF(Style.any(random, parts).name());
      } else if (node.shape.kind() == Kind.SEALED) {
        int subtype = drawSubtype(node, style);
        out.writeUTF(parts.get(subtype).name());
        out.write(draw(node.children.get(subtype), style, TRIES));
      } else if (node.shape.kind() == Kind.RECORD) {
        // Like an older client, some draws leave out later components, and so run before a raise.
        int version =
            !parts.isEmpty() && random.oneIn(3)
                ? Style.any(random, parts).since() - random.below(2)
                : Integer.MAX_VALUE;
        int count = (int) parts.stream().filter(p -> p.since() <= Math.max(1, version)).count();
        out.writeByte(count);
        writeAll(node.children.subList(0, count), style, out);
      } else if (node.shape.name().equals("Optional")) {
        boolean isPresent = !random.oneIn(3);
        out.writeBoolean(isPresent);
        writeAll(isPresent ? node.children : List.of(), style, out);
      } else {
        writeCollection(node, style, drawSize(isAwkward), out);
      }
    }

    private void writeCollection(Node node, Style style, int size, DataOutputStream out)
        throws IOException {
      openCollections++;
      List<byte[]> keys = new ArrayList<>();
      for (int i = 0; i < size; i++) {
        byte[] key = draw(node.children.get(0), style, TRIES);
        // A set would keep two equal arrays, and its codec would then refuse to write it.
        if (List.of("List", "Deque").contains(node.shape.name())
            || keys.stream().noneMatch(other -> Arrays.equals(key, other))) {
          keys.add(key);
        }
      }
      out.writeInt(keys.size());
      for (byte[] key : keys) {
        out.write(key);
        writeAll(node.children.subList(1, node.children.size()), style, out);
      }
      openCollections--;
    }

    private void writeAll(List<Node> nodes, Style style, DataOutputStream out) throws IOException {
      for (Node node : nodes) {
        out.write(draw(node, style, TRIES));
      }
    }

    private int drawSize(boolean isAwkward) {
      if (!isAwkward) {
        return (int) random.logUniform(1, MAX_ELEMENTS);
      }
      return openCollections > 0 || random.oneIn(2) ? 0 : random.below(MAX_AWKWARD_ELEMENTS);
    }

    private int drawSubtype(Node node, Style style) {
      List<String> names = node.shape.parts().stream().map(Part::name).toList();
      return names.indexOf(
          node.equals(root)
              ? context.chooseType(names, style::weight, random.nextLong())
              : DrawContext.weighted(names, style::weight, random));
    }
  }

  private static boolean isInteger(Class<?> type) {
    return type == Long.class || type == Integer.class;
  }
}
