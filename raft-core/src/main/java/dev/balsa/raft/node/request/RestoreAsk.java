// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/** A client's wish for a snapshot of the leader's. Ends when the leader will be asked, or not. */
public final class RestoreAsk extends Request<Void> {
  public RestoreAsk(RequestGate gate, CompletableFuture<Void> future) {
    super(gate, future);
  }
}
