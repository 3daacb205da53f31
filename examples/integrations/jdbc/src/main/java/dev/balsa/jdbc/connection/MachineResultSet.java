// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import dev.balsa.raft.query.QueryGuard;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.temporal.Temporal;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A forward-only ResultSet over {@link Rows}, for the call that has read them. Not thread-safe. */
@NullMarked
final class MachineResultSet {
  private final Backend backend;
  private final Statement statement;
  private final Rows rows;
  private final long call;

  /** From 1; 0 before the first row. */
  private int position;

  private boolean wasNull;
  private boolean isClosed;

  private MachineResultSet(Backend backend, Statement statement, Rows rows) throws SQLException {
    this.backend = backend;
    this.statement = statement;
    this.rows = rows;
    this.call = backend.requireCall();
  }

  static ResultSet of(Backend backend, Statement statement, Rows rows) throws SQLException {
    return Proxies.of(
        backend, ResultSet.class, new MachineResultSet(backend, statement, rows)::onCall);
  }

  private @Nullable Object onCall(Method method, Object[] arguments) throws SQLException {
    String name = method.getName();
    if (name.equals("close") || name.equals("isClosed")) {
      isClosed |= name.equals("close");
      return isClosed;
    }
    // A member that has restarted would not have these rows.
    if (backend.requireCall() != call) {
      throw new SQLException("this ResultSet belongs to an earlier call; run its query again");
    }
    if (name.startsWith("get") && arguments.length > 0) {
      return read(method, arguments);
    }
    return switch (name) {
      case "next" -> {
        QueryGuard guard = QueryGuard.current();
        if (guard != null) {
          guard.onStep(); // a library builds its own copy of the rows
        }
        position = Math.min(position, rows.size()) + 1;
        yield isOnRow();
      }
      case "wasNull" -> wasNull;
      case "findColumn" -> indexOf(arguments[0]) + 1;
      case "getMetaData" -> Proxies.of(backend, ResultSetMetaData.class, this::metadata);
      case "getStatement" -> statement;
      case "getRow" -> isOnRow() ? position : 0;
      case "isBeforeFirst" -> rows.size() > 0 && position == 0;
      case "isFirst" -> isOnRow() && position == 1;
      case "isLast" -> isOnRow() && position == rows.size();
      case "isAfterLast" -> rows.size() > 0 && position > rows.size();
      case "getType" -> ResultSet.TYPE_FORWARD_ONLY;
      case "getConcurrency" -> ResultSet.CONCUR_READ_ONLY;
      case "getFetchSize" -> 0;
      case "setFetchSize" -> null;
      default -> throw Proxies.unsupported(method);
    };
  }

  private boolean isOnRow() {
    return position >= 1 && position <= rows.size();
  }

  private @Nullable Object read(Method getter, Object[] arguments) throws SQLException {
    // SQLite's driver shows the first row before next, and code that was written for it may too.
    int row = backend.isH2() ? position : Math.max(1, position);
    if (row < 1 || row > rows.size()) {
      throw new SQLException("the ResultSet is not on a row; check the result of next()");
    }
    Object value = rows.values.get(row - 1)[indexOf(arguments[0])];
    wasNull = value == null;
    Class<?> type = getter.getReturnType();
    if (value == null) {
      return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null; // 0 or false
    } else if (type == long.class && (value instanceof Long || value instanceof Integer)) {
      return ((Number) value).longValue();
    } else if (arguments.length == 1 && needsNoConversion(value, type)) {
      return value;
    }
    @Nullable Object[] forFirstColumn = arguments.clone();
    forFirstColumn[0] = arguments[0] instanceof String ? "v" : 1;
    return backend.convert(value, getter, forFirstColumn);
  }

  private static boolean needsNoConversion(Object value, Class<?> type) {
    // For H2's local dates and times, getObject returns the types of java.sql.
    return (type == int.class && value instanceof Integer)
        || (type.isInstance(value) && !(value instanceof Temporal));
  }

  /** From 0, for a label or for JDBC's index from 1. */
  private int indexOf(Object column) throws SQLException {
    if (column instanceof Integer index && index >= 1 && index <= rows.columns.size()) {
      return index - 1;
    }
    for (int i = 0; i < rows.columns.size(); i++) {
      if (column instanceof String label && label.equalsIgnoreCase(rows.columns.get(i).label())) {
        return i;
      }
    }
    throw new SQLException(
        "the result has no column %s, but %s"
            .formatted(column, rows.columns.stream().map(Rows.Column::label).toList()),
        "42S22");
  }

  private Object metadata(Method method, Object[] arguments) throws SQLException {
    if (method.getName().equals("getColumnCount")) {
      return rows.columns.size();
    }
    Rows.Column column = rows.columns.get(indexOf(arguments[0]));
    return switch (method.getName()) {
      case "getColumnLabel" -> column.label();
      case "getColumnName" -> column.name();
      case "getTableName" -> column.table();
      case "getColumnType" -> column.type();
      case "getColumnTypeName" -> column.typeName();
      case "getColumnClassName" -> column.javaType();
      case "getCatalogName", "getSchemaName" -> "";
      case "getColumnDisplaySize", "getPrecision", "getScale" -> 0;
      case "isNullable" -> ResultSetMetaData.columnNullableUnknown;
      case "isAutoIncrement", "isCurrency", "isWritable", "isDefinitelyWritable" -> false;
      case "isCaseSensitive", "isReadOnly", "isSearchable", "isSigned" -> true;
      default -> throw Proxies.unsupported(method);
    };
  }
}
