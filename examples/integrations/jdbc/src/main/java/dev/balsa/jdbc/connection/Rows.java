// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.connection;

import dev.balsa.raft.query.QueryGuard;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Date;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a statement's result. The driver's cursor would run the statement piece by piece, after
 * the machine has checked it for failures, and would stay open if the caller forgot it. Not part of
 * the API.
 */
@NullMarked
public final class Rows {
  /** No row and no column. */
  public static final Rows NONE = new Rows(List.of(), List.of());

  record Column(
      String label, String name, String table, int type, String typeName, String javaType) {}

  final List<Column> columns;
  final List<@Nullable Object[]> values;

  private Rows(List<Column> columns, List<@Nullable Object[]> values) {
    this.columns = columns;
    this.values = values;
  }

  /** Reads up to {@code limit} rows, and closes the source. */
  public static Rows read(ResultSet source, int limit, @Nullable QueryGuard guard)
      throws SQLException {
    try (source) {
      ResultSetMetaData metadata = source.getMetaData();
      List<Column> columns = new ArrayList<>();
      for (int i = 1; i <= metadata.getColumnCount(); i++) {
        columns.add(
            new Column(
                metadata.getColumnLabel(i),
                metadata.getColumnName(i),
                metadata.getTableName(i),
                metadata.getColumnType(i),
                metadata.getColumnTypeName(i),
                metadata.getColumnClassName(i)));
      }
      List<@Nullable Object[]> values =
          RowList.<@Nullable Object[]>read(
              source, limit, guard, () -> rowOf(source, columns.size()));
      return new Rows(columns, values);
    }
  }

  private static @Nullable Object[] rowOf(ResultSet source, int columns) throws SQLException {
    @Nullable Object[] row = new Object[columns];
    for (int i = 0; i < columns; i++) {
      row[i] = valueOf(source, i + 1);
    }
    return row;
  }

  /** H2's own objects depend on the JVM's time zone, or on the open cursor. */
  private static @Nullable Object valueOf(ResultSet row, int column) throws SQLException {
    Object value = row.getObject(column);
    return switch (value) {
      case Timestamp _ -> row.getObject(column, LocalDateTime.class);
      case Date _ -> row.getObject(column, LocalDate.class);
      case Time _ -> row.getObject(column, LocalTime.class);
      case Blob _ -> row.getBytes(column);
      case Clob _ -> row.getString(column);
      case null, default -> value;
    };
  }

  static Rows concat(List<Rows> parts) {
    List<Column> columns = List.of();
    List<@Nullable Object[]> values = new ArrayList<>();
    for (Rows part : parts) {
      columns = columns.isEmpty() ? part.columns : columns;
      values.addAll(part.values);
    }
    return new Rows(columns, values);
  }

  /** The number of rows. */
  public int size() {
    return values.size();
  }
}
