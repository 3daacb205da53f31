// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import com.google.protobuf.ByteString;
import dev.balsa.raft.node.RaftException;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Failure;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import io.netty.channel.EventLoop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Follows the answer to one query without polling; see {@link RemoteClient#watch}. It delivers the
 * latest answer and not every one, so a change that is undone soon may go unseen. Two answers
 * differ if their encoded bytes do. Every answer is as current as that of a linearizable query
 * which began with the call, so none is older than the one before it.
 *
 * <p>A call has no time limit while a server serves it, and continues through elections, restarts
 * and moves of the shard. It fails with a retryable {@link RemoteRefusedException} if no server has
 * served it for the client's {@linkplain RemoteClient.Builder#timeout timeout}, and at once for a
 * lasting cause, such as {@code QUERY_FAILED}, {@code HALTED}, or {@code LOST} while the shard is
 * being restored. The watch stays usable after either.
 *
 * <p>A watch has one call at a time, and holds nothing at a server between calls. Cancelling a
 * call's future, or completing it as {@link CompletableFuture#orTimeout} does, ends the call and
 * loses no answer.
 *
 * <p>The serving replica confirms every one to two minutes that it is still current. In between, an
 * idle group can sleep.
 *
 * <p><b>Threads.</b> Safe for any thread. Futures complete on the client's thread, so their
 * callbacks must not block.
 *
 * @param <A> the type of the answers
 */
@NullMarked
public final class Watch<A> implements AutoCloseable {
  private final EventLoop loop;
  private final ClientWatches calls;
  private final Supplier<Request> request;
  private final Function<Response, A> decoder;

  /** Captures the trace context of the calling thread. */
  private final Supplier<Executor> contexts;

  /** The tag of the last answer that was delivered. Belongs to the loop. */
  private ByteString seenTag = ByteString.EMPTY;

  // Guarded by this.
  private @Nullable CompletableFuture<?> current;
  private boolean isClosed;

  Watch(
      EventLoop loop,
      ClientWatches calls,
      Supplier<Request> request,
      Function<Response, A> decoder,
      Supplier<Executor> contexts) {
    this.loop = loop;
    this.calls = calls;
    this.request = request;
    this.decoder = decoder;
    this.contexts = contexts;
  }

  /**
   * The current answer, once it differs from the last that this watch has delivered. The first call
   * does not wait for a change.
   *
   * @throws IllegalStateException if another call is unfinished, or the watch is closed
   */
  public CompletableFuture<A> next() {
    CompletableFuture<A> future = begin();
    Executor context = contexts.get();
    post(future, () -> poll(future, context, seenTag, answer -> true));
    return future;
  }

  /**
   * The first answer that meets the condition, beginning with the current one.
   *
   * @param condition runs on the client's thread, and must not block
   * @throws IllegalStateException if another call is unfinished, or the watch is closed
   */
  public CompletableFuture<A> until(Predicate<? super A> condition) {
    Objects.requireNonNull(condition, "condition");
    CompletableFuture<A> future = begin();
    Executor context = contexts.get();
    post(future, () -> poll(future, context, ByteString.EMPTY, condition));
    return future;
  }

  /**
   * Passes the current answer and then each changed one to {@code onAnswer}, until the watch is
   * closed or meets a lasting failure; {@link #follow} goes on after one. The consumers run on
   * {@code executor}, one at a time, and may block: the next answer is fetched when they return.
   *
   * @param onOutage gets each retryable failure, after which the last answer may be outdated. The
   *     watch goes on, and delivers the current answer when it is served again, even if unchanged.
   *     It also gets the failure that ends the deliveries, which is logged too, unless the watch or
   *     its client was closed
   * @return is cancelled by {@link #close}, and fails with a lasting failure or with what a
   *     consumer or the executor has thrown. Cancelling it stops the deliveries
   * @throws IllegalStateException if another call is unfinished, or the watch is closed
   */
  public CompletableFuture<@Nullable Void> forEach(
      Executor executor, Consumer<? super A> onAnswer, Consumer<? super RaftException> onOutage) {
    return subscribe(executor, onAnswer, onOutage, /* outlastsFailures= */ false);
  }

  /**
   * As {@link #forEach}, but also goes on after a lasting failure, such as an answer that is too
   * large, a query that throws or a halted group. It logs that failure and passes it to {@code
   * onOutage} once, asks again at growing intervals of up to 2 s, and delivers the current answer
   * when the cause has passed.
   *
   * @return is cancelled by {@link #close}. It fails only if the client is closed, or if a consumer
   *     or the executor throws
   * @throws IllegalStateException if another call is unfinished, or the watch is closed
   */
  public CompletableFuture<@Nullable Void> follow(
      Executor executor, Consumer<? super A> onAnswer, Consumer<? super RaftException> onOutage) {
    return subscribe(executor, onAnswer, onOutage, /* outlastsFailures= */ true);
  }

  private CompletableFuture<@Nullable Void> subscribe(
      Executor executor,
      Consumer<? super A> onAnswer,
      Consumer<? super RaftException> onOutage,
      boolean outlastsFailures) {
    Objects.requireNonNull(executor, "executor");
    Objects.requireNonNull(onAnswer, "onAnswer");
    Objects.requireNonNull(onOutage, "onOutage");
    CompletableFuture<@Nullable Void> future = begin();
    new Subscription<A>(this, calls, future, executor, onAnswer, onOutage, outlastsFailures)
        .start();
    return future;
  }

  /** Cancels the unfinished call, if any, and refuses further ones. Does not block. */
  @Override
  public void close() {
    CompletableFuture<?> last;
    synchronized (this) {
      isClosed = true;
      last = current;
    }
    if (last != null) {
      last.cancel(false);
    }
  }

  private synchronized <T extends @Nullable Object> CompletableFuture<T> begin() {
    if (isClosed) {
      throw new IllegalStateException("the watch is closed");
    }
    if (current != null && !current.isDone()) {
      throw new IllegalStateException(
          "this watch has an unfinished call; wait for its future again, or cancel it");
    }
    CompletableFuture<T> future = new ClientFuture<>(loop);
    current = future;
    return future;
  }

  /** Runs a task on the loop, or fails the future if the client is closed. */
  void post(CompletableFuture<?> future, Runnable task) {
    if (!Wire.post(loop, task)) {
      future.completeExceptionally(refusal(ClientWatches.CLOSED));
    }
  }

  /** Completes the future with a changed answer, or with the current one. Called on the loop. */
  @Nullable PendingCall fetch(CompletableFuture<A> future, boolean awaitsChange) {
    return poll(future, Runnable::run, awaitsChange ? seenTag : ByteString.EMPTY, answer -> true)
        .call;
  }

  /** Completes the future with the first answer after that tag which meets the condition. */
  private Poll poll(
      CompletableFuture<A> future,
      Executor context,
      ByteString tag,
      Predicate<? super A> condition) {
    Poll poll = new Poll(future, context, condition);
    var _ = future.whenComplete((answer, failure) -> Wire.post(loop, poll::cancel));
    poll.ask(tag);
    return poll;
  }

  private static RemoteRefusedException refusal(Failure failure) {
    return new RemoteRefusedException(
        failure.getReason(), failure.getDetail(), failure.getCode(), failure.getRetryable());
  }

  /** Waits for one answer. It belongs to the loop. */
  private final class Poll {
    private final CompletableFuture<A> future;
    private final Executor context;
    private final Predicate<? super A> condition;
    private @Nullable PendingCall call;

    Poll(CompletableFuture<A> future, Executor context, Predicate<? super A> condition) {
      this.future = future;
      this.context = context;
      this.condition = condition;
    }

    void ask(ByteString tag) {
      if (future.isDone()) {
        return;
      }
      Request.Builder next;
      try {
        next = request.get().toBuilder();
      } catch (RemoteRefusedException e) {
        fail(e);
        return;
      }
      call = new PendingCall(next.setWatch(next.getWatch().toBuilder().setSeenTag(tag)));
      var _ = call.result.thenAccept(this::onResponse);
      calls.start(call);
    }

    private void onResponse(Response response) {
      if (response.hasFailure()) {
        fail(refusal(response.getFailure()));
        return;
      }
      try {
        A answer = decode(response);
        if (!condition.test(answer)) {
          ask(response.getTag());
        } else {
          context.execute(() -> deliver(answer, response.getTag()));
        }
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }

    private void deliver(A answer, ByteString tag) {
      if (future.complete(answer)) {
        // Only then, or an answer that met a cancelled future would be lost.
        seenTag = tag;
      }
    }

    private void fail(Throwable cause) {
      context.execute(() -> future.completeExceptionally(cause));
    }

    private A decode(Response response) {
      try {
        return decoder.apply(response);
      } catch (RemoteRefusedException undeclaredType) {
        throw undeclaredType;
      } catch (RuntimeException | Error e) {
        throw new RemoteRefusedException(
            "RESULT_UNREADABLE",
            "the answer does not decode; " + RemoteClient.adviceForUnreadable(e));
      }
    }

    void cancel() {
      if (call != null) {
        calls.cancel(call);
      }
    }
  }
}
