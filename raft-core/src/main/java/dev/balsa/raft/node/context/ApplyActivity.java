// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.ApplyProgress;
import dev.balsa.raft.node.sched.ApplySteps;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * When a group's state machine last began or finished a command or a query. A thread's state cannot
 * show that: a busy loop may never end, and a sleeping command may be one of many.
 *
 * <p><b>Threads.</b> The group's apply tasks write, unless a method says otherwise.
 */
@NullMarked
public final class ApplyActivity {
  private static final long BLOCKED_NANOS = Duration.ofMinutes(1).toNanos();

  private final HostContext context;
  private final AtomicLong steppedNanos;
  private volatile boolean isInside;
  private volatile boolean isReplaying;

  ApplyActivity(HostContext context) {
    this.context = context;
    this.steppedNanos = new AtomicLong(context.clock.nanoTime());
  }

  /**
   * The machine is called.
   *
   * @param reportsSteps whether {@link #step} follows each command or query of this call
   */
  public void enter(long nowNanos, boolean reportsSteps) {
    step(nowNanos);
    isInside = reportsSteps;
  }

  public void step(long nowNanos) {
    steppedNanos.setRelease(nowNanos);
    ApplySteps.advance();
  }

  public void leave() {
    step(context.clock.nanoTime());
    isInside = false;
  }

  /** Called by the loop while the replica is stalled. */
  public void setReplaying(boolean isReplaying) {
    this.isReplaying = isReplaying;
  }

  /** Whether a stalled replica replays, and advances. For any thread. */
  public boolean isReplayAdvancing() {
    long stillNanos = context.clock.nanoTime() - steppedNanos.get();
    return isReplaying && stillNanos < context.options.requestTimeout().toNanos();
  }

  /** For any thread. In a replica that is not stalled, only {@code BLOCKED} means anything. */
  public ApplyProgress progress() {
    boolean wasInside = isInside; // first, or the time could be that of an earlier call
    long stillNanos = context.clock.nanoTime() - steppedNanos.get();
    if (context.migrationPause.isActive()) {
      return ApplyProgress.CATCHING_UP;
    } else if (stillNanos >= BLOCKED_NANOS) {
      return wasInside ? ApplyProgress.BLOCKED : ApplyProgress.STOPPED;
    } else if (stillNanos >= context.options.requestTimeout().toNanos()) {
      return ApplyProgress.PAUSED;
    }
    return isReplaying ? ApplyProgress.CATCHING_UP : ApplyProgress.ADVANCING;
  }
}
