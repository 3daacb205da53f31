// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Origin;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What {@link CommandAdmission} knows of one command: its caller, its place in a line, its share of
 * the log and its cost.
 *
 * <p><b>Threads.</b> It travels with its command from the caller to the loop, and on to the apply
 * worker. The fields that are not public change only under the admission's lock.
 */
@NullMarked
public final class CommandTicket {
  static final long NO_CHARGE = -1;

  /** The command that a ticket belongs to. */
  public interface Holder {
    CommandTicket ticket();
  }

  public final Holder holder;

  /** The size of the command. */
  final long bytes;

  /** Who has sent it, and its type. Set before it is submitted. */
  public Origin origin = Origin.BYTES;

  /** How long it has waited in its caller's line. */
  public long lineNanos;

  /** Null for Balsa's own entries. Set by the loop, like the next three. */
  @Nullable CommandAdmission admission;

  /** Its line, and the cost of its type there. */
  @SuppressWarnings("NullAway.Init") // set together with admission
  Line.Kind kind;

  /** When it joined its line, in nanoseconds; of no meaning if it did not wait. */
  long linedAt;

  /** How many commands its line held when it had joined. */
  int place;

  /** The nanoseconds that it holds of the {@link LogWindow}, where, and under which leader. */
  long charge = NO_CHARGE;

  @SuppressWarnings("NullAway.Init") // set together with charge
  LogWindow.Lane lane;

  int epoch;

  /** Whether it came from a line whose caller slows down when it waits. */
  boolean isAwaited;

  /** How long the state machine took for it. Set by the apply worker, like the next. */
  public long runNanos;

  /** False if that time says nothing about its type, as for an answered retry. */
  public boolean hasRun;

  public CommandTicket(Holder holder, long bytes) {
    this.holder = holder;
    this.bytes = bytes;
  }

  /** It is running or has run, so the next command may enter the log before its batch ends. */
  public void makeRoom() {
    if (admission != null && admission.hasWaiting()) {
      admission.leave(this);
    }
  }

  /** The command has ended, and releases what it still holds of the window. */
  public void onEnded() {
    if (admission != null && charge != NO_CHARGE) {
      admission.leave(this);
    }
  }
}
