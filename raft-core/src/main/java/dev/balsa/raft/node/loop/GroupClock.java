// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.loop;

import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.peers.GroupSleep;

/**
 * One group's time, in ticks. A group to which nothing happens is not told of each tick: it is told
 * of all that have passed when something does, or when it is due.
 *
 * <p><b>Threads.</b> The loop's alone.
 *
 * <p>Invariant: at no tick up to {@code toldOf} was the core due and not told.
 */
final class GroupClock implements GroupSleep.Clock {
  private final HostContext context;
  private final HostLoop loop;
  private final GroupCore core;
  private long toldOf;

  /** Whether the last tick did not count. */
  private boolean hasDropped;

  /** While the group sleeps its core gets no ticks and is never due. */
  private boolean isPaused;

  GroupClock(HostContext context, HostLoop loop, GroupCore core) {
    this.context = context;
    this.loop = loop;
    this.core = core;
  }

  /** The loop has taken the group: its time counts from here. */
  void start() {
    toldOf = loop.ticks();
  }

  /** Something happens in this turn: the core hears of the ticks that passed before it. */
  void catchUp() {
    tellOf(loop.ticksBefore());
  }

  @Override
  public void pause() {
    isPaused = true;
  }

  @Override
  public void resume(long since) {
    isPaused = false;
    toldOf = Math.max(toldOf, Math.min(since, loop.ticksBefore()));
  }

  private void tellOf(long tick) {
    if (toldOf < tick && !isPaused) {
      core.tick(context.clock.nanoTime(), (int) Math.min(tick - toldOf, Integer.MAX_VALUE));
      context.metrics.coreTicks.add(1);
      toldOf = tick;
      hasDropped = false;
    }
  }

  /** The tick at which the core has to be told, if nothing happens until then. */
  long dueTick() {
    return isPaused ? Long.MAX_VALUE : toldOf + core.ticksUntilDue();
  }

  /** Whether the core has to be told now. Most turns have no tick, and need not ask it. */
  boolean isDue() {
    return toldOf < loop.ticks() && dueTick() <= loop.ticks();
  }

  /** The core hears of this turn's tick, too. */
  void tellAll() {
    tellOf(loop.ticks());
  }

  /**
   * Messages still wait, and one that the core has not seen must not be taken for one that was
   * never sent: this turn's tick does not count. Unless the last one did not either, for time must
   * not stand still under a flood.
   */
  boolean maybeDropTick() {
    if (hasDropped || toldOf == loop.ticks()) {
      return false;
    }
    hasDropped = true;
    toldOf = loop.ticks();
    return true;
  }
}
