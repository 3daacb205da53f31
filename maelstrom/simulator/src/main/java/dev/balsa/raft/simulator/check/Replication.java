// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.simulator.check;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.AppendEntriesResponse;
import dev.balsa.raft.message.HeartbeatResponse;
import dev.balsa.raft.message.InstallSnapshot;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.trace.TraceEvent;

/**
 * A leader goes by what its followers tell it (paper, section 5.3): it does not go back behind what
 * one has acknowledged, skips what one has ruled out, and does not give up on one that lives. A
 * leader that fails in this is replaced by the next fault, before anybody has waited for long.
 */
public final class Replication {
  private static final long NEVER = Long.MAX_VALUE;

  /** An offer of a snapshot is repeated after one election timeout; all else sooner. */
  private static final int SILENT_ELECTIONS = 2;

  /** What has passed between a leader and one member. */
  private static final class Follower {
    private long acknowledged;

    /** After which index the last append began. */
    private long sentAfter;

    /** Whether that append may have been a reminder of the commit index, and no probe. */
    private boolean mayBeReminder;

    /** At which index the last append or snapshot ended. */
    private long sentUpTo;

    /** Where the logs agree at most, if it has rejected that append. */
    private long hint = NEVER;

    /** The tick of its first sign of life since it was last sent anything of the log. */
    private long waitsSince = NEVER;

    /** The tick of its latest. */
    private long heardAt;
  }

  private final Verdict verdict;
  private final long silentTicks;

  /** By leader and id; null for who is no member, or has said what cannot be true. */
  private final PerMember<Follower[]> followers = new PerMember<>();

  Replication(Verdict verdict, NodeOptions options) {
    this.verdict = verdict;
    this.silentTicks = (long) SILENT_ELECTIONS * options.electionTicks();
  }

  public void onRoleChanged(Observed member, NodeView before, TraceEvent.RoleChanged now) {
    if (now.role() == RoleType.LEADER) {
      follow(member, Membership.NONE, before.membership());
    }
  }

  public void onConfigured(Observed member, NodeView before, Membership next) {
    if (before.isLeader()) {
      follow(member, before.membership(), next);
    }
  }

  private void follow(Observed leader, Membership former, Membership next) {
    Follower[] all = new Follower[(int) Observed.MAX_MEMBERS];
    for (Member each : next.members()) {
      int id = (int) each.id();
      all[id] = continues(former, next, id) ? followers.get(leader)[id] : new Follower();
    }
    followers.put(leader, all);
  }

  /** A member whose directory is being replaced starts over when it is demoted, and when bound. */
  private static boolean continues(Membership former, Membership next, long id) {
    Member before = former.member(id);
    Member after = next.member(id);
    return before != null
        && before.memberId().matches(after.memberId())
        && !(former.isVoter(id) && !next.isVoter(id) && after.autoPromote());
  }

  public void onDropped(Observed member, long from) {
    if (followers.get(member) != null) {
      followers.get(member)[(int) from] = null;
    }
  }

  public void onReceived(Observed member, NodeView before, Message message) {
    if (!before.isLeader()) {
      return;
    }
    Follower[] all = followers.get(member);
    if (message instanceof AppendEntriesResponse answer && answer.term() == before.term()) {
      onAnswer(all[(int) answer.from()], answer);
    } else if (message instanceof HeartbeatResponse answer
        && answer.term() == before.term()
        && isNeglected(all[(int) answer.from()], answer, before)) {
      verdict.violated(
          Property.PROGRESS,
          member + " sends nothing more to " + answer.from() + ", which lives and is behind");
    }
  }

  private static void onAnswer(Follower follower, AppendEntriesResponse answer) {
    if (follower == null) {
      return;
    }
    if (!answer.rejected()) {
      follower.acknowledged = Math.max(follower.acknowledged, answer.index());
    } else if (answer.index() == follower.sentAfter
        && follower.hint == NEVER
        && !follower.mayBeReminder) {
      follower.hint = answer.hint().index();
    }
  }

  private boolean isNeglected(Follower follower, HeartbeatResponse answer, NodeView leader) {
    if (follower == null) {
      return false;
    }
    long now = leader.ticks();
    // Whoever has no vote is sent only what is committed, though it may be asked about more.
    boolean votes = leader.membership().isVoter(answer.from());
    long owed = votes ? follower.sentUpTo : Math.min(follower.sentUpTo, leader.commit());
    boolean waits = follower.acknowledged < owed && !answer.storageFull();
    follower.waitsSince = waits ? Math.min(follower.waitsSince, now) : NEVER;
    // By the one before this, if that came in an earlier turn: a leader sends when a turn ends.
    boolean isNeglected =
        follower.heardAt < now && follower.heardAt - follower.waitsSince > silentTicks;
    follower.heardAt = now;
    return isNeglected;
  }

  public void onSaid(Observed member, NodeView view, Message message) {
    boolean isOfLog = message instanceof AppendEntries || message instanceof InstallSnapshot;
    Follower follower =
        isOfLog && view.isLeader() ? followers.get(member)[(int) message.to()] : null;
    if (follower == null) {
      return;
    }
    follower.waitsSince = NEVER;
    if (message instanceof AppendEntries append) {
      // The reminder to a silent peer is sent beside a probe, wherever that has got to, and its
      // rejection counts as stale.
      follower.mayBeReminder =
          append.entries().isEmpty() && append.prev().index() == append.commit();
      if (!follower.mayBeReminder) {
        requireUseful(member, follower, append);
      }
      follower.sentAfter = append.prev().index();
      follower.sentUpTo = follower.sentAfter + append.entries().size();
      follower.hint = NEVER;
    } else {
      follower.sentUpTo = ((InstallSnapshot) message).snapshot().index();
    }
  }

  private void requireUseful(Observed leader, Follower follower, AppendEntries append) {
    long after = append.prev().index();
    if (after < follower.acknowledged) {
      violated(leader, append, "has acknowledged " + follower.acknowledged);
    } else if (after < follower.sentAfter
        && after > Math.max(follower.hint, follower.acknowledged)) {
      violated(leader, append, "has ruled out all above " + follower.hint);
    }
  }

  private void violated(Observed leader, AppendEntries append, String why) {
    verdict.violated(
        Property.PROGRESS,
        leader + " goes on after " + append.prev() + " with " + append.to() + ", which " + why);
  }
}
