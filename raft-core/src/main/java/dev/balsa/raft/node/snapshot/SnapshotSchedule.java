// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.storage.LogBudget;

/**
 * When one group's next snapshot is due: after so many entries or bytes, if they are worth it, when
 * the disk runs out of space, or to retry one that failed.
 *
 * <p>A failed snapshot is retried at least every 60 election timeouts, and at once when a full disk
 * has space again.
 *
 * <p><b>Threads.</b> The loop's alone.
 */
final class SnapshotSchedule {
  /** Why a snapshot is taken. */
  enum Reason {
    ENTRIES("snapshotEvery reached"),
    BYTES("snapshotEveryBytes reached"),
    LOW_SPACE("disk space is low"),
    FULL("storage is full"),
    RETRY("retry after a failure"),
    REQUEST("takeSnapshot() called"),
    REPAIR("it replaces corrupt or missing data"),
    PEER("a follower asked for it");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }
  }

  // To write a large state anew after each little change would take more of the disk and the
  // processor than the changes themselves. So a snapshot waits for a log of at least one in so many
  // of the last one's bytes.
  private static final int LOG_SHARE_BY_ENTRIES = 4;
  private static final int LOG_SHARE_BY_BYTES = 2;
  private static final int LOG_SHARE_ON_LOW_SPACE = 8;

  /** A snapshot of fewer bytes is written without a thought. */
  private static final long SMALL_BYTES = 1 << 20;

  private static final double MIN_GROWTH_RATE = 0.125;

  private final long every;
  private final long everyBytes;
  private final LogBudget budget;
  private final EntrySizes sizes;

  /** Different for each member and group. */
  private final long salt;

  /**
   * The commit index at the start. Nothing is due until the log is replayed that far: on a full
   * disk an earlier snapshot could take the space that the one which frees the log needs.
   */
  private final long replayEnd;

  /** The index of the last one. */
  private long latest;

  private long snapshotBytes;

  /** The applied index at which the next one is due, if it is worth it. */
  private long dueAt;

  private long applied;

  /** Why the next one is due whatever the log's size; null if it is not. */
  private Reason urgent;

  /** One is being taken, or one has failed and its retry is not due yet. */
  private boolean isSuspended;

  /** Apart from {@link #urgent}, whose reason can pass before the store is free. */
  private boolean isRetryDue;

  private boolean isSpaceLow;

  /** The size of the applied entries that no snapshot covers. */
  private long uncovered;

  /** The expected growth of the state per byte of entries: at most 1, and 1 until it is known. */
  private double growthRate = 1;

  /** This group's context of the totals in the budget. */
  private long growth;

  private long compactable;

  SnapshotSchedule(
      HostContext context, LogBudget budget, EntrySizes sizes, Status status, long latest) {
    MemberId self = context.identity.member();
    this.every = context.options.snapshotEvery();
    this.everyBytes = context.options.snapshotEveryBytes();
    this.budget = budget;
    this.sizes = sizes;
    this.salt = self.id() + self.incarnation() + status.group();
    this.replayEnd = status.hardState().commit();
    this.applied = latest;
    onLatest(latest);
  }

  /** Whether snapshots are taken without being asked for. */
  boolean isAutomatic() {
    return every > 0;
  }

  /** The size of the last one. */
  long snapshotBytes() {
    return snapshotBytes;
  }

  /** One was written here at this index, with so many bytes. */
  void onWritten(long index, long bytes) {
    double measured = (double) (bytes - snapshotBytes) / Math.max(1, sizes.between(latest, index));
    growthRate = Math.max(MIN_GROWTH_RATE, Math.min(1, 2 * measured));
    onSize(bytes);
  }

  /** The last one, written here or restored, has so many bytes. */
  void onSize(long bytes) {
    budget.onSnapshotSize(snapshotBytes, bytes);
    snapshotBytes = bytes;
    account();
  }

  /** One is being taken. */
  void onBegun() {
    urgent = null;
    isRetryDue = false;
    isSuspended = true;
    account();
  }

  /** There is one at this index. */
  void onLatest(long index) {
    latest = index;
    urgent = null;
    isRetryDue = false;
    isSuspended = false;
    dueAfter(index);
    account();
  }

  /** The one at this index has failed. */
  void onFailed(long index) {
    dueAfter(index);
  }

  /** The pause after a failure is over. */
  void retry() {
    isSuspended = false;
    isRetryDue = true;
  }

  private void dueAfter(long index) {
    long entries = every - LogBudget.stagger(salt + index, every / 4);
    dueAt = index + Math.min(entries, Long.MAX_VALUE - index);
  }

  void onApplied(long index) {
    applied = index;
    account();
  }

  /** The group has stopped: the others are not to take snapshots on its account. */
  void onStopped() {
    isSuspended = true;
    account();
  }

  /** Takes this stopped group out of the budget's totals. */
  void release() {
    applied = latest;
    onSize(0);
  }

  private void account() {
    long bytes = sizes.between(latest, applied);
    uncovered = bytes;
    // When snapshots fall behind, the past says little, and too low an estimate would let the log
    // take the space without which it can never be compacted.
    long expected = bytes / 2 > everyBytes ? bytes : (long) (bytes * growthRate);
    budget.addGrowth(expected - growth);
    growth = expected;
    long now = isAutomatic() && !isSuspended && isWorth(LOG_SHARE_BY_BYTES) ? bytes : 0;
    budget.addCompactable(now - compactable);
    compactable = now;
  }

  private boolean isWorth(int logShare) {
    return snapshotBytes < SMALL_BYTES || uncovered >= snapshotBytes / logShare;
  }

  /** All groups together have passed {@code snapshotEveryBytes}. */
  void onBudgetExceeded() {
    if (budget.isLarge(compactable)) {
      urgent = Reason.BYTES;
    }
  }

  boolean isSpaceLow() {
    return isSpaceLow;
  }

  void onSpaceLow(boolean low) {
    isSpaceLow = low;
    if (low && uncovered > 0 && isWorth(LOG_SHARE_ON_LOW_SPACE)) {
      urgent = Reason.LOW_SPACE;
    }
  }

  /** On a full disk the next one is due as soon as there is anything new, however little. */
  void onStorageFull(boolean full) {
    if (full) {
      urgent = Reason.FULL;
    } else if (urgent == Reason.FULL) {
      urgent = null;
    }
  }

  /** Why a snapshot is due now; null if none is. */
  Reason due() {
    if (!isAutomatic() || applied < replayEnd) {
      return null;
    }
    if (isRetryDue && !isSuspended) {
      return Reason.RETRY; // Also with nothing new: only a success ends the reported failure.
    }
    if (applied <= latest) {
      return null;
    }
    if (applied >= dueAt && isWorth(LOG_SHARE_BY_ENTRIES)) {
      return Reason.ENTRIES;
    }
    if (isSuspended) {
      return null;
    }
    if (urgent != null) {
      return urgent;
    }
    if (isSpaceLow && uncovered >= SMALL_BYTES && isWorth(LOG_SHARE_ON_LOW_SPACE)) {
      return Reason.LOW_SPACE;
    }
    return budget.isExceeded() && budget.isLarge(compactable) ? Reason.BYTES : null;
  }
}
