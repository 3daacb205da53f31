// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.raft.node.RefusedException;
import dev.balsa.remote.proto.SqlAnswer;
import dev.balsa.remote.proto.SqlRequest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs one statement that only reads, and prints its rows. */
@NullMarked
@Command(name = "sql", description = "Run one SQL statement that only reads, on a SQLite service.")
final class SqlCommand extends ReplicaCommands.OnGroup {
  /** Text that would look like NULL, a blob or quoted text, or whose ends would not show. */
  private static final Pattern NEEDS_QUOTES = Pattern.compile("(?is)|null|x?'.*|\\s.*|.*\\s");

  /** SQLite's limit in the JDBC driver. */
  private static final int MAX_STATEMENT_BYTES = 1_000_000;

  @Parameters(
      paramLabel = "STATEMENT",
      arity = "0..1",
      description = "A SELECT, VALUES, WITH or EXPLAIN. Without it, or with -, standard input.")
  String statement = "-";

  @Option(names = "--member", paramLabel = "ID", description = "Read this replica, not the leader.")
  long member;

  @Option(names = "--max-rows", paramLabel = "COUNT", description = "1,000 by default.")
  int maxRows = 1000;

  @Override
  public Integer call() throws InterruptedException {
    if (maxRows < 1) {
      throw new IllegalArgumentException("--max-rows must be at least 1, but is " + maxRows);
    } else if (statement.equals("-")) {
      statement = readInput();
    } else if (statement.contains("\ufffd")) {
      throw new IllegalArgumentException(
          "the statement has bytes that are not text in this locale; set LC_ALL=C.UTF-8, or use char()");
    }
    statement = statement.replaceFirst("^\\s*\ufeff", "");
    tool.endpoints.defaultToDevPort();
    Calls calls = tool.connectToRead(group.id);
    long id = oneGroup(calls.survey());
    SqlAnswer answer = send(calls, id);
    Table table = new Table(distinct(answer.getColumnsList()));
    answer
        .getRowsList()
        .forEach(row -> table.add(row.getValuesList().stream().map(this::cell).toArray()));
    tool.terminal.print(table);
    if (answer.getCut()) {
      String remedy =
          answer.getRowsCount() == maxRows
              ? "; raise --max-rows"
              : " by the server's remote.max-message-bytes; read in pages, or use substr()";
      tool.terminal.notice("the answer is cut after " + answer.getRowsCount() + " rows" + remedy);
    }
    tool.terminal.progress(
        "index", "%s (group %s, member %s)".formatted(answer.getIndex(), id, answer.getMember()));
    return 0;
  }

  /** Keeps the parser from taking a statement that begins with a comment for an option. */
  static String[] protectComments(String[] arguments) {
    boolean isSql = Stream.of(arguments).anyMatch("sql"::equalsIgnoreCase);
    return Stream.of(arguments)
        .map(each -> isSql && each.matches("(?s)--(?![\\w-]+=).*\n.*") ? " " + each : each)
        .toArray(String[]::new);
  }

  private String readInput() {
    if (tool.terminal.streams.isErrTerminal()) {
      tool.terminal.warn("reading the statement from standard input, until its end (Ctrl-D)");
    }
    try {
      byte[] bytes = tool.terminal.streams.in().readNBytes(MAX_STATEMENT_BYTES + 1);
      String text = new String(bytes, StandardCharsets.UTF_8);
      if (text.isBlank() || bytes.length > MAX_STATEMENT_BYTES) {
        throw new IllegalArgumentException(
            "expected a STATEMENT, or one of 1 to 1,000,000 bytes on standard input");
      } else if (text.contains("\ufffd") || text.contains("\0")) {
        throw new IllegalArgumentException("standard input is not UTF-8; save the file as UTF-8");
      }
      // SQLite ends a comment only at a line feed.
      return text.contains("\n") ? text : text.replace('\r', '\n');
    } catch (IOException e) {
      throw new AdminException("cannot read standard input: " + e.getMessage());
    }
  }

  private SqlAnswer send(Calls calls, long id) throws InterruptedException {
    SqlRequest request =
        SqlRequest.newBuilder()
            .setGroup(id)
            .setMember(member)
            .setStatement(statement)
            .setMaxRows(maxRows)
            .build();
    try {
      return member == 0
          ? calls.onLeader(id, stub -> stub.sql(request))
          : calls.onHost(calls.survey().host(member), stub -> stub.sql(request));
    } catch (AdminException e) {
      String why = String.valueOf(e.getMessage());
      if (e.reason.equals(RefusedException.HALTED)) {
        why +=
            ". To see the rows meanwhile, run this on a member's host, as its user: sqlite3 -readonly DATA_DIR/machines/group-%s/data/state.sqlite"
                .formatted(id);
      }
      // A read has no unknown outcome.
      throw new AdminException(
          why.startsWith("DEADLINE_EXCEEDED")
              ? "the statement was stopped after %s ms; raise --timeout"
                  .formatted(tool.timeout.toMillis())
              : why);
    }
  }

  /** A join can have two columns of one name, which a JSON object cannot. */
  private static String[] distinct(List<String> columns) {
    Set<String> names = new LinkedHashSet<>();
    for (String column : columns) {
      String name = column;
      for (int number = 2; !names.add(name); number++) {
        name = column + ":" + number;
      }
    }
    return names.toArray(String[]::new);
  }

  private @Nullable Object cell(String literal) {
    boolean isJson = tool.terminal.isJson();
    if (literal.startsWith("'")) {
      String text = literal.substring(1, literal.length() - 1).replace("''", "'");
      return !isJson && NEEDS_QUOTES.matcher(text).matches() ? literal : text;
    } else if (!isJson) {
      return literal;
    } else if (literal.startsWith("x")) {
      return Map.of("blob", literal.substring(2, literal.length() - 1));
    }
    return literal.equals("NULL") ? null : new BigDecimal(literal);
  }
}
