// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.admission.QueryAdmission;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.RequestGate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One group's shares of the host's limits on requests, reads and messages in flight.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
public final class GroupGates {
  private static final int RESERVE_COUNT = 256;
  private static final long RESERVE_BYTES = 1 << 20;

  /**
   * Holds the commands that wait for the state machine, and refuses those that would wait too long.
   */
  public final CommandAdmission commands;

  /** Refuses queries that would wait too long. */
  public final QueryAdmission queries;

  /** Admits Balsa's own entries and membership changes while {@link #requests} is full. */
  private final RequestGate reserve = new RequestGate(RESERVE_COUNT, RESERVE_BYTES);

  /** Bounds the requests that have not been answered yet. */
  public final RequestGate requests;

  /** Bounds the local reads. */
  public final RequestGate localReads;

  /** Bounds the reads at an index. */
  public final RequestGate indexReads;

  /** Bounds the peers' messages that the loop has not taken yet. */
  final RequestGate messages;

  GroupGates(HostContext context, RequestGate messages, Runnable wakeLoop) {
    this.commands = new CommandAdmission(context.clock, context.options, context.load, wakeLoop);
    this.queries = new QueryAdmission(context.clock, context.options);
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

  /** Returns the gate that has admitted a request; null if none has. */
  public @Nullable RequestGate enter(long bytes, boolean isInternal) {
    if (requests.maybeEnter(bytes)) {
      return requests;
    }
    return isInternal && reserve.maybeEnter(bytes) ? reserve : null;
  }

  /** Gives the shares back to the other groups. */
  void release() {
    requests.release();
    localReads.release();
    indexReads.release();
    messages.release();
  }
}
