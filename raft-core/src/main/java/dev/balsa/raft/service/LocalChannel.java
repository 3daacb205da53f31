// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.health.CallTrace;
import dev.balsa.raft.health.Calls;
import dev.balsa.raft.health.ContextCarrier;
import dev.balsa.raft.load.Source;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.impl.RunningNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Carries an ordered session's attempts through a {@link TypedClient}.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class LocalChannel<C, R> implements OrderedSession.Channel<C, Applied<R>>, ContextCarrier {
  private static final long IDLE_NANOS = Duration.ofSeconds(2).toNanos();

  private final TypedClient<C, R> client;
  private final TypedClient<C, R> withoutRetries;
  private final TypedClient<C, R> forRenewals;
  private final long session;
  private final NanoClock clock;
  private final Calls calls;
  private final long group;
  private volatile int maxUnacknowledged;

  /** When the member ended the latest attempt or pause that it had accepted. */
  private volatile CompletableFuture<Long> answeredNanos;

  LocalChannel(TypedClient<C, R> client, long session, int maxUnacknowledged, RaftNode<?> opener) {
    this.client = client;
    this.withoutRetries = client.withTimeLeft(Duration.ZERO);
    this.forRenewals = client.from(Source.Program.RENEWALS);
    this.session = session;
    this.maxUnacknowledged = maxUnacknowledged;
    this.clock = RunningNode.of(opener).clock();
    this.calls = RunningNode.of(opener).calls();
    this.group = opener.group();
    this.answeredNanos = CompletableFuture.completedFuture(clock.nanoTime());
  }

  @Override
  public OrderedSession.Command<Applied<R>> prepare(C command) {
    Encoded<C> plain = client.encode(command);
    CallTrace trace = calls.maybeTrace(group, Calls.Kind.COMMAND, command.getClass(), null);
    Encoded<C> encoded = plain.with(trace);
    return new OrderedSession.Command<>() {
      private volatile @Nullable CompletableFuture<?> lastTraced;
      private volatile TypedClient<C, R> sender = withoutRetries;

      @Override
      public void release() {
        sender = forRenewals;
        if (trace != null) {
          trace.endAs(lastTraced);
        }
      }

      @Override
      public int bytes() {
        return encoded.payload().length;
      }

      @Override
      public CompletableFuture<Applied<R>> send(long sequence, long acknowledged) {
        CompletableFuture<Applied<R>> attempt =
            sender.proposeEncoded(session, sequence, acknowledged, encoded);
        if (trace != null) {
          lastTraced = attempt;
        }
        return track(attempt);
      }
    };
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> carryContext(CompletableFuture<T> call) {
    return calls.carryContext(call);
  }

  @Override
  public int maxUnacknowledged() {
    return maxUnacknowledged;
  }

  @Override
  public void onResult(Applied<R> applied) {
    if (applied.clock != null && applied.clock.limits().maxUnacknowledged != maxUnacknowledged) {
      maxUnacknowledged = applied.clock.limits().maxUnacknowledged;
    }
  }

  @Override
  public long nanoTime() {
    return clock.nanoTime();
  }

  @Override
  public CompletableFuture<?> after(Duration pause) {
    return client.after(pause);
  }

  /**
   * A stalled member's timer might never fire, so a session that was idle does not wait for it. A
   * busy one does: its futures wait for that thread anyway, and a short stall must not end it.
   */
  @Override
  public CompletableFuture<?> beforeRetry(Duration pause) {
    RefusedException stalled = isIdle() ? client.refusalIfStalled() : null;
    return stalled == null ? track(after(pause)) : CompletableFuture.failedFuture(stalled);
  }

  private boolean isIdle() {
    long now = clock.nanoTime();
    return now - answeredNanos.getNow(now) >= IDLE_NANOS;
  }

  private <F extends CompletableFuture<?>> F track(F step) {
    if (!step.isCompletedExceptionally()) {
      answeredNanos = step.handle((result, failure) -> clock.nanoTime());
    }
    return step;
  }

  @Override
  public CompletableFuture<Duration> timeToLive() {
    return client.timeToLive();
  }

  @Override
  public CompletableFuture<OrderedSession<C, Applied<R>>> openAnother() {
    return client.openOrderedSession();
  }

  @Override
  public CompletableFuture<?> close() {
    return client.closeSession(session);
  }
}
