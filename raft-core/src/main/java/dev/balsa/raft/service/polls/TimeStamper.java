// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.message.Message;
import dev.balsa.raft.message.Propose;
import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.Member;
import dev.balsa.raft.model.ProposeResult;
import dev.balsa.raft.model.Refusal;
import dev.balsa.raft.model.RoleType;
import dev.balsa.raft.model.SoftState;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.service.control.TypedControl;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * On the leader, appends a time entry before each batch of commands, at most one per millisecond,
 * and when the state machine's deadline is due. A group with neither gets one only if clocks
 * disagree: see {@link #onStatus}.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
@NullMarked
public final class TimeStamper implements GroupPart {
  /** Forwarded commands beyond this are dropped, as the network might drop them. */
  private static final long MAX_HELD_BYTES = 16 << 20;

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberPolls polls;
  private final TypedControl control;
  private final MemberTime time;
  private final @Nullable LevelRecorder levels;
  private final Runnable wake;
  private final Runnable releaseProposals;

  /** Forwarded commands that wait for the time. Refusing them would be unsafe if one is a copy. */
  private final Queue<Propose> held = new ArrayDeque<>();

  private long heldBytes;
  private boolean holdsOwn;

  /** Null unless this member leads {@link #term}. */
  private @Nullable QuorumClock clock;

  private long term;

  /** The last time entry of the term; index 0 if there is none. */
  private long stampIndex;

  private long stampFloor;
  private long stampTick = -1;

  private long deadlineTick = NEVER;

  /** The elapsed time that this term's entries have recorded, in milliseconds. */
  private long recordedMillis;

  private long announcedTerm;
  private boolean isStampWanted;

  public TimeStamper(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      MemberPolls polls,
      @Nullable LevelRecorder levels,
      Runnable wake,
      Runnable releaseProposals) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.polls = polls;
    this.control = polls.control();
    this.levels = levels;
    this.wake = wake;
    this.releaseProposals = releaseProposals;
    this.time = new MemberTime(context, group, polls);
    polls.time = time::read;
    polls.onQuestion =
        millis -> isStampWanted |= Math.abs(millis - time.read()) > QuorumClock.TOLERANCE;
    core.beforeProposal(this::beforeProposal);
  }

  /** Any command may need a time stamp before it, or set a deadline. */
  @Override
  public boolean hasWork() {
    return true;
  }

  /**
   * Shows each leader this member's time. A member that has just started knows nothing of the idle
   * time before, so if its wall clock is slow it needs a fresh time entry.
   */
  @Override
  public void onStatus(Status status) {
    time.observe();
    if (announcedTerm != status.hardState().term() && status.role() != RoleType.LEADER) {
      Member leader = status.membership().member(status.leader());
      if (leader != null) {
        announcedTerm = status.hardState().term();
        polls.announce(leader.memberId());
      }
    }
  }

  private @Nullable Refusal beforeProposal() {
    Status status = core.status();
    if (status.role() != RoleType.LEADER) {
      return null;
    }
    QuorumClock known = knownTime(status);
    return known == null ? hold(status) : stamp(known);
  }

  /** The proposer keeps commands that are refused for this reason, and tries them again. */
  private Refusal hold(Status status) {
    holdsOwn = true;
    return new Refusal(Refusal.Reason.TRANSFERRING, status.leader());
  }

  @Override
  public boolean intercept(Message message) {
    if (!(message instanceof Propose forwarded) || (held.isEmpty() && prepareAppend())) {
      return false;
    }
    if (heldBytes < MAX_HELD_BYTES) {
      held.add(forwarded);
      heldBytes += Entry.OVERHEAD_BYTES;
      forwarded.payloads().forEach(command -> heldBytes += Entry.OVERHEAD_BYTES + command.length);
    }
    return true;
  }

  /** Returns whether the core may see forwarded commands now. */
  private boolean prepareAppend() {
    Status status = core.status();
    if (status.role() != RoleType.LEADER) {
      return true;
    }
    // Without a time entry they would run at the last term's time, which may be long past.
    QuorumClock known = knownTime(status);
    if (known != null) {
      var _ = stamp(known); // what makes the core refuse it also refuses the commands
    }
    return known != null;
  }

  @Override
  public void beforeTick() {
    if (!held.isEmpty() && prepareAppend()) {
      held.forEach(core::step);
      held.clear();
      heldBytes = 0;
    }
    if (holdsOwn) {
      holdsOwn = false;
      releaseProposals.run();
    }
    deadlineTick =
        control.deadlineMillis() == TypedControl.NO_DEADLINE && !isStampWanted
            ? NEVER
            : checkDeadline(core.status());
  }

  /** Appends a time entry if the deadline has passed. Returns the tick of the next check. */
  private long checkDeadline(Status status) {
    isStampWanted &= status.role() == RoleType.LEADER;
    // Until the last time entry is applied, the machine's time does not match the clock.
    if (status.role() != RoleType.LEADER
        // An old copy of a shard would expire leases that the real shard has renewed.
        || group.health().isUnconfirmed()
        || (term == status.hardState().term() && status.appliedIndex() < stampIndex)) {
      return NEVER;
    }
    QuorumClock known = knownTime(status);
    if (known == null) {
      return EACH_TICK;
    }
    long left =
        control.deadlineMillis() - Math.max(control.nowMillis() + known.elapsed(), known.floor());
    if (isStampWanted) {
      left = 0;
    } else if (time.isWallBehind()) {
      // Slow clocks cannot make up for a restart of a majority. Entries at doubling intervals keep
      // half of each term.
      left = Math.min(left, Math.max(QuorumClock.TOLERANCE, recordedMillis) - known.elapsed());
    }
    // Once per tick, so that a deadline that the machine never clears cannot flood the log.
    if (left <= 0 && stampTick != group.ticks()) {
      wake.run();
      var _ = stamp(known); // if refused, the next tick tries again
    }
    long nanos = TimeUnit.MILLISECONDS.toNanos(Math.min(left, QuorumClock.POLL_INTERVAL));
    return group.ticks() + Math.max(1, nanos / context.options.tick().toNanos());
  }

  @Override
  public long dueTick() {
    return held.isEmpty() ? deadlineTick : EACH_TICK;
  }

  @Override
  public void onSoftState(SoftState before, SoftState now) {
    if (now.role() == RoleType.LEADER) {
      clockOf(core.status());
    } else {
      stop();
    }
  }

  /** The leader's clock; null while it may not stamp. */
  private @Nullable QuorumClock knownTime(Status status) {
    QuorumClock current = clockOf(status);
    return current.update(status) ? current : null;
  }

  private QuorumClock clockOf(Status status) {
    // Time that elapsed before this term may have been counted by another leader.
    if (clock == null || term != status.hardState().term()) {
      stop();
      term = status.hardState().term();
      stampIndex = 0;
      recordedMillis = 0;
      clock = new QuorumClock(context, group, polls, /* warns= */ true);
    }
    return clock;
  }

  private @Nullable Refusal stamp(QuorumClock known) {
    if (control.isTimeSuspended()) {
      isStampWanted = false;
      return null;
    }
    if (stampIndex != 0 && known.elapsed() == 0 && known.floor() <= stampFloor) {
      return null;
    }
    // Otherwise a new group's first onTime would run under the rules of level 0.
    if (levels != null) {
      var _ = levels.appendIfMissing(); // what makes the core refuse it also refuses the time
    }
    boolean isBeforeRaise = control.hasNoTimerYet();
    byte[] entry =
        isBeforeRaise
            ? control.timeEntry(known.elapsed(), known.floor())
            : control.exactTimeEntry(known.elapsed(), known.floor());
    ProposeResult result = core.proposeUnchecked(List.of(entry));
    if (result.isAccepted()) {
      isStampWanted = false;
      recordedMillis += known.elapsed();
      known.onStamped();
      stampIndex = result.first().index();
      // The first command after the raise needs an exact entry, even in the same millisecond.
      stampFloor = isBeforeRaise ? Long.MIN_VALUE : known.floor();
      stampTick = group.ticks();
    }
    return result.refusal();
  }

  @Override
  public void stop() {
    if (clock != null) {
      clock.close();
      clock = null;
    }
  }
}
