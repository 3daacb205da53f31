// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import java.util.BitSet;

/**
 * Terms rise by elections alone, one each. And with pre-vote nobody begins an election unless a
 * quorum would vote for it, or its leader has asked it to: a member that is cut off would else come
 * back with a term that deposes the leader (dissertation, section 9.6).
 */
public final class BoundedTerms {
  /** What a member has heard in its term. */
  private static final class Support {
    private final BitSet preVotes = new BitSet();
    private boolean isAsked;
  }

  private static final long MAX_RESUME_GAP = 1_024;

  private final Verdict verdict;
  private final boolean preVote;
  private final PerMember<Support> support = new PerMember<>();
  private long highest;

  /** How many terms resuming members have skipped. */
  private long skipped;

  BoundedTerms(Verdict verdict, boolean preVote) {
    this.verdict = verdict;
    this.preVote = preVote;
  }

  /**
   * The highest term that anybody has been in, less those that were skipped without an election.
   */
  public long highest() {
    return highest - skipped;
  }

  /** A withdrawn member passes the terms in which it may have voted. */
  void onResumed(long term) {
    long gap = Math.min(MAX_RESUME_GAP, Math.max(0, term - highest));
    skipped += gap;
    highest += gap;
  }

  public void onStarted(Observed member) {
    support.put(member, new Support());
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (message instanceof RequestVoteResponse vote
        && vote.preVote()
        && vote.granted()
        && vote.term() == before.term() + 1) {
      support.get(member).preVotes.set((int) vote.from());
    } else if (message instanceof TimeoutNow order && order.term() == before.term()) {
      support.get(member).isAsked = true;
    }
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    boolean stands = now.role() == RoleType.CANDIDATE && now.term() > before.term();
    if (now.term() > (stands ? before.term() + 1 : highest)) {
      verdict.violated(
          Property.BOUNDED_TERMS,
          member + " leaps from term " + before.term() + " to " + now.term());
    }
    if (stands && preVote && !isSupported(member, before)) {
      verdict.violated(
          Property.BOUNDED_TERMS,
          member + " begins term " + now.term() + " without the pre-votes of a quorum");
    }
    highest = Math.max(highest, now.term());
    if (now.term() != before.term()) {
      support.put(member, new Support());
    }
  }

  private boolean isSupported(Observed member, NodeView view) {
    Support heard = support.get(member);
    return heard.isAsked
        || Quorums.isQuorum(
            view.membership(), id -> id == member.id() || heard.preVotes.get((int) id));
  }

  /** A replica that these checkers have not watched is in this term. */
  public void onTerm(long term) {
    highest = Math.max(highest, term);
  }
}
