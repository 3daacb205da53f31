// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import com.google.protobuf.ByteString;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import dev.balsa.remote.json.BytesToJson;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds a record in an encoded value that its reader would decode as something else. It follows the
 * bytes, because a record that the value does not contain must not make a call fail.
 */
@NullMarked
final class Misreading {
  /** The plainer types that have the same bytes as a type, and can mean the same. */
  private static final Map<String, List<String>> PLAIN_FORMS =
      Map.of(
          "Boolean", List.of("Byte"),
          "Character", List.of("Short"),
          "Year", List.of("Integer"),
          "ZoneOffset", List.of("Integer"),
          "LocalDate", List.of("Long"),
          "LocalTime", List.of("Long"),
          "String", List.of("byte[]"),
          "BigInteger", List.of("byte[]"),
          "URI", List.of("String", "byte[]"));

  private static final String RENAME_ADVICE =
      ". A rename that reuses another component's name looks like a move; choose a new name, or free the name in an earlier release";

  /**
   * {@code records} is "the writer's record differs from the reader's". The advice may be empty.
   */
  record Difference(String records, String advice) {}

  private final DataInputStream in;

  private Misreading(ByteString value) {
    this.in = new DataInputStream(value.newInput());
  }

  /** Returns null if it finds none. */
  static @Nullable Difference find(ByteString value, Shape writer, Shape reader) {
    if (writer.kind() == Kind.OPAQUE || reader.kind() == Kind.OPAQUE) {
      return null;
    }
    try {
      return new Misreading(value).walk(writer, reader, writer, reader);
    } catch (IOException | RuntimeException e) {
      return null; // a codec that wraps a derived one may describe it, and write other bytes
    }
  }

  /** Consumes one value. The last two arguments are the records or root types that enclose it. */
  private @Nullable Difference walk(Shape written, Shape read, Shape inWriter, Shape inReader)
      throws IOException {
    // Another kind of type is left to the reader's codec, which reads the value or fails.
    Shape expected = read.kind() == written.kind() ? read : written;
    return switch (written.kind()) {
      case RECORD -> walkRecord(written, expected);
      case CONTAINER -> walkContainer(written, expected, inWriter, inReader);
      case SEALED -> {
        Part subtype = Objects.requireNonNull(written.part(in.readUTF()));
        Part known = Objects.requireNonNullElse(expected.part(subtype.name()), subtype);
        yield walk(subtype.shape(), known.shape(), written, expected);
      }
      default -> {
        var _ = BytesToJson.readScalar(written, in);
        yield isRetyped(written, expected) ? difference(inWriter, inReader, "") : null;
      }
    };
  }

  private @Nullable Difference walkRecord(Shape written, Shape read) throws IOException {
    int count = in.readUnsignedByte();
    Difference found = null;
    for (int i = 0; found == null && i < count; i++) {
      Part own = written.parts().get(i);
      Part other = i < read.parts().size() ? read.parts().get(i) : own;
      found =
          hasMoved(own, written, other, read)
              ? difference(written, read, RENAME_ADVICE)
              : walk(own.shape(), other.shape(), written, read);
    }
    return found;
  }

  private @Nullable Difference walkContainer(
      Shape written, Shape read, Shape inWriter, Shape inReader) throws IOException {
    List<Part> own = written.parts();
    if (own.isEmpty()) {
      // Its elements would consume no bytes, so the value's length would not bound the loop.
      throw new IOException("a container has no type argument");
    }
    List<Part> other = read.parts().size() == own.size() ? read.parts() : own;
    int count = written.name().equals("Optional") ? in.readUnsignedByte() : in.readInt();
    Difference found = null;
    for (int element = 0; element < count && found == null; element++) {
      for (int i = 0; i < own.size() && found == null; i++) {
        found = walk(own.get(i).shape(), other.get(i).shape(), inWriter, inReader);
      }
    }
    return found;
  }

  /** Whether two components at one position are different ones, and not one that was renamed. */
  private static boolean hasMoved(Part own, Shape written, Part other, Shape read) {
    if (own.name().equals(other.name())) {
      return false;
    }
    Part ownInReader = read.part(own.name());
    Part otherInWriter = written.part(other.name());
    return (ownInReader != null && otherInWriter != null)
        || isSameComponent(own, ownInReader, other)
        || isSameComponent(other, otherInWriter, own);
  }

  /** A rename may pass a name on to a component of another type or version. */
  private static boolean isSameComponent(Part part, @Nullable Part namesake, Part atItsPosition) {
    if (namesake == null || namesake.since() != part.since()) {
      return false;
    }
    Shape type = part.shape();
    if (type.kind() != Kind.SCALAR && type.equals(atItsPosition.shape())) {
      return type.equals(namesake.shape());
    }
    return type.kind() == namesake.shape().kind() && !isRetyped(type, namesake.shape());
  }

  private static boolean isRetyped(Shape one, Shape other) {
    return one.kind() == Kind.SCALAR
        && !one.name().equals(other.name())
        && !PLAIN_FORMS.getOrDefault(one.name(), List.of()).contains(other.name())
        && !PLAIN_FORMS.getOrDefault(other.name(), List.of()).contains(one.name());
  }

  private static Difference difference(Shape written, Shape read, String advice) {
    return new Difference(written.declaration() + " differs from " + read.declaration(), advice);
  }
}
