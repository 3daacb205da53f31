// SPDX-License-Identifier: Apache-2.0
package dev.balsa.raft.node.snapshot;

import dev.balsa.raft.model.Entry;
import dev.balsa.raft.model.MemberId;
import dev.balsa.raft.model.SnapshotMetadata;
import dev.balsa.raft.model.Status;
import dev.balsa.raft.node.context.GroupCore;
import dev.balsa.raft.node.context.GroupHandle;
import dev.balsa.raft.node.context.GroupPart;
import dev.balsa.raft.node.context.HostContext;
import dev.balsa.raft.node.sched.HostLogger;
import dev.balsa.raft.node.snapshot.LogRetention.Trailing;
import dev.balsa.raft.node.snapshot.SnapshotSchedule.Reason;
import dev.balsa.raft.node.storage.LogBudget;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts one group's log below its snapshot, as far as {@link LogRetention} allows.
 *
 * <p><b>Threads.</b> The one that starts the group, then the loop's alone.
 */
@NullMarked
public final class LogTrimmer implements GroupPart {
  private static final Logger LOG = LoggerFactory.getLogger(HostLogger.NAME);

  private final HostContext context;
  private final GroupHandle group;
  private final GroupCore core;
  private final SnapshotCleaner cleaner;
  private final EntrySizes sizes = new EntrySizes();
  private final LogRetention retention;
  private final CatchUps catchUps;
  private final LongSupplier stateBytes;
  private final BooleanSupplier isSnapshotComing;
  private final BooleanSupplier isSnapshotUnusable;

  private boolean isFull;
  private boolean isSpaceLow;

  /** The log was found to retain too much at the start. */
  private boolean isTrimDue;

  /**
   * Reads the sizes of the retained entries.
   *
   * @param stateBytes what a follower has to fetch if the entries that it needs are dropped
   * @param transferBytes what the followers that are catching up have to fetch, or have fetched
   * @param isSnapshotComing whether a snapshot is being taken, and the last one did not fail
   * @param isSnapshotUnusable whether the current snapshot is known to be corrupt or missing
   */
  LogTrimmer(
      HostContext context,
      GroupHandle group,
      GroupCore core,
      LogBudget budget,
      SnapshotCleaner cleaner,
      long snapshotBytes,
      LongSupplier stateBytes,
      LongSupplier transferBytes,
      BooleanSupplier isSnapshotComing,
      BooleanSupplier isSnapshotUnusable) {
    this.context = context;
    this.group = group;
    this.core = core;
    this.cleaner = cleaner;
    this.stateBytes = stateBytes;
    this.isSnapshotComing = isSnapshotComing;
    this.isSnapshotUnusable = isSnapshotUnusable;
    this.catchUps = new CatchUps(context, group, core, budget);
    this.retention = new LogRetention(context.options, budget, sizes, catchUps, transferBytes);
    this.isTrimDue = retention.recover(context.storage, core.status(), snapshotBytes);
  }

  /** For any thread. */
  public CatchUps catchUps() {
    return catchUps;
  }

  EntrySizes sizes() {
    return sizes;
  }

  /** These entries are on their way to the state machine. */
  public void onCommitted(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      sizes.add(entries.get(i).bytes());
    }
  }

  /** A fetched snapshot at this index replaces the state. */
  void onRestoring(long index) {
    retention.onRestoring(index);
  }

  void setFull(boolean full) {
    isFull = full;
  }

  void setSpaceLow(boolean low) {
    isSpaceLow = low;
  }

  @Override
  public long dueTick() {
    return isTrimDue ? 0 : NEVER;
  }

  @Override
  public void onTick(long now) {
    if (isTrimDue) {
      isTrimDue = false;
      trim();
    }
  }

  /** Makes the log begin with this new snapshot; returns false if it has a newer one by now. */
  boolean compactTo(SnapshotMetadata snapshot, long bytes, Reason reason) {
    Status status = core.status();
    long first =
        retention.firstIndexToKeep(status, snapshot.index(), stateBytes.getAsLong(), trailing());
    long droppedBytes = sizes.between(status.firstIndex() - 1, first - 1);
    boolean isCompacted = compact(snapshot, first);
    if (isCompacted && LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: took a snapshot at index {}, term {}, {} bytes ({}); compacted {} entries, {} bytes; the log starts at index {}",
          member(),
          group.id(),
          snapshot.index(),
          snapshot.id().term(),
          bytes,
          reason,
          first - status.firstIndex(),
          droppedBytes,
          first);
    }
    return isCompacted;
  }

  /** Drops the entries below the current snapshot that need not be kept any more. */
  void trim() {
    trimKeeping(trailing());
  }

  /** What this group keeps beyond its share goes to the groups that are busy now. */
  void onBudgetExceeded() {
    if (retention.exceedsShare()) {
      trimKeeping(Trailing.SHARE);
    }
  }

  /** Drops all entries below the current snapshot, even those that followers need. */
  void trimAll() {
    Status status = core.status();
    if (mayTrim(status)) {
      trimTo(status.snapshotIndex() + 1);
    }
  }

  private void trimKeeping(Trailing trailing) {
    Status status = core.status();
    // The next snapshot drops them anyway.
    if (mayTrim(status) && !isSnapshotComing.getAsBoolean()) {
      long bytes = stateBytes.getAsLong();
      trimTo(retention.firstIndexToKeep(status, status.snapshotIndex(), bytes, trailing));
    }
  }

  /** Without a usable snapshot, the entries can be the only copy of the state on any disk. */
  private boolean mayTrim(Status status) {
    return status.firstIndex() <= status.snapshotIndex()
        && !core.isRestoring()
        && !isSnapshotUnusable.getAsBoolean();
  }

  /** Near a full disk no trailing entries are kept: they may be all that fills it. */
  private Trailing trailing() {
    return isFull || isSpaceLow ? Trailing.NONE : Trailing.ALL;
  }

  /** Drops the entries before {@code first}, which the current snapshot must include. */
  void trimTo(long first) {
    Status status = core.status();
    if (first > status.firstIndex()
        && compact(core.snapshotMetadata(status.snapshotIndex()), first)
        && LOG.isInfoEnabled()) {
      LOG.info(
          "member {}: group {}: compacted {} entries below the snapshot at index {}; the log starts at index {}",
          member(),
          group.id(),
          first - status.firstIndex(),
          status.snapshotIndex(),
          first);
    }
  }

  private boolean compact(SnapshotMetadata snapshot, long first) {

    if (!core.compact(snapshot, first)) {
      return false;
    }
    cleaner.onCompacted();
    retention.onCompacted(snapshot.index(), first);
    return true;
  }

  /** The stopped group leaves the host's budget. */
  void release() {
    retention.release();
  }

  private String member() {
    return MemberId.text(context.identity.member().id());
  }
}
