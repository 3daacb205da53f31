// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.ShadowTables;
import dev.balsa.jdbc.dialect.Sql;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Builds an empty database in memory that has the schema of another. */
@NullMarked
public final class SqliteSchemaCopy {
  private record Definition(String name, String type, String text) {}

  /**
   * A virtual table can take its columns from a table or view. It creates its shadow tables, which
   * an imported file lists before it.
   */
  private static final List<String> ORDER =
      List.of("table", "view", "virtual", "shadow", "index", "trigger");

  private SqliteSchemaCopy() {}

  static Sql of(Sql original) throws SQLException {
    Sql copy = newDatabase();
    try {
      if (has(original, "sqlite_sequence")) { // it outlives the tables that needed it
        copy.execute("CREATE TABLE balsa_counted (id INTEGER PRIMARY KEY AUTOINCREMENT)");
        copy.execute("DROP TABLE balsa_counted");
      }
      for (Definition object : definitionsOf(original)) {
        if (!object.type.equals("shadow") || !has(copy, object.name)) {
          copy.execute(object.text);
        }
      }
      copy.commit();
      return copy;
    } catch (SQLException e) {
      try (copy) {
        throw e;
      }
    }
  }

  public static Sql newDatabase() throws SQLException {
    return new Sql(DriverManager.getConnection("jdbc:sqlite::memory:?foreign_keys=true"));
  }

  private static List<Definition> definitionsOf(Sql sql) throws SQLException {
    List<String> lookalikes = ShadowTables.lookalikes(sql);
    List<Definition> all =
        new ArrayList<>(
            sql.query(
                "SELECT m.name, coalesce(t.type, m.type), m.sql FROM sqlite_master m"
                    + " LEFT JOIN pragma_table_list t ON m.type = 'table' AND t.schema = 'main' AND t.name = m.name"
                    + " WHERE m.sql IS NOT NULL AND m.name NOT GLOB 'sqlite_*' ORDER BY m.rowid",
                row -> new Definition(row.getString(1), row.getString(2), row.getString(3))));
    all.sort(
        Comparator.comparingInt(
            object ->
                object.type.equals("shadow") && lookalikes.contains(object.name)
                    ? 0
                    : ORDER.indexOf(object.type)));
    return all;
  }

  private static boolean has(Sql sql, String table) throws SQLException {
    return !sql.strings("SELECT name FROM sqlite_master WHERE type = 'table' AND name = ?", table)
        .isEmpty();
  }
}
