// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The time that a client's read sees: what a time entry would state now, if this member led. That
 * is the replicated time plus what has elapsed here since, and at least what a quorum has reached.
 * The quorum covers the time before this member started, or before it applied the last entry.
 *
 * <p>A member polls the others when it first has a leader, and then only while it serves reads.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #read} and {@link #leadMillis}. Times are in
 * milliseconds.
 */
@NullMarked
public final class ReadClock implements GroupPart {
  /** In election timeouts. A quorum whose clocks disagree takes one. */
  private static final int MAX_WAIT_TIMEOUTS = 2;

  /** The time, and the local clocks at which it was right. */
  private record Sample(long time, ClockReading clocks) {}

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final MemberPolls polls;
  private final MemberTime own;
  private final QuorumClock quorum;
  private volatile @Nullable Sample sample;
  private long sampleTick;
  private boolean hasFloor;
  private boolean isWaiting;
  private long waitEndsAt = NEVER;

  /** For the apply worker. */
  private long lastRead;

  public ReadClock(HostContext context, GroupHandle group, GroupCore core, MemberPolls polls) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.polls = polls;
    this.own = new MemberTime(context, group, polls);
    this.quorum = new QuorumClock(context, group, polls, /* warns= */ false);
    core.beforeRead(this::prepareRead);
  }

  /** The time for a read that runs now; 0 if the group has none. For the apply worker. */
  public long read() {
    Sample last = sample;
    // Only the loop may read its ticks.
    long time = last == null ? 0 : extrapolate(last, last.clocks.tick());
    // A new sample can be slightly earlier. A large step corrects clocks that were wrong.
    if (time > lastRead || lastRead - time > QuorumClock.TOLERANCE) {
      lastRead = time;
    }
    return lastRead;
  }

  /** How far the replicated time is ahead of the wall clock, or 0. For any thread. */
  public long leadMillis() {
    return own.lead();
  }

  private long extrapolate(@Nullable Sample from, long tick) {
    return from == null
        ? 0
        : from.time + ClockReading.take(context, polls, tick).elapsedSince(from.clocks);
  }

  /** Returns whether a linearizable read may go on. */
  private boolean prepareRead() {
    if (!hasFloor || sampleTick != group.ticks()) {
      refresh(core.status());
    }
    return !isWaiting;
  }

  private void refresh(Status status) {
    hasFloor = quorum.update(status);
    sampleTick = group.ticks();
    long time =
        Math.max(own.extrapolated(), hasFloor ? quorum.floor() : extrapolate(sample, sampleTick));
    if (time > 0) {
      sample = new Sample(time, ClockReading.take(context, polls, sampleTick));
    }
    // The wait is bounded, because a member that reaches only the leader must still serve reads.
    long limit = sampleTick + (long) MAX_WAIT_TIMEOUTS * context.options.electionTicks();
    waitEndsAt = hasFloor || status.leader() == 0 ? NEVER : Math.min(waitEndsAt, limit);
    isWaiting = !hasFloor && sampleTick < waitEndsAt && !core.isStateLost();
  }

  /** Any applied command may advance the time that reads see. */
  @Override
  public boolean hasWork() {
    return true;
  }

  @Override
  public void onStatus(Status status) {
    own.observe();
    if (!hasFloor && (status.leader() != 0 || waitEndsAt != NEVER)) {
      refresh(status);
    }
  }

  @Override
  public void beforeTick() {
    if (quorum.hasNewAnswers() || dueTick() == EACH_TICK) {
      refresh(core.status());
    }
  }

  @Override
  public long dueTick() {
    return isWaiting && waitEndsAt != NEVER ? EACH_TICK : NEVER;
  }

  @Override
  public void stop() {
    quorum.close();
  }
}
