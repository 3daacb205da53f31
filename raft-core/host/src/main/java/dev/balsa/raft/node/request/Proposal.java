// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.request;

import dev.balsa.raft.load.Origin;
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
public final class Proposal<R> extends Request<R> {
  static final long ANY_TERM = -1;
  static final long NO_CHARGE = -1;

  final byte[] command;

  /** The tick at which its time is over. Set by the loop. */
  public long deadline;

  /** Whether it is not to follow others into a batch. Set by the loop. */
  boolean goesApart;

  /** Its place among all that came to this group. Set by the loop. */
  long order;

  /** How long it has waited in its caller's line. */
  public long lineNanos;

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

  /** Who has sent it, and its type. Set before it is submitted. */
  public Origin origin = Origin.BYTES;

  /** Null for Balsa's own entries. Set by the loop, like the next three. */
  CommandAdmission admission;

  /** Its line, and the cost of its type there. */
  Line.Kind kind;

  /** When it joined its line, in nanoseconds; of no meaning if it did not wait. */
  long linedAt;

  /** How many commands its line held when it had joined. */
  int place;

  /** The nanoseconds that it holds of the {@link LogWindow}, where, and under which leader. */
  long charge = NO_CHARGE;

  LogWindow.Lane lane;
  int epoch;

  /** Whether it came from a line whose caller slows down when it waits. */
  boolean isAwaited;

  /** How long the state machine took for it. Set by the apply worker, like the next. */
  public long runNanos;

  /** False if that time says nothing about its type, as for an answered retry. */
  public boolean hasRun;

  public Proposal(RequestGate gate, byte[] command, CompletableFuture<R> future) {
    super(gate, future);
    this.command = command;
  }

  /** It is running or has run, so the next command may enter the log before its batch ends. */
  public void makeRoom() {
    if (admission != null && admission.hasWaiting()) {
      admission.leave(this);
    }
  }

  @Override
  void onEnded() {
    if (charge != NO_CHARGE) {
      admission.leave(this);
    }
  }

  @Override
  long bytes() {
    return command.length;
  }
}
