// SPDX-License-Identifier: Apache-2.0
package dev.balsa.examples.kv.server.http;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Converts one JSON object to Protobuf, accepting what etcd 3.6 accepts. Protobuf's own JSON parser
 * is no substitute: it takes {@code "value":1234} for Base64, and stores what that decodes to.
 */
@NullMarked
final class JsonParsing {
  private static final Pattern POSITION = Pattern.compile(" at line \\d+ column \\d+");
  private static final Pattern ENUM_NUMBER = Pattern.compile("\\d{1,9}");

  /** A JSON number, short enough to be cheap to convert. */
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9]\\d{0,99})(\\.\\d{1,100})?([eE][+-]?\\d{1,3})?");

  private JsonParsing() {}

  static byte[] toProtobuf(Descriptor type, byte[] text, int length) throws StatusException {
    // A new decoder reports invalid bytes. Replacing them would make different passwords equal.
    Reader characters =
        new InputStreamReader(
            new ByteArrayInputStream(text, 0, length), StandardCharsets.UTF_8.newDecoder());
    try (JsonReader in = new JsonReader(characters)) {
      // Comments and single quotes could hide values from the scan in JsonRequests. Protobuf
      // would store an unpaired surrogate as a question mark.
      in.setStrictness(Strictness.STRICT);
      return readObject(in, type).toByteArray();
    } catch (CharacterCodingException e) {
      throw invalid("malformed JSON: the request must be UTF-8");
    } catch (IOException e) {
      String cause = String.valueOf(e.getMessage());
      Matcher position = POSITION.matcher(cause);
      throw invalid(
          "malformed JSON"
              + (position.find() ? position.group() : "")
              + (cause.startsWith("Unpaired surrogate")
                  ? ": a string must be valid Unicode, without unpaired surrogates"
                  : ""));
    }
  }

  private static DynamicMessage readObject(JsonReader in, Descriptor type)
      throws IOException, StatusException {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    Set<FieldDescriptor> seen = new HashSet<>();
    in.beginObject();
    while (in.hasNext()) {
      FieldDescriptor field = find(type, in.nextName());
      if (field != null && !seen.add(field)) {
        throw mustBe(field, "given only once");
      }
      if (field == null || in.peek() == JsonToken.NULL) {
        in.skipValue();
      } else if (field.isRepeated()) {
        expect(in, JsonToken.BEGIN_ARRAY, field, "an array");
        in.beginArray();
        while (in.hasNext()) {
          message.addRepeatedField(field, readValue(in, field));
        }
        in.endArray();
      } else {
        var choice = field.getContainingOneof();
        if (choice != null && message.hasOneof(choice)) {
          throw mustBe(field, "given without " + message.getOneofFieldDescriptor(choice).getName());
        }
        message.setField(field, readValue(in, field));
      }
    }
    in.endObject();
    return message.buildPartial();
  }

  private static Object readValue(JsonReader in, FieldDescriptor field)
      throws IOException, StatusException {
    return switch (field.getType()) {
      case MESSAGE -> {
        expect(in, JsonToken.BEGIN_OBJECT, field, "an object");
        yield readObject(in, field.getMessageType());
      }
      case BOOL -> {
        expect(in, JsonToken.BOOLEAN, field, "true or false");
        yield in.nextBoolean();
      }
      case BYTES -> readBytes(in, field);
      case STRING -> readString(in, field);
      case ENUM -> readEnum(in, field);
      case INT64 -> readInteger(in, field, Long.SIZE, true);
      case UINT64 -> readInteger(in, field, Long.SIZE, false);
      default ->
          throw new IllegalStateException("no request has a field of type " + field.getType());
    };
  }

  private static ByteString readBytes(JsonReader in, FieldDescriptor field)
      throws IOException, StatusException {
    expect(in, JsonToken.STRING, field, "a Base64 string");
    // base64(1) wraps its output. Other white space is an error, as in etcd.
    String text = in.nextString().replace("\n", "").replace("\r", "");
    boolean isUrlSafe = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
    try {
      return ByteString.copyFrom(
          (isUrlSafe ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(text));
    } catch (IllegalArgumentException e) {
      throw mustBe(
          field, "standard or URL-safe Base64, with full padding or none (" + e.getMessage() + ")");
    }
  }

  private static String readString(JsonReader in, FieldDescriptor field)
      throws IOException, StatusException {
    expect(in, JsonToken.STRING, field, "a string");
    return in.nextString();
  }

  private static EnumValueDescriptor readEnum(JsonReader in, FieldDescriptor field)
      throws IOException, StatusException {
    var type = field.getEnumType();
    if (in.peek() != JsonToken.STRING) {
      return type.findValueByNumberCreatingIfUnknown(
          (int) readInteger(in, field, Integer.SIZE, true));
    }
    String name = in.nextString();
    EnumValueDescriptor value =
        ENUM_NUMBER.matcher(name).matches()
            ? type.findValueByNumberCreatingIfUnknown(Integer.parseInt(name))
            : type.findValueByName(name);
    // As in etcd 3.4. 3.6 drops an unknown name, so a comparison "greater" tests for equality.
    if (value == null) {
      List<String> names = type.getValues().stream().map(EnumValueDescriptor::getName).toList();
      throw mustBe(field, "one of " + String.join(", ", names));
    }
    return value;
  }

  private static long readInteger(JsonReader in, FieldDescriptor field, int bits, boolean isSigned)
      throws IOException, StatusException {
    if (in.peek() != JsonToken.STRING) {
      expect(in, JsonToken.NUMBER, field, "a number or a string");
    }
    String text = in.nextString();
    if (NUMBER.matcher(text).matches()) {
      BigDecimal number = new BigDecimal(text);
      BigInteger whole = number.toBigInteger();
      boolean fits =
          isSigned ? whole.bitLength() < bits : whole.signum() >= 0 && whole.bitLength() <= bits;
      if (fits && number.compareTo(new BigDecimal(whole)) == 0) {
        return whole.longValue();
      }
    }
    throw mustBe(field, (isSigned ? "a signed " : "an unsigned ") + bits + "-bit decimal integer");
  }

  private static void expect(JsonReader in, JsonToken token, FieldDescriptor field, String what)
      throws IOException, StatusException {
    if (in.peek() != token) {
      throw mustBe(field, what);
    }
  }

  private static @Nullable FieldDescriptor find(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private static StatusException mustBe(FieldDescriptor field, String what) {
    return invalid(
        "invalid "
            + field.getContainingType().getName()
            + ": field "
            + field.getName()
            + " must be "
            + what);
  }

  static StatusException invalid(String problem) {
    return Status.INVALID_ARGUMENT.withDescription(problem).asException();
  }
}
