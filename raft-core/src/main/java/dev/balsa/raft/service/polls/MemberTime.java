// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service.polls;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time that one member reports: its wall clock or, if that is behind, the replicated time plus
 * what has elapsed here since that last changed. The log of an idle group does not record elapsed
 * time, so slow wall clocks would otherwise lose it with the leader. All times are milliseconds.
 *
 * <p><b>Threads.</b> The loop's, except for {@link #lead}.
 */
@NullMarked
final class MemberTime {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long NO_OFFSET = Long.MIN_VALUE;

  private final HostContext context;
  private final GroupHandle group;
  private final MemberPolls polls;

  /** The replicated time, 0 before the first time entry, and the local clocks when it was seen. */
  private long replicated;

  private ClockReading seenAt;
  private boolean hasWarned;

  /** The replicated time minus the monotonic clock. */
  private volatile long offset = NO_OFFSET;

  MemberTime(HostContext context, GroupHandle group, MemberPolls polls) {
    this.context = context;
    this.group = group;
    this.polls = polls;
    this.seenAt = ClockReading.take(context, polls, 0);
  }

  /** To be called soon after entries are applied. A late call only makes {@link #read} earlier. */
  void observe() {
    long applied = polls.control().nowMillis();
    if (applied != replicated) {
      replicated = applied;
      seenAt = readClocks();
      offset = applied == 0 ? NO_OFFSET : applied - seenAt.monotonic();
    }
  }

  /** How far the replicated time is ahead of the wall clock, or 0. For any thread. */
  long lead() {
    long known = offset;
    return known == NO_OFFSET
        ? 0
        : Math.max(0, known + polls.monotonicMillis() - context.clock.epochMillis());
  }

  long read() {
    long now = context.clock.epochMillis();
    return now + lagOf(now);
  }

  boolean isWallBehind() {
    return lagOf(context.clock.epochMillis()) > 0;
  }

  /** The replicated time plus what has elapsed here since it changed; 0 if there is none. */
  long extrapolated() {
    observe();
    return replicated == 0 ? 0 : replicated + readClocks().elapsedSince(seenAt);
  }

  private ClockReading readClocks() {
    return ClockReading.take(context, polls, group.ticks());
  }

  private long lagOf(long now) {
    long extrapolated = extrapolated();
    long lag = extrapolated == 0 ? 0 : extrapolated - now;
    if (lag > QuorumClock.WARN_ABOVE && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "group {}: the wall clock of member {} is {} s behind the replicated time (limit {} s); synchronize the clocks",
          group.id(),
          MemberId.text(context.identity.member().id()),
          lag / 1000,
          QuorumClock.WARN_ABOVE / 1000);
    }
    return lag > QuorumClock.TOLERANCE ? lag : 0;
  }
}
