// SPDX-License-Identifier: Apache-2.0
package dev.balsa.admin;

import dev.balsa.remote.proto.SqlAnswer;
import dev.balsa.remote.proto.SqlRequest;
import java.math.BigDecimal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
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

  @Parameters(paramLabel = "STATEMENT", description = "A SELECT, VALUES, WITH or EXPLAIN.")
  String statement = "";

  @Option(names = "--member", paramLabel = "ID", description = "Read this replica, not the leader.")
  long member;

  @Option(names = "--max-rows", paramLabel = "COUNT", description = "1,000 by default.")
  int maxRows = 1000;

  @Override
  public Integer call() throws InterruptedException {
    if (maxRows < 1) {
      throw new IllegalArgumentException("--max-rows must be at least 1, but is " + maxRows);
    } else if (statement.contains("\ufffd")) {
      throw new IllegalArgumentException(
          "the statement has bytes that are not text in this locale; set LC_ALL=C.UTF-8, or use char()");
    }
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
