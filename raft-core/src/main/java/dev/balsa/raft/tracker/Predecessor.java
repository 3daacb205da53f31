// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.state.StateSink;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last leader that this member followed. If it has stepped down, as in a leadership transfer,
 * its successor need not wait for its lease. Nothing is stored, so a restarted member waits.
 */
@NullMarked
public final class Predecessor {
  private @Nullable MemberId leader;
  private long term;
  private boolean hasSteppedDown;

  public Predecessor copy() {
    Predecessor copy = new Predecessor();
    copy.leader = leader;
    copy.term = term;
    copy.hasSteppedDown = hasSteppedDown;
    return copy;
  }

  public void encodeState(StateSink sink) {
    if (sink.putPresence(leader)) {
      sink.put(leader);
    }
    sink.put(term);
    sink.put(hasSteppedDown);
  }

  public void onAdmitted(Message message, LeaseReads settings) {
    if (!settings.isOn()) {
      // Later leaders go unrecorded from here on, and one of them may turn leases on.
      leader = null;
      hasSteppedDown = false;
      return;
    }
    MemberId sender = message.route().from();
    if (message instanceof AppendEntries || message instanceof Heartbeat) {
      leader = sender;
      term = message.term();
      hasSteppedDown = false;
    } else if (sender.equals(leader) && message.term() > term) {
      // A pre-vote names a term that its sender has not entered.
      hasSteppedDown |=
          message instanceof AppendEntriesResponse
              || (message instanceof RequestVoteResponse vote && !vote.preVote());
    }
  }

  /**
   * Whether no earlier leader can hold a lease. For a leader that has not committed in its term. A
   * lease needs a commit, so a later holder's entry would be in this log. It would have come in an
   * append, which replaces {@link #leader}, or in a snapshot, which changes the committed term.
   */
  public boolean hasReleased(long committedTerm) {
    // A leader that has committed has waited for the leases before its own.
    boolean hasWaited = committedTerm == term;
    return hasSteppedDown && hasWaited;
  }
}
