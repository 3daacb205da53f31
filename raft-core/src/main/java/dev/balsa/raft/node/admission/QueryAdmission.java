// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.admission;

import dev.balsa.raft.load.Cost;
import dev.balsa.raft.load.Overload;
import dev.balsa.raft.node.NanoClock;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.RefusedException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Admits one replica's queries by the time that they would wait for the state machine: the number
 * that wait, times their mean cost. Time in which the machine does something else does not count,
 * so a migration, a restore or another group on the same thread causes no refusal.
 *
 * <p><b>Threads.</b> {@link #beforeQuery} and {@link #onRan} are for the group's apply tasks, the
 * rest for any thread. A refusal is made on the caller's thread, because the apply worker is what
 * is behind.
 */
@NullMarked
public final class QueryAdmission {
  private static final long UPDATE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final NanoClock clock;
  private final NodeOptions options;

  /** The queries of this member's clients that have not ended. */
  private final AtomicInteger open = new AtomicInteger();

  private volatile long maxOpen = Long.MAX_VALUE;

  // The apply tasks'.
  private final Cost.Cap cap = new Cost.Cap();
  private Cost cost = new Cost();
  private long provenWork;

  /** After a probe: how many of the waiting queries still run, and how many behind them do not. */
  private long kept;

  private long cut;

  // Guarded by this. Only the apply tasks write the last two.
  private final Overload overload;
  private long meanNanos;
  private long estimatedAt;

  public QueryAdmission(NanoClock clock, NodeOptions options) {
    this.clock = clock;
    this.options = options;
    this.overload = new Overload(options.requestTimeout());
    this.estimatedAt = clock.nanoTime();
  }

  /** Why a further query is refused; null if it may be {@linkplain #add added}. */
  public @Nullable RefusedException refusal(LongSupplier leader) {
    if (open.get() < maxOpen) {
      return null;
    }
    long now = clock.nanoTime();
    long wait;
    boolean isSustained;
    synchronized (this) {
      // The estimate is from before an idle time or a stall, and says nothing about this queue.
      if (now - estimatedAt > IDLE_NANOS + 2 * meanNanos) {
        overload.update(0, 0, now);
        if (!overload.isOverloaded()) {
          return null;
        }
      }
      wait = (open.get() + 1) * meanNanos;
      overload.onRefused(wait, now);
      isSustained = overload.isSustained(now);
    }
    return BacklogRefusals.applyBacklog(options, "queries", wait, leader.getAsLong(), isSustained);
  }

  /** Counts a query until {@link #onEnded}. Called before it is submitted. */
  public void add() {
    open.incrementAndGet();
  }

  public void onEnded() {
    open.decrementAndGet();
  }

  /** Throws the refusal if the query is one too many of those that a probe has let in. */
  public void beforeQuery(long now) {
    if (cut > 0 && kept-- <= 0) {
      maybeCutBack(now);
    }
  }

  private synchronized void maybeCutBack(long now) {
    // The rest of that queue may have been cancelled, and this query be a much later one.
    cut = overload.isShortened() && now - estimatedAt <= IDLE_NANOS + 2 * meanNanos ? cut : 0;
    if (cut > 0) {
      long wait = (maxOpen + cut--) * meanNanos;
      throw BacklogRefusals.applyBacklog(options, "queries", wait, 0, overload.isSustained(now));
    }
  }

  public void onRan(long start, long now) {
    long counted = cap.counted(now - start, now);
    cost.add(counted);
    provenWork += counted;
    if (now - estimatedAt < UPDATE_NANOS) {
      return;
    }
    synchronized (this) {
      if (start - estimatedAt > IDLE_NANOS) {
        overload.update(0, 0, now);
      }
      estimatedAt = now;
      int waiting = open.get();
      if (!overload.isOverloaded() && waiting <= 1) {
        cost = new Cost(); // the next queries may be of another kind
        provenWork = 0;
      }
      meanNanos = provenWork >= Cost.PROOF_NANOS ? cost.mean() : 0;
      boolean isOutrun = overload.update(waiting, waiting * meanNanos, now);
      // Two keep the machine busy.
      maxOpen = meanNanos == 0 ? Long.MAX_VALUE : Math.max(2, overload.maxWait(now) / meanNanos);
      if (isOutrun) {
        kept = maxOpen;
        cut = waiting - 1 - maxOpen;
      }
    }
  }
}
