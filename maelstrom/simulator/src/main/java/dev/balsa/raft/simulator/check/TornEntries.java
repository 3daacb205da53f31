// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryId;
import dev.balsa.raft.model.IdSet;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;
import java.util.BitSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rules for an entry that a power cut may have torn. Its member does not acknowledge it, and
 * does not lead with it. Only an election that every voter has granted drops it, and such an entry
 * was never committed.
 */
@NullMarked
final class TornEntries {
  /** A member's log and configuration when it became a candidate. */
  private record Campaign(long lastIndex, Membership membership, @Nullable EntryId firstTorn) {}

  private final Verdict verdict;
  private final CommittedLog committed;
  private final Candidacy candidacy;
  private final PerMember<Campaign> campaigns = new PerMember<>();

  TornEntries(Verdict verdict, CommittedLog committed, Candidacy candidacy) {
    this.verdict = verdict;
    this.committed = committed;
    this.candidacy = candidacy;
  }

  /** Whether a member may support this candidate although its own log is more up to date. */
  static boolean mayGrantDrop(Observed member, NodeView view, RequestVote request) {
    EntryId kept = request.lastLog();
    // A replica that has resumed is bound by the furthest log that it was shown, which may be torn.
    EntryId reached = view.hasResumed() ? request.droppedUpTo() : kept;
    if (!request.needsAllVotes() || !reached.isAtLeast(view.forgotten())) {
      return false;
    }
    // A learner's log elects no leader, so it objects only with a copy or a commit. A torn entry is
    // a command, and has the term of the entry before it.
    boolean isLearnerWithoutCopy =
        request.preVote()
            && !view.membership().isVoter(member.id())
            && view.commit() <= kept.index()
            && !view.hasIntact(new EntryId(kept.term(), kept.index() + 1));
    return kept.isAtLeast(view.lastId()) || isLearnerWithoutCopy || view.mayDropAfter(kept);
  }

  void onSaid(Observed member, NodeView view, Message message) {
    if (message instanceof RequestVote request
        && request.needsAllVotes()
        && !view.mayDropAfter(request.lastLog())) {
      verdict.violated(
          Property.CANDIDACY,
          member + " asks to drop what follows " + request.lastLog() + ", which is not torn");
    } else if (message instanceof AppendEntriesResponse answer && !answer.rejected()) {
      EntryId torn = view.firstTorn();
      if (torn != null && answer.index() >= torn.index()) {
        verdict.violated(Property.DURABILITY, member + " acknowledges the torn entry " + torn);
      }
    }
  }

  void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.CANDIDATE) {
      campaigns.put(
          member, new Campaign(before.lastIndex(), before.membership(), before.firstTorn()));
    } else if (now.role() == RoleType.LEADER) {
      Campaign campaign = campaigns.get(member);
      if (before.firstTorn() != null) {
        verdict.violated(
            Property.CANDIDACY, member + " leads with the torn entry " + before.firstTorn());
      } else if (campaign != null && before.lastIndex() < campaign.lastIndex) {
        onDropped(member, before, campaign);
      }
    }
  }

  /** The view is that after the drop. */
  private void onDropped(Observed member, NodeView view, Campaign campaign) {
    EntryId torn = campaign.firstTorn;
    if (torn == null || torn.index() != view.lastIndex() + 1) {
      verdict.violated(
          Property.ELECTION_SAFETY,
          member + " drops what follows " + view.lastId() + ", which is not torn");
      return;
    }
    BitSet granted = candidacy.votesFor(member);
    for (long voter : votersOf(campaign.membership).plus(votersOf(view.membership())).toArray()) {
      if (voter != member.id() && !granted.get((int) voter)) {
        verdict.violated(
            Property.ELECTION_SAFETY, member + " drops " + torn + " without the vote of " + voter);
      }
    }
    // By Log Matching, no later entry of its log is committed unless this one is.
    Entry known = committed.entry(torn.index());
    if (known != null && known.id().equals(torn)) {
      verdict.violated(Property.LEADER_COMPLETENESS, member + " drops the committed entry " + torn);
    }
  }

  private static IdSet votersOf(Membership membership) {
    return membership.voters().plus(membership.outgoingVoters());
  }
}
