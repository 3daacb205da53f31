// SPDX-License-Identifier: Apache-2.0
package dev.balsa.jdbc.h2;

import dev.balsa.jdbc.dialect.Interrupter;
import dev.balsa.jdbc.dialect.Sql;
import dev.balsa.raft.query.HeapWatch;
import dev.balsa.raft.query.QueryGuard;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stops statements by cancelling H2's session from a timer. A late {@code Statement.cancel} would
 * stay in H2's cached statement and fail a command, whereas that of a session can be taken back. H2
 * builds a whole result on the heap, so the timer watches that too.
 *
 * <p><b>Threads.</b> The connection's, and the JDK's timer.
 */
@NullMarked
final class H2Interrupter implements Interrupter {
  private static final Executor SOON =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS, Runnable::run);

  private final Sql sql;
  private @Nullable QueryGuard guard;
  private HeapWatch heap = new HeapWatch(System::nanoTime);
  private boolean isPolling;
  private boolean isCancelled;

  H2Interrupter(Sql sql) {
    this.sql = sql;
  }

  @Override
  public synchronized void watch(@Nullable QueryGuard next) {
    guard = next;
    if (next == null) {
      heap.release();
      heap = new HeapWatch(System::nanoTime);
      setCancelled(false);
    } else if (!isPolling) {
      isPolling = true;
      SOON.execute(this::poll);
    }
  }

  private synchronized void poll() {
    QueryGuard query = guard;
    isPolling = query != null;
    if (query != null) {
      if (heap.isExhausted()) {
        query.stop(QueryGuard.OUT_OF_HEAP);
      }
      setCancelled(query.mustStop());
      SOON.execute(this::poll);
    }
  }

  /** By reflection, because this module does not depend on H2. */
  private void setCancelled(boolean cancels) {
    if (!cancels && !isCancelled) {
      return;
    }
    try {
      Object session = call(sql.connection(), "getSession");
      // Setting the timeout clears a cancellation. It is looked up first, so none can stay.
      Method clear = session.getClass().getMethod("setQueryTimeout", int.class);
      Object timeout = call(session, "getQueryTimeout");
      var _ = cancels ? call(session, "cancel") : clear.invoke(session, timeout);
      isCancelled = cancels;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of H2 cannot stop a query", e);
    }
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }
}
