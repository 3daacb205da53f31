// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a statement can do, read from its bytecode, which includes its triggers, views and defaults.
 * The driver does not offer SQLite's authorizer.
 */
@NullMarked
final class SqliteProgram {
  /** A function or table whose value is not replicated. */
  @Nullable String localInput;

  /** Whether its text can give a rowid the value NULL, which makes SQLite generate one. */
  boolean mayGiveNull;

  boolean returnsRows;
  boolean usesChanges;
  boolean usesLastRowid;

  /** Whether it can store a rowid that SQLite has not generated. */
  boolean setsRowids;

  /** The functions that it calls for an index, a CHECK or a generated column. */
  final Set<String> pureFunctions = new HashSet<>();

  /** Those of them that it calls nowhere else. */
  final Set<String> onlyPureFunctions = new HashSet<>();

  private final Set<String> otherFunctions = new HashSet<>();
  final Set<String> writtenTables = new HashSet<>();

  /** The tables for which it generates rowids; each with false if only in place of a NULL. */
  final Map<String, Boolean> generatedRowids = new TreeMap<>();

  private final Map<Integer, String> writeCursors = new HashMap<>();
  private String previousOpcode = "";

  /**
   * @param tables the table of each root page
   */
  SqliteProgram(Sql sql, String text, Map<Integer, String> tables) throws SQLException {
    try (Statement statement = sql.connection().createStatement();
        ResultSet row = statement.executeQuery("EXPLAIN " + text)) {
      while (row.next()) {
        if (row.getInt("addr") == 0) {
          writeCursors.clear(); // each trigger has its own
        }
        read(row, tables);
      }
    }
    onlyPureFunctions.addAll(pureFunctions);
    onlyPureFunctions.removeAll(otherFunctions);
  }

  private void read(ResultSet row, Map<Integer, String> tables) throws SQLException {
    String opcode = row.getString("opcode");
    switch (opcode) {
      case "Function", "PureFunc" -> {
        String function = SqlText.upper(row.getString("p4").split("\\(", 2)[0]);
        if (SqliteFunctions.LOCAL_FUNCTIONS.contains(function)) {
          localInput = function + "()";
        } else if (opcode.equals("PureFunc")) {
          pureFunctions.add(function);
        } else {
          otherFunctions.add(function);
        }
        usesChanges |= function.equals("CHANGES");
        usesLastRowid |= function.equals("LAST_INSERT_ROWID");
      }
      case "OpenRead", "OpenWrite" -> {
        String table = tables.get(row.getInt("p2"));
        if (row.getInt("p2") == 1 || (table != null && Dialect.isInternal(table))) {
          localInput = "the table " + (table == null ? "sqlite_schema" : table);
        } else if (table != null
            && opcode.equals("OpenWrite")
            && !table.equals("sqlite_sequence")) {
          writeCursors.put(row.getInt("p1"), table);
          writtenTables.add(table);
        }
      }
      case "NewRowid" -> {
        String table = writeCursors.get(row.getInt("p1"));
        if (table != null) {
          generatedRowids.merge(table, !previousOpcode.equals("NotNull"), Boolean::logicalOr);
        }
      }
      case "ResultRow" -> returnsRows = true;
      case "MustBeInt", "RowCell", "RowData" -> setsRowids = true;
      default -> {}
    }
    previousOpcode = opcode;
  }
}
