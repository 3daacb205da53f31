// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.spi.Report;
import dev.balsa.remote.server.PreviousQueries;
import dev.balsa.remote.server.ReportHandler;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Answers typed queries.
 *
 * <p><b>Threads.</b> Runs on the group's apply thread, between batches of commands.
 *
 * @param <M> the type of the state machine
 * @param <Q> the type of the queries
 * @param <A> the type of the answers
 */
@NullMarked
@FunctionalInterface
public interface QueryHandler<M, Q, A> {
  /**
   * Returns an immutable value or a copy, and must not change the machine. An exception fails only
   * this query, with the reason {@code QUERY_FAILED}. The client receives its text, and the code of
   * a {@code RejectedException}.
   */
  @Nullable A answer(M machine, Q query) throws Exception;

  /** Gives a method reference the type of a handler, so that {@link #withReport} can follow. */
  static <M, Q, A> QueryHandler<M, Q, A> of(QueryHandler<M, Q, A> handler) {
    return Objects.requireNonNull(handler, "handler");
  }

  /**
   * Returns a handler that answers the queries of one type with a report, which the port runs
   * beside the commands. Its {@link #answer} runs that report as an ordinary query, as for a watch
   * or a test. So pass the handler itself to the server, and no lambda that calls it.
   *
   * @param report called inside a read, on the apply thread
   */
  default <T extends Q> QueryHandler<M, Q, A> withReport(
      Class<T> type, BiFunction<M, T, Report<? extends A>> report) {
    Objects.requireNonNull(report, "report");
    return PreviousQueries.aroundAgain(
        new ReportHandler<>(
            this,
            Objects.requireNonNull(type, "type"),
            (machine, query) -> report.apply(machine, type.cast(query))));
  }

  /**
   * Returns a handler that lets the previous release answer each query, report and watch that it
   * can decode, until the application version is raised. This handler answers the others. Keep the
   * result in a static final field of the machine, where the next release finds it. Without such a
   * field, each query fails.
   *
   * @param protocol this release's
   */
  default QueryHandler<M, Q, A> withPreviousRelease(Protocol<?, ?, Q, A> protocol) {
    return PreviousQueries.around(this, Objects.requireNonNull(protocol, "protocol"));
  }
}
