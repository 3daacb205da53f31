// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.EntryType;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.MembershipCodec;
import org.jspecify.annotations.NullMarked;

/**
 * A member is reported as removed only by a committed configuration, and not after a leader has
 * shown it that the log reaches a later one that adds it again.
 */
@NullMarked
public final class Removals {
  /** What the appends that a member has received since its start say about the log. */
  private static final class Shown {
    private long incarnation;
    private long commit;

    /** The highest committed entry that an append was to follow. */
    private long prev;
  }

  private final Verdict verdict;
  private final CommittedLog log;
  private final PerMember<Shown> shown = new PerMember<>();

  Removals(Verdict verdict, CommittedLog log) {
    this.verdict = verdict;
    this.log = log;
  }

  public void onStarted(Observed member) {
    shown.put(member, new Shown());
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (message instanceof AppendEntries append && append.route().to().incarnation() != 0) {
      Shown known = shown.get(member);
      known.incarnation = append.route().to().incarnation();
      known.commit = Math.max(known.commit, append.commit());
      Entry prev = log.entry(append.prev().index());
      if (prev != null && prev.id().equals(append.prev())) {
        known.prev = Math.max(known.prev, prev.index());
      }
    }
  }

  public void onRemoved(Observed member, NodeView view, Membership removal) {
    if (removal.id().index() > view.commit()) {
      verdict.violated(
          Property.REMOVAL, member + " reports its removal by uncommitted " + removal.id());
    }
    Shown known = shown.get(member);
    // A leader that gives up on a removed member may also leave it behind the commit index, so that
    // index alone counts only while the member has a leader.
    long reached = Math.max(known.prev, view.leader() == 0 ? 0 : known.commit);
    for (long index = removal.id().index() + 1; index <= reached; index++) {
      Entry entry = log.entry(index);
      if (entry != null && names(entry, new MemberId(member.id(), known.incarnation))) {
        verdict.violated(
            Property.REMOVAL,
            member
                + " reports its removal by "
                + removal.id()
                + ", but "
                + entry.id()
                + " adds it again and it was shown index "
                + reached);
        return;
      }
    }
  }

  private static boolean names(Entry entry, MemberId member) {
    if (entry.type() != EntryType.CONFIGURATION) {
      return false;
    }
    Member named = MembershipCodec.decode(entry.id(), entry.data()).member(member.id());
    return named != null && named.memberId().equals(member);
  }
}
