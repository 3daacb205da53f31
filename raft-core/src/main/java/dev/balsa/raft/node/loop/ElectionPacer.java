// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.RequestVote;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.GroupTask;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Limits how many of a loop's groups hold their first election at once.
 *
 * <p>Hosts may have far more groups than they can keep awake. If all start together, heartbeats and
 * votes queue for longer than an election timeout, so that groups neither keep a leader nor fall
 * asleep. A group therefore needs a slot to run its clock until it first knows a leader. A fast
 * election frees the slot at once and adds one. One that is much slower than the fastest indicates
 * congestion: it removes slots, and keeps its own until the group has had time to fall asleep. A
 * group without a slot still votes and follows.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class ElectionPacer {
  private static final int MIN_SLOTS = 32;
  private static final int FIRST_SLOTS = 128;
  private static final int MAX_SLOTS = 192;

  /** For how many election timeouts a group may keep its slot while others wait. */
  private static final int SLOT_TIMEOUTS = 3;

  private static final long NEVER = Long.MAX_VALUE;

  private final int electionTicks;

  /** Both oldest first. */
  private final Set<Ticket> admitted = new LinkedHashSet<>();

  private final Set<Ticket> waiting = new LinkedHashSet<>();

  private int slots = FIRST_SLOTS;

  /** The duration of the fastest election so far, which a slow disk or network raises. */
  private long fastest = NEVER;

  ElectionPacer(int electionTicks) {
    this.electionTicks = electionTicks;
  }

  /** Whether {@link #onTick} has nothing to do. */
  boolean isIdle() {
    return waiting.isEmpty();
  }

  void onTick(long now) {
    for (int left = waiting.size(); left > 0; left--) {
      while (admitted.size() >= slots) {
        if (!maybeFreeSlot(now)) {
          return;
        }
      }
      Ticket next = waiting.iterator().next();
      waiting.remove(next);
      next.admit();
      GroupTask.of(next.group, next::resume).run();
    }
  }

  private boolean maybeFreeSlot(long now) {
    Ticket oldest = admitted.iterator().next();
    if (now - oldest.admittedAt < (long) SLOT_TIMEOUTS * electionTicks) {
      return false;
    }
    admitted.remove(oldest);
    if (oldest.isPaced) {
      // Its peers may be down. Left running, all groups would campaign together when they return.
      GroupTask.of(oldest.group, oldest::pause).run();
    }
    return true;
  }

  /** One group's place in the queue. */
  final class Ticket implements GroupPart {
    private final GroupHandle group;
    private final GroupCore core;
    private final GroupClock clock;
    private final GroupStatus groupStatus;

    /** From the start until it knows a leader, or must not wait any longer. */
    private boolean isPaced;

    private boolean hasLeader;
    private boolean isPeerCampaigning;
    private long admittedAt;
    private long campaignedAt = NEVER;

    Ticket(GroupHandle group, GroupCore core, GroupClock clock, GroupStatus groupStatus) {
      this.group = group;
      this.core = core;
      this.clock = clock;
      this.groupStatus = groupStatus;
    }

    /** Lets the group campaign soon, or queues it. Pacing helps only groups that can sleep. */
    void start(boolean canSleep) {
      Status status = core.status();
      isPaced =
          canSleep
              && status.membership().isVoter(status.self().id())
              && status.membership().voters().size() > 1;
      if (isPaced && (admitted.size() >= slots || !waiting.isEmpty())) {
        pause();
        return;
      }
      if (isPaced) {
        admit();
      }
      core.hastenElection();
    }

    private void admit() {
      admitted.add(this);
      admittedAt = group.ticks();
      campaignedAt = NEVER;
    }

    private void pause() {
      isPeerCampaigning = false;
      clock.pause();
      groupStatus.onElectionDeferred();
      waiting.add(this);
    }

    private void resume() {
      clock.resume(group.ticks());
      group.touch();
      if (!isPeerCampaigning && core.status().leader() == 0) {
        core.hastenElection();
      }
    }

    /** A client waits for the group: it runs from now on, with or without a slot. */
    void bypass() {
      if (isPaced) {
        isPaced = false;
        groupStatus.onPacingEnded();
        if (waiting.remove(this)) {
          resume();
        }
      }
    }

    @Override
    public void onMessage(Message message) {
      if (!isPaced || !(message instanceof RequestVote request)) {
        return;
      }
      isPeerCampaigning = request.lastLog().isAtLeast(core.status().last());
      if (!isPeerCampaigning) {
        // The candidate may have a client, and this replica may be the only one that can win.
        bypass();
      }
    }

    @Override
    public void onSoftState(SoftState before, SoftState state) {
      if (state.leader() == 0) {
        if (state.role() != RoleType.FOLLOWER) {
          campaignedAt = Math.min(campaignedAt, group.ticks());
        }
        return;
      }
      bypass();
      if (admitted.contains(this) && !hasLeader) {
        onElected();
      }
      hasLeader = true;
    }

    private void onElected() {
      if (campaignedAt == NEVER) {
        admitted.remove(this);
        return;
      }
      long duration = group.ticks() - campaignedAt;
      fastest = Math.min(fastest, duration);
      if (duration - fastest <= Math.max(1, Math.max(fastest / 2, electionTicks / 10))) {
        admitted.remove(this);
        slots = Math.min(MAX_SLOTS, slots + 1);
      } else {
        slots = Math.max(MIN_SLOTS, slots - 2);
      }
    }

    @Override
    public void stop() {
      admitted.remove(this);
      waiting.remove(this);
    }
  }
}
