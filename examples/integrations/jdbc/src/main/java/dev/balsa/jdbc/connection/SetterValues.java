// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Calendar;
import java.util.Date;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Turns what a setter of PreparedStatement gets into a parameter that {@code JdbcMachine.update}
 * accepts. Stored commands depend on these rules, so they must never change.
 */
@NullMarked
final class SetterValues {
  private SetterValues() {}

  static @Nullable Object of(Backend backend, Method setter, Object[] arguments)
      throws SQLException {
    Object value = setter.getName().equals("setNull") ? null : arguments[1];
    Object option = arguments.length > 2 ? arguments[2] : null;
    if (value instanceof byte[] bytes) {
      return bytes.clone(); // the caller may reuse it for the next row of a batch
    } else if (value instanceof Date date) {
      return ofDate(backend, date, option instanceof Calendar calendar ? calendar : null);
    } else if (value instanceof OffsetDateTime time) {
      return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time);
    } else if (value instanceof Blob blob) {
      value = blob.getBinaryStream();
    } else if (value instanceof Clob clob) {
      value = clob.getCharacterStream();
    }
    // The third argument of setObject is a type, and that of the others a length.
    boolean hasLength = option instanceof Number && !setter.getName().equals("setObject");
    int length =
        hasLength && option instanceof Number given && given.longValue() >= 0
            ? (int) Math.min(given.longValue(), Integer.MAX_VALUE)
            : Integer.MAX_VALUE;
    try {
      if (value instanceof InputStream stream) {
        byte[] bytes = stream.readNBytes(length);
        return setter.getName().equals("setAsciiStream")
            ? new String(bytes, StandardCharsets.US_ASCII)
            : bytes;
      } else if (value instanceof Reader reader) {
        StringWriter text = new StringWriter();
        reader.transferTo(text);
        return text.getBuffer().substring(0, Math.min(length, text.getBuffer().length()));
      }
      return value;
    } catch (IOException e) {
      throw backend.halt(
          "cannot bind a parameter",
          "cannot read the stream of parameter " + arguments[0] + ": " + e);
    }
  }

  /** A Blob or Clob that takes its whole content in one call, as jOOQ fills one on H2. */
  static <T> T newLargeObject(Backend backend, Class<T> type) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    StringBuilder text = new StringBuilder();
    return Proxies.of(
        backend,
        type,
        (method, arguments) -> {
          boolean isFirstWrite =
              arguments.length == 2 && arguments[0].equals(1L) && bytes.size() + text.length() == 0;
          if (isFirstWrite && arguments[1] instanceof byte[] content) {
            bytes.writeBytes(content);
            return content.length;
          } else if (isFirstWrite && arguments[1] instanceof String content) {
            return text.append(content).length();
          } else if (arguments.length > 0) {
            throw Proxies.unsupported(method);
          }
          return switch (method.getName()) {
            case "getBinaryStream" -> new ByteArrayInputStream(bytes.toByteArray());
            case "getCharacterStream" -> new StringReader(text.toString());
            case "length" -> (long) bytes.size() + text.length();
            case "free" -> null;
            default -> throw Proxies.unsupported(method);
          };
        });
  }

  /** As the drivers store it: milliseconds in SQLite, and local fields in H2. */
  @SuppressWarnings("JavaUtilDate") // JDBC's types
  private static Object ofDate(Backend backend, Date date, @Nullable Calendar calendar)
      throws SQLException {
    if (calendar == null) {
      backend.checkJdbcDate();
    }
    if (!backend.isH2()) {
      return date.getTime();
    }
    Instant instant =
        date instanceof Timestamp exact ? exact.toInstant() : Instant.ofEpochMilli(date.getTime());
    ZoneId zone = calendar == null ? ZoneOffset.UTC : calendar.getTimeZone().toZoneId();
    LocalDateTime local = LocalDateTime.ofInstant(instant, zone);
    if (date instanceof Time) {
      return local.toLocalTime();
    }
    return date instanceof java.sql.Date ? local.toLocalDate() : local;
  }
}
