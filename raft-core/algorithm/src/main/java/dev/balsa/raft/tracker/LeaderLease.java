// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.tracker;

import dev.balsa.raft.lease.LeaseReads;
import dev.balsa.raft.lease.ReadLease;
import dev.balsa.raft.state.StateSink;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One leadership's lease, and its wait for the leases of earlier leaders.
 *
 * <p>A quorum that answers a round of heartbeats had elected no later leader when the round was
 * sent. Every later leader commits nothing for one lease after its election. So for one lease after
 * the round was sent, this leader's commit index is the group's.
 *
 * <p>{@code settings} are those of the latest configuration in the log. Times are readings of the
 * host's clock in nanoseconds. Ticks would not do: they stop in a pause.
 */
@NullMarked
public final class LeaderLease {

  /** Whether the clock has been read during this leadership. */
  private boolean hasClock;

  private long now;
  private boolean isWaiting;
  private long waitEndsAt;

  /** The round that will renew the lease, 0 if none, and a time before it was sent. */
  private long round;

  private long roundSentAt;
  private boolean isGranted;
  private long grantedFrom;

  public LeaderLease(LeaseReads settings) {
    // The latest settings suffice: the leader that appended them had stopped using earlier ones.
    this.isWaiting = settings.isOn();
  }

  public LeaderLease copy() {
    LeaderLease copy = new LeaderLease(LeaseReads.OFF);
    copy.hasClock = hasClock;
    copy.now = now;
    copy.isWaiting = isWaiting;
    copy.waitEndsAt = waitEndsAt;
    copy.round = round;
    copy.roundSentAt = roundSentAt;
    copy.isGranted = isGranted;
    copy.grantedFrom = grantedFrom;
    return copy;
  }

  public void encodeState(StateSink sink) {
    sink.put(hasClock);
    sink.put(now);
    sink.put(isWaiting);
    sink.put(waitEndsAt);
    sink.put(round);
    sink.put(roundSentAt);
    sink.put(isGranted);
    sink.put(grantedFrom);
  }

  /** Whether an earlier leader may still serve reads, which would miss what this one commits. */
  public boolean isWaiting() {
    return isWaiting;
  }

  /** The reading at which the full wait ends. Valid after the first {@link #onClock}. */
  public long waitEnd() {
    return waitEndsAt;
  }

  /** Takes a reading that is later than all inputs so far; returns whether it ends the wait. */
  public boolean onClock(long nowNanos, LeaseReads settings, boolean isReleased) {
    now = nowNanos;
    if (!hasClock) {
      hasClock = true;
      // Not from the last contact with the old leader, which others may have answered for longer.
      waitEndsAt = now + settings.successorWaitNanos();
    }
    boolean ends = isWaiting && (now - waitEndsAt >= 0 || isReleased);
    isWaiting &= !ends;
    return ends;
  }

  /** Whether a new round would renew the lease. One is timed at a time. */
  public boolean wantsRound(LeaseReads settings) {
    return hasClock && round == 0 && settings.isOn();
  }

  /** This round is about to be sent. The leader has committed an entry of its term. */
  public void onRoundStarted(long number, LeaseReads settings) {
    if (wantsRound(settings)) {
      round = number;
      roundSentAt = now;
    }
  }

  /** A quorum has answered all rounds up to this one. */
  public void onConfirmed(long number) {
    if (round != 0 && number >= round) {
      round = 0;
      isGranted = true;
      // Not from now: the answers may have been delayed while a successor was elected.
      grantedFrom = roundSentAt;
    }
  }

  /** The latest lease, which may have ended; null if there is none. */
  public @Nullable ReadLease lease(long commitIndex, LeaseReads settings, LeaseReads committed) {
    // While a change is uncommitted, a successor may wait by the old settings or by the new ones.
    long appended = settings.lengthNanos();

    long nanos = Math.min(appended, committed.lengthNanos());
    return isGranted && nanos > 0 ? new ReadLease(commitIndex, grantedFrom + nanos) : null;
  }
}
