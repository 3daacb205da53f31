// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.codec;

import dev.balsa.raft.service.Codec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The codecs of the JDK's single values. The formats are in docs/6-internals/session-format.md. */
@NullMarked
final class BuiltInCodecs {
  private static final Codec<LocalDateTime> DATE_TIME =
      Codec.of(
          (value, out) -> {
            out.writeLong(value.toLocalDate().toEpochDay());
            out.writeLong(value.toLocalTime().toNanoOfDay());
          },
          in -> LocalDate.ofEpochDay(in.readLong()).atTime(LocalTime.ofNanoOfDay(in.readLong())));

  private static final Codec<ZoneOffset> OFFSET =
      Codec.of(
          (value, out) -> out.writeInt(value.getTotalSeconds()),
          in -> ZoneOffset.ofTotalSeconds(in.readInt()));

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
      case "java.time.LocalDateTime" -> DATE_TIME;
      case "java.time.ZoneOffset" -> OFFSET;
      case "java.time.OffsetDateTime" ->
          Codec.<OffsetDateTime>of(
              (value, out) -> {
                DATE_TIME.write(value.toLocalDateTime(), out);
                OFFSET.write(value.getOffset(), out);
              },
              in -> DATE_TIME.read(in).atOffset(OFFSET.read(in)));
      case "java.time.OffsetTime" ->
          Codec.<OffsetTime>of(
              (value, out) -> {
                out.writeLong(value.toLocalTime().toNanoOfDay());
                OFFSET.write(value.getOffset(), out);
              },
              in -> LocalTime.ofNanoOfDay(in.readLong()).atOffset(OFFSET.read(in)));
      case "java.time.Year" ->
          Codec.<Year>of(
              (value, out) -> out.writeInt(value.getValue()), in -> Year.of(in.readInt()));
      case "java.time.YearMonth" ->
          Codec.<YearMonth>of(
              (value, out) -> {
                out.writeInt(value.getYear());
                out.writeByte(value.getMonthValue());
              },
              in -> YearMonth.of(in.readInt(), in.readByte()));
      case "java.time.MonthDay" ->
          Codec.<MonthDay>of(
              (value, out) -> {
                out.writeByte(value.getMonthValue());
                out.writeByte(value.getDayOfMonth());
              },
              in -> MonthDay.of(in.readByte(), in.readByte()));
      case "java.time.Period" ->
          Codec.<Period>of(
              (value, out) -> {
                out.writeInt(value.getYears());
                out.writeInt(value.getMonths());
                out.writeInt(value.getDays());
              },
              in -> Period.of(in.readInt(), in.readInt(), in.readInt()));
      case "java.net.URI" ->
          Codec.of(BuiltInCodecs::writeUri, in -> URI.create(Encoding.readString(in)));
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

  private static void writeUri(URI value, DataOutputStream out) throws IOException {
    // URI.relativize can return a path such as 10:30, which a snapshot could not restore.
    if (!parsesAsItself(value)) {
      throw new IOException(
          "the text of the URI " + value + " does not parse as that URI; store a String");
    }
    Encoding.writeString(value.toString(), out);
  }

  private static boolean parsesAsItself(URI value) {
    try {
      return new URI(value.toString()).equals(value);
    } catch (URISyntaxException e) {
      return false;
    }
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
