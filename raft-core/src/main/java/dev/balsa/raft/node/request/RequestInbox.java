// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.sched.BatchQueue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for one group's next iteration. Clients add to it directly; the loop is
 * only signalled that the group has work.
 *
 * <p><b>Threads.</b> {@link #add} and {@link #refuseAll} by any thread, the rest by the loop.
 */
@NullMarked
public final class RequestInbox {
  private final BatchQueue<Request<?>> arrived = new BatchQueue<>();
  private final OpenFutures openFutures;
  private volatile boolean isClosed;

  /** What is left of the last batch, because it was over the limit of one iteration. */
  private @Nullable Request<?> rest;

  /** Runs {@code signal} on the client's thread when a request finds the inbox empty. */
  public RequestInbox(OpenFutures openFutures, Runnable signal) {
    this.openFutures = openFutures;
    arrived.onWork(signal);
  }

  public void add(Request<?> request) {
    arrived.add(request);
    // After the request is queued, so that this thread or the closing one finds it.
    if (isClosed) {
      refuseAll(Runnable::run);
    }
  }

  public boolean isEmpty() {
    return rest == null && arrived.isEmpty();
  }

  /** Passes the oldest requests to the handler, at most {@code limit}; returns how many. */
  public int drain(Consumer<Request<?>> handler, int limit) {
    int count = drainRest(handler, limit);
    if (rest == null) {
      rest = arrived.takeAll();
      if (rest != null) {
        openFutures.addAll(rest, this);
        count += drainRest(handler, limit - count);
      }
    }
    return count;
  }

  private int drainRest(Consumer<Request<?>> handler, int limit) {
    int count = 0;
    for (Request<?> request = rest; request != null && count < limit; request = rest) {
      // Before the handler runs: if it throws, the others must still be ended.
      rest = request.next;
      request.next = null;
      handler.accept(request);
      count++;
    }
    return count;
  }

  /**
   * Fails the futures of the commands and reads that the loop has taken. The requests keep their
   * places until they end as usual. For the apply worker.
   */
  public void endCalls(Refusal refusal) {
    openFutures.endCalls(this, refusal);
  }

  /**
   * Refuses, on {@code callbacks}, the requests that the loop has not taken and never will. Later
   * requests are refused on the thread that adds them.
   */
  public void refuseAll(Executor callbacks) {
    isClosed = true;
    Refusal stopped = new Refusal(Refusal.Reason.STOPPED, 0);
    for (Request<?> each = arrived.takeAll(); each != null; each = each.next) {
      Request<?> request = each;
      callbacks.execute(() -> request.refuse(stopped));
    }
  }
}
