// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.sqlite;

import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Names what a statement has violated. SQLite reports a key by its columns, and a foreign key not
 * at all.
 */
@NullMarked
record SqliteViolations(Sql sql, Schema schema) {
  /** The beginnings of the messages of generic errors that the values alone cause. */
  private static final Map<String, String> DATA_ERRORS =
      Map.of(
          "integer overflow", "value out of range",
          "malformed JSON", "invalid JSON",
          "bad JSON path", "invalid JSON",
          "JSON ", "invalid JSON",
          "json_object() labels", "invalid JSON",
          "ESCAPE expression", "invalid pattern",
          "LIKE or GLOB pattern", "invalid pattern",
          "fts5: syntax error", "invalid pattern",
          "unterminated string", "invalid pattern",
          "too many levels of trigger recursion", "recursion too deep");

  /** The beginnings of the messages of a malformed full-text query. */
  private static final Pattern BAD_SEARCH =
      Pattern.compile("fts5|no such column|unknown special|malformed MATCH|expected integer");

  /** Those of a statement that is too large to compile. */
  private static final Pattern TOO_LARGE =
      Pattern.compile("Expression tree is too large|too many (SQL variables|terms in compound)");

  /** Those that a running statement can get from this member's file, schema or query plan. */
  private static final Pattern LOCAL_ERRORS =
      Pattern.compile(
          "SQL logic error|invalid fts5 file|no such (table|module|tokenizer)|unable to ");

  private record ForeignKey(String table, int id, List<String> columns, String parent) {}

  @Nullable Violation of(SQLiteException error, SqlText statement) throws SQLException {
    String message = engineMessage(error);
    String subject =
        message.substring(message.contains("failed: ") ? message.indexOf("failed: ") + 8 : 0);
    return switch (error.getResultCode()) {
      case SQLITE_CONSTRAINT_UNIQUE, SQLITE_CONSTRAINT_PRIMARYKEY, SQLITE_CONSTRAINT_ROWID ->
          subject.equals("constraint failed")
              ? ofVirtualTable(statement)
              : duplicate(subject, statement);
      case SQLITE_CONSTRAINT_NOTNULL -> constraint(subject, "NULL in " + subject);
      case SQLITE_CONSTRAINT_CHECK -> constraint(subject, "a CHECK constraint is false");
      case SQLITE_CONSTRAINT_FOREIGNKEY -> foreignKey(statement);
      // ON DELETE RESTRICT is a trigger inside SQLite.
      case SQLITE_CONSTRAINT_TRIGGER ->
          message.equals("FOREIGN KEY constraint failed")
              ? foreignKey(statement)
              : constraint(message, "raised by a trigger");
      case SQLITE_CONSTRAINT, SQLITE_CONSTRAINT_VTAB -> ofVirtualTable(statement);
      case SQLITE_CONSTRAINT_DATATYPE ->
          data(message.substring(message.lastIndexOf(' ') + 1), "wrong type");
      case SQLITE_MISMATCH -> data("wrong type", "a rowid or LIMIT must be an integer");
      case SQLITE_TOOBIG -> data("value too long", "");
      case SQLITE_ERROR ->
          isBadSearch(message, statement)
              ? data("invalid pattern", "")
              : DATA_ERRORS.entrySet().stream()
                  .filter(known -> message.startsWith(known.getKey()))
                  .map(known -> data(known.getValue(), ""))
                  .findFirst()
                  .orElse(null);
      default -> null;
    };
  }

  /** A full-text search for "a-b" reports a missing column, although the statement compiles. */
  private boolean isBadSearch(String message, SqlText statement) throws SQLException {
    if (!statement.containsAny("MATCH")
        || Stream.of("no such column", "unknown special query", "malformed MATCH")
            .noneMatch(message::startsWith)) {
      return false;
    }
    return compiles(sql, statement);
  }

  private static boolean compiles(Sql sql, SqlText statement) throws SQLException {
    try {
      sql.connection().prepareStatement(statement.source).close();
      return true;
    } catch (SQLiteException e) {
      return false;
    }
  }

  /**
   * A statement that compiles gets a generic error from a function or virtual table that refuses a
   * value. One that does not compile may lack a table or feature that other members have.
   */
  static @Nullable Violation ofData(Sql sql, SQLiteException error, SqlText statement)
      throws SQLException {
    String message = engineMessage(error);
    SQLiteErrorCode code = error.getResultCode();
    if (code != SQLiteErrorCode.SQLITE_ERROR && code != SQLiteErrorCode.SQLITE_RANGE) {
      return null;
    } else if (TOO_LARGE.matcher(message).lookingAt()) {
      return data("statement too large", "");
    } else if (LOCAL_ERRORS.matcher(message).lookingAt() || !compiles(sql, statement)) {
      return null;
    }
    return data(BAD_SEARCH.matcher(message).lookingAt() ? "invalid pattern" : "invalid value", "");
  }

  private static Violation ofVirtualTable(SqlText statement) {
    return constraint(statement.writtenTable(), "a constraint of a virtual table");
  }

  /** The driver puts SQLite's message in parentheses after its own. */
  private static String engineMessage(SQLiteException error) {
    String message = String.valueOf(error.getMessage());
    String prefix = error.getResultCode() + " (";
    return message.startsWith(prefix)
        ? message.substring(prefix.length(), message.length() - 1)
        : message;
  }

  private static Violation constraint(String name, String detail) {
    return Violation.of(Violation.Kind.CONSTRAINT, name, detail);
  }

  private static Violation data(String name, String detail) {
    return Violation.of(Violation.Kind.DATA, name, detail);
  }

  /**
   * @param subject "table.a, table.b", or "index 'name'" for a key with an expression
   */
  private Violation duplicate(String subject, SqlText statement) throws SQLException {
    String name = subject;
    if (subject.startsWith("index '")) {
      name = subject.substring(7, subject.length() - 1);
    } else if (subject.contains(".")) {
      String table = subject.substring(0, subject.indexOf('.'));
      List<String> columns =
          List.of(
              subject.substring(table.length() + 1).split(Pattern.quote(", " + table + "."), -1));
      name = declaredName(table, columns, "UNIQUE", "PRIMARY").orElse(subject);
    }
    return new Violation(
        Violation.Kind.CONSTRAINT, name, "duplicate key in " + subject, indexesOfUpdate(statement));
  }

  /** SQLite checks a key after each row, so "SET n = n + 1" fails in one order of the rows only. */
  private Set<String> indexesOfUpdate(SqlText statement) throws SQLException {
    Set<String> indexes = new HashSet<>();
    int set = statement.find("SET");
    int where = statement.find("WHERE");
    if (statement.has(statement.writeAt(), "UPDATE")
        && !assignsOnlyParameters(
            statement.slice(set + 1, where > set ? where : statement.size()))) {
      try (Statement explain = sql.connection().createStatement();
          ResultSet row = explain.executeQuery("EXPLAIN QUERY PLAN " + statement.source)) {
        while (row.next()) {
          SqlText line = schema.database().parse(row.getString("detail"));
          indexes.add(line.name(line.find("INDEX") + 1));
        }
      }
    }
    return indexes;
  }

  private static boolean assignsOnlyParameters(SqlText assignments) {
    for (int i = 0; i < assignments.size(); i += 4) {
      if (!assignments.has(i + 1, "=", "?")
          || (i + 3 < assignments.size() && !assignments.has(i + 3, ","))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Names every key that the statement's table can violate; searching for the row would read whole
   * tables.
   */
  private Violation foreignKey(SqlText statement) throws SQLException {
    String table = statement.writtenTable();
    int write = statement.writeAt();
    boolean onlyAdds = statement.has(write, "INSERT", "INTO") && !statement.containsAny("UPDATE");
    return describe(
        foreignKeys().stream()
            .filter(
                key ->
                    (SqlText.upper(key.table).equals(table) && !statement.has(write, "DELETE"))
                        || (SqlText.upper(key.parent).equals(table) && !onlyAdds))
            .toList());
  }

  /** Once SQLite has counted a violation, names the first deferred key that a row violates. */
  Violation deferred() throws SQLException {
    for (ForeignKey key : foreignKeys()) {
      if (definitions(key.table).stream().anyMatch(definition -> definition.containsAny("DEFERRED"))
          && !sql.strings(
                  "SELECT parent FROM pragma_foreign_key_check(?) WHERE fkid = ? LIMIT 1",
                  key.table,
                  key.id)
              .isEmpty()) {
        return describe(List.of(key));
      }
    }
    // SQLite miscounts for a row that refers to itself. The count, not the rows, fails the commit,
    // and a later command of the batch could cancel it.
    return Violation.of(
        Violation.Kind.FOREIGN_KEY,
        "foreign key",
        "SQLite counts a deferred key as violated; if a row refers to itself, spell both values alike, and do not SET its key");
  }

  private Violation describe(List<ForeignKey> keys) {
    Set<String> names = new TreeSet<>();
    Set<String> details = new TreeSet<>();
    for (ForeignKey key : keys) {
      String columns =
          key.columns.stream()
              .map(column -> key.table + "." + column)
              .collect(Collectors.joining(", "));
      names.add(declaredName(key.table, key.columns, "FOREIGN", "REFERENCES").orElse(columns));
      details.add(columns + " to " + key.parent);
    }
    return Violation.of(
        Violation.Kind.FOREIGN_KEY,
        keys.isEmpty() ? "foreign key" : String.join(" or ", names),
        ("foreign key " + String.join(" or ", details)).strip());
  }

  /** Without those of tables that other members may not have yet. */
  private List<ForeignKey> foreignKeys() throws SQLException {
    return sql
        .query(
            "SELECT t.name, k.id, group_concat(k.\"from\", char(10)), k.\"table\" FROM sqlite_master t, pragma_foreign_key_list(t.name) k"
                + " WHERE t.type = 'table' GROUP BY 1, 2 ORDER BY 1, 3, 4",
            row ->
                new ForeignKey(
                    row.getString(1),
                    row.getInt(2),
                    row.getString(3).lines().toList(),
                    row.getString(4)))
        .stream()
        .filter(key -> !definitions(key.table).isEmpty())
        .toList();
  }

  /** The table's columns and constraints, as the steps declare them. */
  private List<SqlText> definitions(String table) {
    List<SqlText> definitions = new ArrayList<>();
    String name = SqlText.upper(table);
    for (SqlText step : schema.statements()) {
      if (Schema.created(step, "TABLE").equals(name)) {
        definitions.addAll(step.items(step.find("(")));
      } else if (step.has(0, "ALTER", "TABLE") && step.mentions(name)) {
        int column = step.objectAt(2) + 2;
        definitions.add(step.slice(step.has(column, "COLUMN") ? column + 1 : column, step.size()));
      }
    }
    return definitions;
  }

  private Optional<String> declaredName(String table, List<String> columns, String... kinds) {
    List<String> wanted = columns.stream().map(SqlText::upper).toList();
    for (SqlText definition : definitions(table)) {
      for (int i = 0; i < definition.size(); i++) {
        if (definition.has(i, "CONSTRAINT")
            && definition.isAny(i + 2, kinds)
            && wanted.equals(
                i == 0
                    ? firstNames(definition, definition.find("("))
                    : List.of(definition.name(0)))) {
          return Optional.of(definition.spelling(i + 1));
        }
      }
    }
    for (SqlText step : schema.statements()) {
      int on = step.objectAt(step.find("ON") + 1);
      if (Arrays.asList(kinds).contains("UNIQUE")
          && step.has(0, "CREATE", "UNIQUE", "INDEX")
          && step.name(on).equals(SqlText.upper(table))
          && wanted.equals(firstNames(step, on + 1))) {
        return Optional.of(step.spelling(step.objectAt(3)));
      }
    }
    return Optional.empty();
  }

  private static List<String> firstNames(SqlText text, int open) {
    return text.items(open).stream().map(item -> item.name(0)).toList();
  }
}
