// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.leadership;

import dev.balsa.raft.model.Status;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts how many leaders in a row have left for the same fault, and makes each stay longer than
 * the last. A fault that follows leadership, such as a slow {@code onLeaderReady}, is then waited
 * out. A leader that leaves sends the count to the voters.
 *
 * <p><b>Threads.</b> The loop's alone. Times are in ticks.
 */
@NullMarked
final class FaultStreak {
  /** A streak ends after so many stall times without its fault. */
  private static final int RESET_STALLS = 8;

  /** The waits are 0, 1, 5, 21, 85 and 341 stall times. */
  private static final int MAX_STEPS = 5;

  private record Streak(int length, long seenAt) {}

  private final VoterNotices notices;
  private final long stallTicks;

  /** By the fault's code. */
  private final Map<Byte, Streak> streaks = new TreeMap<>();

  /** This leader's fault, since when it has had it, and how many left for it before. */
  private @Nullable LeaderFault current;

  private long since;
  private int predecessors;

  FaultStreak(VoterNotices notices, long stallTicks, LongSupplier ticks) {
    this.notices = notices;
    this.stallTicks = stallTicks;
    notices.receive(2, (from, notice) -> onNotice(notice, ticks.getAsLong()));
  }

  private void onNotice(ByteBuffer notice, long now) {
    streaks.put(notice.get(), new Streak(notice.get(), now));
    current = null;
  }

  /**
   * Notes that this leader has the fault, and returns whether it has waited long enough. Called
   * twice per election timeout while the fault lasts.
   */
  boolean mayLeave(LeaderFault fault, Status status, long now) {
    int voters = status.membership().voters().size();
    Streak streak = streaks.get(fault.code);
    int length =
        streak == null || now - streak.seenAt > RESET_STALLS * stallTicks ? 0 : streak.length;
    streaks.put(fault.code, new Streak(length, now));
    if (fault != current || streak == null || now - streak.seenAt > stallTicks / 2) {
      current = fault;
      since = now;
      predecessors = length;
    }
    // Only slowness passes by itself. With another fault, each voter gets one prompt try.
    int steps = fault == LeaderFault.SLOW ? predecessors : predecessors - (voters - 2);
    long stalls = (1L << (2 * Math.min(MAX_STEPS, Math.max(0, steps)))) / 3;
    return now - since >= stalls * stallTicks;
  }

  /** This leader has begun a transfer for the fault. Repeated attempts count once. */
  void onLeaving(LeaderFault fault, long now) {
    int length = Math.min(Byte.MAX_VALUE, predecessors + 1);
    streaks.put(fault.code, new Streak(length, now));
    notices.sendToAll(new byte[] {fault.code, (byte) length});
  }
}
