// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** An operator's order to found the cluster. Succeeds with false if the cluster existed. */
@NullMarked
public final class FoundingOrder extends Request<Boolean> {
  public final long timeoutNanos;

  public FoundingOrder(RequestGate gate, CompletableFuture<Boolean> future, long timeoutNanos) {
    super(gate, future);
    this.timeoutNanos = timeoutNanos;
  }

  /** Whether its caller has cancelled it, or completed its future otherwise. */
  public boolean isAbandoned() {
    return future().isDone();
  }
}
