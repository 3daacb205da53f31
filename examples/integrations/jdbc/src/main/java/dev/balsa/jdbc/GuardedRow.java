// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Columns;
import dev.balsa.jdbc.dialect.SqlTimes;
import dev.balsa.jdbc.dialect.Violation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Calendar;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TimeZone;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The row that a mapper gets. */
@NullMarked
final class GuardedRow implements InvocationHandler {
  private static final Set<String> CONVERTING =
      Set.of("getDate", "getTime", "getTimestamp", "getBigDecimal", "getObject");

  private final ResultSet row;
  private final boolean isStrict;
  private final boolean isUtc;
  private final boolean isExact;

  private GuardedRow(ResultSet row, boolean isStrict, boolean isUtc, boolean isExact) {
    this.row = row;
    this.isStrict = isStrict;
    this.isUtc = isUtc;
    this.isExact = isExact;
  }

  /**
   * @param isStrict whether the row has no way to the connection
   * @param isUtc whether local times are in UTC, and not in the zone of this JVM
   * @param isExact whether {@link Columns} corrects the driver's conversions
   */
  static ResultSet of(ResultSet row, boolean isStrict, boolean isUtc, boolean isExact) {
    if (!isStrict && !isUtc && !isExact) {
      return row;
    }
    return (ResultSet)
        Proxy.newProxyInstance(
            GuardedRow.class.getClassLoader(),
            new Class<?>[] {ResultSet.class},
            new GuardedRow(row, isStrict, isUtc, isExact));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // UNKNOWN is a marker
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    String name = method.getName();
    if (isStrict && (name.equals("getStatement") || name.equals("unwrap"))) {
      throw new Violation.Found(
          Violation.refused(
              "a row mapper must not use the connection, whose statements are not checked; call update or query"));
    }
    try {
      if (arguments == null || !CONVERTING.contains(name)) {
        return method.invoke(row, arguments);
      }
      Object exact = isExact ? readExactly(method, arguments) : Columns.UNKNOWN;
      if (exact != Columns.UNKNOWN) {
        return exact;
      }
      Object value = method.invoke(row, arguments);
      return isUtc && arguments.length == 1 && value instanceof java.util.Date
          ? inUtc(value, indexOf(arguments[0]))
          : value;
    } catch (InvocationTargetException e) {
      throw Objects.requireNonNullElse(e.getCause(), e);
    }
  }

  private @Nullable Object readExactly(Method getter, Object[] arguments) throws SQLException {
    Object option = arguments.length > 1 ? arguments[1] : null;
    if (option instanceof Integer) {
      return Columns.UNKNOWN; // the scale of getBigDecimal
    }
    ZoneId zone = isUtc ? ZoneOffset.UTC : ZoneId.systemDefault();
    if (option instanceof Calendar calendar) {
      zone = calendar.getTimeZone().toZoneId();
    }
    Class<?> type = option instanceof Class<?> wanted ? wanted : getter.getReturnType();
    return new Columns(row, zone).read(indexOf(arguments[0]), type);
  }

  private int indexOf(Object column) throws SQLException {
    return column instanceof String label ? row.findColumn(label) : (Integer) column;
  }

  @SuppressWarnings("JavaUtilDate") // JDBC's types
  private Object inUtc(Object value, int index) throws SQLException {
    Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT);
    if (value instanceof Timestamp) {
      return SqlTimes.timestamp(row.getTimestamp(index, utc).toInstant().atOffset(ZoneOffset.UTC));
    }
    return value instanceof Time
        ? SqlTimes.time(row.getTime(index, utc).getTime(), ZoneOffset.UTC)
        : SqlTimes.date(row.getDate(index, utc).getTime(), ZoneOffset.UTC);
  }
}
