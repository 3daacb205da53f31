// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import static dev.balsa.raft.model.GatedFeature.LEASE_ENDS_AT_REMOVAL;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.state.StateSink;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The last leadership that this member has seen, its own included, and those before it back to the
 * last known commit. A new leader need not wait for the lease of one that has stepped down, nor
 * repeat a wait that it began in an earlier term. Nothing is stored, so a restarted member waits.
 */
@NullMarked
public final class Predecessor {

  private static final int MAX_TERMS = 256;

  /** Null for this member, and before the first leader. */
  private @Nullable MemberId leader;

  private long term;
  private boolean hasSteppedDown;

  /** If this member led the term: the clock reading at which all earlier leases have ended. */
  private long ownWaitEnd;

  private boolean isOwn;
  private @Nullable Predecessor earlier;

  public Predecessor copy() {
    Predecessor copy = new Predecessor();
    copy.leader = leader;
    copy.term = term;
    copy.hasSteppedDown = hasSteppedDown;
    copy.ownWaitEnd = ownWaitEnd;
    copy.isOwn = isOwn;
    copy.earlier = earlier == null ? null : earlier.copy();
    return copy;
  }

  public void encodeState(StateSink sink) {
    if (sink.putPresence(leader)) {
      sink.put(leader);
    }
    sink.put(term);
    sink.put(hasSteppedDown);
    sink.put(ownWaitEnd);
    sink.put(isOwn);
    sink.put(earlier != null);
    if (earlier != null) {
      earlier.encodeState(sink);
    }
  }

  /** This member leads {@code ownTerm}, and its full wait ends at that clock reading. */
  public void onLeading(long ownTerm, long waitEnd) {
    if (ownTerm > term) {
      push(null, ownTerm, waitEnd);
    }
  }

  private void push(@Nullable MemberId nextLeader, long nextTerm, long waitEnd) {
    earlier = copy();
    leader = nextLeader;
    term = nextTerm;
    isOwn = nextLeader == null;
    // This member asks about its own term only from a later one.
    hasSteppedDown = isOwn;
    ownWaitEnd = waitEnd;
    int count = 0;
    for (Predecessor each = this; each != null; each = each.earlier) {
      if (++count == MAX_TERMS) {
        each.earlier = null;
      }
    }
  }

  /** Need not be called while leases are off: a leader that goes unrecorded is waited for. */
  public void onAdmitted(Message message, Membership latest, long committedTerm) {
    if (isFromLeader(message) && message.term() > term) {
      push(message.route().from(), message.term(), 0);
    }
    for (Predecessor each = this; each != null; each = each.earlier) {
      each.observe(message, latest);
      if (each.term <= committedTerm) {
        each.earlier = null;
      }
    }
  }

  private void observe(Message message, Membership latest) {
    MemberId sender = message.route().from();
    if (hasRemovedItself(latest)) {
      hasSteppedDown = true;
    } else if (sender.equals(leader) && message.term() > term) {
      // A pre-vote names a term that its sender has not entered.
      hasSteppedDown |=
          isFromLeader(message)
              || message instanceof AppendEntriesResponse
              || (message instanceof RequestVoteResponse vote && !vote.preVote());
    }
  }

  private boolean hasRemovedItself(Membership latest) {
    return leader != null
        && latest.id().term() == term
        && LEASE_ENDS_AT_REMOVAL.isOn(latest.featureLevel())
        && !latest.isVoter(leader.id());
  }

  private static boolean isFromLeader(Message message) {
    return message instanceof AppendEntries || message instanceof Heartbeat;
  }

  /**
   * Whether no leader of a term below {@code below} can hold a lease. For a leader that has not
   * committed in its term. A lease needs a commit, so its holder has an entry in this log.
   *
   * @param termBelow the highest term in the log that is below the given one
   */
  public boolean hasReleased(
      long below, LongUnaryOperator termBelow, long committedTerm, long nowNanos) {
    long logged = termBelow.applyAsLong(below);
    if (isOwn && logged <= term && nowNanos - ownWaitEnd >= 0) {
      return true;
    }
    // A leader that has committed has waited for the leases before its own.
    boolean hasWaited =
        logged <= term
            && (committedTerm == term
                || (earlier != null
                    && earlier.hasReleased(term, termBelow, committedTerm, nowNanos)));
    if (logged < term) {
      return hasWaited;
    }
    return hasSteppedDown && hasWaited;
  }
}
