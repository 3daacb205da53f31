// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/** A client's wish for a snapshot of this member's state. Ends when it is taken, with its index. */
public final class SnapshotAsk extends Request<Long> {
  public SnapshotAsk(RequestGate gate, CompletableFuture<Long> future) {
    super(gate, future);
  }
}
