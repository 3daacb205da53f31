// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.message.RequestVoteResponse;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;

/**
 * A leader that is heard is left in peace (dissertation, sections 4.2.3 and 9.6), and one that
 * hands over is followed at once (section 3.10). A needless election loses nothing, and amid faults
 * nobody would notice one more; so the rules are watched, by each member's own ticks.
 */
public final class LeaderStability {

  private final Verdict verdict;
  private final NodeOptions options;

  /** By member: the tick until which its leader counts as alive; 0 after a change of role. */
  private final PerMember<Long> leases = new PerMember<>();

  LeaderStability(Verdict verdict, NodeOptions options) {
    this.verdict = verdict;
    this.options = options;
  }

  public void onStarted(Observed member) {
    leases.put(member, 0L);
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    if (message instanceof HeartbeatResponse) {
      leases.put(member, view.ticks() + options.electionTicks());
    } else if (message instanceof RequestVoteResponse vote
        && vote.granted()
        && isToIgnore(member, view)) {
      violated(member + " supports " + vote.to() + " while " + view.leader() + " leads");
    }
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    Message cause = before.cause();
    if (cause instanceof TimeoutNow) {
      if (now.role() == RoleType.PRE_CANDIDATE) {
        violated(member + " is to take over, and asks for pre-votes, which a live leader prevents");
      }
    } else if (now.role() != RoleType.FOLLOWER && hearsLeader(member, before)) {
      violated(member + " stands within an election timeout of hearing " + before.leader());
    } else if (now.term() > before.term() && isToIgnore(member, before)) {
      violated(
          member + " takes the term of " + cause.from() + " while " + before.leader() + " leads");
    }
    leases.put(member, 0L);
  }

  private boolean hearsLeader(Observed member, NodeView view) {
    return view.ticks() < leases.get(member);
  }

  /** Whether the newer term of the message that it takes must not count. */
  private boolean isToIgnore(Observed member, NodeView view) {
    Message cause = view.cause();
    if (cause instanceof RequestVote request) {
      return options.checkQuorum()
          && view.isChallengedBy(request)
          && (view.isLeader() || hearsLeader(member, view));
    }
    return cause instanceof AppendEntriesResponse
        && view.isLeader()
        && !view.membership().contains(cause.from());
  }

  private void violated(String what) {
    verdict.violated(Property.LEADER_STABILITY, what);
  }
}
