// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.apply;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.request.Refusals;
import dev.balsa.raft.node.sched.Task;
import org.jspecify.annotations.NullMarked;

/**
 * Times out the reads that wait on the apply worker for an index.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class ParkedReads implements GroupPart {
  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final ReadServer reads;

  public ParkedReads(HostContext context, GroupHandle group, GroupCore core, ReadServer reads) {
    this.core = core;
    this.context = context;
    this.group = group;
    this.reads = reads;
  }

  @Override
  public long dueTick() {
    return reads.hasParkedReads() ? EACH_TICK : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (reads.hasParkedReads()) {
      Refusal refusal = Refusals.readExpired(context.options, core);
      group.applies().add(Task.of(() -> reads.expireReads(now, refusal)));
    }
  }
}
