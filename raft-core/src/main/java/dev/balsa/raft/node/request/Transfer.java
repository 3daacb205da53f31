// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/** A client's wish to hand leadership over. Ends when this member leads no more, or refused. */
public final class Transfer extends Request<Void> {
  public final long target;

  public Transfer(RequestGate gate, long target, CompletableFuture<Void> future) {
    super(gate, future);
    this.target = target;
  }
}
