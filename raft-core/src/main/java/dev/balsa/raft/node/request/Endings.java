// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.Mailbox;
import dev.balsa.raft.node.sched.Task;
import java.util.ArrayList;
import java.util.List;

/**
 * The bad ends of proposals and reads, gathered in a turn of the loop and handed to the apply
 * worker, which ends all futures: in order with the good ones, and off the loop.
 *
 * <p><b>Threads.</b> The loop's alone.
 *
 * @param <R> what applying a command results in
 */
public final class Endings<R> {
  private final HostContext context;
  private final Mailbox applies;
  private List<Runnable> gathered = new ArrayList<>();

  public Endings(HostContext context, Mailbox applies) {
    this.applies = applies;
    this.context = context;
  }

  public void refuse(Proposal<R> proposal, Refusal refusal) {
    gathered.add(() -> proposal.refuse(refusal));
  }

  void endUnknown(Proposal<R> proposal, String why) {
    context.metrics.outcomesUnknown.add(1);
    gathered.add(() -> proposal.endUnknown(why));
  }

  public void refuse(ReadBatch batch, Refusal refusal) {
    gathered.add(() -> batch.refuse(refusal));
  }

  /** Any other end. */
  public void end(Runnable ending) {
    gathered.add(ending);
  }

  /** Hands over what has gathered. */
  public void flush() {
    if (gathered.isEmpty()) {
      return;
    }
    List<Runnable> handed = gathered;
    gathered = new ArrayList<>();
    applies.add(Task.of(() -> handed.forEach(Runnable::run)));
  }
}
