// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.ContextCarrier;
import dev.balsa.raft.node.Indexed;
import dev.balsa.raft.service.OrderedSession;
import dev.balsa.remote.common.Wire;
import dev.balsa.remote.proto.Empty;
import dev.balsa.remote.proto.Request;
import dev.balsa.remote.proto.Response;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries an ordered session's attempts through a {@link RemoteClient}, on the route of its other
 * calls to that shard.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class RemoteChannel<C, R> implements OrderedSession.Channel<C, Indexed<R>>, ContextCarrier {
  private final RemoteClient<C, R, ?, ?> client;
  private final EventLoop loop;
  private final long shard;
  private final long session;
  private final int maxUnacknowledged;
  private final AtomicInteger openCommands = new AtomicInteger();

  /** When the oldest open command became the oldest. */
  private volatile long progressNanos;

  RemoteChannel(RemoteClient<C, R, ?, ?> client, EventLoop loop, long shard, Response opened) {
    this.client = client;
    this.loop = loop;
    this.shard = shard;
    this.session = opened.getSession();
    this.maxUnacknowledged = Math.max(1, opened.getMaxUnacknowledged());
  }

  /** Opens a session in the shard of {@code request}, which describes the client's records. */
  static <C, R> CompletableFuture<OrderedSession<C, Indexed<R>>> open(
      RemoteClient<C, R, ?, ?> client, Request.Builder request, EventLoop loop, Duration timeout) {
    long shard = request.getShard();
    CompletableFuture<OrderedSession<C, Indexed<R>>> result = new ClientFuture<>(loop);
    var _ =
        client
            .submit(
                "INVALID",
                () -> request.setOpenOrderedSession(Empty.getDefaultInstance()),
                response -> new RemoteChannel<>(client, loop, shard, response),
                null)
            .whenComplete(
                (channel, failure) -> {
                  if (failure == null) {
                    result.complete(OrderedSession.over(channel, channel.session, timeout));
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
    return client.carryContext(result);
  }

  @Override
  public OrderedSession.Command<Indexed<R>> prepare(C command) {
    Request.Builder request =
        RemoteClient.build(
            "INVALID_COMMAND", () -> client.withCommand(Request.newBuilder(), command));
    if (openCommands.getAndIncrement() == 0) {
      progressNanos = System.nanoTime();
    }
    return new Prepared(request, client.maybeTrace(Calls.Kind.COMMAND, command));
  }

  private final class Prepared implements OrderedSession.Command<Indexed<R>> {
    /** Never changed, because the loop changes the request of each attempt. */
    private final Request.Builder template;

    private volatile boolean isReleased;

    private final @Nullable CallTrace trace;
    private volatile @Nullable CompletableFuture<?> lastTraced;

    Prepared(Request.Builder template, @Nullable CallTrace trace) {
      this.trace = trace;
      this.template = template;
    }

    @Override
    public int bytes() {
      return template.getCommand().size();
    }

    @Override
    public CompletableFuture<Indexed<R>> send(long sequence, long acknowledged) {
      PendingCall attempt =
          new PendingCall(
              Request.newBuilder()
                  .setShard(shard)
                  .setCommand(template.getCommand())
                  .setComponentVersion(template.getComponentVersion())
                  .setSession(session)
                  .setSequence(sequence)
                  .setAcknowledged(acknowledged));
      attempt.isRenewal = isReleased;
      attempt.isOrdered = true;
      attempt.trace(isReleased ? null : trace);
      // A retry does not get a new timeout, but a renewal of the session does.
      attempt.startNanos = isReleased ? System.nanoTime() : progressNanos;
      CompletableFuture<Indexed<R>> result = client.send(attempt, client::resultOf, () -> {});
      if (trace != null) {
        lastTraced = result;
      }
      return result;
    }

    @Override
    public void release() {
      progressNanos = System.nanoTime();
      openCommands.decrementAndGet();
      isReleased = true;
      if (trace != null) {
        trace.endAs(lastTraced);
      }
    }
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> carryContext(CompletableFuture<T> call) {
    return client.carryContext(call);
  }

  @Override
  public int maxUnacknowledged() {
    return maxUnacknowledged;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public CompletableFuture<?> after(Duration pause) {
    CompletableFuture<Boolean> timer = new ClientFuture<>(loop);
    if (client.isClosed() || !Wire.post(loop, () -> schedule(timer, pause))) {
      refuseAsClosed(timer);
    }
    return timer;
  }

  private static void refuseAsClosed(CompletableFuture<?> timer) {
    timer.completeExceptionally(new RemoteRefusedException("STOPPED", "the client is closed"));
  }

  /** Called on the loop. */
  private void schedule(CompletableFuture<Boolean> timer, Duration pause) {
    // A loop that stops may have cancelled its timers already, and would never end this one.
    if (client.isClosed()) {
      refuseAsClosed(timer);
      return;
    }
    // A listener, because it also runs when the loop stops and cancels the task.
    var scheduled =
        loop.schedule(() -> {}, pause.toNanos(), TimeUnit.NANOSECONDS)
            .addListener(task -> timer.complete(true));
    var _ = timer.whenComplete((elapsed, failure) -> scheduled.cancel(false));
  }

  @Override
  public CompletableFuture<Duration> timeToLive() {
    // No session has the id 0, so this only fetches the answer.
    Request.Builder request = Request.newBuilder().setShard(shard).setCloseSession(0);
    return client.send(new PendingCall(request), RemoteChannel::timeToLiveOf, () -> {});
  }

  private static Duration timeToLiveOf(Response closed) {
    return Duration.ofMillis(closed.getTimeToLiveMillis());
  }

  @Override
  public CompletableFuture<OrderedSession<C, Indexed<R>>> openAnother() {
    return client.openOrderedSession(shard);
  }

  @Override
  public CompletableFuture<?> close() {
    Request.Builder request = Request.newBuilder().setShard(shard).setCloseSession(session);
    return client.send(new PendingCall(request), response -> true, () -> {});
  }
}
