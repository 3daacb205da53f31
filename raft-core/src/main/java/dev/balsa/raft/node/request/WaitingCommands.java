// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.node.RefusedException;
import dev.balsa.raft.node.admission.CommandAdmission;
import dev.balsa.raft.node.admission.CommandTicket;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.context.HostSettings;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Brings commands through their lines to the {@link Proposer}. The request timeout of a command in
 * a line runs only while it waits for a leader or a quorum, and not while it waits for {@code
 * apply}.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 *
 * @param <R> what applying a command results in
 */
@NullMarked
public final class WaitingCommands<R> implements CommandAdmission.Outlet {
  private final HostContext context;
  private final GroupCore core;
  private final CommandAdmission admission;
  private final Proposer<R> proposer;
  private final Endings<R> endings;
  private final long requestTicks;

  /** The deadline of a command that has waited for nothing but {@code apply} until recently. */
  private long extendedDeadline;

  public WaitingCommands(
      HostContext context,
      GroupCore core,
      CommandAdmission admission,
      Proposer<R> proposer,
      Endings<R> endings) {
    this.context = context;
    this.core = core;
    this.admission = admission;
    this.proposer = proposer;
    this.endings = endings;
    this.requestTicks = HostSettings.requestTicks(context.options);
    setVoters(core.status().membership().voters().size());
  }

  public boolean isEmpty() {
    return !admission.hasWaiting();
  }

  public void setVoters(int count) {
    admission.setVoters(count);
  }

  public void onLeaderChanged() {
    admission.onLeaderChanged();
  }

  public void add(Proposal<R> proposal) {
    if (proposal.isInternal && proposal.ticket().origin.isCommand()) {
      proposer.add(proposal);
    } else {
      admission.add(proposal.ticket(), this);
    }
  }

  /** Passes on the commands whose turn has come. */
  public void release() {
    if (!isEmpty()) {
      admission.release(this);
    }
  }

  /** These commands of this member are committed. */
  public void onCommitted(@Nullable Proposal<R>[] commands, long now) {
    extendedDeadline = now + requestTicks;
    admission.onCommitted(commands);
  }

  /** Called before the proposer's, whose expired commands make room for others. */
  public void onTick(long now) {
    if (isEmpty()) {
      return;
    }
    if (proposer.isIdle() && core.status().leader() != 0) {
      extendedDeadline = now + requestTicks;
    }
    if (extendedDeadline <= now) {
      Refusal refusal = Refusals.timedOut(context.options, core.status());
      admission.sweep(ticket -> proposalOf(ticket).deadline <= now && end(ticket, refusal));
    }
    admission.update(this);
  }

  public void refuseAll(Refusal refusal) {
    admission.sweep(ticket -> end(ticket, refusal));
  }

  private boolean end(CommandTicket ticket, Refusal refusal) {
    Proposal<R> command = proposalOf(ticket);
    endings.end(() -> command.refuse(refusal));
    return true;
  }

  @SuppressWarnings("unchecked") // it has come through add
  private Proposal<R> proposalOf(CommandTicket ticket) {
    return (Proposal<R>) ticket.holder;
  }

  @Override
  public void send(CommandTicket ticket) {
    Proposal<R> command = proposalOf(ticket);
    command.deadline = Math.max(command.deadline, extendedDeadline);
    proposer.add(command);
  }

  @Override
  public void refuse(CommandTicket ticket, Supplier<RefusedException> why) {
    Proposal<R> command = proposalOf(ticket);
    context.metrics.proposalsShed.add(1);
    endings.end(() -> command.fail(why.get()));
  }

  @Override
  public long leader() {
    return core.status().leader();
  }
}
