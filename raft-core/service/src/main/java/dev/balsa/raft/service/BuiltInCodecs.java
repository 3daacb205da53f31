// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import java.io.DataInputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The codecs of the JDK's single values. The formats are in docs/6-internals/session-format.md. */
@NullMarked
final class BuiltInCodecs {
  private BuiltInCodecs() {}

  static @Nullable Codec<?> of(Class<?> type) {
    return switch (type.getTypeName()) {
      case "boolean", "java.lang.Boolean" ->
          Codec.<Boolean>of((value, out) -> out.writeBoolean(value), DataInputStream::readBoolean);
      case "byte", "java.lang.Byte" ->
          Codec.<Byte>of((value, out) -> out.writeByte(value), DataInputStream::readByte);
      case "short", "java.lang.Short" ->
          Codec.<Short>of((value, out) -> out.writeShort(value), DataInputStream::readShort);
      case "char", "java.lang.Character" ->
          Codec.<Character>of((value, out) -> out.writeChar(value), DataInputStream::readChar);
      case "float", "java.lang.Float" ->
          Codec.<Float>of((value, out) -> out.writeFloat(value), DataInputStream::readFloat);
      case "int", "java.lang.Integer" ->
          Codec.<Integer>of((value, out) -> out.writeInt(value), DataInputStream::readInt);
      case "long", "java.lang.Long" -> Codec.LONG;
      case "double", "java.lang.Double" ->
          Codec.<Double>of((value, out) -> out.writeDouble(value), DataInputStream::readDouble);
      case "java.lang.String" -> Codec.STRING;
      case "byte[]" -> Codec.BYTES;
      case "java.util.UUID" ->
          Codec.<UUID>of(
              (value, out) -> {
                out.writeLong(value.getMostSignificantBits());
                out.writeLong(value.getLeastSignificantBits());
              },
              in -> new UUID(in.readLong(), in.readLong()));
      case "java.time.Instant" ->
          Codec.<Instant>of(
              (value, out) -> {
                out.writeLong(value.getEpochSecond());
                out.writeInt(value.getNano());
              },
              in -> Instant.ofEpochSecond(in.readLong(), in.readInt()));
      case "java.time.Duration" ->
          Codec.<Duration>of(
              (value, out) -> {
                out.writeLong(value.toSeconds());
                out.writeInt(value.toNanosPart());
              },
              in -> Duration.ofSeconds(in.readLong(), in.readInt()));
      case "java.time.LocalDate" ->
          Codec.<LocalDate>of(
              (value, out) -> out.writeLong(value.toEpochDay()),
              in -> LocalDate.ofEpochDay(in.readLong()));
      case "java.time.LocalTime" ->
          Codec.<LocalTime>of(
              (value, out) -> out.writeLong(value.toNanoOfDay()),
              in -> LocalTime.ofNanoOfDay(in.readLong()));
      case "java.time.LocalDateTime" ->
          Codec.<LocalDateTime>of(
              (value, out) -> {
                out.writeLong(value.toLocalDate().toEpochDay());
                out.writeLong(value.toLocalTime().toNanoOfDay());
              },
              in ->
                  LocalDate.ofEpochDay(in.readLong()).atTime(LocalTime.ofNanoOfDay(in.readLong())));
      case "java.math.BigInteger" ->
          Codec.<BigInteger>of(
              (value, out) -> Encoding.writeBytes(value.toByteArray(), out),
              in -> new BigInteger(Encoding.readBytes(in)));
      case "java.math.BigDecimal" ->
          Codec.<BigDecimal>of(
              (value, out) -> {
                Encoding.writeBytes(value.unscaledValue().toByteArray(), out);
                out.writeInt(value.scale());
              },
              in -> new BigDecimal(new BigInteger(Encoding.readBytes(in)), in.readInt()));
      default -> null;
    };
  }

  static Codec<Optional<Object>> optional(Codec<Object> element) {
    return Codec.of(
        (value, out) -> {
          out.writeBoolean(value.isPresent());
          if (value.isPresent()) {
            element.write(value.get(), out);
          }
        },
        in -> in.readBoolean() ? Optional.of(element.read(in)) : Optional.empty());
  }
}
