// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.jdbc.dialect.SqlText;
import dev.balsa.jdbc.sqlite.ProcessCounters;
import dev.balsa.jdbc.sqlite.SqliteInterrupter;
import dev.balsa.raft.query.AdminSql.Answer;
import dev.balsa.raft.query.QueryGuard;
import java.nio.charset.StandardCharsets;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteLimits;

/**
 * One statement of {@code balsa-admin sql}. It runs on a report's connection, which SQLite has
 * opened read-only and which is closed afterwards. Used once, on the report's thread.
 */
@NullMarked
final class AdminStatement {
  /** The default of maxMessageBytes. A smaller answer may still be computed from such values. */
  private static final int MAX_VALUE_BYTES = 4 << 20;

  /** For all values of a statement together. SQLite keeps them outside the heap. */
  private static final int MAX_MEMORY_BYTES = 256 << 20;

  /** Nested views and common table expressions can make a short text a huge program. */
  private static final int MAX_INSTRUCTIONS = 250_000;

  /** More than a value's tags on the wire, so that many NULLs cannot fill the heap either. */
  private static final int CELL_BYTES = 24;

  /** The instructions that can leave a long value in a register. */
  private static final Set<String> PRODUCERS =
      Set.of("Column", "VColumn", "Function", "PureFunc", "Concat", "Copy", "AggStep");

  /**
   * The driver's own functions that escape the limits. The first four allocate their result before
   * SQLite checks its length. The others recurse through an unbalanced tree of all values, which
   * for a sorted column takes quadratic time and can overflow the native stack.
   */
  private static final Set<String> UNBOUNDED =
      Set.of("replicate", "padl", "padr", "padc", "mode", "lower_quartile", "upper_quartile");

  private static final String TABLES =
      "'SELECT name, sql FROM sqlite_master' lists the tables and indexes with their columns";

  private record Instruction(String opcode, String operand) {
    /** A virtual table, or an aggregate that may keep all its values. */
    boolean canGrow() {
      return opcode.equals("VOpen")
          || (opcode.equals("AggStep") && !operand.matches("(count|sum|total|avg|min|max)\\(.*"));
    }
  }

  private final String source;
  private final int maxRows;
  private final int maxBytes;
  private int maxValueBytes;

  AdminStatement(String source, int maxRows, int maxBytes) {
    this.source = source;
    this.maxRows = maxRows;
    this.maxBytes = maxBytes;
    this.maxValueBytes = Math.max(MAX_VALUE_BYTES, maxBytes);
  }

  /** A failure is never reported as corruption, because a statement can provoke that error. */
  Answer runOn(ReportConnection connection) {
    SqlText text = checkedText();
    try {
      return connection.runLast((sql, guard) -> run(connection, sql, text, guard));
    } catch (SQLException e) {
      String why = String.valueOf(e.getMessage());
      if (e.getErrorCode() == SQLiteErrorCode.SQLITE_READONLY.code) {
        why = "the statement must only read; send a command to write";
      } else if (e.getErrorCode() == SQLiteErrorCode.SQLITE_TOOBIG.code) {
        why =
            "a value or a sorted row is over this statement's limit of %s bytes; read fewer columns, or use length()"
                .formatted(maxValueBytes);
      } else if (why.matches("(?s).*no such (table|column).*")) {
        why += "; " + TABLES;
      }
      throw new IllegalArgumentException(why, e);
    }
  }

  /**
   * The read-only connection refuses writes to the database, but not ATTACH, VACUUM INTO or a
   * temporary table. A pragma can change the whole process as soon as it is compiled, even after
   * EXPLAIN. The driver offers no authorizer, so the first keyword decides what SQLite may see.
   */
  private SqlText checkedText() {
    List<SqlText> statements = SqlText.of(source, /* isH2= */ false).statements();
    if (statements.isEmpty()) {
      throw new IllegalArgumentException("the statement is empty, or all of it is a comment");
    } else if (statements.size() > 1 && !statements.get(0).isAny(0, ".", "\\")) {
      throw new IllegalArgumentException(
          "expected one statement, but got %s; send one at a time".formatted(statements.size()));
    }
    SqlText text = statements.get(0);
    int first = text.has(0, "EXPLAIN", "QUERY", "PLAN") ? 3 : text.has(0, "EXPLAIN") ? 1 : 0;
    boolean isExplainedWrite =
        first > 0 && text.isAny(first, "INSERT", "REPLACE", "UPDATE", "DELETE");
    if (!text.isAny(first, "SELECT", "VALUES", "WITH") && !isExplainedWrite) {
      throw new IllegalArgumentException(advice(text.word(first), first > 0));
    }
    return text;
  }

  private static String advice(String word, boolean isExplained) {
    if (word.matches("[.\\\\]|SHOW|DESC|DESCRIBE")) {
      return "commands such as .tables, \\dt or SHOW belong to other SQL shells; %s, and --json changes the output"
          .formatted(TABLES);
    } else if (isExplained && word.matches("ANALYZE|VERBOSE|QUERY|PLAN|\\(|")) {
      return "to see a plan, write EXPLAIN QUERY PLAN and then the statement";
    } else if (word.matches(
        "INSERT|REPLACE|UPDATE|DELETE|TRUNCATE|CREATE|ALTER|DROP|PRAGMA|ATTACH|DETACH|VACUUM|ANALYZE|REINDEX|BEGIN|COMMIT|END|ROLLBACK|SAVEPOINT|RELEASE")) {
      return "the statement must only read, but has '%s'; use SELECT, VALUES, WITH or EXPLAIN, and for a pragma its function, such as pragma_table_info('t')"
          .formatted(word);
    }
    return "syntax error near '%s'; check the spelling, and begin with SELECT, VALUES, WITH or EXPLAIN"
        .formatted(word);
  }

  private Answer run(ReportConnection report, Sql sql, SqlText text, QueryGuard guard)
      throws SQLException {
    SQLiteConnection connection = sql.connection().unwrap(SQLiteConnection.class);
    connection.setLimit(SQLiteLimits.SQLITE_LIMIT_VDBE_OP, MAX_INSTRUCTIONS);
    connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, maxValueBytes);
    try (PreparedStatement statement = connection.prepareStatement(text.toString())) {
      if (!text.has(0, "EXPLAIN")) {
        if (statement.getParameterMetaData().getParameterCount() > 0) {
          throw new IllegalArgumentException("the statement has a parameter; write its value");
        }
        List<Instruction> program =
            sql.query(
                "EXPLAIN " + text,
                row -> new Instruction(row.getString("opcode"), "" + row.getString("p4")));
        program.forEach(AdminStatement::requireBounded);
        // SQLite limits each value, but a row of a thousand such values would take gigabytes.
        int values = (int) program.stream().filter(each -> PRODUCERS.contains(each.opcode)).count();
        maxValueBytes = Math.min(maxValueBytes, MAX_MEMORY_BYTES / Math.max(1, values));
        connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, maxValueBytes);
        report.addMemoryCheck(memoryCheck(sql, program, guard));
      }
      // Unlike executeQuery, this lets SQLite refuse a write that returns no rows.
      statement.execute();
      return read(statement.getResultSet(), guard);
    }
  }

  /** Bounds what the limit on values does not: aggregates, temporary tables and merges. */
  private SqliteInterrupter.Check memoryCheck(Sql sql, List<Instruction> program, QueryGuard guard)
      throws SQLException {
    long tables =
        program.stream().filter(each -> each.opcode.matches("SorterOpen|Open[EA].*")).count();
    // The figure is the whole process's, so it must not stop a statement that cannot be the cause.
    boolean canGrow = tables > 8 || program.stream().anyMatch(Instruction::canGrow);
    // A sort writes runs of the cache's size. One instruction then loads a row of every run, and
    // cannot be stopped. So the runs are long, and the more there are, the shorter a row must be.
    long runBytes = Math.max(2 << 20, (32 << 20) / Math.max(1, tables));
    sql.execute("PRAGMA cache_size = -" + (runBytes >> 10));
    SQLiteConnection connection = sql.connection().unwrap(SQLiteConnection.class);
    long memoryBefore = ProcessCounters.nativeBytes();
    long writtenBefore = ProcessCounters.bytesWrittenByThread();
    return () -> {
      long runs =
          1 + Math.max(0, ProcessCounters.bytesWrittenByThread() - writtenBefore) / runBytes;
      maxValueBytes = (int) Math.min(maxValueBytes, MAX_MEMORY_BYTES / runs);
      connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, maxValueBytes);
      if (canGrow && ProcessCounters.nativeBytes() - memoryBefore > MAX_MEMORY_BYTES) {
        guard.stop("the member's memory grew by over 256 MiB (does a join lack its condition?)");
      }
    };
  }

  /** Unlike the text, the program also shows the calls in a view. They read as {@code padl(2)}. */
  private static void requireBounded(Instruction instruction) {
    String name = instruction.operand.split("\\(", 2)[0];
    if (Set.of("Function", "AggStep").contains(instruction.opcode) && UNBOUNDED.contains(name)) {
      throw new IllegalArgumentException(
          "%s() could exhaust the member's memory; use format(), percentile() or GROUP BY"
              .formatted(name));
    }
  }

  private Answer read(ResultSet row, QueryGuard guard) throws SQLException {
    List<String> columns = new ArrayList<>();
    long bytes = 0;
    for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
      columns.add(row.getMetaData().getColumnLabel(i));
      bytes += bytesOf(columns.get(i - 1));
    }
    List<List<String>> rows = new ArrayList<>();
    while (row.next()) {
      List<String> values = new ArrayList<>(columns.size());
      for (int i = 1; i <= columns.size(); i++) {
        values.add(literal(row.getObject(i)));
        bytes += bytesOf(values.get(i - 1));
        if (bytes > maxBytes || rows.size() == maxRows) {
          return new Answer(columns, rows, /* isCut= */ true);
        }
      }
      guard.onRow();
      rows.add(values);
    }
    return new Answer(columns, rows, /* isCut= */ false);
  }

  private static String literal(@Nullable Object value) {
    if (value instanceof String text) {
      return "'" + text.replace("'", "''") + "'";
    } else if (value instanceof byte[] blob) {
      return "x'" + HexFormat.of().formatHex(blob) + "'";
    }
    return value == null ? "NULL" : value.toString().replace("Infinity", "9e999");
  }

  private static int bytesOf(String cell) {
    return CELL_BYTES + cell.getBytes(StandardCharsets.UTF_8).length;
  }
}
