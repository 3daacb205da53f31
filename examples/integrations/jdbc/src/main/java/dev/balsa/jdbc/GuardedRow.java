// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.ResultSet;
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
        case "getDate", "getTime", "getTimestamp" -> {
          if (arguments != null && arguments.length == 1) {
            return ResultSet.class
                .getMethod(method.getName(), method.getParameterTypes()[0], Calendar.class)
                .invoke(
                    row,
                    arguments[0],
                    Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT));
          }
        }
        default -> {}
      }
      return method.invoke(row, arguments);
    } catch (InvocationTargetException e) {
      throw Objects.requireNonNullElse(e.getCause(), e);
    }
  }
}
