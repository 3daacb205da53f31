// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.StatementTimes;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.metrics.CallMeters;
import dev.balsa.raft.query.QueryGuard;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's queries within the host's limits.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class Queries {
  private final QueryGuard.Limits limits;
  private final long catalogGroup;

  Queries(NanoClock clock, NodeOptions options, long catalogGroup) {
    this.limits =
        new QueryGuard.Limits(
            clock::nanoTime, "maxQueryTime", options.maxQueryTime(), options.maxQueryRows());
    this.catalogGroup = catalogGroup;
  }

  /** Runs a query on this thread. Balsa's own have no limits. */
  public <T extends @Nullable Object> T run(
      long group, Supplier<T> query, BooleanSupplier hasEnded) {
    StatementTimes.begin(limits.nanoTime()); // CallMeters.onQueryRan ends it
    Class<?> type = CallMeters.typeOf(query);
    return type == null || group == catalogGroup
        ? query.get()
        : new QueryGuard(limits, type, () -> hasEnded.getAsBoolean() || isAbandoned(query))
            .run(query);
  }

  static boolean isAbandoned(Supplier<?> query) {
    return query instanceof Calls.Wrapper wrapper && wrapper.isAbandoned();
  }
}
