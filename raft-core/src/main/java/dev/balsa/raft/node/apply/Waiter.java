// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code RaftNode.readWhen}.
 *
 * <p><b>Threads.</b> Any reads the final fields. The others belong to the group's apply tasks.
 *
 * @param <T> what its query answers
 */
@NullMarked
public final class Waiter<T extends @Nullable Object> {
  /** Waiters with equal keys share the runs of one query. */
  final Object key;

  final Supplier<T> query;
  final Duration timeout;
  final long startNanos;
  final CompletableFuture<T> future;
  private final Predicate<? super T> condition;

  /** Completes at the timeout; null until the waiter is parked. */
  @Nullable CompletableFuture<@Nullable Void> timer;

  /** Whether its time is over, so that the next run of its query is the last. */
  boolean isExpired;

  public Waiter(
      Object key,
      Supplier<T> query,
      Predicate<? super T> condition,
      Duration timeout,
      long startNanos,
      CompletableFuture<T> future) {
    this.key = Objects.requireNonNull(key, "key");
    this.query = Objects.requireNonNull(query, "query");
    this.condition = Objects.requireNonNull(condition, "condition");
    this.timeout =
        Objects.requireNonNull(timeout, "timeout").isNegative() ? Duration.ZERO : timeout;
    this.startNanos = startNanos;
    this.future = future;
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // equal keys promise the same query
  boolean accepts(@Nullable Object answer) {
    return condition.test((T) answer);
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // as above
  void complete(@Nullable Object answer) {
    future.complete((T) answer);
  }
}
