// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.TimeoutNow;
import dev.balsa.raft.model.Membership;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps balancing and priorities from undoing a deliberate leadership transfer. The old leader
 * marks its {@link TimeoutNow}, and the new leader's balancer goes on counting the group for the
 * old one. So it neither moves this group nor moves another in its place.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class LeaderPin implements GroupPart {
  private static final Duration DURATION = Duration.ofMinutes(5);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;

  /** Whether the transfer that this leader has in progress is to be pinned. */
  private boolean pinsTransfer;

  private long formerLeader;
  private long pinnedTerm;
  private Membership configuration = Membership.NONE;
  private long endsAt = NEVER;

  public LeaderPin(HostContext context, GroupHandle group, GroupCore core) {
    this.context = context;
    this.group = group;
    this.core = core;
  }

  /** This leader has begun a transfer. */
  public void onTransfer(boolean isPinned) {
    pinsTransfer = isPinned;
  }

  /** The member that this one's pinned leadership came from; 0 if it has none. */
  long formerLeader() {
    return formerLeader;
  }

  @Override
  public boolean takeOutgoing(Message message) {
    if (pinsTransfer && message instanceof TimeoutNow order) {
      context.transport.send(group.id(), new TimeoutNow(order.route(), order.term(), true));
      return true;
    }
    return false;
  }

  @Override
  public void onMessage(Message message) {
    if (message instanceof TimeoutNow order && order.isPinned() && order.term() >= pinnedTerm) {
      formerLeader = order.from();
      pinnedTerm = order.term() + 1;
      configuration = core.status().membership();
      endsAt = group.ticks() + Math.max(1, DURATION.dividedBy(context.options.tick()));
    }
  }

  @Override
  public void onStatus(Status status) {
    pinsTransfer &= status.transferee() != 0;

    if (status.hardState().term() != pinnedTerm
        || status.role() == RoleType.FOLLOWER
        || hasNewPriority(status.membership())
        || yieldsToPriorities(status.membership())) {
      end();
    }
  }

  /** A priority that is set after the transfer is the later decision. */
  private boolean hasNewPriority(Membership now) {
    if (formerLeader == 0 || now.id().equals(configuration.id())) {
      return false;
    }
    Membership before = configuration;
    configuration = now;
    return now.members().stream()
        .anyMatch(
            each ->
                each.priority()
                    != (before.contains(each.id()) ? before.member(each.id()).priority() : 0));
  }

  /** A leader that transfers in order to be removed, as in a shard's move, chooses no successor. */
  private boolean yieldsToPriorities(Membership now) {
    return formerLeader != 0
        && !now.contains(formerLeader)
        && now.members().stream().anyMatch(each -> each.priority() != 0);
  }

  @Override
  public long dueTick() {
    return endsAt;
  }

  @Override
  public void onTick(long now) {
    if (now >= endsAt) {
      end();
      // The balancer learns of the group with the next status.
      core.invalidateStatus();
    }
  }

  private void end() {
    formerLeader = 0;
    endsAt = NEVER;
  }
}
