// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.json;

import static dev.balsa.remote.json.JsonTypes.argument;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import dev.balsa.raft.service.shape.Shaped;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Converts a client's JSON to bytes that a derived codec reads. They need not be canonical, because
 * the port decodes each command and encodes it again for the log.
 *
 * <p>It stops at the first token that the type does not allow. No derived type is recursive, so the
 * type bounds the nesting.
 */
@NullMarked
public final class JsonToBytes {
  private static final int MAX_QUOTED_CHARS = 120;

  private final String json;
  private final JsonReader in;
  private final int maxBytes;
  private final Spellings spellings = new Spellings();
  private long producedBytes;

  /** If set, each value is decoded as soon as it is read. */
  private final @Nullable Shaped checker;

  private JsonToBytes(String json, int maxBytes, @Nullable Shaped checker) {
    this.json = json;
    this.checker = checker;
    this.in = new JsonReader(new StringReader(json));
    this.maxBytes = maxBytes;
    in.setStrictness(Strictness.STRICT);
  }

  /** Throws {@link JsonException} unless the text is one value of the codec's type. */
  public static byte[] convert(Codec<?> codec, String json, int maxBytes) {
    Shape shape = JsonTypes.requestShapeOf(codec);
    byte[] bytes = new JsonToBytes(json, maxBytes, null).readDocument(shape);
    if (codec instanceof Shaped derived) {
      try {
        derived.check(shape, bytes);
      } catch (IOException e) {
        // A constructor or a mapping has refused a value. This slower pass throws with its path.
        return new JsonToBytes(json, maxBytes, derived).readDocument(shape);
      }
    }
    return bytes;
  }

  private byte[] readDocument(Shape shape) {
    try {
      byte[] bytes = read(shape);
      expect(JsonToken.END_DOCUMENT, shape);
      return bytes;
    } catch (IOException e) {
      // Gson's own message advises to make the parser lenient.
      throw error(in.getPath(), "malformed JSON; " + JsonMistakes.describe(json, e));
    }
  }

  private byte[] read(Shape shape) throws IOException {
    byte[] bytes = readByKind(shape);
    if (checker != null) {
      try {
        checker.check(shape, bytes);
      } catch (IOException e) {
        throw error(in.getPreviousPath(), String.valueOf(e.getMessage()));
      }
    }
    return bytes;
  }

  private byte[] readByKind(Shape shape) throws IOException {
    // Go writes a slice or map that was never filled as null.
    if (JsonTypes.isSequence(shape) && in.peek() == JsonToken.NULL) {
      in.nextNull();
      return shape.kind() == Kind.SCALAR
          ? encodeText(shape, "")
          : counted(JsonTypes.defaultOf(shape));
    }
    return switch (shape.kind()) {
      case SCALAR, ENUM -> readText(shape);
      case RECORD -> readRecord(shape);
      case SEALED -> readSubtype(shape);
      case CONTAINER -> JsonTypes.isOptional(shape) ? readOptional(shape) : readCollection(shape);
      case OPAQUE -> throw new IllegalStateException("a derived type has no opaque part");
    };
  }

  private byte[] readText(Shape shape) throws IOException {
    JsonToken token = in.peek();
    if (token != JsonToken.STRING) {
      expect(shape.kind() == Kind.SCALAR ? Scalar.of(shape).token() : JsonToken.STRING, shape);
    }
    String text = token == JsonToken.BOOLEAN ? String.valueOf(in.nextBoolean()) : in.nextString();
    return encodeText(shape, text);
  }

  private byte[] encodeText(Shape shape, String text) throws IOException {
    if (shape.kind() == Kind.ENUM) {
      return encodeName(partNamed(shape, text));
    }
    Scalar<?> scalar = Scalar.of(shape);
    byte[] bytes;
    try {
      bytes = scalar.encodeText(text);
    } catch (RuntimeException e) {
      throw mismatch(in.getPreviousPath(), "'" + shorten(text) + "'", shape);
    }
    return counted(bytes);
  }

  private byte[] readRecord(Shape shape) throws IOException {
    expect(JsonToken.BEGIN_OBJECT, shape);
    in.beginObject();
    Map<String, byte[]> given = new HashMap<>();
    while (in.hasNext()) {
      Part component = partNamed(shape, in.nextName());
      if (given.put(component.name(), read(component.shape())) != null) {
        throw error(
            in.getPath(), "the field occurs twice; send '%s' once".formatted(component.name()));
      }
    }
    in.endObject();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(counted((byte) shape.parts().size()));
    for (Part component : shape.parts()) {
      byte[] bytes = given.get(component.name());
      if (bytes == null && !JsonTypes.mayBeOmitted(component)) {
        throw mismatch(in.getPreviousPath() + "." + component.name(), "nothing", component.shape());
      }
      out.writeBytes(bytes == null ? counted(JsonTypes.defaultOf(component.shape())) : bytes);
    }
    return out.toByteArray();
  }

  private byte[] readSubtype(Shape shape) throws IOException {
    expect(JsonToken.BEGIN_OBJECT, shape);
    in.beginObject();
    expect(JsonToken.NAME, shape);
    Part subtype = partNamed(shape, in.nextName());
    byte[] bytes = concat(encodeName(subtype), read(subtype.shape()));
    expect(JsonToken.END_OBJECT, shape);
    in.endObject();
    return bytes;
  }

  private byte[] readOptional(Shape shape) throws IOException {
    if (in.peek() == JsonToken.NULL) {
      in.nextNull();
      return counted((byte) 0);
    }
    Shape value = argument(shape, 0);
    // Without the array, null could mean that either of two nested Optionals is empty.
    byte[] bytes = JsonTypes.isOptional(value) ? readTuple(shape)[0] : read(value);
    return concat(counted((byte) 1), bytes);
  }

  private byte[] readCollection(Shape shape) throws IOException {
    boolean isObject = JsonTypes.hasTextKeys(shape) && in.peek() == JsonToken.BEGIN_OBJECT;
    if (isObject) {
      in.beginObject();
    } else {
      expect(JsonToken.BEGIN_ARRAY, shape);
      in.beginArray();
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(counted(new byte[Integer.BYTES]));
    Set<byte[]> keys = new TreeSet<>(Arrays::compare);
    int count = 0;
    for (; in.hasNext(); count++) {
      out.writeBytes(JsonTypes.isMap(shape) ? readEntry(shape, keys) : read(argument(shape, 0)));
    }
    if (isObject) {
      in.endObject();
    } else {
      in.endArray();
    }
    byte[] bytes = out.toByteArray();
    ByteBuffer.wrap(bytes).putInt(count);
    return bytes;
  }

  private byte[] readEntry(Shape map, Set<byte[]> keys) throws IOException {
    byte[][] pair =
        in.peek() == JsonToken.NAME
            ? new byte[][] {encodeText(argument(map, 0), in.nextName()), read(argument(map, 1))}
            : readTuple(map);
    if (!keys.add(pair[0])) {
      throw error(in.getPreviousPath(), "the key occurs twice; send it once");
    }
    return concat(pair[0], pair[1]);
  }

  /** Reads an array with one value for each type argument. */
  private byte[][] readTuple(Shape container) throws IOException {
    expect(JsonToken.BEGIN_ARRAY, container);
    in.beginArray();
    byte[][] values = new byte[container.parts().size()][];
    for (int i = 0; i < values.length; i++) {
      values[i] = read(argument(container, i));
    }
    expect(JsonToken.END_ARRAY, container);
    in.endArray();
    return values;
  }

  private byte[] encodeName(Part part) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new DataOutputStream(out).writeUTF(part.name());
    return counted(out.toByteArray());
  }

  /** The limit on the text is not enough: six characters can stand for 400 bytes. */
  private byte[] counted(byte... bytes) {
    producedBytes += bytes.length;
    if (producedBytes > maxBytes) {
      throw JsonException.tooLarge("the request, once encoded,", maxBytes);
    }
    return bytes;
  }

  private static byte[] concat(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  private Part partNamed(Shape shape, String name) {
    List<Part> candidates = spellings.candidates(shape, name);
    if (candidates.isEmpty()) {
      throw mismatch(in.getPreviousPath(), "the unknown name '" + shorten(name) + "'", shape);
    } else if (candidates.size() > 1) {
      String names = String.join(" or ", candidates.stream().map(Part::name).toList());
      throw error(
          in.getPreviousPath(),
          "the name '%s' can mean %s; send one of them exactly".formatted(shorten(name), names));
    }
    return candidates.get(0);
  }

  private void expect(JsonToken expected, Shape shape) throws IOException {
    JsonToken token = in.peek();
    if (token != expected) {
      String found =
          switch (token) {
            case BEGIN_ARRAY -> "an array";
            case BEGIN_OBJECT -> "an object";
            case NAME -> "a second field";
            case STRING -> "a string";
            case NUMBER -> "a number";
            case BOOLEAN -> "a boolean";
            case NULL -> "null";
            case END_ARRAY, END_OBJECT, END_DOCUMENT -> "nothing";
          };
      throw mismatch(in.getPath(), found, shape);
    }
  }

  /** The expected type comes last, because a long message is cut off. */
  private static JsonException mismatch(String path, String found, Shape expected) {
    String hint =
        switch (expected.kind()) {
          case SCALAR -> Scalar.of(expected).hint();
          case SEALED -> JsonTypes.join(expected, " | ", part -> "{\"" + part.name() + "\": ...}");
          default -> JsonTypes.describe(expected);
        };
    return error(path, "found %s, but expected %s: %s".formatted(found, expected.name(), hint));
  }

  private static JsonException error(String path, String problem) {
    return new JsonException(shorten(path) + ": " + problem);
  }

  private static String shorten(String text) {
    return text.length() > MAX_QUOTED_CHARS ? text.substring(0, MAX_QUOTED_CHARS) + "..." : text;
  }
}
