// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc;

import dev.balsa.jdbc.dialect.Dialect;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.query.ReportScope;
import dev.balsa.raft.spi.Report;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** See {@link JdbcMachine#sqlReport}. The suppliers belong to the machine, and to its thread. */
@NullMarked
record SqlReport<T extends @Nullable Object>(
    Dialect database,
    Supplier<Statements> statements,
    Runnable commit,
    IntSupplier version,
    Function<SqlReader, T> handler)
    implements Report<T> {
  @Override
  public T run() {
    return answerFrom(statements.get()::query).get();
  }

  @Override
  public Optional<Detached<T>> detach(Runnable onStateGone) {
    return open(onStateGone)
        .map(connection -> new Detached<>(answerFrom(connection), connection::close));
  }

  private Optional<ReportConnection> open(Runnable onStateGone) {
    try {
      if (statements.get().guard() != null) {
        commit.run();
      }
      return statements.get().openReport(onStateGone);
    } catch (IllegalStateException e) {
      IOException fault = database.faultIn(e);
      if (fault == null) {
        throw e;
      }
      // This commit can be the first to meet a full disk. The fault is this
      // member's and not the report's, so the client may repeat it.
      String why =
          "this replica's database cannot begin a report (%s); retry, or use another member"
              .formatted(fault.getMessage());
      throw new RefusedException(new Refusal(Refusal.Reason.RESTORING, 0, why));
    }
  }

  private Supplier<T> answerFrom(SqlReader.Source source) {
    int fixedVersion = version.getAsInt();
    Instant now = statements.get().now();
    return () -> {
      SqlReader reader = new SqlReader(database, source, fixedVersion, now);

      try {
        return ReportScope.run(() -> handler.apply(reader));
      } finally {

        reader.end();
      }
    };
  }
}
