// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.spi;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A query that can run beside commands. {@code JdbcMachine.sqlReport} creates one. Return it to
 * {@code TypedGroup.report}, {@code Shards.report} or {@code QueryHandler.withReport}.
 *
 * <p><b>Threads.</b> Its methods are called inside a read, on the apply thread.
 *
 * @param <T> the type of its answer
 */
@NullMarked
public interface Report<T extends @Nullable Object> {
  /** Computes the answer now, as an ordinary query does. */
  T run();

  /**
   * Fixes the current state, so that another thread can compute the answer. The host calls this.
   *
   * @param onStateGone called on any thread before the database is closed or replaced
   * @return empty if the database cannot do that; the host then calls {@link #run}
   */
  Optional<Detached<T>> detach(Runnable onStateGone);

  /**
   * A report with a state of its own. For any thread.
   *
   * @param <T> the type of its answer
   * @param answer computes the answer; called at most once
   * @param release frees the state; called once, afterwards, or meanwhile if the report is stopped
   */
  record Detached<T extends @Nullable Object>(Supplier<T> answer, Runnable release) {}
}
