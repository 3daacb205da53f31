// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.dialect;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Knows the tables in which SQLite's full-text and R*Tree modules keep the data of a virtual table.
 */
@NullMarked
public final class ShadowTables {
  private static final List<String> FTS5_TABLES =
      List.of("DATA", "IDX", "CONTENT", "DOCSIZE", "CONFIG");

  private static final List<String> FTS4_TABLES =
      List.of("SEGMENTS", "SEGDIR", "CONTENT", "DOCSIZE", "STAT");
  private static final List<String> RTREE_TABLES = List.of("NODE", "ROWID", "PARENT");

  private ShadowTables() {}

  /**
   * The application's tables that SQLite lists as shadow tables, because it goes by the name alone.
   * An example is notes_content beside a full-text table notes with external content.
   */
  public static List<String> lookalikes(Sql sql) throws SQLException {
    List<String> genuine = new ArrayList<>();
    for (String definition :
        sql.strings("SELECT sql FROM sqlite_master WHERE type = 'table' AND rootpage = 0")) {
      genuine.addAll(of(SqlText.of(definition, false)));
    }
    return sql
        .strings("SELECT name FROM pragma_table_list WHERE type = 'shadow' ORDER BY 1")
        .stream()
        .filter(name -> !genuine.contains(SqlText.upper(name)))
        .toList();
  }

  /** The tables, in upper case, that SQLite creates for this statement's virtual table; or none. */
  public static List<String> of(SqlText statement) {
    if (!statement.has(0, "CREATE", "VIRTUAL", "TABLE")) {
      return List.of();
    }
    int name = statement.objectAt(3);
    String module = statement.nameOrString(name + 2);
    List<String> suffixes =
        new ArrayList<>(
            switch (module) {
              case "FTS5" -> FTS5_TABLES;
              case "FTS3", "FTS4" -> FTS4_TABLES;
              case "RTREE", "RTREE_I32", "GEOPOLY" -> RTREE_TABLES;
              default -> List.<String>of();
            });
    if (!module.equals("FTS3")
        && statement.find("CONTENT", "=") >= 0
        && !option(statement, "CONTENTLESS_UNINDEXED").equals("1")) {
      suffixes.remove("CONTENT");
    }
    if (module.equals("FTS3")
        || option(statement, "MATCHINFO").equals("FTS3")
        || option(statement, "COLUMNSIZE").equals("0")) {
      suffixes.remove("DOCSIZE");
    }
    return suffixes.stream().map(suffix -> statement.nameOrString(name) + "_" + suffix).toList();
  }

  private static String option(SqlText statement, String name) {
    int at = statement.find(name, "=");
    return at < 0 ? "" : statement.nameOrString(at + 2);
  }
}
