// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.model.Persist;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.trace.TraceEvent;

/**
 * Leader Append-Only: a leader never overwrites or deletes an entry of its log; it only appends
 * (paper, figure 3 and section 5.3). Seen in its memory, and in what it has written.
 */
public final class LeaderAppendOnly {
  private record Reign(int boot, long term, long lastIndex) {}

  private final Verdict verdict;

  /** By member: the latest term in which it led, and the end of its log when last seen leading. */
  private final PerMember<Reign> reigns = new PerMember<>();

  /** By member: the end of its log when it was last elected. */
  private final PerMember<Long> electedWith = new PerMember<>();

  public LeaderAppendOnly(Verdict verdict) {
    this.verdict = verdict;
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.LEADER) {
      electedWith.put(member, before.lastIndex());
    }
  }

  public void onTurn(Observed member, NodeView view) {
    if (!view.isLeader()) {
      return;
    }
    Reign now = new Reign(member.boot(), view.term(), view.lastIndex());
    Reign before = reigns.get(member);
    reigns.put(member, now);
    boolean sameReign = before != null && before.boot == now.boot && before.term == now.term;
    if (sameReign && now.lastIndex < before.lastIndex) {
      verdict.violated(
          Property.LEADER_APPEND_ONLY,
          member
              + " cut its log from "
              + before.lastIndex
              + " to "
              + now.lastIndex
              + " while it led term "
              + now.term);
    }
  }

  public void onWrite(Observed member, Persist persist) {
    Reign reign = reigns.get(member);
    if (reign == null || reign.boot != member.boot()) {
      return;
    }
    MemberLog log = member.submitted();
    long term = persist.hardState() == null ? log.hardState().term() : persist.hardState().term();
    long first = persist.entries().isEmpty() ? Long.MAX_VALUE : persist.entries().get(0).index();
    // A follower that gives up an uncommitted founding truncates its log in memory only. If it is
    // elected next, its first write replaces entries that it did not have as the leader.
    boolean replacesDropped =
        Long.valueOf(first - 1).equals(electedWith.get(member))
            && first <= log.lastIndex()
            && log.idAt(log.lastIndex()).term() < term;
    boolean cuts = persist.reset() != null || (first <= log.lastIndex() && !replacesDropped);
    if (term == reign.term && cuts) {
      verdict.violated(
          Property.LEADER_APPEND_ONLY, member + " overwrote its log while it led term " + term);
    }
  }
}
