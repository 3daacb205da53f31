// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.node.impl.RunningNode;
import dev.balsa.raft.node.machine.CheckedEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Advances the replicated session clock. Once a result has shown the clock's reading, it waits one
 * interval on the host's monotonic clock and proposes a tick. An outage or a clock jump of any
 * length therefore counts as one interval. It stops when the table is empty or the node stops.
 *
 * <p>With many keys, it also ticks within the interval, as {@link TickBudget} asks. Each such tick
 * states the time since the interval's start, so their round trips do not slow the clock.
 *
 * <p>Each state machine has one, which all clients of that member share. It is not replicated.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class ExpiryTimer {
  /** The latest one, which the table writes; null while that is empty. */
  volatile @Nullable Reading reading;

  /** Doubles each time, so that a process that restarts often still gets its time counted. */
  private long intervalMillis = 1000;

  private @Nullable Interval interval;
  private @Nullable CompletableFuture<Void> delay;

  /** The reading for which the delay was chosen; null if the next result should choose again. */
  private @Nullable Reading planned;

  /** From the end of the delay until the tick's outcome. */
  private boolean isTicking;

  /** What a tick has to wait for in addition; null if nothing. */
  private @Nullable Pause pause;

  /** Compared by identity, so that a wait for one pause does not count for a later one. */
  private static final class Pause {
    final long millis;
    volatile boolean isOver;

    Pause(long millis) {
      this.millis = millis;
    }
  }

  /** The session clock had reached {@code from} when the host's clock read {@code startNanos}. */
  private record Interval(long from, long millis, long startNanos) {
    long end() {
      return from + millis;
    }

    /** The highest time that a tick may state by now. */
    long reached(RaftNode<?> node) {
      long elapsed =
          TimeUnit.NANOSECONDS.toMillis(RunningNode.of(node).clock().nanoTime() - startNanos);
      return from + Math.min(millis, elapsed);
    }

    /** False once it is over, another member is ahead of it, or the table has been replaced. */
    boolean canAdvance(Reading clock, RaftNode<?> node) {
      long now = clock.nowMillis();
      return millis <= clock.maxTickMillis() && from <= now && now < end() && now <= reached(node);
    }
  }

  /**
   * The clock's reading after an entry, the limits then, and the member's timer.
   *
   * @param stopMillis the time that the next tick should not pass
   * @param lastKeyMillis the time of the newest keys that the next tick should expire
   * @param wantsTick whether that tick should come at once
   */
  record Reading(
      ExpiryTimer timer,
      long nowMillis,
      SessionLimits limits,
      long stopMillis,
      long lastKeyMillis,
      boolean wantsTick) {
    /** The longest tick that counts. */
    long maxTickMillis() {
      return limits.tickMillis();
    }
  }

  /** How long the session clock needs to reach this time, if the group keeps a leader. */
  synchronized long millisUntil(long millis, RaftNode<?> node) {
    Reading clock = reading;
    if (clock == null) {
      return 0;
    }
    return interval != null && interval.canAdvance(clock, node)
        ? millis - interval.reached(node)
        : millis - clock.nowMillis();
  }

  /** Delays the next tick by this time, which it does not count. 0 ends the pause. */
  synchronized void pause(long millis) {
    if (pause == null || pause.millis != millis) {
      pause = millis == 0 ? null : new Pause(millis);
    }
  }

  void maybeSchedule(RaftNode<?> node, boolean hasFailed) {
    CompletableFuture<Void> replaced;
    CompletableFuture<Void> started;
    synchronized (this) {
      Reading clock = reading;
      if (clock == null || isTicking || clock.equals(planned)) {
        return;
      }
      if (interval == null || !interval.canAdvance(clock, node)) {
        long millis = Math.min(intervalMillis, clock.maxTickMillis());
        interval = new Interval(clock.nowMillis(), millis, RunningNode.of(node).clock().nanoTime());
      }
      long wanted = clock.wantsTick() ? clock.nowMillis() + 1 : clock.stopMillis();
      // Without a leader, short ticks would fail in a busy loop. They resume with the next result.
      long due = hasFailed ? interval.end() : Math.min(interval.end(), wanted);
      planned = hasFailed ? null : clock;
      started = RunningNode.of(node).afterInternal(Duration.ofMillis(due - interval.reached(node)));
      replaced = delay;
      delay = started;
    }
    if (replaced != null) {
      replaced.cancel(false);
    }
    var _ = started.whenComplete((none, failure) -> onDelayEnded(node, started, failure));
  }

  @SuppressWarnings("ReferenceEquality") // futures have no other equality
  private void onDelayEnded(
      RaftNode<?> node, CompletableFuture<Void> ended, @Nullable Throwable failure) {
    synchronized (this) {
      if (ended != delay) {
        return;
      }
      isTicking = true;
    }
    if (failure == null) {
      proposeAfterPause(node);
    } else {
      release(/* hasFailed= */ true);
    }
  }

  private void proposeAfterPause(RaftNode<?> node) {
    Pause awaited;
    synchronized (this) {
      awaited = pause;
    }
    if (awaited == null || awaited.isOver) {
      propose(node);
      return;
    }
    var _ =
        RunningNode.of(node)
            .afterInternal(Duration.ofMillis(awaited.millis))
            .whenComplete(
                (none, failure) -> {
                  if (failure == null) {
                    awaited.isOver = true;
                    proposeAfterPause(node);
                  } else {
                    release(/* hasFailed= */ true);
                  }
                });
  }

  private void propose(RaftNode<?> node) {
    Operation.Tick tick = nextTick(node);
    CompletableFuture<?> outcome =
        tick == null
            ? CompletableFuture.completedFuture(null)
            : RunningNode.of(node).proposeChecked(CheckedEntry.of(Operation.CODEC.encode(tick)));
    var _ =
        outcome.whenComplete(
            (applied, failure) -> {
              release(failure != null);
              maybeSchedule(node, failure != null); // a stopped node refuses, which ends this
            });
  }

  /** Null if a tick would have no effect. */
  private synchronized Operation.@Nullable Tick nextTick(RaftNode<?> node) {
    Reading clock = reading;
    if (clock == null || interval == null) {
      return null;
    }
    intervalMillis = 2 * interval.millis();
    long target = Math.min(interval.reached(node), clock.stopMillis());
    return target > Math.max(interval.from(), clock.nowMillis())
        ? new Operation.Tick(interval.from(), target - interval.from(), clock.lastKeyMillis())
        : null;
  }

  private synchronized void release(boolean hasFailed) {
    isTicking = false;
    planned = null;
    delay = null;
    if (hasFailed || reading == null) {
      interval = null;
    }
  }
}
