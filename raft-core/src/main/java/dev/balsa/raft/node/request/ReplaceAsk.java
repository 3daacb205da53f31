// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A call of {@code RaftNode.replaceState}. */
@NullMarked
public final class ReplaceAsk extends Request<Void> {
  public ReplaceAsk(RequestGate gate, CompletableFuture<Void> future) {
    super(gate, future);
  }
}
