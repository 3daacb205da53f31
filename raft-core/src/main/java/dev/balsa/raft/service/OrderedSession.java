// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.ContextCarrier;
import dev.balsa.raft.node.RaftException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A session whose commands are applied in the order of their calls, each once, however many are in
 * flight. What the group applies is always a prefix of what was proposed. Open one with {@link
 * TypedClient#openOrderedSession}, or with the remote client.
 *
 * <p>A command that the state machine rejects, that is skipped or whose result is unreadable has
 * run, and the session goes on. Any other failure <em>ends</em> the session: that command and all
 * later ones fail, and {@link RaftException#mayHaveEffect} says for each whether it may have run.
 * The session is never reopened. Like any session, it expires after the group's time to live
 * without a command, unless it is {@linkplain #keepAlive kept alive}.
 *
 * <p><b>Threads.</b> Safe for any thread, but calls that overlap have no defined order. Futures
 * complete one at a time, in the order of the calls, and their callbacks must not block.
 *
 * @param <C> the type of the commands
 * @param <T> a result with its log index
 */
@NullMarked
public final class OrderedSession<C, T> {
  private final OrderedQueue<T> queue;
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
  private final KeepAlive keepAlive;

  /** Replaced only under the queue's lock, and only until {@link #isUsed}. */
  private volatile Channel<C, T> channel;

  private volatile boolean isUsed;

  /** An early command that has run. A renewal repeats it. */
  private volatile OrderedQueue.@Nullable Attempt<T> sample;

  /**
   * How a session reaches its group. Implement it only to carry ordered sessions over a protocol of
   * your own, whose server calls {@link TypedClient#proposeInSession}. Its methods are called on
   * any thread, and must not block.
   *
   * @param <C> the type of the commands
   * @param <T> a result with its log index
   */
  public interface Channel<C, T> {
    /** Encodes a command. Throws a {@link RaftException} to refuse it, which ends the session. */
    Command<T> prepare(C command);

    /** The group's {@link SessionLimits#maxUnacknowledged}, as far as it is known; at least 1. */
    int maxUnacknowledged();

    /** Called with each result. */
    default void onResult(T result) {}

    /** A monotonic clock, in nanoseconds. */
    long nanoTime();

    /** Completes after the pause. It fails if the group can no longer be reached this way. */
    CompletableFuture<?> after(Duration pause);

    /** The pause before a retry. It may fail if waiting is useless; by default {@link #after}. */
    default CompletableFuture<?> beforeRetry(Duration pause) {
      return after(pause);
    }

    /** Closes the session in the group, with retries. */
    CompletableFuture<?> close();

    /** For {@link #keepAlive}: the group's current time to live; by default 1 hour. */
    default CompletableFuture<Duration> timeToLive() {
      return CompletableFuture.completedFuture(SessionLimits.DEFAULT.timeToLive());
    }

    /**
     * For {@link #keepAlive}: opens a session that takes the place of one without any command. By
     * default it fails, and such a session expires.
     */
    default CompletableFuture<OrderedSession<C, T>> openAnother() {
      return CompletableFuture.failedFuture(
          new UnsupportedOperationException("this channel does not implement openAnother"));
    }
  }

  /**
   * An encoded command of a {@link Channel}.
   *
   * @param <T> its result
   */
  public interface Command<T> {
    /** Its size in bytes. */
    int bytes();

    /**
     * Makes one attempt, without retries, which must end in bounded time. Attempts should reach the
     * group in the order of these calls; those that do not are sent again.
     */
    CompletableFuture<T> send(long sequence, long acknowledged);

    /**
     * Called once, before the caller learns the outcome. Only {@link #keepAlive} sends it
     * afterwards.
     */
    default void release() {}
  }

  private OrderedSession(Channel<C, T> channel, long id, Duration retryTime) {
    this.channel = Objects.requireNonNull(channel, "channel");
    this.queue = new OrderedQueue<>(id, retryTime.toNanos());
    this.keepAlive = new KeepAlive(new Renewal(), channel::nanoTime);
  }

  /**
   * The client's side of an ordered session that was just opened, and has had no command.
   *
   * @param retryTime how long the oldest command may be without a result before a failed attempt
   *     ends the session
   */
  public static <C, T> OrderedSession<C, T> over(
      Channel<C, T> channel, long id, Duration retryTime) {
    return new OrderedSession<>(channel, id, retryTime);
  }

  /** As {@link Session#id}. */
  public long id() {
    return queue.session();
  }

  /**
   * Keeps this session from expiring until it is closed, and returns it. It renews the session
   * three times per {@linkplain SessionLimits#timeToLive time to live}, with one to three log
   * entries each time. Calling it again has no effect.
   *
   * <p>The session can still expire if it cannot reach its group for two thirds of that time, or if
   * the time to live is lowered to less than a third at once. That is logged, and the next command
   * fails. Until the first command, a renewal changes the {@link #id}.
   */
  public OrderedSession<C, T> keepAlive() {
    keepAlive.start();
    return this;
  }

  /**
   * Applies a command after all that were proposed before. Commands beyond the group's {@code
   * maxUnacknowledged}, or during overload, wait in the session. It holds up to 64 MiB, counting
   * 256 bytes more for each command; one beyond that is refused, which ends the session.
   *
   * <p>Cancelling the future does not withdraw the command.
   */
  public CompletableFuture<T> propose(C command) {
    markUsed();
    OrderedQueue.Entry<T> entry = enqueue(command);
    send();
    // After sending, so that it derives from an attempt and refuses a wait that would deadlock.
    CompletableFuture<T> future = queue.futureOf(entry);
    deliver();
    return carryContext(future);
  }

  private <U extends @Nullable Object> CompletableFuture<U> carryContext(
      CompletableFuture<U> call) {
    return channel instanceof ContextCarrier carrier ? carrier.carryContext(call) : call;
  }

  private void markUsed() {
    if (!isUsed) {
      synchronized (queue) {
        isUsed = true;
      }
    }
  }

  private OrderedQueue.Entry<T> enqueue(C command) {
    Command<T> prepared;
    try {
      prepared = channel.prepare(command);
    } catch (RaftException refusal) {
      return queue.addRefused(refusal);
    } catch (RuntimeException | Error e) {
      // Thrown to the caller, it would leave a gap that later commands pass unnoticed.
      return queue.addRefused(
          new RejectedException(
              RejectedException.Reason.INVALID_COMMAND, "the command does not encode: " + e));
    }
    return queue.add(prepared, channel::nanoTime);
  }

  /**
   * Completes when all commands that were proposed before have run, after their futures. If one of
   * them has ended the session, this fails with that command's failure, as does every later call.
   * Even if that is a refusal, the commands before it were applied. A command that was rejected by
   * the state machine or skipped has run; only its own future reports that.
   */
  public CompletableFuture<@Nullable Void> flush() {
    CompletableFuture<@Nullable Void> result = queue.flush();
    deliver();
    return carryContext(result);
  }

  /** Whether further commands are refused, because the session has ended or was closed. */
  public boolean isEnded() {
    return queue.isEnded();
  }

  /**
   * Refuses further commands, waits for the earlier ones, and then frees the session in the group.
   * A session that has ended does that by itself. Once this has succeeded, no command whose outcome
   * is unknown can still be applied. Call it again if it fails.
   *
   * <p>It also succeeds if commands have failed. Call {@link #flush} first to learn of that.
   */
  public CompletableFuture<@Nullable Void> close() {
    markUsed();
    keepAlive.stop();
    CompletableFuture<@Nullable Void> result = queue.close();
    forward(closed.isCompletedExceptionally() ? Call.guarded(channel::close) : closed, result);
    deliver();
    return carryContext(result);
  }

  private void send() {
    if (!queue.tryBeginSending()) {
      return;
    }
    for (var next = queue.nextAttempt(channel.maxUnacknowledged());
        next != null;
        next = queue.nextAttempt(channel.maxUnacknowledged())) {
      OrderedQueue.Attempt<T> attempt = next;
      CompletableFuture<T> sent = Call.guarded(attempt::send);
      queue.onAwaiting(sent);
      var _ = sent.whenComplete((result, failure) -> onAttemptEnded(attempt, result, failure));
    }
  }

  private void onAttemptEnded(
      OrderedQueue.Attempt<T> attempt, @Nullable T result, @Nullable Throwable failure) {
    if (sample == null && KeepAlive.hasDecoded(failure)) {
      sample = attempt;
    }
    if (failure == null) {
      keepAlive.resume();
      channel.onResult(Objects.requireNonNull(result));
      queue.onResult(attempt, result);
    } else {
      Duration pause = queue.onFailure(attempt, RaftException.from(failure), channel.nanoTime());
      if (pause != null) {
        resumeAfter(pause);
      }
    }
    deliver();
    send();
  }

  private void resumeAfter(Duration pause) {
    CompletableFuture<?> timer = Call.guarded(() -> channel.beforeRetry(pause));
    queue.onAwaiting(timer);
    var _ =
        timer.whenComplete(
            (none, failure) -> {
              queue.onPauseEnded(failure == null);
              send();
            });
  }

  private void deliver() {
    if (!queue.tryBeginDelivering()) {
      return;
    }
    for (var entry = queue.nextOutcome(channel::nanoTime);
        entry != null;
        entry = queue.nextOutcome(channel::nanoTime)) {
      entry.complete();
    }
    // The window has moved. The thread that brought the result may have found it still full.
    send();
    if (queue.tryFinish()) {
      keepAlive.stop();
      forward(Call.guarded(channel::close), closed);
    }
  }

  private static void forward(CompletableFuture<?> from, CompletableFuture<@Nullable Void> to) {
    var _ =
        from.whenComplete(
            (none, failure) -> {
              if (failure == null) {
                to.complete(null);
              } else {
                to.completeExceptionally(RaftException.from(failure));
              }
            });
  }

  private final class Renewal implements KeepAlive.Target {
    @Override
    public long id() {
      return queue.session();
    }

    @Override
    public CompletableFuture<?> renew() {
      OrderedQueue.Attempt<T> repeated = sample;
      if (repeated != null) {
        return KeepAlive.expecting(RejectedException.Reason.ALREADY_ACKNOWLEDGED, repeated.send());
      }
      return isUsed
          ? CompletableFuture.completedFuture(true)
          : channel.openAnother().thenCompose(fresh -> exchange(fresh).close());
    }

    /** Returns the channel that is left over. */
    private Channel<C, T> exchange(OrderedSession<C, T> fresh) {
      long freshId = fresh.id();
      synchronized (queue) {
        // A new session would not recognize a command that the old one has applied.
        if (isUsed) {
          return fresh.channel;
        }
        Channel<C, T> old = channel;
        channel = fresh.channel;
        queue.setSession(freshId);
        return old;
      }
    }

    @Override
    public CompletableFuture<Duration> timeToLive() {
      return channel.timeToLive();
    }

    @Override
    public CompletableFuture<?> after(Duration pause) {
      return channel.after(pause);
    }
  }
}
