// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.control;

import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.Poll;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides when {@link Limit#APPLY_BEHIND} holds.
 *
 * <p>A stall is not enough: slow commands delay all members alike, and such a group must keep its
 * clients. So a stalled follower repeatedly asks its leader whether that has applied the current
 * commit index. The limit holds if the leader has done so before a request would time out, and the
 * follower still has not an election timeout later. A member that is not stalled sends nothing.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #holds}. Times are in ticks.
 */
@NullMarked
public final class ApplyBehind implements GroupPart {
  private final GroupCore core;
  private final ApplyLag lag;
  private final int electionTicks;
  private final Runnable wakeGroup;

  private @Nullable Poll<byte[]> poll;

  /** The applied index with which this member shows that it keeps up with the leader. */
  private long target;

  /** When the current poll is decided; {@link #NEVER} until the leader has answered. */
  private long decideAt = NEVER;

  private long askAt;
  private volatile boolean isLeaderAhead;

  public ApplyBehind(GroupCore core, ApplyLag lag, int electionTicks, Runnable wakeGroup) {
    this.core = core;
    this.lag = lag;
    this.electionTicks = electionTicks;
    this.wakeGroup = wakeGroup;
  }

  /** Whether this member sends its clients away. For any thread. */
  public boolean holds() {
    return isLeaderAhead && lag.isStalled();
  }

  @Override
  public long dueTick() {
    return lag.isStalled() || isLeaderAhead || poll != null ? EACH_TICK : NEVER;
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    decide(false);
  }

  @Override
  public void onTick(long now) {
    if (!lag.isStalled()) {
      decide(false);
      return;
    }
    Status status = core.status();
    if (status.role() == RoleType.LEADER) {
      wakeGroup.run(); // it can transfer its leadership only while the group is awake
    } else if (mayCompare(status)) {
      compareWithLeader(status, now);
    }
  }

  /** Programs call a member as soon as it has started, and rely on waiting for its replay. */
  private boolean mayCompare(Status status) {
    return lag.hasReplayedOwnLog() && status.membership().contains(status.leader());
  }

  private void compareWithLeader(Status status, long now) {
    if (poll == null) {
      long commit = status.hardState().commit();
      poll = lag.ask(commit);
      // Without writes a blocked member lacks no entry, but it serves no read either.
      target = Math.max(commit, status.appliedIndex() + 1);
    }
    if (now >= decideAt) {
      decide(status.appliedIndex() < target);
    } else if (poll.answers.containsKey(status.leader())) {
      decideAt = Math.min(decideAt, now + electionTicks);
    } else if (poll.age(now) >= lag.stallTicks()) {
      decide(false);
    } else if (now >= askAt) {
      askAt = now + electionTicks / 2;
      poll.ask(status.membership().member(status.leader()).memberId());
    }
  }

  private void decide(boolean isAhead) {
    isLeaderAhead = isAhead;
    decideAt = NEVER;
    if (poll != null) {
      poll.close();
      poll = null;
    }
  }
}
