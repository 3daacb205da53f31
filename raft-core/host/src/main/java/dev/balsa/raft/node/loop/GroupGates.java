// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.RequestGate;
import org.jspecify.annotations.NullMarked;

/**
 * One group's shares of the host's limits on requests, reads and messages in flight.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class GroupGates {
  /** Bounds the requests that have not been answered yet. */
  public final RequestGate requests;

  /** Bounds the local reads. */
  public final RequestGate localReads;

  /** Bounds the reads at an index. */
  public final RequestGate indexReads;

  /** Bounds the peers' messages that the loop has not taken yet. */
  final RequestGate messages;

  GroupGates(HostContext context, RequestGate messages) {
    int capacity = context.options.inboxCapacity();
    this.requests = new RequestGate(context.gate, capacity, context.options.inboxBytes());
    // Reads that wait for one group must leave capacity for the groups that could answer theirs.
    this.localReads =
        context.applyPool == null
            ? context.localReads
            : new RequestGate(context.localReads, capacity, 0);
    this.indexReads = new RequestGate(context.indexReads, capacity, 0);
    this.messages = messages;
  }

  /** Gives the shares back to the other groups. */
  void release() {
    requests.release();
    localReads.release();
    indexReads.release();
    messages.release();
  }
}
