// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.HaltedEntry;
import dev.balsa.raft.node.NodeState;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.util.ExponentialBackoff;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request of a client, with its retries.
 *
 * <p><b>Threads.</b> Its steps run on any thread, each started by the one before.
 *
 * @param <R> the type of the results
 * @param <T> what the caller gets
 */
@NullMarked
final class Call<R, T extends @Nullable Object> {
  private static final long FIRST_BACKOFF_MILLIS = 20;
  private static final long MAX_BACKOFF_MILLIS = 1000;

  private final Route<R> route;
  private final Duration retryTime;
  private final Attempt<R> attempt;
  private final Function<Applied<R>, T> answer;
  private final CompletableFuture<T> result;

  /** Started by the first failure, so that a request that succeeds at once needs no timer. */
  private @Nullable CompletableFuture<?> deadline;

  private long retries;
  private long waitedMillis;
  private boolean maybeApplied;

  /** Whether a member took the first attempt, instead of refusing it at once. */
  private boolean wasAccepted;

  /** Proposes the request once. */
  interface Attempt<R> {
    CompletableFuture<Applied<R>> make(RaftNode<Applied<R>> node);

    /**
     * Whether to make the attempt again at once, because the rejection at {@code index} concerned
     * only its form.
     */
    default boolean renew(RejectedException rejection, long index, boolean maybeApplied) {
      return false;
    }
  }

  /** Makes the first attempt, on {@code node}. */
  static <R, T extends @Nullable Object> CompletableFuture<T> start(
      Route<R> route,
      Duration retryTime,
      RaftNode<Applied<R>> node,
      Attempt<R> attempt,
      Function<Applied<R>, T> answer) {
    CompletableFuture<Applied<R>> first = attempt.make(node);
    // Derived from the node's future, so that it too refuses a wait that would deadlock.
    Call<R, T> call = new Call<>(route, retryTime, attempt, answer, first.<T>newIncompleteFuture());
    call.wasAccepted = !first.isDone();
    call.await(node, first);
    return call.result;
  }

  private Call(
      Route<R> route,
      Duration retryTime,
      Attempt<R> attempt,
      Function<Applied<R>, T> answer,
      CompletableFuture<T> result) {
    this.route = route;
    this.retryTime = retryTime;
    this.attempt = attempt;
    this.answer = answer;
    this.result = result;
  }

  private void await(RaftNode<Applied<R>> node, CompletableFuture<Applied<R>> proposal) {
    then(
        proposal,
        (applied, failure) -> {
          if (failure == null) {
            onApplied(node, applied);
          } else {
            onFailed(node, unwrapped(failure));
          }
        });
  }

  /**
   * As {@code thenCompose}, but callbacks see the failure itself and not a {@link
   * CompletionException}.
   */
  static <A, T extends @Nullable Object> CompletableFuture<T> compose(
      CompletableFuture<A> first, Function<A, CompletableFuture<T>> next) {
    if (first.isDone() && !first.isCompletedExceptionally()) {
      return next.apply(first.join());
    }
    CompletableFuture<T> composed = first.thenCompose(next);
    CompletableFuture<T> result = composed.newIncompleteFuture();
    var _ =
        composed.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(unwrapped(failure));
              }
            });
    return result;
  }

  /** A user's supplier of members may throw, and the futures must still end. */
  static <V extends @Nullable Object> CompletableFuture<V> guarded(
      Supplier<CompletableFuture<V>> step) {
    try {
      return step.get();
    } catch (RuntimeException | Error e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static Throwable unwrapped(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  private <V> void then(CompletableFuture<V> future, BiConsumer<V, @Nullable Throwable> step) {
    var _ =
        future.whenComplete(
            (value, failure) -> {
              try {
                step.accept(value, failure);
              } catch (RuntimeException | Error e) {
                fail(e); // from the user's supplier of members, say: the future must still end
              }
            });
  }

  private void onApplied(RaftNode<Applied<R>> node, Applied<R> applied) {
    RejectedException rejection = applied.rejection;
    if (rejection != null && rejection.readyAtMillis > 0 && applied.clock != null) {
      rejection.waitMillis = applied.clock.timer().millisUntil(rejection.readyAtMillis, node);
    }
    if (rejection == null) {
      cancelDeadline();
      result.complete(answer.apply(applied));
    } else if (rejection.reason() == RejectedException.Reason.SKIPPED) {
      fail(
          new OutcomeUnknownException(
              "SKIPPED: the command at index %s has no effect now: either the group could not apply it and has skipped it, or an operator has undone it with a rewind"
                  .formatted(applied.index()),
              rejection.reasonName(),
              false));
    } else if (rejection.isResult()) {
      // It is stored under the call's key or sequence number, so no earlier attempt was applied.
      maybeApplied = false;
      fail(rejection);
    } else if (!result.isDone() && attempt.renew(rejection, applied.index(), maybeApplied)) {
      await(node, attempt.make(node));
    } else if (maybeApplied && rejection.reason() == RejectedException.Reason.LIMIT_REACHED) {
      onFailed(node, rejection); // capacity may be freed, and only a retry can learn the outcome
    } else {
      fail(rejection);
    }
    scheduleTick(node, applied);
  }

  private void onFailed(RaftNode<Applied<R>> failed, Throwable failure) {
    boolean isPermanent = false;
    if (failure instanceof RefusedException refused) {
      // Retries would only move the queue here. But an unknown outcome is worth resolving.
      boolean isShed = refused.isSustainedOverload() && !maybeApplied;
      isPermanent = isShed || !refused.isRetryable();
    } else {
      maybeApplied = true;
    }
    RaftNode<Applied<R>> node = route.next(failed);
    if (isPermanent || result.isDone() || !isWorthRetrying(node) || isOverdue()) {
      fail(failure);
      return;
    }
    if (deadline == null || deadline.isCompletedExceptionally()) {
      deadline = RunningNode.of(node).afterForRetry(retryTime.minusMillis(waitedMillis));
    }
    long pauseMillis =
        ExponentialBackoff.delay(FIRST_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, retries++);
    waitedMillis += pauseMillis;
    then(
        RunningNode.of(node).afterForRetry(Duration.ofMillis(pauseMillis)),
        (none, timerFailure) -> {
          if (result.isDone()) {
            cancelDeadline(); // the caller has cancelled
          } else if (timerFailure != null && node.state() == NodeState.RUNNING) {
            fail(failure); // too many calls are pausing; retrying at once would add to the load
          } else {
            await(node, attempt.make(node));
          }
        });
  }

  /** A halt may end by a skip at once. If it has just become final, a retry gets that answer. */
  private boolean isWorthRetrying(RaftNode<?> node) {
    // A stall sends only new calls away. An open one may have just waited for its end.
    boolean isOpen = wasAccepted || retries > 0;
    // The halt first: it may end between the two calls.
    return RunningNode.of(node)
            .haltScope()
            .filter(scope -> scope != HaltedEntry.Scope.REPLICA)
            .isPresent()
        || (isOpen ? node.state() == NodeState.RUNNING : takesCalls(node));
  }

  /** A stalled member's timers wait for its apply thread, so a pause there might never end. */
  private static boolean takesCalls(RaftNode<?> node) {
    return node.state() == NodeState.RUNNING && !node.condition().has(Limit.APPLY_BEHIND);
  }

  /** The pauses count too, because the member that runs the deadline's timer may stop. */
  private boolean isOverdue() {
    return Duration.ofMillis(waitedMillis).compareTo(retryTime) >= 0
        || (deadline != null && deadline.isDone() && !deadline.isCompletedExceptionally());
  }

  private void fail(Throwable last) {
    cancelDeadline();
    // A refusal or rejection speaks for the last attempt only. An earlier one may have been
    // applied.
    if (maybeApplied && !(last instanceof OutcomeUnknownException)) {
      RaftException cause = RaftException.from(last);
      OutcomeUnknownException unknown =
          new OutcomeUnknownException(
              "an earlier attempt may have been applied; the last one ended with " + last,
              cause.mayHaveEffect() ? cause.reasonName() : "OUTCOME_UNKNOWN",
              cause.isRetryable());
      result.completeExceptionally(unknown);
    } else {
      result.completeExceptionally(last);
    }
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  /**
   * Chooses the member that a client sends to, and stays with it until an attempt fails.
   *
   * <p><b>Threads.</b> Any.
   *
   * @param <R> the type of the results
   */
  static final class Route<R> {
    private final Supplier<List<RaftNode<Applied<R>>>> members;
    private volatile @Nullable RaftNode<Applied<R>> current;

    Route(Supplier<List<RaftNode<Applied<R>>>> members) {
      this.members = members;
    }

    /** A running member, if there is any. */
    RaftNode<Applied<R>> current() {
      RaftNode<Applied<R>> node = current;
      return node != null && node.state() == NodeState.RUNNING && members.get().contains(node)
          ? node
          : next(node);
    }

    /** Moves to the first running member after {@code failed}, which itself is tried last. */
    RaftNode<Applied<R>> next(@Nullable RaftNode<Applied<R>> failed) {
      List<RaftNode<Applied<R>>> all = members.get();
      if (all.isEmpty()) {
        RaftNode<Applied<R>> last = current;
        if (last == null) {
          throw new IllegalStateException("the client has no member; give it at least one");
        }
        return last;
      }
      int first = failed == null ? 0 : all.indexOf(failed) + 1;
      RaftNode<Applied<R>> chosen = all.get(0);
      for (int i = 0; i < all.size(); i++) {
        RaftNode<Applied<R>> node = all.get((first + i) % all.size());
        if (takesCalls(node)) {
          chosen = node;
          break;
        }
        if (node.state() == NodeState.RUNNING) {
          chosen = node; // stalled, but it may catch up
        }
      }
      current = chosen;
      return chosen;
    }

    /** The member that leads in {@code term}; if none does, any, which then refuses. */
    RaftNode<Applied<R>> leaderOf(long term) {
      for (RaftNode<Applied<R>> node : members.get()) {
        Status status = node.status();
        if (status.role() == RoleType.LEADER && status.hardState().term() == term) {
          return node;
        }
      }
      return current();
    }
  }

  private static <R> void scheduleTick(RaftNode<Applied<R>> node, Applied<R> applied) {
    if (applied.clock != null) {
      applied.clock.timer().maybeSchedule(node, /* hasFailed= */ false);
    }
  }
}
