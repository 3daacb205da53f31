// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Heartbeat;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;
import java.util.BitSet;

/**
 * Only who may win stands, or is encouraged to: a voter (dissertation, section 4.2) whose log is up
 * to date (paper, section 5.4.1; dissertation, sections 3.10 and 9.6). Anybody else does harm only
 * now and then, by deposing a leader; so the rule is watched, and not what comes of breaking it.
 * Who may win is not refused by a member whose vote is free, or kept from it by a leader that
 * cannot write.
 */
public final class Candidacy {
  private final Verdict verdict;

  private final long electionTicks;

  /** After how many ticks without a completion a disk counts as stalled. */
  private final long stallTicks;

  /** By member: how far each peer has acknowledged its log, by id, since it was elected. */
  private final PerMember<long[]> acknowledged = new PerMember<>();

  /** By member: who has granted it a vote in its current term, by id. */
  private final PerMember<BitSet> votes = new PerMember<>();

  Candidacy(Verdict verdict, NodeOptions options) {
    this.electionTicks = options.electionTicks();
    this.stallTicks = 2 * electionTicks;
    this.verdict = verdict;
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    Membership inForce = before.membership();
    if (now.role() == RoleType.LEADER) {
      acknowledged.put(member, new long[(int) Observed.MAX_MEMBERS]);
      BitSet granted = votes.get(member);
      if (granted != null
          && !Quorums.isQuorum(inForce, id -> id == member.id() || granted.get((int) id))) {
        verdict.violated(
            Property.ELECTION_SAFETY,
            member + " leads term " + now.term() + " with only the votes of " + granted);
      }
    } else if (now.role() == RoleType.CANDIDATE) {
      votes.put(member, new BitSet());
    }
    // Who has stood may hear of the commit with the very votes that elect it.
    boolean begins = before.role() == RoleType.FOLLOWER && now.role() != RoleType.FOLLOWER;
    if (begins && !inForce.isVoter(member.id()) && inForce.id().index() <= before.commit()) {
      verdict.violated(Property.CANDIDACY, member + " stands, and knows that it is no voter");
    }
    if (begins && before.diskWaitTicks() > stallTicks) {
      verdict.violated(Property.CANDIDACY, member + " stands, and its disk has stalled");
    }
  }

  /** The members that have granted it a vote in its latest campaign, by id. */
  BitSet votesFor(Observed member) {
    return votes.get(member);
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (message instanceof AppendEntriesResponse answer
        && before.isLeader()
        && answer.term() == before.term()
        && !answer.rejected()) {
      long[] indexes = acknowledged.get(member);
      int peer = (int) answer.from();
      indexes[peer] = Math.max(indexes[peer], answer.index());
    } else if (message instanceof RequestVoteResponse vote
        && before.role() == RoleType.CANDIDATE
        && vote.term() == before.term()
        && vote.granted()
        && !vote.preVote()) {
      votes.get(member).set((int) vote.from());
    }
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    if (message instanceof RequestVoteResponse vote
        && view.cause() instanceof RequestVote request) {
      if (vote.granted() || !(view.isRivalFounder(request) || Replies.isNotice(request, vote))) {
        requireFair(member, view, request, vote.granted());
      }
    } else if (message instanceof TimeoutNow order) {
      requireHeir(member, view, order.to());
    } else if (message instanceof Heartbeat && hasOutstayed(view)) {
      verdict.violated(Property.CANDIDACY, member + " leads on, and its disk has stalled");
    } else if (message instanceof Heartbeat beat
        && view.isLeader()
        && beat.commit().index() > acknowledged.get(member)[(int) beat.to()]) {
      // It shows the peer's match index, which only an acknowledgement of this term may raise.
      verdict.violated(
          Property.COMMITMENT,
          member + " sends " + beat + ", beyond what was acknowledged in this term");
    }
  }

  /** Whether a leader whose disk has stalled has had the time for any hand-over to fail. */
  private boolean hasOutstayed(NodeView view) {
    return view.diskWaitTicks() > stallTicks + electionTicks && view.unaskedTicks() > electionTicks;
  }

  /** Spelled out, apart from the comparison that the core goes by. */
  private void requireFair(Observed member, NodeView view, RequestVote request, boolean granted) {
    EntryId own = view.forgotten().compareTo(view.lastId()) > 0 ? view.forgotten() : view.lastId();
    EntryId other = request.lastLog();
    boolean isBehind =
        other.term() < own.term() || other.term() == own.term() && other.index() < own.index();
    if (granted && isBehind && !TornEntries.mayGrantDrop(member, view, request)) {
      verdict.violated(
          Property.CANDIDACY,
          member + " holds " + own + " and supports a log that ends at " + other);
    }
    boolean isFree =
        request.term() > view.term()
            || request.term() == view.term() && view.votedFor() == 0 && view.leader() == 0;
    if (!granted && !isBehind && isFree) {
      verdict.violated(Property.CANDIDACY, member + " has no reason to refuse " + request);
    }
  }

  private void requireHeir(Observed leader, NodeView view, long heir) {
    if (!view.membership().voters().contains(heir)) {
      verdict.violated(
          Property.CANDIDACY, leader + " hands over to " + heir + ", which is no voter");
    } else if (acknowledged.get(leader)[(int) heir] < view.lastIndex()) {
      verdict.violated(
          Property.CANDIDACY,
          leader + " hands over to " + heir + ", which may lack " + view.lastId());
    }
  }
}
