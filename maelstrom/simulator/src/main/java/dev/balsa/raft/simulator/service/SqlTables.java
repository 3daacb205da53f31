// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.service;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the catalog and rows of an open {@code JdbcMachine}, between its calls. It reaches the
 * connection by reflection, because that class is not among this module's dependencies.
 */
@NullMarked
public final class SqlTables {
  /**
   * A column of a table.
   *
   * @param defaultValue an SQL expression, which is {@code NULL} if the column declares none
   * @param isRowId whether SQLite numbers the rows in it when an insert leaves it out
   */
  public record Column(String table, String name, String defaultValue, boolean isRowId) {}

  /**
   * An index of a table.
   *
   * @param columns their names in order, each followed by a comma
   * @param definition text that names all columns that it uses; empty if a constraint implies it
   */
  public record Index(
      String table, String name, boolean isUnique, String columns, String definition) {}

  private static final String SQLITE_COLUMNS =
      """
      SELECT t.name, c.name, COALESCE(c.dflt_value, 'NULL'), c.pk = 1 AND upper(c.type) = 'INTEGER'
        AND NOT EXISTS (SELECT 1 FROM pragma_index_list(t.name) WHERE origin = 'pk')
      FROM sqlite_master t, pragma_table_xinfo(t.name) c
      WHERE t.type = 'table' AND c.hidden != 1 ORDER BY t.name, c.cid""";

  private static final String H2_COLUMNS =
      """
      SELECT table_name, column_name, COALESCE(column_default, 'NULL'), 0
      FROM information_schema.columns WHERE table_schema = 'PUBLIC' AND is_visible
      ORDER BY table_name, ordinal_position""";

  private static final String SQLITE_INDEXES =
      """
      SELECT t.name, i.name, i."unique",
        (SELECT group_concat(COALESCE(name, '') || ',', '') FROM pragma_index_info(i.name)),
        (SELECT sql FROM sqlite_master WHERE type = 'index' AND name = i.name)
      FROM sqlite_master t, pragma_index_list(t.name) i
      WHERE t.type = 'table' ORDER BY i.name""";

  private static final String H2_INDEXES =
      """
      SELECT i.table_name, i.index_name, CASE WHEN BOOL_OR(c.is_unique) THEN 1 ELSE 0 END,
        LISTAGG(c.column_name || ',', '') WITHIN GROUP (ORDER BY c.ordinal_position),
        CASE WHEN NOT i.is_generated THEN LISTAGG(c.column_name, ' ') END
      FROM information_schema.indexes i JOIN information_schema.index_columns c
        ON c.index_schema = i.index_schema AND c.index_name = i.index_name
      WHERE i.table_schema = 'PUBLIC'
      GROUP BY i.table_name, i.index_name, i.is_generated ORDER BY i.index_name""";

  private final Connection connection;
  private final boolean isH2;

  private SqlTables(Connection connection) throws SQLException {
    this.connection = connection;
    this.isH2 = connection.getMetaData().getDatabaseProductName().equals("H2");
  }

  /** Empty for any other kind of machine. Valid until its next entry, which may reconnect. */
  public static Optional<SqlTables> of(Object machine) {
    return Stream.<Class<?>>iterate(machine.getClass(), Objects::nonNull, Class::getSuperclass)
        .filter(type -> type.getName().equals("dev.balsa.jdbc.JdbcMachine"))
        .findFirst()
        .map(base -> open(base, machine));
  }

  private static SqlTables open(Class<?> base, Object machine) {
    try {
      Object sql = call(base, "sql", machine);
      return new SqlTables((Connection) call(sql.getClass(), "connection", sql));
    } catch (ReflectiveOperationException | SQLException e) {
      throw new IllegalStateException("cannot reach the machine's database", e);
    }
  }

  private static Object call(Class<?> type, String name, Object target)
      throws ReflectiveOperationException {
    Method method = type.getDeclaredMethod(name);
    method.setAccessible(true);
    return method.invoke(target);
  }

  /** By table, and then in the order of {@code SELECT *}. */
  public List<Column> columns() {
    return rows(isH2 ? H2_COLUMNS : SQLITE_COLUMNS).stream()
        .map(row -> new Column(row.get(0), row.get(1), row.get(2), row.get(3).equals("1")))
        .toList();
  }

  public List<Index> indexes() {
    return rows(isH2 ? H2_INDEXES : SQLITE_INDEXES).stream()
        .map(
            row ->
                new Index(row.get(0), row.get(1), row.get(2).equals("1"), row.get(3), row.get(4)))
        .toList();
  }

  /** The scripts of version 1 that the database has run. */
  public List<String> schemaSteps() {
    return strings("SELECT ddl FROM balsa_schema WHERE step > 0 ORDER BY step");
  }

  /** The column's values as text, without NULL. */
  public List<String> values(Column column) {
    return strings(
        "SELECT %s FROM %s WHERE %1$s IS NOT NULL"
            .formatted(quote(column.name), quote(column.table)));
  }

  public boolean isEmpty(String table) {
    return strings("SELECT 1 FROM " + quote(table) + " LIMIT 1").isEmpty();
  }

  /** Whether the column holds only what the database puts there if no insert names it. */
  public boolean isUnfilled(Column column) {
    String filled =
        column.isRowId
            ? "%1$s NOT BETWEEN 1 AND (SELECT COUNT(*) FROM %2$s)"
            : "%1$s IS DISTINCT FROM (%3$s)";
    // SQLite also takes a bare or double-quoted word as a default, which a query would misread.
    String value =
        isH2
            ? column.defaultValue
            : column.defaultValue.replaceFirst(
                "(?i)^(?!(?:NULL|TRUE|FALSE|CURRENT_\\w+)$)\"?([a-z_][\\w ]*)\"?$", "'$1'");
    return strings(
            ("SELECT 1 FROM %2$s WHERE " + filled)
                .formatted(quote(column.name), quote(column.table), value))
        .isEmpty();
  }

  private static String quote(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  private List<String> strings(String query) {
    return rows(query).stream().map(row -> row.get(0)).toList();
  }

  /** NULL becomes the empty text. */
  private List<List<String>> rows(String query) {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      List<List<String>> rows = new ArrayList<>();
      while (result.next()) {
        List<String> row = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          row.add(Objects.requireNonNullElse(result.getString(i), ""));
        }
        rows.add(row);
      }
      return rows;
    } catch (SQLException e) {
      throw new IllegalStateException("cannot run " + query, e);
    }
  }
}
