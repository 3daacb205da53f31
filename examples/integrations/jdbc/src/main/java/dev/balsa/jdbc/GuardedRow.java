// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Date;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Calendar;
import java.util.Locale;
import java.util.Objects;
import java.util.TimeZone;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The row that a mapper gets in strict mode: without a way to the connection or the local time
 * zone.
 */
@NullMarked
final class GuardedRow implements InvocationHandler {
  private final ResultSet row;

  private GuardedRow(ResultSet row) {
    this.row = row;
  }

  static ResultSet of(ResultSet row) {
    return (ResultSet)
        Proxy.newProxyInstance(
            GuardedRow.class.getClassLoader(),
            new Class<?>[] {ResultSet.class},
            new GuardedRow(row));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    try {
      switch (method.getName()) {
        case "getStatement", "unwrap" ->
            throw new Violation.Found(
                Violation.refused(
                    "a row mapper must not use the connection, whose statements are not checked; call update or query"));
        case "getDate", "getTime", "getTimestamp", "getObject" -> {
          if (arguments != null && arguments.length == 1) {
            Object value = method.invoke(row, arguments);
            return value instanceof java.util.Date ? inUtc(value, arguments[0]) : value;
          }
        }
        default -> {}
      }
      return method.invoke(row, arguments);
    } catch (InvocationTargetException e) {
      throw Objects.requireNonNullElse(e.getCause(), e);
    }
  }

  /**
   * Reads the column again in UTC. The local fields of these classes follow the JVM's zone, so they
   * are overridden too: otherwise {@code getDate(1).toLocalDate()} would be a day early in America.
   */
  @SuppressWarnings("JavaUtilDate") // JDBC's types
  private Object inUtc(Object value, Object column) throws SQLException {
    int index = column instanceof String label ? row.findColumn(label) : (Integer) column;
    Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT);
    if (value instanceof Timestamp) {
      return new UtcTimestamp(row.getTimestamp(index, utc));
    }
    return value instanceof Time
        ? new UtcTime(row.getTime(index, utc).getTime())
        : new UtcDate(row.getDate(index, utc).getTime());
  }

  private static LocalDateTime fields(long millis) {
    return LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC);
  }

  @SuppressWarnings("JavaUtilDate")
  private static final class UtcTimestamp extends Timestamp {
    private static final long serialVersionUID = 1;

    UtcTimestamp(Timestamp value) {
      super(value.getTime());
      setNanos(value.getNanos());
    }

    @Override
    public LocalDateTime toLocalDateTime() {
      return LocalDateTime.ofInstant(toInstant(), ZoneOffset.UTC);
    }

    @Override
    public String toString() {
      LocalDateTime local = toLocalDateTime();
      String time = DateTimeFormatter.ISO_LOCAL_TIME.format(local);
      return local.toLocalDate() + " " + time + (getNanos() == 0 ? ".0" : "");
    }
  }

  @SuppressWarnings("JavaUtilDate")
  private static final class UtcDate extends Date {
    private static final long serialVersionUID = 1;

    UtcDate(long millis) {
      super(millis);
    }

    @Override
    public LocalDate toLocalDate() {
      return fields(getTime()).toLocalDate();
    }

    @Override
    public String toString() {
      return toLocalDate().toString();
    }
  }

  @SuppressWarnings("JavaUtilDate")
  private static final class UtcTime extends Time {
    private static final long serialVersionUID = 1;

    UtcTime(long millis) {
      super(millis);
    }

    @Override
    public LocalTime toLocalTime() {
      return fields(getTime()).toLocalTime().truncatedTo(ChronoUnit.SECONDS);
    }

    @Override
    public String toString() {
      return DateTimeFormatter.ISO_LOCAL_TIME.format(toLocalTime());
    }
  }
}
