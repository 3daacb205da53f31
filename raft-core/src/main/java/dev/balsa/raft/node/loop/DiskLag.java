// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.AppendEntries;
import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.ReadIndexResponse;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.ReplicaCondition.Limit;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when {@link Limit#DISK_BEHIND} holds, and then sends the waiting clients away.
 *
 * <p>A full disk is not enough: equal disks fill together, and such a group must stay readable. The
 * leader must also have committed an entry that this member cannot store. Heartbeats do not show
 * that, because their commit index is capped at the follower's log, so the member asks for a read
 * index. With a healthy disk it sends nothing.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #isBehind}. Times are in ticks.
 */
@NullMarked
final class DiskLag implements GroupPart {
  /** A full disk still takes a new leader's first entry, which may be in flight. */
  private static final int GRACE_TICKS = 3;

  private final GroupHandle group;
  private final GroupClients<?> clients;
  private final int probeTicks;

  /** The leader that this member follows with a full or stalled disk; otherwise 0. */
  private long leader;

  /** The highest index that is committed and durable here. */
  private long stored;

  /** The highest commit index that this leader has reported. */
  private long leaderCommit;

  private long probeAt = NEVER;
  private long shedAt = NEVER;
  private volatile boolean isBehind;

  DiskLag(GroupHandle group, GroupClients<?> clients, int electionTicks) {
    this.group = group;
    this.clients = clients;
    this.probeTicks = Math.max(1, electionTicks / 2);
  }

  boolean isBehind() {
    return isBehind;
  }

  @Override
  public boolean hasWork() {
    return leader != 0;
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    follow(0);
  }

  @Override
  public void onStatus(Status status) {
    boolean cannotWrite = status.storageFull() || status.diskStalled();
    follow(cannotWrite && status.role() != RoleType.LEADER ? status.leader() : 0);
    stored = Math.min(status.hardState().commit(), status.durableIndex());
    if (leader != 0 && stored >= leaderCommit) {
      clear();
    }
  }

  private void follow(long next) {
    if (next != leader) {
      leader = next;
      leaderCommit = 0;
      probeAt = next == 0 ? NEVER : group.ticks() + 1;
      clear();
    }
  }

  private void clear() {
    shedAt = NEVER;
    isBehind = false;
  }

  @Override
  public void onMessage(Message message) {
    if (message.from() != leader) {
      return;
    }
    if (message instanceof AppendEntries append) {
      onLeaderCommit(append.commit());
    } else if (message instanceof ReadIndexResponse answer && answer.refusal() == null) {
      onLeaderCommit(answer.index());
    }
  }

  private void onLeaderCommit(long index) {
    leaderCommit = Math.max(leaderCommit, index);
    if (leaderCommit > stored && !isBehind) {
      shedAt = Math.min(shedAt, group.ticks() + GRACE_TICKS);
    }
  }

  @Override
  public long dueTick() {
    return Math.min(probeAt, shedAt);
  }

  @Override
  public void onTick(long now) {
    if (now >= shedAt) {
      shedAt = NEVER;
      isBehind = true;
      clients.shed(Objects.requireNonNull(group.health().refusal(Limit.DISK_BEHIND, leader)));
    }
    if (now >= probeAt) {
      probeAt = now + probeTicks;
      clients.probe();
    }
  }
}
