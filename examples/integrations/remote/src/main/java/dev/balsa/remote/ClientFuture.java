// SPDX-License-Identifier: Apache-2.0
package dev.balsa.remote;

import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A future that refuses a wait on the thread that has to complete it. */
@NullMarked
final class ClientFuture<T extends @Nullable Object> extends CompletableFuture<T> {
  private final EventLoop loop;

  ClientFuture(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    return new ClientFuture<>(loop);
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    checkThread();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    checkThread();
    return super.get(timeout, unit);
  }

  @Override
  public T join() {
    checkThread();
    return super.join();
  }

  private void checkThread() {
    if (!isDone() && loop.inEventLoop()) {
      throw new IllegalStateException(
          "waiting in a callback of the same client would deadlock; use thenCompose");
    }
  }
}
