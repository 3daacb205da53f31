// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.sqlite.SQLiteUpdateListener;

/**
 * Finds a row that has given 'now' to an index, a CHECK or a generated column. Its index entry
 * could never be found again. A replaced date function cannot see who calls it, so a statement that
 * also calls it elsewhere, as in a default, may read the clock, and its rows are checked
 * afterwards. One instance serves one statement.
 */
@NullMarked
final class SqliteDateCheck implements SQLiteUpdateListener {
  /** Per table. Above it the whole table is read. */
  private static final int MAX_ROWIDS = 10_000;

  private final Map<String, List<Long>> written = new HashMap<>();

  @Override
  public void onUpdate(Type type, String database, String table, long rowid) {
    List<Long> rowids = written.computeIfAbsent(table, any -> new ArrayList<>());
    if (type != Type.DELETE && rowids.size() <= MAX_ROWIDS) {
      rowids.add(rowid);
    }
  }

  void verify(Sql sql, SqliteProgram program) throws SQLException {
    for (String table : new TreeSet<>(program.writtenTables)) {
      for (String source :
          sql.strings(
              "SELECT sql FROM sqlite_master WHERE tbl_name = ? AND type <> 'trigger' AND sql IS NOT NULL ORDER BY name",
              table)) {
        verify(sql, table, SqlText.of(source, false));
      }
    }
  }

  private void verify(Sql sql, String table, SqlText definition) throws SQLException {
    for (int i = 0; i < definition.size(); i++) {
      String condition = SqliteFunctions.readsClock(definition, i);
      if (definition.has(i, "DEFAULT", "(")) {
        i = definition.closing(i + 1);
      } else if (condition != null && hasWrittenRow(sql, table, condition)) {
        throw new Violation.Found(Violation.impureDate(definition.call(i)));
      }
    }
  }

  private boolean hasWrittenRow(Sql sql, String table, String condition) throws SQLException {
    String select = "SELECT 1 FROM " + SqlText.quote(table) + " WHERE (" + condition + ")";
    List<Long> rowids = written.getOrDefault(table, List.of());
    String rowid = SqliteState.rowidName(sql, table);
    // SQLite does not report the rows of a table WITHOUT ROWID.
    if (rowid == null
        || rowids.size() > MAX_ROWIDS
        || !sql.strings("SELECT name FROM pragma_table_list(?) WHERE wr", table).isEmpty()) {
      return !sql.strings(select + " LIMIT 1").isEmpty();
    }
    String among = " AND " + rowid + " IN (SELECT value FROM json_each(?)) LIMIT 1";
    return !sql.strings(select + among, rowids.toString()).isEmpty();
  }
}
