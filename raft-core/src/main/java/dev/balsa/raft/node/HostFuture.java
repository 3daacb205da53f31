// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A future that throws instead of deadlocking when it is awaited on a thread that is needed to
 * complete it. Futures derived from it ({@code thenApply} and the like) do the same for as long as
 * the original is unfinished.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class HostFuture<T extends @Nullable Object> extends CompletableFuture<T> {
  private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

  /** An exception in a callback is easily lost, so the first one in the JVM is logged too. */
  private static final AtomicBoolean LOGGED = new AtomicBoolean();

  private final BooleanSupplier isCallerNeeded;

  /** The future that the host completes, if this one is derived from it. */
  private final @Nullable HostFuture<?> origin;

  /** Takes a test of whether the calling thread is needed to complete this future. */
  HostFuture(BooleanSupplier isCallerNeeded) {
    this(isCallerNeeded, null);
  }

  private HostFuture(BooleanSupplier isCallerNeeded, @Nullable HostFuture<?> origin) {
    this.isCallerNeeded = isCallerNeeded;
    this.origin = origin;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    return new HostFuture<>(isCallerNeeded, origin == null ? this : origin);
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

  private void requireNoDeadlock() {
    // Once the origin is done, what is left may run on an executor of the user's.
    if (isDone() || (origin != null && origin.isDone()) || !isCallerNeeded.getAsBoolean()) {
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
