// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.HostContext;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Ends the calls that a member took before it became {@linkplain Limit#APPLY_BEHIND behind}. Their
 * results, and even their timeouts, would wait behind the whole backlog. Only the apply worker may
 * complete futures, so it does that between two batches.
 *
 * <p><b>Threads.</b> The group's apply tasks.
 */
@NullMarked
final class OvertakenCalls {
  private final HostContext context;
  private final GroupLoop<?> loop;

  /** A member that was only blocked catches up within this time, and then serves its calls. */
  private final long graceNanos;

  private boolean wasBehind;
  private long dueNanos;

  OvertakenCalls(HostContext context, GroupLoop<?> loop) {
    this.context = context;
    this.loop = loop;
    this.graceNanos = context.options.tick().toNanos() * context.options.electionTicks() / 2;
  }

  void afterBatch(boolean isBehind) {
    if (isBehind && (!wasBehind || context.clock.nanoTime() - dueNanos >= 0)) {
      dueNanos = context.clock.nanoTime() + graceNanos;
      if (wasBehind) {
        endAll();
      }
    }
    wasBehind = isBehind;
  }

  private void endAll() {
    Refusal refusal =
        Objects.requireNonNull(loop.health().refusal(Limit.APPLY_BEHIND, loop.status().leader()));
    loop.features().leases.serveNow();
    loop.requests().endCalls(refusal);
    loop.features().waiters.maybeEndAll();
    // Last, because a call that has just ended pauses before its retry.
    loop.host().delays().refuseRetries(loop.health(), refusal);
  }
}
