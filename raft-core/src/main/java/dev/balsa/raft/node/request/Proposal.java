// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.node.admission.CommandTicket;
import dev.balsa.raft.node.sched.RequestGate;
import java.util.concurrent.CompletableFuture;

/**
 * A command of a client of this member.
 *
 * <p>Succeeds, is refused (definite: it was not and will not be applied), or ends unknown. Ended by
 * the apply worker only.
 *
 * @param <R> what applying it results in
 */
public final class Proposal<R> extends Request<R> implements CommandTicket.Holder {
  static final long ANY_TERM = -1;

  final byte[] command;
  private final CommandTicket ticket;

  /** The tick at which its time is over. Set by the loop. */
  public long deadline;

  /** Whether it is not to follow others into a batch. Set by the loop. */
  boolean goesApart;

  /** Its place among all that came to this group. Set by the loop. */
  long order;

  /** When the loop began to propose it, and when it learned of its commit. */
  public long proposedAtNanos;

  public long committedAtNanos;

  /** Its log index. Set by the apply worker before it succeeds. */
  public long index;

  /** The only term in which it may be appended, and only here. Set before it is submitted. */
  public long term = ANY_TERM;

  /** Whether its caller can safely send it again. Set before it is submitted. */
  public boolean isRepeatable;

  /** Whether it is one of Balsa's own entries, which are not refused for load. */
  public boolean isInternal;

  public Proposal(RequestGate gate, byte[] command, CompletableFuture<R> future) {
    super(gate, future);
    this.command = command;
    this.ticket = new CommandTicket(this, command.length);
  }

  @Override
  public CommandTicket ticket() {
    return ticket;
  }

  @Override
  void onEnded() {
    ticket.onEnded();
  }

  @Override
  long bytes() {
    return command.length;
  }
}
