// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.OutcomeUnknownException;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.sched.BatchQueue;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/**
 * What a client of this member asks of the loop, from the call to the end of its future. It was let
 * in by the gate, and leaves it when it ends: exactly once.
 *
 * @param <T> what it ends with if all goes well
 */
public abstract class Request<T> extends BatchQueue.Item<Request<?>> {
  private final RequestGate gate;
  private final CompletableFuture<T> future;

  Request(RequestGate gate, CompletableFuture<T> future) {
    this.gate = gate;
    this.future = future;
  }

  final CompletableFuture<T> future() {
    return future;
  }

  /** With how many bytes it was let in. */
  long bytes() {
    return 0;
  }

  /** Releases what it holds besides its place in the gate. */
  void onEnded() {}

  /** Ends it well. */
  public final void succeed(T result) {
    leave().complete(result);
  }

  /** Ends it: nothing of it was or will be done. */
  public final void refuse(Refusal refusal) {
    fail(new RefusedException(refusal));
  }

  /** Ends it: perhaps it was or will be done, and perhaps not. */
  public final void endUnknown(String why) {
    fail(new OutcomeUnknownException(why));
  }

  /** Ends it for this reason. */
  public final void fail(Throwable cause) {
    leave().completeExceptionally(cause);
  }

  /** Makes room before its client, who may ask for the next thing at once, hears of the end. */
  private CompletableFuture<T> leave() {
    gate.leave(bytes());
    onEnded();
    return future;
  }
}
