// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.sched;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A future that throws instead of deadlocking when it is awaited on a thread that is needed to
 * complete it. Futures derived from it ({@code thenApply} and the like) do the same for as long as
 * they wait for such a future.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class HostFuture<T extends @Nullable Object> extends CompletableFuture<T> {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  /** An exception in a callback is easily lost, so the first one in the JVM is logged too. */
  private static final AtomicBoolean LOGGED = new AtomicBoolean();

  /** Null for a derived future. */
  private final @Nullable BooleanSupplier isCallerNeeded;

  /**
   * For a derived future, the one of a host that it waits for; empty if it waits for something
   * else. Shared along a chain, so that a long chain does not keep its finished stages.
   */
  private @Nullable AtomicReference<@Nullable HostFuture<?>> source;

  /** The inbox that has taken it, if it is that of a command or a read. Guarded by its taker. */
  public @Nullable Object takenBy;

  /** Takes a test of whether the calling thread is needed to complete this future. */
  public HostFuture(BooleanSupplier isCallerNeeded) {
    this.isCallerNeeded = isCallerNeeded;
  }

  private HostFuture(AtomicReference<@Nullable HostFuture<?>> source) {
    this.isCallerNeeded = null;
    this.source = source;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    AtomicReference<@Nullable HostFuture<?>> shared = source;
    return new HostFuture<>(shared == null ? sourceOf(this) : shared);
  }

  private static AtomicReference<@Nullable HostFuture<?>> sourceOf(HostFuture<?> future) {
    return new AtomicReference<>(future);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> thenCompose(
      Function<? super T, ? extends CompletionStage<U>> function) {
    AtomicReference<@Nullable HostFuture<?>> next = sourceOf(this);
    CompletableFuture<U> composed =
        super.thenCompose(
            result -> {
              CompletionStage<U> stage = function.apply(result);
              next.set(stage instanceof HostFuture<?> future ? future : null);
              return stage;
            });
    if (composed instanceof HostFuture<?> derived) {
      derived.source = next;
    }
    return composed;
  }

  @Override
  public boolean complete(T value) {
    boolean isFirst = super.complete(value);
    Interrupts.clear();
    return isFirst;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    boolean isFirst = super.completeExceptionally(failure);
    Interrupts.clear();
    return isFirst;
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    requireNoDeadlock();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (timeout > 0) {
      requireNoDeadlock();
    }
    return super.get(timeout, unit);
  }

  @Override
  public T join() {
    requireNoDeadlock();
    return super.join();
  }

  private boolean wouldDeadlock() {
    HostFuture<?> awaited = this;
    // Once a source is done, what is left may run on an executor of the user's.
    while (awaited != null && !awaited.isDone()) {
      if (awaited.isCallerNeeded != null) {
        return awaited.isCallerNeeded.getAsBoolean();
      }
      awaited = awaited.source == null ? null : awaited.source.get();
    }
    return false;
  }

  private void requireNoDeadlock() {
    if (!wouldDeadlock()) {
      return;
    }
    IllegalStateException deadlock =
        new IllegalStateException(
            "deadlock: thread "
                + Thread.currentThread().getName()
                + " is needed to complete this future and must not block on it; chain with"
                + " thenCompose, or wait on a thread of your own, for example with"
                + " thenApplyAsync(function, executor). The request was not cancelled and may"
                + " still take effect");
    if (LOGGED.compareAndSet(false, true)) {
      LOG.warn("a blocking call was refused; further ones throw without being logged", deadlock);
    }
    throw deadlock;
  }
}
