// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.node.RaftException;
import dev.balsa.raft.util.ExponentialBackoff;
import dev.balsa.remote.common.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of {@link Watch#forEach} or {@link Watch#follow}. Few callers look at its future, so
 * every end that they have not asked for is also logged and passed to {@code onOutage}.
 *
 * <p><b>Threads.</b> Its state belongs to the client's loop. The consumers run on the executor.
 */
@NullMarked
final class Subscription<A> {
  private static final Logger LOG = LoggerFactory.getLogger(Watch.class);
  private static final long MAX_PAUSE_TICKS = 2000 / RemoteClient.TICK_MILLIS;

  /** Leaves a failing query less than 5 % of the apply thread. */
  private static final int PAUSE_FACTOR = 20;

  private final Watch<A> watch;
  private final ClientWatches calls;
  private final CompletableFuture<?> future;
  private final Executor executor;
  private final Consumer<? super A> onAnswer;
  private final Consumer<? super RaftException> onOutage;
  private final boolean outlastsFailures;
  private CompletableFuture<A> fetched = new CompletableFuture<>();

  /**
   * The reason and code of the lasting failure that was reported last; null after any other
   * outcome.
   */
  private @Nullable String reportedReason;

  private int lastingFailures;
  private @Nullable PendingCall lastCall;
  private long endedNanos;

  Subscription(
      Watch<A> watch,
      ClientWatches calls,
      CompletableFuture<?> future,
      Executor executor,
      Consumer<? super A> onAnswer,
      Consumer<? super RaftException> onOutage,
      boolean outlastsFailures) {
    this.watch = watch;
    this.calls = calls;
    this.future = future;
    this.executor = executor;
    this.onAnswer = onAnswer;
    this.onOutage = onOutage;
    this.outlastsFailures = outlastsFailures;
  }

  void start() {
    var _ = future.whenComplete((none, why) -> watch.post(future, () -> fetched.cancel(false)));
    watch.post(future, () -> fetch(/* awaitsChange= */ false));
  }

  private void fetch(boolean awaitsChange) {
    if (!future.isDone()) {
      fetched = new CompletableFuture<>();
      var _ = fetched.whenComplete(this::onFetched);
      lastCall = watch.fetch(fetched, awaitsChange);
    }
  }

  private void fetchAfter(long ticks) {
    if (ticks <= 0 && (future.isDone() || calls.isClosed() || hasPausedEnough())) {
      fetch(/* awaitsChange= */ false);
    } else {
      calls.later(() -> fetchAfter(ticks - 1));
    }
  }

  /** Commands wait while a query runs, so one that fails slowly must not be repeated at once. */
  private boolean hasPausedEnough() {
    if (lastCall == null) {
      return true;
    }
    long pauseMillis =
        lastCall.isSent ? Connection.CANCEL_TIME.toMillis() : PAUSE_FACTOR * lastCall.wastedMillis;
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - endedNanos) >= pauseMillis;
  }

  private void onFetched(A answer, @Nullable Throwable failure) {
    endedNanos = System.nanoTime();
    if (failure == null) {
      reportedReason = null;
      lastingFailures = 0;
      deliver(() -> onAnswer.accept(answer), () -> fetch(/* awaitsChange= */ true));
    } else if (future.isDone() || calls.isClosed()) {
      future.completeExceptionally(failure);
    } else if (failure instanceof RaftException outage && outage.isRetryable()) {
      reportedReason = null;
      deliver(() -> onOutage.accept(outage), () -> fetchAfter(1));
    } else if (outlastsFailures) {
      outlast(RaftException.from(failure));
    } else {
      LOG.warn(
          "a watch has ended; use follow instead of forEach to go on after this: {}",
          Failures.oneLine(failure.toString()));
      end(failure, executor);
    }
  }

  private void outlast(RaftException failure) {
    long pauseTicks = ExponentialBackoff.delay(1, MAX_PAUSE_TICKS, lastingFailures++);
    String reason = failure.reasonName() + " " + failure.code();
    if (reason.equals(reportedReason)) {
      fetchAfter(pauseTicks);
      return;
    }
    reportedReason = reason;
    LOG.warn("a watch has failed, and keeps trying: {}", Failures.oneLine(failure.toString()));
    deliver(() -> onOutage.accept(failure), () -> fetchAfter(pauseTicks));
  }

  private void deliver(Runnable consumer, Runnable then) {
    try {
      executor.execute(() -> consume(consumer, then));
    } catch (RuntimeException | Error e) {
      // Only logged, because onOutage may block and so must not run on the loop.
      if (future.completeExceptionally(e)) {
        LOG.warn("a watch has ended, because its executor refused a task: {}", e.toString());
      }
    }
  }

  private void consume(Runnable consumer, Runnable then) {
    try {
      if (!future.isDone()) {
        consumer.run();
        watch.post(future, then);
      }
    } catch (Throwable e) {
      if (!future.isDone()) {
        LOG.warn("a watch has ended, because its consumer threw", e);
        end(e, Runnable::run);
      }
    }
  }

  private void end(Throwable cause, Executor reporter) {
    try {
      reporter.execute(() -> onOutage.accept(RaftException.from(cause)));
    } catch (RuntimeException | Error e) {
      LOG.debug("could not pass the end of a watch to onOutage", e);
    } finally {
      future.completeExceptionally(cause);
    }
  }
}
