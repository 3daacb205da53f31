// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Schema;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.dialect.Violation;
import java.sql.SQLException;
import java.time.DateTimeException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Names what a statement has violated. H2's messages are translated, and hold generated names that
 * change with a restore, so only their first argument is used, to look up the definition.
 */
@NullMarked
record H2Violations(Sql sql, Schema schema) {
  private static final Map<Integer, String> DATA_ERRORS =
      Map.of(
          22001,
          "value too long",
          22003,
          "value out of range",
          22004,
          "value out of range",
          22012,
          "division by zero");

  /** Invalid hexadecimal strings, arguments and date texts, outside SQLSTATE class 22. */
  private static final Set<Integer> INVALID_VALUES = Set.of(90003, 90004, 90008, 90014);

  /**
   * A scalar subquery with several rows, a malformed date format or escape, values that cannot be
   * compared, and a step of zero.
   */
  private static final Set<Integer> FURTHER_INVALID_VALUES =
      Set.of(90053, 90056, 90095, 90110, 90142);

  /** What H2 passes on as a general error if a Java library refuses a function's argument. */
  private static final Set<Class<?>> BAD_ARGUMENTS =
      Set.of(
          IllegalArgumentException.class,
          IndexOutOfBoundsException.class,
          ArithmeticException.class,
          DateTimeException.class);

  static @Nullable Violation ofData(SQLException error, SqlText statement) {
    int code = error.getErrorCode();
    Throwable cause = error.getCause();
    if (code == 23514 && cause instanceof SQLException inCheck) {
      return ofData(inCheck, statement);
    }
    boolean isInvalid =
        FURTHER_INVALID_VALUES.contains(code)
            || (code == 50000 && cause != null && BAD_ARGUMENTS.contains(cause.getClass()))
            || (code == 0 && error.getSQLState() != null && statement.find("SIGNAL", "(") >= 0);
    return isInvalid ? Violation.of(Violation.Kind.DATA, "invalid value", "") : null;
  }

  @Nullable Violation of(SQLException error) throws SQLException {
    String subject = firstArgument(String.valueOf(error.getMessage()));
    int code = error.getErrorCode();
    if (H2Functions.NO_CLOCK.equals(error.getSQLState())) {
      return Violation.noClock();
    } else if (code / 1000 == 22 || INVALID_VALUES.contains(code)) {
      String column = code == 22001 ? parse(subject).name(0) : "";
      String what = DATA_ERRORS.getOrDefault(code, "invalid value");
      return schema.mentions(column)
          ? Violation.of(Violation.Kind.DATA, column, what)
          : Violation.of(Violation.Kind.DATA, what, "");
    }
    return switch (code) {
      case 23502, 23507 -> Violation.of(Violation.Kind.CONSTRAINT, subject, "NULL in " + subject);
      case 23505 -> duplicate(subject);
      case 23503, 23506 -> foreignKey(subject);
      case 23513 -> check(subject);
      // The expression of a CHECK has thrown.
      case 23514 -> error.getCause() instanceof SQLException cause ? of(cause) : null;
      default -> null;
    };
  }

  private SqlText parse(String text) {
    return schema.database().parse(text);
  }

  private static String firstArgument(String message) {
    int start = message.indexOf('"') + 1;
    int end = message.indexOf('"', start);
    while (end > 0 && message.startsWith("\"\"", end)) {
      end = message.indexOf('"', end + 2);
    }
    return end < 0 ? "" : message.substring(start, end).replace("\"\"", "\"");
  }

  /**
   * From "PUBLIC.index ON PUBLIC.table(columns) VALUES ..." or "PRIMARY KEY ON PUBLIC.table...".
   */
  private @Nullable Violation duplicate(String subject) throws SQLException {
    SqlText text = parse(subject);
    int on = text.find("ON");
    if (on < 0) {
      return null;
    }
    String table = text.spelling(text.objectAt(on + 1));
    String index = text.has(0, "PRIMARY", "KEY") ? "" : text.spelling(text.objectAt(0));
    List<String> constraints =
        sql.strings(
            "SELECT constraint_name FROM information_schema.table_constraints WHERE table_name = ?1"
                + " AND (constraint_type = 'PRIMARY KEY' AND ?2 = '' OR constraint_type IN ('PRIMARY KEY', 'UNIQUE') AND index_name = ?2) ORDER BY 1",
            table,
            index);
    List<String> columns =
        index.isEmpty() && !constraints.isEmpty()
            ? columnsOf(constraints.get(0), table)
            : sql.strings(
                "SELECT table_name || '.' || column_name FROM information_schema.index_columns WHERE index_name = ? AND table_name = ? AND is_unique ORDER BY ordinal_position",
                index,
                table);
    String key = columns.isEmpty() ? table : String.join(", ", columns);
    String name =
        Stream.concat(constraints.stream(), Stream.of(index))
            .filter(schema::mentions)
            .findFirst()
            .orElse(key);
    return Violation.of(Violation.Kind.CONSTRAINT, name, "duplicate key in " + key);
  }

  /** Generated names are unique only within one SQL schema. */
  private List<String> columnsOf(String constraint, String table) throws SQLException {
    return sql.strings(
        "SELECT table_name || '.' || column_name FROM information_schema.key_column_usage WHERE constraint_name = ? AND table_name = ? ORDER BY ordinal_position",
        constraint,
        table);
  }

  /** From "name: PUBLIC.table FOREIGN KEY(columns) REFERENCES PUBLIC.parent(columns) (values)". */
  private Violation foreignKey(String subject) throws SQLException {
    String name = constraintName(subject);
    SqlText text = parse(subject);
    String columns =
        String.join(", ", columnsOf(name, text.spelling(text.find("FOREIGN", "KEY") - 1)));
    String parent = text.spelling(text.objectAt(text.find("REFERENCES") + 1));
    return Violation.of(
        Violation.Kind.FOREIGN_KEY,
        schema.mentions(name) ? name : columns,
        "foreign key " + columns + " to " + parent);
  }

  /** From "name: ", or from the expression of a domain. */
  private Violation check(String subject) throws SQLException {
    String name = constraintName(subject);
    List<String> clauses =
        sql.strings(
            "SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = ?",
            name);
    String clause = clauses.isEmpty() ? subject : clauses.get(0);
    // H2 may add line breaks or quotes, by version.
    String expression = clause.replaceAll("\\\\000a|\\s+", " ").replace("\"", "");
    return Violation.of(
        Violation.Kind.CONSTRAINT,
        schema.mentions(name) ? name : expression,
        "a CHECK constraint is false");
  }

  private static String constraintName(String subject) {
    return subject.split(": ", 2)[0];
  }
}
