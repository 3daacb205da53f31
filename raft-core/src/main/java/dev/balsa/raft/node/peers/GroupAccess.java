// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.peers;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndex;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.Founding;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.Status;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers may send to one group and fetch its snapshots.
 *
 * <p>No list of removed members is kept: it would have to survive compaction, and a removed member
 * could claim another id. Instead a node that has a live leader trusts its configuration and
 * ignores peers outside it. A node without one may be lagging and must listen to any peer, since it
 * may not know the current leader yet. It still serves snapshots to known members only.
 *
 * <p><b>Threads.</b> Any. Decisions use the status of the group's last event-loop iteration.
 */
@NullMarked
public final class GroupAccess {
  private final Supplier<Status> statuses;
  private final boolean checkQuorum;

  public GroupAccess(Supplier<Status> statuses, boolean checkQuorum) {
    this.statuses = statuses;
    this.checkQuorum = checkQuorum;
  }

  /** Whether this message is to be delivered. */
  boolean admits(Message message) {
    Status status = statuses.get();
    // A read index is state of the group, and no lagging node needs to give it to catch up.
    return isKnown(status, message.from())
        || (!(message instanceof ReadIndex) && !isCurrent(status))
        || mayBeOtherFounding(status, message);
  }

  /** The core acts on no such message, but answers it so that both sides learn of the conflict. */
  private static boolean mayBeOtherFounding(Status status, Message message) {
    Founding own = status.membership().founding();
    boolean isEmptyCandidate = message instanceof RequestVote vote && vote.lastLog().index() == 0;
    return own.isCommittedAt(status.hardState().commit())
        && (isEmptyCandidate
            || (message.route().isFounded() && !message.route().founding().equals(own)));
  }

  /** Whether the group would listen to this peer now. */
  boolean mayConnect(long peer) {
    Status status = statuses.get();
    return isKnown(status, peer) || !isCurrent(status);
  }

  private static boolean isKnown(Status status, long peer) {
    return status.membership().contains(peer) || progressOf(status, peer) != null;
  }

  /**
   * Whether this peer is a member, or has just been removed and is being offered a snapshot by this
   * leader, without which it could not learn of its removal.
   */
  boolean mayFetchSnapshot(MemberId peer) {
    Status status = statuses.get();
    Member member = status.membership().member(peer.id());
    if (member != null) {
      long bound = member.memberId().incarnation();
      return bound == 0 || bound == peer.incarnation();
    }
    Status.PeerProgress leaving = progressOf(status, peer.id());
    return leaving != null && leaving.state().equals("snapshot");
  }

  /** Whether a live leader keeps this node's configuration up to date. */
  private boolean isCurrent(Status status) {
    Membership membership = status.membership();
    // Without check-quorum a deposed leader can keep its followers for ever, and they would never
    // listen to a successor that they do not know.
    return checkQuorum
        // An uncommitted configuration may be taken back by a member that it omits.
        && status.hardState().commit() >= membership.id().index()
        // Otherwise it is replaying old configurations, or its leader is leaving or timed out.
        && membership.contains(status.self().id())
        && membership.contains(status.leader());
  }

  /** Includes removed members for as long as this leader still replicates to them. */
  private static Status.@Nullable PeerProgress progressOf(Status status, long peer) {
    for (Status.PeerProgress progress : status.progress()) {
      if (progress.id() == peer) {
        return progress;
      }
    }
    return null;
  }
}
