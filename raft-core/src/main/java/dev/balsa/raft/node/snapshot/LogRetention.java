// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.NodeOptions;
import dev.balsa.raft.node.storage.LogBudget;
import dev.balsa.raft.spi.LogEngine;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which entries below its snapshot one group keeps.
 *
 * <p>Trailing entries stay for members that lag a little. A leader also keeps what live followers
 * need that lag more or are fetching a snapshot: otherwise each would need the next snapshot as
 * soon as it has this one. That is bounded by bytes alone.
 *
 * <p><b>Threads.</b> The loop's alone, except for {@link #recover}.
 */
@NullMarked
final class LogRetention {
  /**
   * How many times the state's size is kept for a follower that catches up from a snapshot. If its
   * link is faster than the writes, less than the state's size is written during the transfer. But
   * a small entry counts up to 3.5 times its size on the wire, and the log may already have grown
   * by half a state since the snapshot.
   */
  private static final int STATES_PER_TRANSFER = 4;

  /** Options are capped at this, so that sums of them do not overflow. */
  private static final long UNLIMITED = Long.MAX_VALUE / 16;

  /** How many trailing entries to keep. */
  enum Trailing {
    /** As many as the other groups leave space for. */
    ALL,
    /** This group's equal share. */
    SHARE,
    /** None, because the disk is nearly full. */
    NONE
  }

  private final NodeOptions options;
  private final LogBudget budget;
  private final EntrySizes sizes;

  /** The limit of all groups together for what followers need, in bytes. */
  private final long followerPool;

  private final CatchUps catchUps;

  /** The size of the snapshot or checkpoint that followers fetch. */
  private final LongSupplier transferBytes;

  private long retainedBytes;

  LogRetention(
      NodeOptions options,
      LogBudget budget,
      EntrySizes sizes,
      CatchUps catchUps,
      LongSupplier transferBytes) {
    this.catchUps = catchUps;
    this.transferBytes = transferBytes;
    this.options = options;
    this.budget = budget;
    this.sizes = sizes;
    this.followerPool =
        finite(options.snapshotEveryBytes(), NodeOptions.DEFAULTS.snapshotEveryBytes())
            + finite(options.trailingBytes(), NodeOptions.DEFAULTS.trailingBytes());
  }

  /** A program that compacts by count alone must not let one follower fill the leader's disk. */
  private static long finite(long option, long otherwise) {
    return option < UNLIMITED ? option : otherwise;
  }

  private static long capped(long option) {
    return Math.min(option, UNLIMITED);
  }

  /**
   * Finds the sizes of the entries that were retained before this start. It goes no further back
   * than may be retained; the next compaction drops what is older.
   *
   * @return whether the log retains more than it may
   */
  boolean recover(LogEngine storage, Status status, long snapshotBytes) {
    long limit =
        Math.max(followerLimit(snapshotBytes), budget.retainable(options.trailingBytes(), 0));
    ArrayDeque<Integer> found = new ArrayDeque<>();
    long total = 0;
    long index = status.snapshotIndex();
    while (index >= status.firstIndex() && total <= limit) {
      int bytes = sizeOf(storage, status.group(), index);
      if (bytes < 0) {
        break;
      }
      found.push(bytes);
      total += bytes;
      index--;
    }
    sizes.reset(index);
    found.forEach(sizes::add);
    // A durable state machine resumes above the snapshot; these will not be committed again.
    for (long next = status.snapshotIndex() + 1; next <= status.appliedIndex(); next++) {
      sizes.add(Math.max(0, sizeOf(storage, status.group(), next)));
    }
    setRetained(total);
    return total > limit;
  }

  private static int sizeOf(LogEngine storage, long group, long index) {
    try {
      return storage.entryBytes(group, index);
    } catch (IOException e) {
      // The snapshot covers this entry, so the group can start without it.
      return -1;
    }
  }

  private long followerLimit(long snapshotBytes) {
    // Up to the size of the snapshot, entries are the cheaper way to catch up.
    return Math.max(snapshotBytes, budget.retainable(followerPool, retainedBytes));
  }

  private long transferLimit() {
    return budget.retainable(followerPool, retainedBytes)
        + STATES_PER_TRANSFER * capped(transferBytes.getAsLong());
  }

  /** The first index to keep below a snapshot at this index, which has so many bytes. */
  long firstIndexToKeep(Status status, long snapshotIndex, long snapshotBytes, Trailing trailing) {
    long trailingBytes =
        switch (trailing) {
          case ALL -> budget.retainable(options.trailingBytes(), retainedBytes);
          case SHARE -> budget.share(options.trailingBytes());
          case NONE -> 0;
        };
    long entries = trailing == Trailing.NONE ? 0 : capped(options.trailingEntries());
    long first = firstWithin(snapshotIndex, entries, trailingBytes);
    catchUps.onStatus(status);
    for (Status.PeerProgress peer : status.progress()) {
      long fetched = catchUps.snapshotOf(peer.id());
      if (peer.active() || fetched > 0) {
        // The next append names the term of that entry. Keeping it makes its term survive a
        // restart; the snapshot has the term of its own index.
        long held = Math.max(peer.match(), fetched);
        long needed = held < snapshotIndex ? held : snapshotIndex + 1;
        long limit =
            fetched > 0 && trailing != Trailing.NONE
                ? transferLimit()
                : followerLimit(snapshotBytes);
        first = Math.min(first, Math.max(needed, sizes.firstWithin(snapshotIndex, limit)));
      }
    }
    return Math.max(status.firstIndex(), first);
  }

  private long firstWithin(long snapshotIndex, long entries, long bytes) {
    return Math.max(snapshotIndex + 1 - entries, sizes.firstWithin(snapshotIndex, bytes));
  }

  /** Whether this group retains more than an equal share of the trailing bytes. */
  boolean exceedsShare() {
    return retainedBytes > budget.share(options.trailingBytes());
  }

  /** The log begins at {@code first} now, below a snapshot at this index. */
  void onCompacted(long snapshotIndex, long first) {
    sizes.dropBelow(first);
    setRetained(sizes.between(first - 1, snapshotIndex));
  }

  /** A fetched snapshot at this index replaces the state. */
  void onRestoring(long snapshotIndex) {
    sizes.reset(snapshotIndex);
    setRetained(0);
  }

  void release() {
    setRetained(0);
  }

  private void setRetained(long bytes) {
    budget.addRetained(bytes - retainedBytes);
    retainedBytes = bytes;
  }
}
