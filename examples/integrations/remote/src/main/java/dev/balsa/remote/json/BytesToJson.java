// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.json;

import static dev.balsa.remote.json.JsonTypes.argument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.stream.JsonWriter;
import dev.balsa.raft.service.Codec;
import dev.balsa.raft.service.shape.Shape;
import dev.balsa.raft.service.shape.Shape.Kind;
import dev.balsa.raft.service.shape.Shape.Part;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.temporal.TemporalAccessor;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Converts what a codec has written to JSON. A custom codec's bytes become a Base64 string. */
@NullMarked
public final class BytesToJson {
  /** Printing a number of megabytes would occupy the event loop for many seconds. */
  private static final int MAX_NUMBER_BITS = 1 << 15;

  private final JsonWriter out;

  private BytesToJson(Writer text) {
    this.out = new JsonWriter(text);
  }

  /** Returns UTF-8. Throws {@link JsonException} beyond {@code maxBytes} characters. */
  public static byte[] convert(Codec<?> codec, byte[] encoded, int maxBytes) {
    LimitedWriter limited = new LimitedWriter(maxBytes);
    try {
      new BytesToJson(limited).write(JsonTypes.shapeOf(codec), streamOf(encoded));
    } catch (IOException e) {
      throw new JsonException("the result does not decode: " + e);
    }
    return limited.text.toString().getBytes(UTF_8);
  }

  private static DataInputStream streamOf(byte[] bytes) {
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }

  private void write(Shape shape, DataInputStream in) throws IOException {
    switch (shape.kind()) {
      case OPAQUE -> writeScalar(in.readAllBytes());
      case SCALAR, ENUM -> writeScalar(readScalar(shape, in));
      case RECORD -> writeRecord(shape, in);
      case SEALED -> {
        Part subtype = Objects.requireNonNull(shape.part(in.readUTF()));
        out.beginObject().name(subtype.name());
        write(subtype.shape(), in);
        out.endObject();
      }
      case CONTAINER -> {
        if (JsonTypes.isOptional(shape)) {
          writeOptional(shape, in);
        } else if (JsonTypes.hasTextKeys(shape)) {
          writeMap(shape, in);
        } else {
          writeArray(shape, in);
        }
      }
    }
  }

  private void writeRecord(Shape shape, DataInputStream in) throws IOException {
    int stored = in.readUnsignedByte();
    out.beginObject();
    for (int i = 0; i < shape.parts().size(); i++) {
      Part component = shape.parts().get(i);
      out.name(component.name());
      write(component.shape(), i < stored ? in : streamOf(JsonTypes.defaultOf(component.shape())));
    }
    out.endObject();
  }

  private void writeOptional(Shape shape, DataInputStream in) throws IOException {
    if (!in.readBoolean()) {
      out.nullValue();
    } else if (JsonTypes.isOptional(argument(shape, 0))) {
      writeTuple(shape, in);
    } else {
      write(argument(shape, 0), in);
    }
  }

  private void writeMap(Shape shape, DataInputStream in) throws IOException {
    out.beginObject();
    for (int left = in.readInt(); left > 0; left--) {
      out.name(textOf(readScalar(argument(shape, 0), in)));
      write(argument(shape, 1), in);
    }
    out.endObject();
  }

  private void writeArray(Shape shape, DataInputStream in) throws IOException {
    out.beginArray();
    for (int left = in.readInt(); left > 0; left--) {
      if (JsonTypes.isMap(shape)) {
        writeTuple(shape, in);
      } else {
        write(argument(shape, 0), in);
      }
    }
    out.endArray();
  }

  private void writeTuple(Shape container, DataInputStream in) throws IOException {
    out.beginArray();
    for (Part argument : container.parts()) {
      write(argument.shape(), in);
    }
    out.endArray();
  }

  /** Reads a value of a built-in type, or the name of an enum constant. */
  public static Object readScalar(Shape shape, DataInputStream in) throws IOException {
    return shape.kind() == Kind.ENUM ? in.readUTF() : Scalar.of(shape).codec().read(in);
  }

  private void writeScalar(Object value) throws IOException {
    if (value instanceof Boolean flag) {
      out.value(flag);
    } else if (value instanceof Number number && fitsJavaScript(number)) {
      out.value(number);
    } else {
      out.value(textOf(value));
    }
  }

  /** Even a small long is a string, so that a client does not break when it passes 53 bits. */
  private static boolean fitsJavaScript(Number number) {
    return !(number instanceof Long || number instanceof BigInteger || number instanceof BigDecimal)
        && Double.isFinite(number.doubleValue());
  }

  private static String textOf(Object value) {
    Object digits = value instanceof BigDecimal decimal ? decimal.unscaledValue() : value;
    if (digits instanceof BigInteger number && number.bitLength() > MAX_NUMBER_BITS) {
      throw new JsonException(
          "a number in the result has %s bits, over the limit of %s for JSON; use a Java client"
              .formatted(number.bitLength(), MAX_NUMBER_BITS));
    } else if (value instanceof Character unit && Character.isSurrogate(unit)) {
      throw new JsonException("a char in the result is half of a surrogate pair; use a String");
    } else if (value instanceof TemporalAccessor time) {
      return TimeText.format(time);
    }
    return value instanceof byte[] bytes
        ? Base64.getEncoder().encodeToString(bytes)
        : value.toString();
  }

  /** Names and escapes can make the text many times as large as the bytes. */
  private static final class LimitedWriter extends Writer {
    final StringBuilder text = new StringBuilder();
    private final int maxChars;

    LimitedWriter(int maxChars) {
      this.maxChars = maxChars;
    }

    @Override
    public void write(char[] chars, int offset, int length) {
      if (length > maxChars - text.length()) {
        throw JsonException.tooLarge("the result, as JSON,", maxChars);
      }
      text.append(chars, offset, length);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
