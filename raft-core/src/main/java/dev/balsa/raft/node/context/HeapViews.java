// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.context;

import dev.balsa.raft.health.UnencodableState;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.node.sched.HostLogger;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a group's snapshots and state checks take turns. On the heap, each view of the state can be
 * a copy, and the heap is sized for one. The views of a database are not limited.
 *
 * <p>A check waits for a snapshot before its entry is proposed, and a snapshot waits on the loop,
 * so commands never wait. Both waits are bounded.
 *
 * <p>Each waits for at most 60 election timeouts. A snapshot then cancels the hash, and the check
 * starts again. One that is needed for disk space, a repair or a peer's catch-up cancels it at
 * once. If a member stays busy through three retries of a check, the verdict is {@code INCOMPLETE}.
 *
 * <p><b>Threads.</b> Any, but the methods that take the current tick are the loop's.
 */
@NullMarked
public final class HeapViews {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);
  private static final long SLOW_VIEW_MILLIS = 100;

  // In election timeouts.
  private static final int MAX_WAIT_TIMEOUTS = 60;
  private static final int CANCEL_TIMEOUTS = 10;
  private static final int RESERVATION_TIMEOUTS = 2;

  private final HostContext context;
  private final long group;
  private final boolean isOnHeap;
  private final LongSupplier storedBytes;
  private final long electionTicks;

  /** Receives the failure of a state check that could not encode the state. */
  public final Consumer<UnencodableState> onUnencodable;

  // Guarded by this.
  private boolean isSnapshotOpen;
  private boolean hasWarned;

  /** Cancels the check that has a view; null if none has. */
  private @Nullable Runnable cancelCheck;

  private long snapshotBegan;
  private long reservedUntil;

  /** When the waiting snapshot cancels the check; {@code NEVER} if none waits. */
  private long cancelAt = GroupPart.NEVER;

  private boolean isCancelled;

  public HeapViews(
      HostContext context,
      long group,
      boolean isOnHeap,
      LongSupplier storedBytes,
      Consumer<UnencodableState> onUnencodable) {
    this.onUnencodable = onUnencodable;
    this.storedBytes = storedBytes;
    this.context = context;
    this.group = group;
    this.isOnHeap = isOnHeap;
    this.electionTicks = context.options.electionTicks();
  }

  /**
   * Estimates the size of the state. On the heap that comes from the last snapshot, and is for the
   * loop. For a database it reads the disk, and is for a worker.
   */
  public long storedBytes() {
    return storedBytes.getAsLong();
  }

  public boolean isOnHeap() {
    return isOnHeap;
  }

  /**
   * Returns whether a snapshot may take its view. If not, ask again at the next tick.
   *
   * @param isUrgent whether to cancel a check instead of waiting for it
   */
  public synchronized boolean maybeBeginSnapshot(long now, boolean isUrgent) {
    if (!isOnHeap) {
      return true;
    }
    cancelAt = Math.min(cancelAt, isUrgent ? now : now + MAX_WAIT_TIMEOUTS * electionTicks);
    if (now < cancelAt && (cancelCheck != null || isReserved(now))) {
      return false;
    }
    // A view that ignores the cancellation must not keep the log from being compacted for good.
    if (cancelCheck != null && now < cancelAt + CANCEL_TIMEOUTS * electionTicks) {
      if (!isCancelled) {
        isCancelled = true;
        cancelCheck.run();
      }
      return false;
    }
    isSnapshotOpen = true;
    snapshotBegan = now;
    return true;
  }

  /** The snapshot has released its view, or has stopped waiting for one. */
  public synchronized void endSnapshot() {
    isSnapshotOpen = false;
    cancelAt = GroupPart.NEVER;
  }

  /** Whether a check should wait for a snapshot. One that is stuck must not delay all members. */
  public synchronized boolean isSnapshotAwaited(long now) {
    return isSnapshotOpen && now - snapshotBegan < MAX_WAIT_TIMEOUTS * electionTicks;
  }

  /** Gives a check the next turn, or takes that back. It lapses unless it is renewed. */
  public synchronized void setReserved(long now, boolean isReserved) {
    reservedUntil = isReserved ? now + RESERVATION_TIMEOUTS * electionTicks : 0;
  }

  public synchronized boolean isReserved(long now) {
    return now < reservedUntil;
  }

  /**
   * Returns whether a check may take its view.
   *
   * @param cancel leads to {@link #endCheck} soon; it must not block
   */
  public synchronized boolean maybeBeginCheck(Runnable cancel) {
    if (isSnapshotOpen) {
      return false;
    }
    cancelCheck = cancel;
    isCancelled = false;
    return true;
  }

  /** The check has released its view. */
  public synchronized void endCheck() {
    cancelCheck = null;
  }

  /** This method of the state machine has just returned a view. Warns once if it was slow. */
  public void onViewed(String method, long beganNanos) {
    long millis = TimeUnit.NANOSECONDS.toMillis(context.clock.nanoTime() - beganNanos);
    if (isOnHeap && millis > SLOW_VIEW_MILLIS && isFirstWarning()) {
      LOG.warn(
          "member {}: group {}: {} blocked commands for {} ms, which is over {} ms. If it copies a large state, keep that in persistent collections and return them without a copy, or use a database (see docs/3-build/large-states.md). This is logged once",
          MemberId.text(context.identity.member().id()),
          group,
          method,
          millis,
          SLOW_VIEW_MILLIS);
    }
  }

  private synchronized boolean isFirstWarning() {
    boolean isFirst = !hasWarned;
    hasWarned = true;
    return isFirst;
  }
}
