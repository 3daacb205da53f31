// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.query.AdminSql;
import dev.balsa.raft.spi.Report;
import dev.balsa.remote.proto.SqlAnswer;
import dev.balsa.remote.proto.SqlRequest;
import io.grpc.Context;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/**
 * One call of {@code Admin.Sql}. An operator's typo does not count as a failed call of a client.
 */
@NullMarked
final class SqlCall implements Calls.ForOperator<Report<AdminSql.Answer>>, Calls.Wrapper {
  private static final int DEFAULT_ROWS = 1000;

  private final RunningNode<?> node;
  private final SqlRequest request;
  private final int maxBytes;
  private final AdminSql.Source source;
  private volatile long index;

  SqlCall(RaftNode<?> node, SqlRequest request, int maxBytes) {
    this.node = RunningNode.of(node);
    this.request = request;
    this.maxBytes = maxBytes;
    this.source =
        Optional.ofNullable(this.node.loop().health().databaseNotes().adminSql)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "sql needs a JdbcMachine on SQLite, but group %s has another kind of machine; use the service's own queries"
                            .formatted(node.group())));
    if (request.getMaxRows() < 0) {
      throw new IllegalArgumentException(
          "max_rows must be at least 0, but is " + request.getMaxRows());
    }
  }

  /** The request for the log. */
  String describe() {
    return "group: %s statement: %s"
        .formatted(node.group(), source.withoutLiterals(request.getStatement()));
  }

  /** Must run in the call's gRPC context, whose cancellation stops the statement. */
  CompletableFuture<SqlAnswer> start() {
    CompletableFuture<AdminSql.Answer> report = node.report(this);
    Context.current().addListener(cancelled -> report.cancel(false), Runnable::run);
    return report.handle(
        (answer, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          if (cause instanceof IllegalArgumentException) {
            throw new RequestRefusedException("QUERY_FAILED", String.valueOf(cause.getMessage()));
          } else if (cause != null) {
            throw RaftException.from(cause);
          }
          return encode(answer);
        });
  }

  @Override
  public Class<?> queryType() {
    return AdminSql.class;
  }

  @Override
  public Report<AdminSql.Answer> get() {
    index = node.machine().appliedIndex().getAsLong();
    int maxRows = request.getMaxRows() == 0 ? DEFAULT_ROWS : request.getMaxRows();
    return source.report(request.getStatement(), maxRows, maxBytes);
  }

  private SqlAnswer encode(AdminSql.Answer answer) {
    SqlAnswer.Builder encoded =
        SqlAnswer.newBuilder()
            .setMember(node.self().id())
            .setIndex(index)
            .addAllColumns(answer.columns())
            .setCut(answer.isCut());
    answer.rows().forEach(row -> encoded.addRows(SqlAnswer.Row.newBuilder().addAllValues(row)));
    return encoded.build();
  }
}
