// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote.server;

import dev.balsa.raft.spi.Report;
import dev.balsa.remote.QueryHandler;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The result of {@link QueryHandler#withReport}. Immutable. */
@NullMarked
public record ReportHandler<M, Q, A>(
    QueryHandler<M, Q, A> others, Class<?> type, BiFunction<M, Q, Report<? extends A>> report)
    implements QueryHandler<M, Q, A> {
  @Override
  public @Nullable A answer(M machine, Q query) throws Exception {
    return type.isInstance(query)
        ? report.apply(machine, query).run()
        : others.answer(machine, query);
  }

  /** Null if the query is no report. */
  static <M, Q, A> @Nullable ReportHandler<M, Q, A> find(QueryHandler<M, Q, A> handler, Q query) {
    if (handler instanceof ReportHandler<M, Q, A> marked) {
      return marked.type.isInstance(query) ? marked : find(marked.others, query);
    }
    return null;
  }
}
