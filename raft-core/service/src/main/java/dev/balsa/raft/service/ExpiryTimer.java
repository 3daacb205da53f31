// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.service;

import dev.balsa.raft.node.RaftNode;
import dev.balsa.raft.spi.MachineControl.CheckedEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Advances the replicated session clock. Once a result has shown the clock's reading, it waits one
 * interval on the host's monotonic clock and proposes a tick. An outage or a clock jump of any
 * length therefore counts as one interval. It stops when the table is empty or the node stops.
 *
 * <p>Each state machine has one, which all clients of that member share. It is not replicated.
 *
 * <p><b>Threads.</b> Any.
 */
@NullMarked
final class ExpiryTimer {
  /** Doubles with each tick, so that a process that restarts often still gets its time counted. */
  private long intervalMillis = 1000;

  private Operation.@Nullable Tick pending;
  private @Nullable CompletableFuture<Void> delay;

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

  /** The clock's reading after an entry, the limits then, and the member's timer. */
  record Reading(ExpiryTimer timer, long nowMillis, SessionLimits limits) {
    /** The longest tick that counts. */
    long maxTickMillis() {
      return limits.tickMillis();
    }
  }

  static <R> void onApplied(RaftNode<Applied<R>> node, Applied<R> applied) {
    if (applied.clock != null) {
      applied.clock.timer().maybeSchedule(node, applied.clock);
    }
  }

  /** Delays the next tick by this time, which it does not count. 0 ends the pause. */
  synchronized void pause(long millis) {
    if (pause == null || pause.millis != millis) {
      pause = millis == 0 ? null : new Pause(millis);
    }
  }

  private <R> void maybeSchedule(RaftNode<Applied<R>> node, Reading clock) {
    Operation.Tick tick;
    CompletableFuture<Void> replaced;
    CompletableFuture<Void> started;
    synchronized (this) {
      if (pending != null && pending.millis() <= clock.maxTickMillis()) {
        return;
      }
      tick = new Operation.Tick(clock.nowMillis(), Math.min(intervalMillis, clock.maxTickMillis()));
      started = node.after(Duration.ofMillis(tick.millis()));
      replaced = delay;
      delay = started;
      pending = tick;
    }
    if (replaced != null) {
      replaced.cancel(false);
    }
    var unused =
        started.whenComplete(
            (none, failure) -> {
              if (failure == null) {
                proposeAfterPause(node, clock, tick);
              } else {
                release(tick);
              }
            });
  }

  private <R> void proposeAfterPause(
      RaftNode<Applied<R>> node, Reading clock, Operation.Tick tick) {
    Pause awaited;
    synchronized (this) {
      awaited = pause;
    }
    if (awaited == null || awaited.isOver) {
      propose(node, clock, tick);
      return;
    }
    var unused =
        node.after(Duration.ofMillis(awaited.millis))
            .whenComplete(
                (none, failure) -> {
                  if (failure == null) {
                    awaited.isOver = true;
                    proposeAfterPause(node, clock, tick);
                  } else {
                    release(tick);
                  }
                });
  }

  private <R> void propose(RaftNode<Applied<R>> node, Reading clock, Operation.Tick tick) {
    synchronized (this) {
      intervalMillis = 2 * tick.millis();
    }
    var unused =
        node.proposeChecked(CheckedEntry.of(Operation.CODEC.encode(tick)))
            .whenComplete(
                (applied, failure) -> {
                  // Only now: a command applied just before the tick shows a reading that is stale.
                  release(tick);
                  if (failure == null) {
                    onApplied(node, applied);
                  } else {
                    maybeSchedule(node, clock); // a stopped node refuses the delay, which ends this
                  }
                });
  }

  private synchronized void release(Operation.Tick tick) {
    if (tick.equals(pending)) {
      pending = null;
      delay = null;
    }
  }
}
